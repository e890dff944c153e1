/*
 * replay_keys.c - keys, prompts and `:` commands that move in time, in replay and look-back.
 *
 * How:   each action becomes a request to the app. A prompt with an invalid time shows the error
 *        and stays open.
 * Rules: nothing here changes the deployment. Danger keys are refused with a message.
 * See:   include/farshore/ui/replay_view.h; tests/unit/ui/screen/test_replay_view.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/moment.h"
#include "farshore/base/number.h"
#include "farshore/core/util/wide.h"

#include "page_replay.h"
#include "ui/widgets/timeline.h"
#include "ui_impl.h"

#define LIVE_RANGE_NS (24 * 60 * NS_PER_MINUTE) /* how far back a typed time may be */

static void send(struct ui *ui, struct ui_replay_request request)
{
    if (request.text == NULL) {
        request.text = "";
    }
    ui->requests.replay(ui->requests.context, &request);
}

/* The valid range of a typed time: the recording or, when live, the last 24 hours. */
static struct moment_range range_of(const struct ui *ui)
{
    int64_t now = model_at_ns(ui->model);

    if (ui->is_replay) {
        return (struct moment_range){ui->replay.first_at_ns, ui->replay.last_at_ns, now};
    }
    return (struct moment_range){now > LIVE_RANGE_NS ? now - LIVE_RANGE_NS : 0, now, now};
}

/* When live, moving in time starts a look-back. */
static void leave_live(struct ui *ui)
{
    if (!ui->is_replay) {
        send(ui, (struct ui_replay_request){.action = UI_REPLAY_BEGIN});
    }
}

static bool send_moment(struct ui *ui, enum ui_replay_action action, const char *text)
{
    struct moment_range range = range_of(ui);
    struct err err = {.status = ST_OK};
    struct moment moment;

    if (moment_parse(text, &range, &moment, &err) != ST_OK) {
        ui_show_message(ui, SEV_WARN, err.text);
        return false;
    }
    leave_live(ui);
    send(ui, (struct ui_replay_request){
                 .action = action, .is_offset = moment.is_offset, .ns = moment.ns});
    return true;
}

/* A live mark is an event. In replay the app decides where to store it. */
static void mark(struct ui *ui, const char *note)
{
    if (ui->is_replay) {
        send(ui, (struct ui_replay_request){.action = UI_REPLAY_MARK, .text = note});
    } else if (ui->requests.mark != NULL) {
        ui->requests.mark(ui->requests.context, note);
    }
}

bool ui_replay_take_line(struct ui *ui, enum ui_prompt_kind kind, const char *line)
{
    switch (kind) {
    case PROMPT_GO_TO:
        return line[0] == '\0' || send_moment(ui, UI_REPLAY_GO, line);
    case PROMPT_DIFFER:
        return line[0] == '\0' || send_moment(ui, UI_REPLAY_DIFFER, line);
    case PROMPT_MARK:
        mark(ui, line);
        return true;
    case PROMPT_FIND:
        leave_live(ui);
        send(ui, (struct ui_replay_request){.action = UI_REPLAY_FIND, .text = line});
        return true;
    case PROMPT_NONE:
    case PROMPT_COMMAND:
    case PROMPT_FILTER:
    case UI_PROMPTS:
        break;
    }
    return true;
}

/* Use the arguments of the `:` command if there are any; otherwise open a prompt. */
static void run_or_prompt(struct ui *ui, enum ui_prompt_kind kind, const char *words)
{
    if (words[0] == '\0') {
        prompt_open(ui, kind);
    } else {
        (void)ui_replay_take_line(ui, kind, words);
    }
}

/* Live: start a look-back. In look-back: return to live. In a replay: play or pause. */
static void toggle_pause(struct ui *ui)
{
    enum ui_replay_action action = !ui->is_replay                           ? UI_REPLAY_BEGIN
                                   : ui->replay.kind == UI_REPLAY_LOOK_BACK ? UI_REPLAY_END
                                                                            : UI_REPLAY_PLAY;
    send(ui, (struct ui_replay_request){.action = action});
}

