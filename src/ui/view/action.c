/*
 * action.c - each action's name, class and help, for the help page, key bar, keymaps and
 * completion.
 *
 * Pages and verbs describe their own actions. A keymap cannot change an action's class.
 */
#include "farshore/ui/action.h"

#include <string.h>

#include "farshore/base/assert.h"

#include "panel.h"

static const struct action_info infos[ACTIONS] = {
    [ACTION_NONE] = {"none", NULL, ACTION_VIEW, "unbind a key"},
    [ACTION_HELP] = {"help", "help", ACTION_VIEW, "show this help"},
    [ACTION_COMMAND] = {"command", "cmd", ACTION_VIEW, "type a command; TAB completes, Up recalls"},
    [ACTION_FILTER] = {"filter", "filter", ACTION_VIEW,
                       "filter the list, as in the examples below"},
    [ACTION_PANEL_NEXT] = {"panel-next", "panel", ACTION_MOVE, "next panel"},
    [ACTION_PANEL_PREV] = {"panel-prev", NULL, ACTION_MOVE, "previous panel"},
    [ACTION_DETAIL] = {"detail", "detail", ACTION_VIEW, "show the row, and a stream's consumers"},
    [ACTION_DESCRIBE] = {"describe", NULL, ACTION_VIEW, "show all details of the selected row"},
    [ACTION_BACK] = {"back", "back", ACTION_VIEW, "clear the filter, go back, or clear the marks"},
    [ACTION_ZOOM] = {"zoom", "zoom", ACTION_VIEW, "maximize or restore the focused panel"},
    [ACTION_SORT] = {"sort", "sort", ACTION_VIEW, "sort the list in its next order"},
    [ACTION_UNFOLD] = {"unfold", "unfold", ACTION_VIEW, "unfold healthy streams or runs"},
    [ACTION_CHART_SPAN] = {"chart-span", NULL, ACTION_VIEW,
                           "charts: 1 minute, 10 minutes or 1 hour"},
    [ACTION_YANK] = {"yank", "yank", ACTION_VIEW, "copy the row's name, or the page (OSC 52)"},
    [ACTION_YANK_COMMAND] = {"yank-command", NULL, ACTION_VIEW,
                             "copy the nats command for the row"},
    [ACTION_MARK_ROW] = {"mark-row", NULL, ACTION_VIEW,
                         "mark a stream; verbs cover only the marked"},
    [ACTION_MARK_ALL] = {"mark-all", NULL, ACTION_VIEW, "mark or unmark all listed streams"},
    [ACTION_REDRAW] = {"redraw", NULL, ACTION_VIEW, "redraw the screen"},
    [ACTION_SUSPEND] = {"suspend", NULL, ACTION_VIEW, "suspend to the shell; `fg` resumes"},
    [ACTION_QUIT] = {"quit", "quit", ACTION_VIEW, "quit the console"},
    [ACTION_ROW_UP] = {"row-up", NULL, ACTION_MOVE, "up one row"},
    [ACTION_ROW_DOWN] = {"row-down", NULL, ACTION_MOVE, "down one row"},
    [ACTION_PAGE_UP] = {"page-up", NULL, ACTION_MOVE, "up one page"},
    [ACTION_PAGE_DOWN] = {"page-down", NULL, ACTION_MOVE, "down one page"},
    [ACTION_FIRST] = {"first", NULL, ACTION_MOVE, "first row"},
    [ACTION_LAST] = {"last", NULL, ACTION_MOVE, "last row"},
    [ACTION_MARK_NOTE] = {"mark", "mark", ACTION_MARK, "add a note to the recording"},
    [ACTION_LOOK_BACK] = {"look-back", "look back", ACTION_TIME, "pause and look back, or resume"},
    [ACTION_GO_TO_TIME] = {"go-to-time", "go to", ACTION_TIME,
                           "go to 03:12, 03:12:44, -5m, +90s or ISO 8601"},
    [ACTION_PLAY] = {"play", NULL, ACTION_TIME, "play or pause"},
    [ACTION_EVENT_PREV] = {"event-prev", "event", ACTION_TIME, "previous event"},
    [ACTION_EVENT_NEXT] = {"event-next", NULL, ACTION_TIME, "next event"},
    [ACTION_SECOND_PREV] = {"second-prev", "1s", ACTION_TIME, "back one second"},
    [ACTION_SECOND_NEXT] = {"second-next", NULL, ACTION_TIME, "forward one second"},
    [ACTION_MINUTE_PREV] = {"minute-prev", "1min", ACTION_TIME, "back one minute"},
    [ACTION_MINUTE_NEXT] = {"minute-next", NULL, ACTION_TIME, "forward one minute"},
    [ACTION_INCIDENT_PREV] = {"incident-prev", "incident", ACTION_TIME,
                              "previous verdict, action, fault or note"},
    [ACTION_INCIDENT_NEXT] = {"incident-next", NULL, ACTION_TIME,
                              "next verdict, action, fault or note"},
    [ACTION_CHAPTER] = {"chapter", "chapter", ACTION_TIME, "go to that chapter of the timeline"},
    [ACTION_SLOWER] = {"slower", "speed", ACTION_TIME, "halve the speed, down to 0.25x"},
    [ACTION_FASTER] = {"faster", NULL, ACTION_TIME, "double the speed, up to 64x"},
    [ACTION_DIFFERENCE] = {"difference", "diff", ACTION_TIME, "compare this moment with another"},
    [ACTION_FIND] = {"find", "find", ACTION_TIME, "search the events"},
    [ACTION_OPERATOR_VIEW] = {"operator-view", "operator", ACTION_TIME,
                              "show the operator's screen, or your own"},
    [ACTION_TIMELINE_ZOOM] = {"timeline-zoom", "zoom", ACTION_TIME,
                              "zoom the timeline: all, 1 hour, 10 minutes"},
    [ACTION_ARM] = {"arm", "arm", ACTION_DANGER, "allow changes for 30 min: arm INCIDENT REASON"},
    [ACTION_NEXT] = {"next", "next", ACTION_DANGER, "open the form of the next step"},
    [ACTION_DISARM] = {"disarm", NULL, ACTION_DANGER, "return to read-only now"},
    [ACTION_RUN] = {"run", NULL, ACTION_DANGER, "show the current run, or the last that stopped"},
    [ACTION_NATS_FAILOVER] = {"nats-failover", NULL, ACTION_DANGER,
                              "form: fail over without DNS and workloads"},
    [ACTION_ACCEPT] = {"accept", NULL, ACTION_TEXT, "submit the line"},
    [ACTION_CANCEL] = {"cancel", NULL, ACTION_TEXT, "close the prompt"},
    [ACTION_COMPLETE] = {"complete", NULL, ACTION_TEXT, "complete the word"},
    [ACTION_COMPLETE_PREV] = {"complete-prev", NULL, ACTION_TEXT, "previous completion"},
    [ACTION_HISTORY_PREV] = {"history-prev", NULL, ACTION_TEXT, "previous line in the history"},
    [ACTION_HISTORY_NEXT] = {"history-next", NULL, ACTION_TEXT, "next line in the history"},
    [ACTION_CHAR_PREV] = {"char-prev", NULL, ACTION_TEXT, "left one character"},
    [ACTION_CHAR_NEXT] = {"char-next", NULL, ACTION_TEXT, "right one character"},
    [ACTION_LINE_START] = {"line-start", NULL, ACTION_TEXT, "start of the line"},
    [ACTION_LINE_END] = {"line-end", NULL, ACTION_TEXT, "end of the line"},
    [ACTION_DELETE_PREV] = {"delete-prev", NULL, ACTION_TEXT, "delete the previous character"},
    [ACTION_DELETE_NEXT] = {"delete-next", NULL, ACTION_TEXT,
                            "delete the character under the cursor"},
    [ACTION_DELETE_WORD] = {"delete-word", NULL, ACTION_TEXT, "delete the previous word"},
    [ACTION_DELETE_LINE] = {"delete-line", NULL, ACTION_TEXT, "delete the whole line"},
};

struct action_info action_describe(enum action action)
{
    FS_ASSERT(action < ACTIONS);
    if (infos[action].name != NULL) {
        return infos[action];
    }
    if (action >= ACTION_FIRST_VERB && action <= ACTION_LAST_VERB) {
        enum plan_verb verb = verb_with_form(action - ACTION_FIRST_VERB);
        return (struct action_info){name_of(&names_plan_verb, verb), NULL, ACTION_DANGER,
                                    verb_of(verb)->form_help};
    }
    const struct page *page = page_by_id(page_of_action(action));
    return (struct action_info){page->name, page->name, ACTION_VIEW, page->help};
}

const char *action_name(enum action action)
{
    return action_describe(action).name;
}

enum action action_by_name(const char *name)
{
    for (int i = ACTION_NONE + 1; i < ACTIONS; i++) {
        if (strcmp(action_name((enum action)i), name) == 0) {
            return (enum action)i;
        }
    }
    return ACTION_NONE;
}
