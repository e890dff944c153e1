/*
 * console_impl.h - what the files of the console share.
 */
#ifndef FARSHORE_CONSOLE_CONSOLE_IMPL_H
#define FARSHORE_CONSOLE_CONSOLE_IMPL_H

#include <ev.h>

#include "console.h"
#include "console/forms/forms.h"
#include "farshore/net/bridge.h"
#include "farshore/ui/replay_view.h"
#include "farshore/ui/ui.h"
#include "replay/assets.h"
#include "replay/recorded_screen.h"
#include "report/status/check.h"
#include "screen_loop.h"
#include "session/session.h"

#define CONSOLE_WORDS 8
#define WALL_THEME_BYTES 256

struct replay;
struct replay_opening;
struct worker;

/* One fault on its way to the lab, off the loop. */
struct lab_job {
    char line[256];
    char words[CONSOLE_WORDS][64];
    const char *argv[CONSOLE_WORDS];
    int argc;
    char reply[256];
    struct err err;
    enum fs_status status;
    struct worker *worker;
    bool is_running;
};

/* One readiness check on its way, off the loop, and the last report. */
struct check_job {
    struct ready_facts facts;
    struct ready_report report;
    struct err err;
    enum fs_status status;
    atomic_bool is_stopping;
    int cancel_fd;
    struct worker *worker;
    bool is_running, has_report;
};

struct console {
    const struct console_options *options;
    struct ev_loop *loop;
    struct session *session;
    struct term *term;
    struct ui *ui;
    struct theme theme;
    struct keymap keymap;
    struct screen_loop tty;
    ev_timer frame;
    ev_prepare before_sleep;
    bool wants_draw, is_urgent; /* something changed; a key did it */
    bool is_put_off;            /* the frame waits for the next turn of the loop */
    int64_t drawn_mono_ns;      /* the last frame; 0 none */
    int64_t streams_mono_ns;    /* since when a change of streams waits for a frame; 0 none */
    int64_t drawn_second;       /* of the clock, UTC */
    uint64_t drawn_revision, drawn_lines, drawn_mirrors;
    struct replay *replay;          /* looked at instead of now; NULL live */
    struct replay_opening *opening; /* a recording whose disk lets us wait; NULL none */
    bool is_opening;                /* and it is not told yet that it is open */
    ev_timer replay_timer;          /* while time runs there, or something is searched */
    struct strbuf screen, reported; /* what ui_save() wrote: now, and in the last EVT_SCREEN */
    struct bridge *bridge;          /* brings results of jobs back */
    struct lab_job lab_job;
    struct check_job check_job;
    char candidate[ASSET_PATH_BYTES];
    char theme_name[WALL_THEME_BYTES]; /* of the wallboard, since its key was used */
    struct forms *forms;               /* armed or not, and the open form; NULL on the wallboard */
};

/* console_commands.c */
const char *console_complete(void *context, const char *line, size_t n);
void console_command(void *context, const char *line);
void console_wall_command(void *context, const char *line);
void console_load_assets(struct console *console);
void console_load_theme(struct console *console, const char *name);
void console_stop_jobs(struct console *console);

/* console_replay.c: looking back while the session goes on. */
const struct model *console_model(const struct console *console); /* that is shown */
void console_replay_init(struct console *console);
void console_replay_show(struct console *console); /* before a drawing */
void console_replay(void *context, const struct ui_replay_request *request);
void console_replay_end(struct console *console);
void console_replay_leave(struct console *console); /* the same at the program's end */

/* console_events.c: what stands on the screen, and what its operator marks, as events. */
void console_emit_screen(struct console *console); /* before a drawing */
void console_emit_shown(struct console *console);  /* once its frame has left */
void console_mark(void *context, const char *note);

/* console_check.c: `:check`. The end waits for a survey to notice, and frees all. */
void console_check(struct console *console);
void console_check_end(struct console *console);

/* console_crash.c: give the terminal back when the program dies. */
void crash_handlers_install(void);

#endif
