/*
 * screen_loop.h - a terminal and its ui on a loop: bytes in, frames out, sizes and signals.
 *
 * The live console and a replay draw different things at different times; how a terminal is served is
 * the same. Whoever draws calls screen_loop_sent() afterwards.
 *
 * Thread  loop thread only.
 */
#ifndef FARSHORE_CONSOLE_SCREEN_LOOP_H
#define FARSHORE_CONSOLE_SCREEN_LOOP_H

#include <ev.h>

#include "farshore/core/model.h"
#include "farshore/ui/term.h"
#include "farshore/ui/ui.h"

#define SCREEN_SIGNALS 6

/* context comes first. */
struct screen_hooks {
    void *context;
    const struct model *(*model)(void *context);        /* that keys act on */
    void (*redraw)(void *context);                      /* at once: a key or another size did it */
    void (*resized)(void *context, int cols, int rows); /* NULL: nobody asks */
};

struct screen_loop {
    struct ev_loop *loop;
    struct term *term; /* both are set by whoever makes them, and stay theirs */
    struct ui *ui;
    struct screen_hooks hooks;
    ev_io readable, writable;
    ev_timer input_timeout;
    ev_signal signals[SCREEN_SIGNALS];
    int ended_by; /* INT, TERM or HUP, also for a terminal that is gone; 0: none of them */
};

/* Before the terminal is taken: ncurses would otherwise install handlers that just leave. INT, TERM
 * and HUP end the loop. */
void screen_loop_begin(struct screen_loop *screen, struct ev_loop *loop,
                       const struct screen_hooks *hooks);

/* Serve term and ui from now on; takes the first size. */
void screen_loop_start(struct screen_loop *screen);

/* Something may wait for the terminal to take it. */
void screen_loop_sent(struct screen_loop *screen);

/*
 * The terminal is about to be given back while the loop goes on: no bytes, no frames, no sizes. INT,
 * TERM and HUP still end the loop, without a moment in which one would kill the program.
 */
void screen_loop_leave(struct screen_loop *screen);

/* Leave signals to others again. */
void screen_loop_end(struct screen_loop *screen);

#endif