static void step(struct ui *ui, enum ui_replay_action action, int64_t ns)
{
    leave_live(ui);
    send(ui, (struct ui_replay_request){
                 .action = action, .is_offset = action == UI_REPLAY_GO, .ns = ns});
}

static void zoom_timeline(struct ui *ui)
{
    int zoom = timeline_next_zoom(ui->replay_view.zoom, ui->replay.length_ns);

    if (!ui->is_replay) {
        ui_show_message(ui, SEV_INFO, "the timeline appears only when you look back");
    } else if (zoom == ui->replay_view.zoom) {
        ui_show_message(ui, SEV_INFO, "the timeline already shows the whole recording");
    } else {
        ui->replay_view.zoom = zoom;
    }
}

/* `words` is the chapter's number; "" means the next chapter. */
static void go_to_chapter(struct ui *ui, const char *words)
{
    struct chart_chapter chapters[CHART_CHAPTERS];
    size_t count = timeline_chapters(&ui->replay, ui->replay_view.zoom, chapters);
    int64_t here_ns = wide_add(ui->replay.first_mono_ns, ui->replay.position_ns);
    uint64_t number = 0;
    char text[UI_LINE_BYTES];

    if (words[0] == '\0') {
        number = (uint64_t)chart_chapters_begun(chapters, count, here_ns) + 1;
    } else if (!number_parse_u64(words, strlen(words), &number)) {
        number = 0;
    }
    if (number == 0 || number > count) {
        (void)snprintf(text, sizeof(text), "no such chapter: the timeline has %zu%s", count,
                       ui->replay.is_reading ? " so far" : "");
        ui_show_message(ui, SEV_INFO,
                        ui->is_replay ? text : "the chapters appear only when you look back");
        return;
    }
    const struct chart_chapter *chapter = &chapters[number - 1];
    step(ui, UI_REPLAY_GO, wide_add(chapter->shown_ns, -wide_count(here_ns)));
}

void ui_replay_act(struct ui *ui, enum action action, const char *words)
{
    if (action == ACTION_MARK_NOTE) {
        run_or_prompt(ui, PROMPT_MARK, words);
    } else if (ui->requests.replay == NULL) {
        ui_show_message(ui, SEV_INFO, "cannot look back: this console is not recording");
    } else if (action == ACTION_LOOK_BACK) {
        toggle_pause(ui);
    } else if (action == ACTION_GO_TO_TIME) {
        run_or_prompt(ui, PROMPT_GO_TO, words);
    } else if (action == ACTION_FIND) {
        run_or_prompt(ui, PROMPT_FIND, words);
    } else if (action == ACTION_DIFFERENCE) {
        run_or_prompt(ui, PROMPT_DIFFER, words);
    } else if (action == ACTION_TIMELINE_ZOOM) {
        zoom_timeline(ui);
    } else if (action == ACTION_CHAPTER) {
        go_to_chapter(ui, words);
    } else if (action == ACTION_EVENT_PREV || action == ACTION_EVENT_NEXT) {
        step(ui, UI_REPLAY_EVENT, action == ACTION_EVENT_PREV ? -1 : 1);
    } else if (action == ACTION_INCIDENT_PREV || action == ACTION_INCIDENT_NEXT) {
        step(ui, UI_REPLAY_INCIDENT, action == ACTION_INCIDENT_PREV ? -1 : 1);
    } else if (action == ACTION_SECOND_PREV || action == ACTION_SECOND_NEXT) {
        step(ui, UI_REPLAY_GO, action == ACTION_SECOND_PREV ? -NS_PER_S : NS_PER_S);
    } else if (action == ACTION_MINUTE_PREV || action == ACTION_MINUTE_NEXT) {
        step(ui, UI_REPLAY_GO, action == ACTION_MINUTE_PREV ? -NS_PER_MINUTE : NS_PER_MINUTE);
    } else if (action == ACTION_OPERATOR_VIEW) {
        ui_set_page(&ui->state, PAGE_MAIN);
        ui->state.has_detail = false;
        step(ui, UI_REPLAY_OPERATOR, 0);
    } else {
        step(ui,
             action == ACTION_SLOWER   ? UI_REPLAY_SLOWER
             : action == ACTION_FASTER ? UI_REPLAY_FASTER
                                       : UI_REPLAY_PLAY,
             0);
    }
}

