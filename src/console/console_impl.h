/*
 * console_impl.h - what the files of the console share.
 */
#ifndef FARSHORE_CONSOLE_CONSOLE_IMPL_H
#define FARSHORE_CONSOLE_CONSOLE_IMPL_H

#include <ev.h>

#include "console/forms/forms.h"
#include "farshore/console/console.h"
#include "farshore/failover/check_job.h"
#include "farshore/failover/check_survey.h"
#include "farshore/net/loop_queue.h"
#include "farshore/replay/assets.h"
#include "farshore/replay/recorded_screen.h"
#include "farshore/session/session.h"
#include "farshore/ui/replay_view.h"
#include "farshore/ui/ui.h"
#include "screen_loop.h"

#define CONSOLE_WORDS 8
#define WALL_THEME_BYTES 256

struct export_command;
struct replay;
struct replay_opening;
struct worker;

/* A `:lab` command, which a worker thread sends to the lab. */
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
    bool wants_draw, is_urgent; /* a redraw is needed; it is urgent (after a key) */
    unsigned frame_waits;       /* for turn_defers() */
    int64_t drawn_mono_ns;      /* time of the last frame; 0 if none */
    int64_t streams_mono_ns;    /* time of the first undrawn stream change; 0 if none */
    int64_t drawn_second;       /* the UTC second that the last frame showed */
    uint64_t drawn_revision, drawn_lines, drawn_mirrors;
    struct replay *replay;             /* the recording being viewed; NULL when live */
    struct replay_opening *opening;    /* a recording that is slow to open; NULL if none */
    bool is_opening;                   /* the look-back begins as soon as it is open */
    struct ui_replay_request deferred; /* the last move in time that was requested meanwhile */
    char deferred_text[256];
    ev_timer replay_timer;          /* active while the replay plays or searches */
    struct strbuf screen, reported; /* ui_save() output: current, and last published */
    struct loop_queue *loop_queue;  /* delivers workers' results to the loop */
    struct lab_job lab_job;
    struct export_command *export; /* NULL unless one is running */
    struct check_job check_job;
    struct ready_report check_report; /* the last; it has no checks before the first */
    char candidate[ASSET_PATH_BYTES];
    char theme_name[WALL_THEME_BYTES]; /* the theme chosen by key on the wallboard */
    struct forms *forms;               /* arming state and open form; NULL on the wallboard */
};

/* console_commands.c */
const char *console_complete(void *context, const char *line, size_t n);
void console_command(void *context, const char *line);
void console_wall_command(void *context, const char *line);
void console_load_assets(struct console *console);
void console_load_theme(struct console *console, const char *name);
void console_stop_jobs(struct console *console);

/* console_replay.c: view the recording while the live session continues. */
const struct model *console_model(const struct console *console); /* the model on screen */
void console_replay_init(struct console *console);
void console_replay_show(struct console *console); /* call before drawing */
void console_replay(void *context, const struct ui_replay_request *request);
void console_replay_end(struct console *console);
void console_replay_leave(struct console *console); /* call at exit */

/* console_events.c: publish the screen's state and the operator's marks as events. */
void console_emit_screen(struct console *console); /* call before drawing */
void console_emit_shown(struct console *console);  /* call after sending a frame */
void console_mark(void *context, const char *note);

/* console_check.c: `:check`. console_check_end() cancels a running survey and waits for it. */
void console_check(struct console *console);
void console_check_end(struct console *console);

/* console_export.c: `:export`. `file` may be "". console_export_end() cancels a running export. */
void console_export(struct console *console, const char *file);
void console_export_end(struct console *console);

/* console_crash.c: restore the terminal when the program crashes. */
void crash_handlers_install(void);

#endif
