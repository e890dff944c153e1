/*
 * replay_console.c - a recording on the terminal.
 *
 * Why:   an incident is reviewed on the screen that it was met on.
 * How:   the console's terminal and ui on a loop of their own; a struct past moves, and a timer wakes
 *        it while time runs. One frame is drawn before the loop sleeps, when there is something new.
 * Rules: no network, no session, no credential: nothing can be sent from here. The terminal is given
 *        back on every way out.
 * See:   replay.h; console.c, which does the same for what is live
 */
#include "replay_console.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <ev.h>

#include "console_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "replay/assets.h"
#include "replay/replay.h"

struct replay {
    const struct replay_options *options;
    struct ev_loop *loop;
    struct term *term;
    struct ui *ui;
    struct past *past;
    struct theme theme;
    struct keymap keymap;
    struct screen_loop tty;
    ev_timer run;
    ev_prepare before_sleep;
    bool wants_draw;
};

static void draw(struct replay *replay)
{
    past_show(replay->past, replay->ui, NULL);
    bool differs = ui_draw(replay->ui, past_model(replay->past));
    replay->wants_draw = differs && !ui_present(replay->ui);
    screen_loop_sent(&replay->tty);
}

static void wake_later(struct replay *replay)
{
    int64_t wait_ns = past_wait_ns(replay->past);
    if (wait_ns >= 0 && !ev_is_active(&replay->run)) {
        ev_timer_set(&replay->run, (double)wait_ns / (double)NS_PER_S, 0.);
        ev_timer_start(replay->loop, &replay->run);
    }
}

static void on_before_sleep(struct ev_loop *loop, ev_prepare *prepare, int events)
{
    struct replay *replay = prepare->data;
    (void)loop;
    (void)events;
    if (replay->wants_draw && term_is_ready(replay->term)) {
        draw(replay);
    }
    wake_later(replay);
}

static void on_run(struct ev_loop *loop, ev_timer *timer, int events)
{
    struct replay *replay = timer->data;
    (void)loop;
    (void)events;
    replay->wants_draw = past_run(replay->past, clock_mono_ns()) || replay->wants_draw;
}

/* ---- what the screen asks for ---- */

static void on_quit(void *context)
{
    ev_break(((struct replay *)context)->loop, EVBREAK_ALL);
}

static void on_past(void *context, const struct ui_past_request *request)
{
    struct replay *replay = context;
    past_ask(replay->past, request);
    past_show(replay->past, replay->ui, NULL);
}

static void say(void *context, enum severity severity, const char *text)
{
    struct replay *replay = context;
    if (replay->ui != NULL) {
        ui_say(replay->ui, severity, text);
    }
}

static void on_redraw(void *context)
{
    ((struct replay *)context)->wants_draw = true;
}

static const struct model *model_shown(void *context)
{
    return past_model(((struct replay *)context)->past);
}

/* ---- begin and end ---- */

static void load_looks(struct replay *replay)
{
    const struct options *options = replay->options->options;
    char path[ASSET_PATH_BYTES];
    theme_init(&replay->theme);
    keymap_init(&replay->keymap);
    if (options->theme != NULL) {
        (void)asset_load_theme(options->theme, &replay->theme, path, NULL, NULL);
    }
    if (options->keymap != NULL) {
        (void)asset_load_keymap(options->keymap, &replay->keymap, path, NULL, NULL);
    }
}

static enum fs_status open_past(struct replay *replay, struct err *err)
{
    const struct replay_options *options = replay->options;
    struct past_options past = {.path = options->path,
                                .kind = UI_PAST_REPLAY,
                                .at = options->at,
                                .speed_pct = options->speed_pct,
                                .is_followed = options->is_followed,
                                .commands = console_commands,
                                .command_count = console_command_count,
                                .context = replay,
                                .say = say};
    return past_open(&past, &replay->past, err);
}

static enum fs_status open_screen(struct replay *replay, struct err *err)
{
    const struct options *options = replay->options->options;
    struct term_options term = {.fd = -1,
                                .is_mono = options->no_color,
                                .is_ascii = options->ascii,
                                .has_title = true,
                                .theme = &replay->theme};
    enum fs_status status = term_create(&term, &replay->term, err);
    if (status != ST_OK) {
        return status;
    }
    struct ui_options ui = {
        .theme = &replay->theme,
        .keymap = &replay->keymap,
        .requests = {.context = replay, .quit = on_quit, .past = on_past, .redraw = on_redraw},
        .term = replay->term,
        .is_ascii = options->ascii};
    return ui_create(&ui, &replay->ui, err);
}

static void start(struct replay *replay)
{
    replay->tty.term = replay->term;
    replay->tty.ui = replay->ui;
    ev_init(&replay->run, on_run);
    ev_prepare_init(&replay->before_sleep, on_before_sleep);
    replay->run.data = replay->before_sleep.data = replay;
    ev_prepare_start(replay->loop, &replay->before_sleep);
    screen_loop_start(&replay->tty);
    past_greet(replay->past, replay->options->is_newest);
    draw(replay); /* what taking the terminal queued leaves with it */
    (void)term_flush(replay->term);
    screen_loop_sent(&replay->tty);
}

int replay_run(const struct replay_options *options)
{
    struct err err = {.status = ST_OK};
    struct replay *replay = calloc(1, sizeof(*replay));
    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    if (replay == NULL || loop == NULL) {
        fputs("farshore: no memory\n", stderr);
        free(replay);
        return 1;
    }
    replay->options = options;
    replay->loop = loop;
    load_looks(replay);
    enum fs_status status = open_past(replay, &err);
    if (status == ST_OK) {
        const struct screen_hooks hooks = {
            .context = replay, .model = model_shown, .redraw = on_redraw};
        screen_loop_begin(&replay->tty, loop, &hooks);
        crash_handlers_install();
        status = open_screen(replay, &err);
    }
    if (status == ST_OK) {
        start(replay);
        ev_run(loop, 0);
    }
    term_destroy(replay->term);
    ui_destroy(replay->ui);
    past_close(replay->past);
    ev_loop_destroy(loop);
    free(replay);
    if (status != ST_OK) {
        fprintf(stderr, "farshore: %s: %s\n", options->path, err.text);
    }
    return status == ST_OK ? 0 : 1;
}
