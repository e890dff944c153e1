/*
 * term.h - a terminal that gets each frame in one non-blocking write, and is always restored.
 *
 * ncurses writes into a memfd, so it never blocks or shows half a frame. The frame is sent whole,
 * as a synchronized update if the terminal supports that. No frame is drawn while one is unsent, so
 * a terminal that stops reading only loses frames.
 *
 * Wiring: watch term_fd() for reading always, and for writing while term_wants_write(); then call
 *         term_flush(). Thread: loop thread only, except term_restore_from_signal(). One term at a
 *         time.
 */
#ifndef FARSHORE_UI_TERM_H
#define FARSHORE_UI_TERM_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/ui/theme.h"

struct term;
struct grid;

struct term_options {
    int fd;           /* a terminal; -1 opens /dev/tty. Never closed, its flags stay untouched */
    const char *name; /* NULL: $TERM */
    bool is_mono;     /* no colour at all; also when $NO_COLOR is set and not empty */
    bool is_ascii;    /* no UTF-8; the locale may force it: see term_is_ascii() */
    bool has_title;   /* set the window's title */
    bool has_mouse;   /* report clicks and the wheel */
    const struct theme *theme; /* copied */
};

struct term_stats {
    uint64_t frames;      /* drawn */
    uint64_t full_frames; /* of them painted from scratch */
    uint64_t writes;      /* write(2) calls that took bytes */
    uint64_t bytes;
    uint64_t last_frame_bytes;
    uint64_t deferred; /* not drawn because one was still unsent */
};

/*
 * Take the terminal: raw mode, alternate screen, cursor hidden, bracketed paste.
 *
 * Sets the process's LC_CTYPE from the environment. ST_IO when there is no terminal (err says why),
 * ST_UNSUPPORTED when it cannot place its cursor or is not known, ST_NO_MEMORY. The owner calls
 * term_destroy().
 */
enum fs_status term_create(const struct term_options *options, struct term **out, struct err *err);

/* Restore the terminal (within 200 ms even if it does not read) and free it. Accepts NULL. */
void term_destroy(struct term *term);

int term_fd(const struct term *term);
bool term_is_ascii(const struct term *term);

/* Query the current size; false if that fails. */
bool term_size(const struct term *term, int *cols, int *rows);

/* Take a new size; the next frame is painted from scratch. */
void term_resize(struct term *term, int cols, int rows);

/* False while a frame is unsent. */
bool term_is_ready(const struct term *term);

/*
 * Show a grid. Returns false when it had to be deferred (draw again once the unsent frame left).
 * title may be NULL; controls in it are removed.
 */
bool term_draw(struct term *term, const struct grid *grid, const char *title);

/* Paint the next frame from scratch (^L). */
void term_invalidate(struct term *term);

/* Change the theme. The next frame is a full repaint. */
void term_set_theme(struct term *term, const struct theme *theme);

/* Put text into the terminal's clipboard by OSC 52; ST_FULL when it is too long for terminals. */
enum fs_status term_yank(struct term *term, const char *text, struct err *err);

bool term_wants_write(const struct term *term);

/*
 * Send as much pending output as possible. ST_AGAIN if some is left, ST_IO if the terminal is gone.
 */
enum fs_status term_flush(struct term *term);

/* Read what was typed, non-blocking: bytes, 0 nothing, -1 the terminal is gone. */
long term_read(struct term *term, char *out, size_t out_bytes);

/* The terminal answered DECRQM: setting of a mode (2026 turns synchronized updates on). */
void term_mode_answered(struct term *term, int mode, int setting);

/* The terminal answered OSC 11. True when the colours changed: the next frame is painted afresh. */
bool term_background_answered(struct term *term, enum theme_background background);

void term_ring(struct term *term);

/* Restore the terminal temporarily (Ctrl-Z, a subshell), and take it over again. */
void term_suspend(struct term *term);
void term_resume(struct term *term);

struct term_stats term_stats(const struct term *term);

/* Restore the terminal from a signal handler. Does nothing if it is already restored.
 * Async-signal-safe: only write, poll, tcsetattr and atomic flags. */
void term_restore_from_signal(void);

#endif
