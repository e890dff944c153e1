/*
 * replay_console.c - play a recording on the terminal.
 *
 * Why:   an incident is reviewed on the same screen that the operator had during it.
 * How:   the console's terminal and UI run on their own event loop, and a timer advances the replay
 *        during playback. Before the loop sleeps, a frame is drawn if anything changed.
 * Rules: there is no network, session or credential, so nothing can be sent. The terminal is
 *        restored on every exit path.
 * See:   replay.h; console.c does the same for live data
 */
#include "farshore/console/replay_console.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <ev.h>

#include "console_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/replay/assets.h"
#include "farshore/replay/replay.h"
#include "farshore/ui/message.h"

struct replay_console {
    const struct replay_options *options;
    struct ev_loop *loop;
    struct term *term;
    struct ui *ui;
    struct replay *replay;
    struct theme theme;
    struct keymap keymap;
    struct screen_loop tty;
    ev_timer run, message;
    ev_prepare before_sleep;
    bool wants_draw;
    char candidate[ASSET_NAME_BYTES]; /* of the last completion */
};

static void draw(struct replay_console *console)
{
    replay_show(console->replay, console->ui, NULL);
    int64_t message_ns = ui_age_message(console->ui, clock_mono_ns());
    ev_timer_stop(console->loop, &console->message);
    if (message_ns >= 0) {
        ev_timer_set(&console->message, (double)message_ns / (double)NS_PER_S, 0.);
        ev_timer_start(console->loop, &console->message);
    }
    bool differs = ui_draw(console->ui, replay_model(console->replay));
    console->wants_draw = differs && !ui_present(console->ui);
    screen_loop_sent(&console->tty);
}

static void wake_later(struct replay_console *console)
{
    int64_t wait_ns = replay_wait_ns(console->replay);
    if (wait_ns >= 0 && !ev_is_active(&console->run)) {
        ev_timer_set(&console->run, (double)wait_ns / (double)NS_PER_S, 0.);
        ev_timer_start(console->loop, &console->run);
    }
}

static void on_before_sleep(struct ev_loop *, ev_prepare *prepare, int)
{
    struct replay_console *console = prepare->data;
    if (console->wants_draw && term_is_ready(console->term)) {
        draw(console);
    }
    wake_later(console);
}

static void on_run(struct ev_loop *, ev_timer *timer, int)
{
    struct replay_console *console = timer->data;
    console->wants_draw = replay_advance(console->replay, clock_mono_ns()) || console->wants_draw;
}

static void on_message_due(struct ev_loop *, ev_timer *timer, int)
{
    ((struct replay_console *)timer->data)->wants_draw = true;
}

static void on_quit(void *context)
{
    ev_break(((struct replay_console *)context)->loop, EVBREAK_ALL);
}

static void on_replay(void *context, const struct ui_replay_request *request)
{
    struct replay_console *console = context;
    replay_request(console->replay, request);
    replay_show(console->replay, console->ui, NULL);
}

static void show_message(void *context, enum severity severity, const char *text)
{
    struct replay_console *console = context;
    if (console->ui != NULL) {
        ui_show_message(console->ui, severity, text);
    }
}

static void on_redraw(void *context)
{
    ((struct replay_console *)context)->wants_draw = true;
}

static const struct model *model_shown(void *context)
{
    return replay_model(((struct replay_console *)context)->replay);
}

static void load_assets(struct replay_console *console)
{
    const struct options *options = console->options->options;
    char path[ASSET_PATH_BYTES];
    theme_init(&console->theme);
    keymap_init(&console->keymap);
    if (options->theme != NULL) {
        (void)asset_load_theme(options->theme, &console->theme, path, NULL, NULL);
    }
    if (options->keymap != NULL) {
        (void)asset_load_keymap(options->keymap, &console->keymap, path, NULL, NULL);
    }
}

static const struct ui_command commands[] = {
    {"theme", "theme NAME: use other colours"},
    {"keymap", "keymap NAME: use other keys"},
};

static bool is_theme_command(const char *line)
{
    return strncmp(line, "theme", strlen("theme")) == 0;
}

static const char *on_complete(void *context, const char *line, size_t n)
{
    struct replay_console *console = context;
    return asset_name(is_theme_command(line) ? ASSET_THEME : ASSET_KEYMAP, n, console->candidate,
                      sizeof(console->candidate))
               ? console->candidate
               : NULL;
}

