/*
 * console.c - the live console's event loop, and the scheduling of its frames.
 *
 * How:   watchers only record that something changed. Before the loop sleeps, a frame is drawn if
 *        there is something new: at once after a key, else at most 10 a second, or 1 if only
 *        round-trip times, loads and the clock changed. The first frame is sent before any network or secret
 *        is accessed.
 * Rules: a blocked terminal drops frames, but never delays the session's ticks. The terminal is
 *        restored on every exit path.
 * See:   docs/develop/architecture.md "From a key to an action"; ui.h for the wiring
 */
#include "farshore/console/console.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "console_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/views/view_streams.h"
#include "farshore/net/turn.h"
#include "farshore/ui/connections.h"
#include "farshore/ui/message.h"

#define FRAME_NS (100 * NS_PER_MS)
#define SLOW_FRAME_NS NS_PER_S /* frame interval if no stream or state changed */
#define MANY_MIRRORS 1000
#define KEY_FRAME_NS (15 * NS_PER_MS)

static void want_draw(struct console *console, bool is_urgent)
{
    console->wants_draw = true;
    console->is_urgent = console->is_urgent || is_urgent;
}

static void draw_now(struct console *console)
{
    const struct model *model = session_model(console->session);
    console_replay_show(console);
    if (ui_shows_connections(console->ui)) {
        ui_set_connections(console->ui, session_poll_connections(console->session));
    }
    (void)ui_age_message(console->ui, clock_mono_ns());
    console_emit_screen(console);
    bool differs = ui_draw(console->ui, console_model(console));
    bool is_sent = !differs || ui_present(console->ui);
    if (differs && is_sent) {
        console_emit_shown(console);
    }
    if (!console->options->options->no_bell && !console->options->config->has_no_bell) {
        (void)ui_ring_on_change(console->ui, model);
    }
    console->wants_draw = !is_sent;
    console->is_urgent = console->is_urgent && !is_sent;
    console->drawn_mono_ns = clock_mono_ns();
    console->streams_mono_ns = 0;
    console->drawn_second = model_at_ns(model) / NS_PER_S;
    console->drawn_revision = model_revision(model);
    console->drawn_lines = model_lines(model);
    console->drawn_mirrors = view_streams_revision(model);
    screen_loop_sent(&console->tty);
}

/* True if a redraw was requested, the model has changed, or the clock's second has. */
static bool is_stale(const struct console *console)
{
    const struct model *model = session_model(console->session);
    return console->wants_draw || model_revision(model) != console->drawn_revision ||
           model_at_ns(model) / NS_PER_S != console->drawn_second;
}

/*
 * When the next frame is due. Keys and state changes are shown soonest. A stream update waits for
 * the other replies to the same poll, so that one poll costs one frame. Round-trip times and loads
 * change constantly, so they get the slowest rate. So do the numbers of thousands of streams, which are
 * polled seconds apart, and whose replies take longer than a frame to arrive.
 */
static int64_t frame_due_ns(struct console *console, int64_t now_ns)
{
    const struct model *model = session_model(console->session);
    if (console->is_urgent) {
        return console->drawn_mono_ns + KEY_FRAME_NS;
    }
    if (console->wants_draw || model_lines(model) != console->drawn_lines) {
        return console->drawn_mono_ns + FRAME_NS;
    }
    if (view_streams_revision(model) == console->drawn_mirrors ||
        view_mirrors(model) > MANY_MIRRORS) {
        return console->drawn_mono_ns + SLOW_FRAME_NS;
    }
    if (console->streams_mono_ns == 0) {
        console->streams_mono_ns = now_ns;
    }
    return console->streams_mono_ns + FRAME_NS;
}

static void on_before_sleep(struct ev_loop *loop, ev_prepare *prepare, int)
{
    struct console *console = prepare->data;
    if (!is_stale(console) || !term_is_ready(console->term)) {
        return; /* the loop wakes again when the pending frame has been written */
    }
    int64_t now_ns = clock_mono_ns();
    int64_t left_ns = frame_due_ns(console, now_ns) - now_ns;
    if (left_ns <= 0 && !turn_defers(loop, &console->frame_waits)) {
        ev_timer_stop(loop, &console->frame);
        draw_now(console);
        return;
    }
    ev_timer_stop(loop, &console->frame);
    ev_timer_set(&console->frame, left_ns > 0 ? (double)left_ns / (double)NS_PER_S : 0., 0.);
    ev_timer_start(loop, &console->frame);
}

