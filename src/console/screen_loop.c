/*
 * screen_loop.c - connect a terminal and its UI to an event loop: input, output, resizes, signals.
 *
 * Rules: a slow terminal never blocks the loop; a lost terminal ends it.
 * See:   ui.h for the wiring; console.c, replay_console.c
 */
#include "screen_loop.h"

#include <signal.h>

#include "farshore/base/clock.h"

#define SCREEN_SIZE_SIGNALS 3 /* the first three signals need a terminal */

void screen_loop_sent(struct screen_loop *screen)
{
    if (term_wants_write(screen->term)) {
        ev_io_start(screen->loop, &screen->writable);
    } else {
        ev_io_stop(screen->loop, &screen->writable);
    }
}

static void arm_input_timeout(struct screen_loop *screen)
{
    int wait_ms = ui_input_timeout_ms(screen->ui);
    ev_timer_stop(screen->loop, &screen->input_timeout);
    if (wait_ms > 0) {
        ev_timer_set(&screen->input_timeout, (double)wait_ms / 1000., 0.);
        ev_timer_start(screen->loop, &screen->input_timeout);
    }
}

static void on_input_timeout(struct ev_loop *, ev_timer *timer, int)
{
    struct screen_loop *screen = timer->data;
    ui_input_timeout(screen->ui, screen->hooks.model(screen->hooks.context));
    screen->hooks.redraw(screen->hooks.context);
    arm_input_timeout(screen);
}

static void on_woken(struct ev_loop *, ev_check *check, int)
{
    struct screen_loop *screen = check->data;
    screen->woken_mono_ns = clock_mono_ns();
}

static void on_sleeping(struct ev_loop *, ev_prepare *prepare, int)
{
    struct screen_loop *screen = prepare->data;
    screen->last_turn_ns = clock_mono_ns() - screen->woken_mono_ns;
}

/* Input that arrives during one loop iteration is read in the next. */
static int64_t input_wait_ns(const struct screen_loop *screen)
{
    return screen->last_turn_ns + clock_mono_ns() - screen->woken_mono_ns;
}

static void on_readable(struct ev_loop *loop, ev_io *io, int)
{
    struct screen_loop *screen = io->data;
    char bytes[4096];
    long count = term_read(screen->term, bytes, sizeof(bytes));
    if (count < 0) {
        screen->ended_by = SIGHUP; /* the terminal is gone */
        ev_break(loop, EVBREAK_ALL);
        return;
    }
    if (count > 0) {
        ui_input_waited(screen->ui, input_wait_ns(screen), (size_t)count);
        ui_input_bytes(screen->ui, screen->hooks.model(screen->hooks.context), bytes,
                       (size_t)count);
        screen->hooks.redraw(screen->hooks.context);
        arm_input_timeout(screen);
    }
    screen_loop_sent(screen);
}

static void on_writable(struct ev_loop *loop, ev_io *io, int)
{
    struct screen_loop *screen = io->data;
    if (term_flush(screen->term) == ST_IO) {
        screen->ended_by = SIGHUP;
        ev_break(loop, EVBREAK_ALL);
        return;
    }
    screen_loop_sent(screen);
}

static void take_size(struct screen_loop *screen)
{
    int cols = 80;
    int rows = 24;
    (void)term_size(screen->term, &cols, &rows);
    ui_resize(screen->ui, cols, rows);
    if (screen->hooks.resized != NULL) {
        screen->hooks.resized(screen->hooks.context, cols, rows);
    }
    screen->hooks.redraw(screen->hooks.context);
}

static void on_signal(struct ev_loop *loop, ev_signal *signal, int)
{
    struct screen_loop *screen = signal->data;
    switch (signal->signum) {
    case SIGWINCH:
        take_size(screen);
        break;
    case SIGTSTP:
        ui_suspend(screen->ui);
        screen->woken_mono_ns = clock_mono_ns(); /* the shell had the terminal until now */
        take_size(screen);
        break;
    case SIGCONT: /* after an external SIGSTOP the screen's contents may be lost */
        term_suspend(screen->term);
        term_resume(screen->term);
        take_size(screen);
        break;
    case SIGINT:
    case SIGTERM:
    case SIGHUP:
        screen->ended_by = signal->signum;
        ev_break(loop, EVBREAK_ALL);
        return; /* the terminal may be gone */
    }
    screen_loop_sent(screen); /* flush output that the cases above queued */
}

void screen_loop_begin(struct screen_loop *screen, struct ev_loop *loop,
                       const struct screen_hooks *hooks)
{
    static const int numbers[SCREEN_SIGNALS] = {SIGWINCH, SIGTSTP, SIGCONT, /* need a terminal */
                                                SIGINT,   SIGTERM, SIGHUP};
    screen->loop = loop;
    screen->hooks = *hooks;
    for (size_t i = 0; i < SCREEN_SIGNALS; i++) {
        ev_signal_init(&screen->signals[i], on_signal, numbers[i]);
        screen->signals[i].data = screen;
        ev_signal_start(loop, &screen->signals[i]);
    }
}

void screen_loop_start(struct screen_loop *screen)
{
    ev_io_init(&screen->readable, on_readable, term_fd(screen->term), EV_READ);
    ev_io_init(&screen->writable, on_writable, term_fd(screen->term), EV_WRITE);
    ev_init(&screen->input_timeout, on_input_timeout);
    screen->readable.data = screen->writable.data = screen->input_timeout.data = screen;
    ev_check_init(&screen->woken, on_woken);
    ev_prepare_init(&screen->sleeping, on_sleeping);
    ev_set_priority(&screen->woken, EV_MAXPRI);
    ev_set_priority(&screen->sleeping, EV_MINPRI); /* after the frame is drawn */
    screen->woken.data = screen->sleeping.data = screen;
    screen->woken_mono_ns = clock_mono_ns();
    ev_check_start(screen->loop, &screen->woken);
    ev_prepare_start(screen->loop, &screen->sleeping);
    ev_io_start(screen->loop, &screen->readable);
    take_size(screen);
}

void screen_loop_leave(struct screen_loop *screen)
{
    ev_io_stop(screen->loop, &screen->readable);
    ev_check_stop(screen->loop, &screen->woken);
    ev_prepare_stop(screen->loop, &screen->sleeping);
    ev_io_stop(screen->loop, &screen->writable);
    ev_timer_stop(screen->loop, &screen->input_timeout);
    for (size_t i = 0; i < SCREEN_SIZE_SIGNALS; i++) {
        ev_signal_stop(screen->loop, &screen->signals[i]);
    }
}

void screen_loop_end(struct screen_loop *screen)
{
    for (size_t i = 0; i < SCREEN_SIGNALS; i++) {
        ev_signal_stop(screen->loop, &screen->signals[i]);
    }
}
