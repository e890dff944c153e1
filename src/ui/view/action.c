/*
 * action.c - what keys and `:` words can mean.
 *
 * Why:   name, class and help of an action stand in one place; help, key bar, keymap files and the
 *        prompt's completion all read it here.
 * How:   one row an action; a page or a verb describes its own action.
 * Rules: the class is decided here, never in a keymap.
 */
#include "farshore/ui/action.h"

#include <string.h>

#include "farshore/base/assert.h"

#include "panel.h"

static const struct action_info infos[ACTIONS] = {
    [ACTION_NONE] = {"none", NULL, ACTION_VIEW, "nothing: takes a key away"},
    [ACTION_HELP] = {"help", "help", ACTION_VIEW, "this help, from the live key tables"},
    [ACTION_COMMAND] = {"command", "cmd", ACTION_VIEW, "type a command; TAB completes, Up recalls"},
    [ACTION_FILTER] = {"filter", "filter", ACTION_VIEW,
                       "show only mirrors whose name or account holds a text"},
    [ACTION_PANEL_NEXT] = {"panel-next", "panel", ACTION_MOVE, "to the next panel"},
    [ACTION_PANEL_PREV] = {"panel-prev", NULL, ACTION_MOVE, "to the panel before"},
    [ACTION_DETAIL] = {"detail", "detail", ACTION_VIEW,
                       "every field of the selected row, with its age"},
    [ACTION_BACK] = {"back", "back", ACTION_VIEW, "close what is open; drop zoom and filter"},
    [ACTION_ZOOM] = {"zoom", "zoom", ACTION_VIEW, "the panel in focus alone, or all again"},
    [ACTION_SORT] = {"sort", "sort", ACTION_VIEW, "mirrors by trouble, loss, lag or name in turn"},
    [ACTION_UNFOLD] = {"unfold", "unfold", ACTION_VIEW,
                       "scroll all mirrors, or fold those without trouble"},
    [ACTION_YANK] = {"yank", "yank", ACTION_VIEW,
                     "copy verdict and selected row to the clipboard (OSC 52)"},
    [ACTION_REDRAW] = {"redraw", NULL, ACTION_VIEW, "paint the whole screen again"},
    [ACTION_SUSPEND] = {"suspend", NULL, ACTION_VIEW, "back to the shell; `fg` comes back here"},
    [ACTION_QUIT] = {"quit", "quit", ACTION_VIEW, "leave the console"},
    [ACTION_ROW_UP] = {"row-up", NULL, ACTION_MOVE, "a row up"},
    [ACTION_ROW_DOWN] = {"row-down", NULL, ACTION_MOVE, "a row down"},
    [ACTION_PAGE_UP] = {"page-up", NULL, ACTION_MOVE, "a page up"},
    [ACTION_PAGE_DOWN] = {"page-down", NULL, ACTION_MOVE, "a page down"},
    [ACTION_FIRST] = {"first", NULL, ACTION_MOVE, "to the first row"},
    [ACTION_LAST] = {"last", NULL, ACTION_MOVE, "to the last row"},
    [ACTION_MARK_NOTE] = {"mark", "mark", ACTION_MARK, "mark this moment, with a note"},
    [ACTION_LOOK_BACK] = {"look-back", "look back", ACTION_TIME,
                          "stop time and look back; again: go on"},
    [ACTION_GO_TO_TIME] = {"go-to-time", "go to", ACTION_TIME,
                           "to 03:12, 03:12:44, -5m, +90s or ISO 8601"},
    [ACTION_PLAY] = {"play", NULL, ACTION_TIME, "let time run on from here, or stop it"},
    [ACTION_EVENT_PREV] = {"event-prev", "event", ACTION_TIME, "to the event before"},
    [ACTION_EVENT_NEXT] = {"event-next", NULL, ACTION_TIME, "to the next event"},
    [ACTION_SECOND_PREV] = {"second-prev", "1s", ACTION_TIME, "a second back"},
    [ACTION_SECOND_NEXT] = {"second-next", NULL, ACTION_TIME, "a second on"},
    [ACTION_MINUTE_PREV] = {"minute-prev", "1min", ACTION_TIME, "a minute back"},
    [ACTION_MINUTE_NEXT] = {"minute-next", NULL, ACTION_TIME, "a minute on"},
    [ACTION_INCIDENT_PREV] = {"incident-prev", "incident", ACTION_TIME,
                              "to the verdict, action, fault or mark before"},
    [ACTION_INCIDENT_NEXT] = {"incident-next", NULL, ACTION_TIME,
                              "to the next verdict, action, fault or mark"},
    [ACTION_SLOWER] = {"slower", "speed", ACTION_TIME, "half the speed, down to 0.25x"},
    [ACTION_FASTER] = {"faster", NULL, ACTION_TIME, "twice the speed, up to 64x"},
    [ACTION_DIFFERENCE] = {"difference", "diff", ACTION_TIME,
                           "what differs between here and another time"},
    [ACTION_FIND] = {"find", "find", ACTION_TIME, "search the events for a text"},
    [ACTION_OPERATOR_VIEW] = {"operator-view", "operator", ACTION_TIME,
                              "what the operator saw, or your own view"},
    [ACTION_TIMELINE_ZOOM] = {"timeline-zoom", "zoom", ACTION_TIME,
                              "timeline: all of it, an hour, ten minutes"},
    [ACTION_ARM] = {"arm", "arm", ACTION_DANGER,
                    "arm INCIDENT REASON: 30 minutes in which forms can act"},
    [ACTION_DISARM] = {"disarm", NULL, ACTION_DANGER, "read-only again, at once"},
    [ACTION_RUN] = {"run", NULL, ACTION_DANGER,
                    "form: the run that is made, or where the last one stopped"},
    [ACTION_ACCEPT] = {"accept", NULL, ACTION_TEXT, "take the line"},
    [ACTION_CANCEL] = {"cancel", NULL, ACTION_TEXT, "leave the prompt"},
    [ACTION_COMPLETE] = {"complete", NULL, ACTION_TEXT, "complete the word"},
    [ACTION_COMPLETE_PREV] = {"complete-prev", NULL, ACTION_TEXT, "the completion before"},
    [ACTION_HISTORY_PREV] = {"history-prev", NULL, ACTION_TEXT, "the line before"},
    [ACTION_HISTORY_NEXT] = {"history-next", NULL, ACTION_TEXT, "the line after"},
    [ACTION_CHAR_PREV] = {"char-prev", NULL, ACTION_TEXT, "a character left"},
    [ACTION_CHAR_NEXT] = {"char-next", NULL, ACTION_TEXT, "a character right"},
    [ACTION_LINE_START] = {"line-start", NULL, ACTION_TEXT, "to the start of the line"},
    [ACTION_LINE_END] = {"line-end", NULL, ACTION_TEXT, "to the end of the line"},
    [ACTION_DELETE_PREV] = {"delete-prev", NULL, ACTION_TEXT, "delete the character before"},
    [ACTION_DELETE_NEXT] = {"delete-next", NULL, ACTION_TEXT,
                            "delete the character under the cursor"},
    [ACTION_DELETE_WORD] = {"delete-word", NULL, ACTION_TEXT, "delete the word before"},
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
