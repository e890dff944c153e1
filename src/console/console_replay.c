/*
 * console_replay.c - "look back": view the current recording from within the live console.
 *
 * Why:   reviewing a past moment must not require leaving the console or pausing its monitoring.
 * How:   the session keeps running and recording. A struct replay reads what was recorded so far,
 *        and its model is drawn instead of the live one, which supplies only the NOW line.
 * Rules: no action can be sent while looking back, and returning to live never fails.
 * See:   replay.h; include/farshore/ui/replay_view.h
 */
#include <stdio.h>
#include <string.h>

#include "console_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/replay/replay.h"
#include "farshore/replay/replay_opening.h"

#define OPEN_MS 150 /* longest time to block on opening; then it is polled */
#define OPEN_POLL_NS (NS_PER_S / 20)
#define LEAVE_MS 2000

const struct model *console_model(const struct console *console)
{
    return console->replay != NULL ? replay_model(console->replay)
                                   : session_model(console->session);
}

void console_replay_show(struct console *console)
{
    if (console->replay != NULL) {
        replay_show(console->replay, console->ui, session_model(console->session));
    }
}

static void show_message(void *context, enum severity severity, const char *text)
{
    const struct console *console = context;
    ui_show_message(console->ui, severity, text);
}

/* A mark can only be appended at the present time, so its text starts with the replayed time. */
static void mark(void *context, uint64_t, int64_t at_ns, const char *note)
{
    char clock[DURATION_TEXT_BYTES];
    char text[512];
    (void)time_print_clock(clock, at_ns);
    (void)snprintf(text, sizeof(text), "%s%s%.400s", clock, note[0] != '\0' ? ": " : "", note);
    console_mark(context, text);
}

static enum fs_status start_opening(struct console *console, struct err *err)
{
    char path[ASSET_PATH_BYTES];
    struct replay_open_options options = {.path = path,
                                          .kind = UI_REPLAY_LOOK_BACK,
                                          .context = console,
                                          .say = show_message,
                                          .mark = mark};
    if (!session_record_path(console->session, path, sizeof(path))) {
        return err_set(err, ST_NOT_FOUND, "cannot look back: recording is off");
    }
    return replay_opening_start(&options, &console->opening, err);
}

static void begin_look_back(struct console *console)
{
    static const struct ui_replay_request to_end = {
        .action = UI_REPLAY_GO, .is_offset = true, .ns = INT64_MAX, .text = ""};
    struct err err = {.status = ST_OK};
    bool was_late = console->opening != NULL;
    enum fs_status status = ST_OK;
    if (console->replay != NULL) {
        return;
    }
    if (forms_is_running(console->forms) || ui_has_form(console->ui)) {
        console->is_opening = false; /* the opened recording is used on the next attempt */
        ui_show_message(console->ui, SEV_WARN,
                        "cannot look back during a run or while a form is open");
        return;
    }
    if (!was_late) {
        status = start_opening(console, &err);
    }
    if (status == ST_OK && !replay_opening_is_done(console->opening, OPEN_MS)) {
        console->is_opening = true;
        ui_show_message(console->ui, SEV_INFO,
                        "opening the recording; the screen is live until then");
        return;
    }
    console->is_opening = false;
    if (status == ST_OK) {
        status = replay_opening_take(console->opening, &console->replay, &err);
        console->opening = NULL;
    }
    if (status != ST_OK) {
        ui_show_message(console->ui, SEV_WARN, err.text);
    } else if (was_late) {
        replay_request(console->replay, &to_end); /* skip what was recorded while it opened */
    }
}

void console_replay_end(struct console *console)
{
    ev_timer_stop(console->loop, &console->replay_timer);
    if (console->replay != NULL) {
        ui_set_replay(console->ui, NULL);
        replay_close(console->replay);
        console->replay = NULL;
    }
}

static void wake_later(struct console *console)
{
    int64_t wait_ns = console->replay != NULL ? replay_wait_ns(console->replay)
                      : console->is_opening   ? OPEN_POLL_NS
                                              : -1;
    if (wait_ns >= 0 && !ev_is_active(&console->replay_timer)) {
        ev_timer_set(&console->replay_timer, (double)wait_ns / (double)NS_PER_S, 0.);
        ev_timer_start(console->loop, &console->replay_timer);
    }
}

static void on_time(struct ev_loop *, ev_timer *timer, int)
{
    struct console *console = timer->data;
    if (console->replay != NULL && replay_advance(console->replay, clock_mono_ns())) {
        console->wants_draw = true;
    }
    if (console->is_opening && replay_opening_is_done(console->opening, 0)) {
        ui_show_message(console->ui, SEV_INFO, ""); /* the key bar returns */
        begin_look_back(console);
        if (console->replay != NULL && console->deferred.action != UI_REPLAY_BEGIN) {
            replay_request(console->replay, &console->deferred);
        }
        console_replay_show(console);
        console->wants_draw = true;
    }
    wake_later(console);
}

void console_replay_init(struct console *console)
{
    ev_init(&console->replay_timer, on_time);
    console->replay_timer.data = console;
}

void console_replay(void *context, const struct ui_replay_request *request)
{
    struct console *console = context;
    if (request->action == UI_REPLAY_BEGIN) {
        begin_look_back(console);
    } else if (request->action == UI_REPLAY_END) {
        console_replay_end(console);
        ui_show_message(console->ui, SEV_INFO, "live again");
    } else if (console->replay != NULL) {
        replay_request(console->replay, request);
    }
    if (console->is_opening) {
        text_copy(console->deferred_text, sizeof(console->deferred_text), request->text);
        console->deferred = *request;
        console->deferred.text = console->deferred_text;
    }
    console_replay_show(console);
    wake_later(console);
}

void console_replay_leave(struct console *console)
{
    console_replay_end(console);
    replay_opening_end(console->opening, LEAVE_MS);
    console->opening = NULL;
}
