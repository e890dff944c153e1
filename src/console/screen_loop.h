/*
 * screen_loop.h - connect a terminal and its UI to an event loop: input, output, resizes, signals.
 *
 * The live console and the replay share this code. Call screen_loop_sent() after each drawing. Use
 * it only on the event loop's thread.
 */
#ifndef FARSHORE_CONSOLE_SCREEN_LOOP_H
#define FARSHORE_CONSOLE_SCREEN_LOOP_H

#include <ev.h>

#include "farshore/core/model/model.h"
#include "farshore/ui/term.h"
#include "farshore/ui/ui.h"

#define SCREEN_SIGNALS 6

struct screen_hooks {
    void *context;
    const struct model *(*model)(void *context); /* the model that keys act on */
    void (*redraw)(void *context);               /* an urgent redraw, after a key or a resize */
    void (*resized)(void *context, int cols, int rows); /* may be NULL */
};

struct screen_loop {
    struct ev_loop *loop;
    struct term *term; /* the caller sets and owns `term` and `ui` */
    struct ui *ui;
    struct screen_hooks hooks;
    ev_io readable, writable;
    ev_timer input_timeout;
    ev_check woken;
    ev_prepare sleeping;
    int64_t woken_mono_ns,
        last_turn_ns; /* when this loop iteration began; the previous one's length */
    ev_signal signals[SCREEN_SIGNALS];
    int ended_by; /* SIGINT, SIGTERM or SIGHUP (also for a lost terminal); 0 if none */
};

/* Install the signal watchers; SIGINT, SIGTERM and SIGHUP then end the loop. Call it before
 * creating the terminal, or ncurses installs its own handlers, which simply exit. */
void screen_loop_begin(struct screen_loop *screen, struct ev_loop *loop,
                       const struct screen_hooks *hooks);

/* Start reading input, and pass the terminal's initial size to the UI. */
void screen_loop_start(struct screen_loop *screen);

/* Watch the terminal for writability if output is pending; otherwise stop watching. */
void screen_loop_sent(struct screen_loop *screen);

/* Stop handling input, output and resizes, so the terminal can be restored while the loop runs.
 * SIGINT, SIGTERM and SIGHUP stay watched without a gap, so they cannot kill the program. */
void screen_loop_leave(struct screen_loop *screen);

/* Remove all signal watchers. */
void screen_loop_end(struct screen_loop *screen);

#endif