/* A file with bad lines still applies, and its first problem is shown. */
static void on_command(void *context, const char *line)
{
    struct replay_console *console = context;
    struct problems problems = {.count = 0};
    struct err err = {.status = ST_OK};
    char path[ASSET_PATH_BYTES];
    const char *rest = line + strcspn(line, " ");

    rest += strspn(rest, " ");
    const char *name = rest[0] != '\0' ? rest : "default";
    enum fs_status status = is_theme_command(line)
                                ? asset_load_theme(name, &console->theme, path, &problems, &err)
                                : asset_load_keymap(name, &console->keymap, path, &problems, &err);
    if (status != ST_OK) {
        ui_show_message(console->ui, SEV_WARN, problems.count > 0 ? problems.text[0] : err.text);
    }
    if (status != ST_OK && status != ST_INVALID) {
        return;
    }
    if (is_theme_command(line)) {
        ui_set_theme(console->ui, &console->theme);
    } else {
        ui_set_keymap(console->ui, &console->keymap);
    }
}

static enum fs_status open_replay(struct replay_console *console, struct err *err)
{
    const struct replay_options *options = console->options;
    struct replay_open_options replay = {.path = options->path,
                                         .kind = UI_REPLAY_FILE,
                                         .at = options->at,
                                         .speed_pct = options->speed_pct,
                                         .is_followed = options->is_followed,
                                         .context = console,
                                         .say = show_message};
    return replay_open(&replay, &console->replay, err);
}

static enum fs_status open_screen(struct replay_console *console, struct err *err)
{
    const struct options *options = console->options->options;
    struct term_options term = {.fd = -1,
                                .is_mono = options->no_color,
                                .is_ascii = options->ascii,
                                .has_title = true,
                                .has_mouse = options->mouse,
                                .theme = &console->theme};
    TRY(term_create(&term, &console->term, err));
    struct ui_options ui = {.theme = &console->theme,
                            .keymap = &console->keymap,
                            .commands = commands,
                            .command_count = ARRAY_COUNT(commands),
                            .requests = {.context = console,
                                         .command = on_command,
                                         .complete = on_complete,
                                         .quit = on_quit,
                                         .replay = on_replay,
                                         .redraw = on_redraw},
                            .term = console->term,
                            .is_ascii = options->ascii};
    return ui_create(&ui, &console->ui, err);
}

static void start(struct replay_console *console)
{
    console->tty.term = console->term;
    console->tty.ui = console->ui;
    ev_init(&console->run, on_run);
    ev_init(&console->message, on_message_due);
    ev_prepare_init(&console->before_sleep, on_before_sleep);
    console->run.data = console->message.data = console->before_sleep.data = console;
    ev_prepare_start(console->loop, &console->before_sleep);
    screen_loop_start(&console->tty);
    replay_greet(console->replay, console->options->is_newest);
    draw(console); /* also sends the queued terminal setup sequences */
    (void)term_flush(console->term);
    screen_loop_sent(&console->tty);
}

int replay_run(const struct replay_options *options)
{
    struct err err = {.status = ST_OK};
    AUTO_FREE struct replay_console *console = calloc(1, sizeof(*console));
    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    if (console == NULL || loop == NULL) {
        fputs("farshore: no memory\n", stderr);
        return 1;
    }
    console->options = options;
    console->loop = loop;
    load_assets(console);
    bool has_no_screen = false;
    enum fs_status status = open_replay(console, &err);
    if (status == ST_OK) {
        const struct screen_hooks hooks = {
            .context = console, .model = model_shown, .redraw = on_redraw};
        screen_loop_begin(&console->tty, loop, &hooks);
        crash_handlers_install();
        status = open_screen(console, &err);
        has_no_screen = status == ST_UNSUPPORTED;
    }
    if (status == ST_OK) {
        start(console);
        ev_run(loop, 0);
    }
    term_destroy(console->term);
    ui_destroy(console->ui);
    replay_close(console->replay);
    ev_loop_destroy(loop);
    if (has_no_screen) {
        fprintf(stderr, "farshore: %s: printing one line for each change (--plain)\n", err.text);
        return replay_plain(options);
    }
    if (status != ST_OK) {
        fprintf(stderr, "farshore: %s: %s\n", options->path, err.text);
    }
    return status == ST_OK ? 0 : 1;
}