/* Only wakes the loop; the prepare watcher then draws. */
static void on_frame(struct ev_loop *, ev_timer *, int)
{
}

static void on_resized(void *context, int cols, int rows)
{
    struct console *console = context;
    struct event event = {.type = EVT_RESIZE, .u.resize = {.cols = cols, .rows = rows}};
    bus_put(session_bus(console->session), &event);
}

static void on_quit(void *context)
{
    struct console *console = context;
    if (forms_may_leave(console->forms)) {
        ev_break(console->loop, EVBREAK_ALL);
    }
}

/* Refuse Ctrl-Z during a run: it would pause the run, perhaps between a fence and a promotion. */
static bool may_suspend(void *context)
{
    struct console *console = context;
    if (forms_is_running(console->forms)) {
        ui_show_message(
            console->ui, SEV_WARN,
            "cannot suspend during a run. Press q twice to close the screen and let the run "
            "finish");
        return false;
    }
    return true;
}

static void on_key(void *context, const char *key, const char *action)
{
    struct console *console = context;
    struct event event = {.type = EVT_KEY, .u.key = {.key = key, .action = action}};
    bus_put(session_bus(console->session), &event);
}

static void on_danger(void *context, enum action action, const char *words)
{
    struct console *console = context;
    forms_on_danger(console->forms, action, words);
}

static void on_answer(void *context, enum ui_form_answer answer, const char *text)
{
    struct console *console = context;
    forms_on_answer(console->forms, answer, text);
}

static void on_form_changed(void *context)
{
    struct console *console = context;
    console->wants_draw = true;
}

static bool is_replaying(void *context)
{
    const struct console *console = context;
    return console->replay != NULL;
}

static void on_redraw(void *context)
{
    want_draw(context, true);
}

static const struct model *model_shown(void *context)
{
    return console_model(context);
}

static void init_watchers(struct console *console)
{
    ev_init(&console->frame, on_frame);
    console_replay_init(console);
    ev_prepare_init(&console->before_sleep, on_before_sleep);
    console->before_sleep.data = console;
    ev_prepare_start(console->loop, &console->before_sleep);
}

/* Called before the session opens, so that an unusable terminal leaves no empty recording. */
static enum fs_status open_terminal(struct console *console, struct err *err)
{
    const struct options *options = console->options->options;
    bool has_mouse = options->mouse || console->options->config->has_mouse;
    theme_init(&console->theme);
    struct term_options term = {.fd = -1,
                                .is_mono = options->no_color,
                                .is_ascii = options->ascii,
                                .has_title = true,
                                .has_mouse = has_mouse && !console->options->is_wall,
                                .theme = &console->theme};
    return term_create(&term, &console->term, err);
}

static enum fs_status open_screen(struct console *console, struct err *err)
{
    const struct options *options = console->options->options;
    console_load_assets(console);
    term_set_theme(console->term, &console->theme);
    struct ui_options ui = {.theme = &console->theme,
                            .keymap = &console->keymap,
                            .commands = console_commands,
                            .command_count =
                                console_command_count - (console->options->lab_dir == NULL ? 1 : 0),
                            .requests = {.context = console,
                                         .quit = on_quit,
                                         .may_suspend = may_suspend,
                                         .command = console_command,
                                         .complete = console_complete,
                                         .mark = console_mark,
                                         .replay = console_replay,
                                         .key = on_key,
                                         .danger = on_danger,
                                         .form = on_answer,
                                         .redraw = on_redraw},
                            .term = console->term,
                            .is_ascii = options->ascii,
                            .has_one_model = true,
                            .is_wall = console->options->is_wall};
    if (console->options->is_wall) {
        ui.commands = NULL;
        ui.command_count = 0;
        ui.requests.command = console_wall_command;
        ui.requests.danger = NULL;
    }
    return ui_create(&ui, &console->ui, err);
}