static bool is_list_open(const struct ui *ui)
{
    return ui->is_replay && ui->replay.list != NULL;
}

bool ui_replay_move(struct ui *ui, enum action action)
{
    struct screen screen = ui_screen(ui, ui->model);
    struct replay_view *view = &ui->replay_view;
    int page = ui->layout.body.rows > 3 ? ui->layout.body.rows - 2 : 1;
    int by = action == ACTION_ROW_UP      ? -1
             : action == ACTION_ROW_DOWN  ? 1
             : action == ACTION_PAGE_UP   ? -page
             : action == ACTION_PAGE_DOWN ? page
             : action == ACTION_FIRST     ? -1000000
             : action == ACTION_LAST      ? 1000000
                                          : 0;

    if (is_list_open(ui)) {
        long last = (long)ui->replay.list->count - 1;
        long row = (long)view->row + by;
        view->row = row < 0 || last < 0 ? 0 : (size_t)(row > last ? last : row);
        return true;
    }
    if (has_operator_view(&screen)) {
        struct area area = operator_area(&screen);
        int by_x = action == ACTION_PANEL_NEXT   ? area.cols
                   : action == ACTION_PANEL_PREV ? -area.cols
                                                 : 0;
        operator_move(view, &ui->replay.operator_ui->grid, area.cols, area.rows - 1, by_x, by);
        return true;
    }
    return false;
}

bool ui_replay_choose(struct ui *ui)
{
    const struct ui_replay_list *list = ui->replay.list;

    if (!is_list_open(ui)) {
        return false;
    }
    if (ui->replay_view.row < list->count && list->lines[ui->replay_view.row].seq != 0) {
        send(ui, (struct ui_replay_request){.action = UI_REPLAY_GO_TO_EVENT,
                                            .seq = list->lines[ui->replay_view.row].seq});
    }
    return true;
}

bool ui_replay_close(struct ui *ui)
{
    enum ui_replay_action action = is_list_open(ui) ? UI_REPLAY_CLOSE : UI_REPLAY_OPERATOR;

    if (!is_list_open(ui) && (!ui->is_replay || ui->replay.operator_ui == NULL)) {
        return false;
    }
    send(ui, (struct ui_replay_request){.action = action});
    return true;
}

void ui_replay_refuse(struct ui *ui, enum action action)
{
    const char *key = keymap_key_for(&ui->keymap, KEYS_REPLAY, ACTION_LOOK_BACK);
    char pretty[KEY_NAME_BYTES];
    char text[UI_LINE_BYTES];

    if (ui->replay.kind == UI_REPLAY_FILE) {
        (void)snprintf(text, sizeof(text),
                       "%s is off: this is a replay, and a replay sends nothing",
                       action_name(action));
    } else {
        key_pretty(key == NULL ? ":look-back" : key, pretty, sizeof(pretty));
        (void)snprintf(text, sizeof(text),
                       "%s is off: you are looking at the past; %s returns to live",
                       action_name(action), pretty);
    }
    ui_show_message(ui, SEV_WARN, text);
}

bool ui_replay_leave(struct ui *ui)
{
    if (!ui->is_replay || ui->replay.kind != UI_REPLAY_LOOK_BACK || ui->requests.replay == NULL) {
        return false;
    }
    send(ui, (struct ui_replay_request){.action = UI_REPLAY_END});
    return true;
}