/* Draw the first frame, and only then start everything that may be slow. */
static enum fs_status start(struct console *console, struct err *err)
{
    struct ui_top top = {.mode = strcmp(console->options->mode, "lab") == 0 ? "LAB" : "LIVE",
                         .on_call = console->options->config->on_call};
    struct loop_queue_options loop_queue = {.loop = console->loop,
                                            .sink = bus_sink(session_bus(console->session))};
    ui_set_top(console->ui, &top);
    init_watchers(console);
    console->tty.term = console->term;
    console->tty.ui = console->ui;
    screen_loop_start(&console->tty);
    draw_now(console);
    (void)term_flush(console->term);
    screen_loop_sent(&console->tty);
    TRY(loop_queue_open(&console->loop_queue, &loop_queue, err));
    TRY(session_start(console->session, err));
    const struct forms_host host = {.loop = console->loop,
                                    .session = console->session,
                                    .ui = console->ui,
                                    .loop_queue = console->loop_queue,
                                    .config = console->options->config,
                                    .mode = top.mode,
                                    .context = console,
                                    .redraw = on_form_changed,
                                    .is_replaying = is_replaying};
    return !console->options->is_wall ? forms_open(&console->forms, &host, err) : ST_OK;
}

/* If a run is active, restore the terminal and let the run finish without a screen. */
static void finish_run(struct console *console)
{
    if (forms_is_running(console->forms)) {
        ev_prepare_stop(console->loop, &console->before_sleep);
        screen_loop_leave(&console->tty);
        (void)signal(SIGTSTP, SIG_IGN); /* Ctrl-Z must not pause the run */
        term_destroy(console->term);
        console->term = NULL;
        forms_finish_run(console->forms, &console->tty.ended_by);
    }
}

static void close_all(struct console *console)
{
    /* Restore the terminal first, because the calls below may wait for threads. */
    term_destroy(console->term);
    if (console->ui != NULL) {
        console_replay_leave(console);
    }
    ui_destroy(console->ui);
    console_stop_jobs(console);
    forms_close(console->forms);
    if (console->loop_queue != NULL) {
        loop_queue_stop(console->loop_queue);
    }
    loop_queue_close(console->loop_queue);
    session_close(console->session);
    strbuf_destroy(&console->screen);
    strbuf_destroy(&console->reported);
    screen_loop_end(&console->tty); /* plain_run() may need the signals next */
    ev_loop_destroy(console->loop);
}

int console_run(const struct console_options *options)
{
    struct err err = {0};
    AUTO_FREE struct console *console = calloc(1, sizeof(*console));
    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    if (console == NULL || loop == NULL) {
        fputs("farshore: no memory\n", stderr);
        return 1;
    }
    console->options = options;
    console->loop = loop;
    strbuf_init(&console->screen, alloc_heap());
    strbuf_init(&console->reported, alloc_heap());
    struct session_options session = {.loop = loop,
                                      .config = options->config,
                                      .mode = options->mode,
                                      .shows_next = true,
                                      .interval_ns = options->options->interval_ns,
                                      .has_no_writes = options->is_wall,
                                      .is_view_only = options->is_wall,
                                      .is_recorded = !options->options->no_record,
                                      .record_file = options->options->record};
    const struct screen_hooks hooks = {
        .context = console, .model = model_shown, .redraw = on_redraw, .resized = on_resized};
    screen_loop_begin(&console->tty, loop, &hooks);
    crash_handlers_install();
    enum fs_status status = open_terminal(console, &err);
    if (status == ST_OK) {
        status = session_open(&session, &console->session, &err);
    }
    if (status == ST_OK) {
        status = open_screen(console, &err);
    }
    if (status == ST_OK) {
        status = start(console, &err);
    }
    if (status == ST_OK) {
        ev_run(loop, 0);
        finish_run(console);
    }
    close_all(console);
    if (status != ST_OK) {
        fprintf(stderr, "farshore: %s\n", err.text);
    }
    return status == ST_OK ? 0 : status == ST_UNSUPPORTED ? CONSOLE_NO_SCREEN : 1;
}
