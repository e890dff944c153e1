/*
 * term_ncurses.h - the only interface to ncurses.
 */
#ifndef FARSHORE_UI_PRIVATE_TERM_NCURSES_H
#define FARSHORE_UI_PRIVATE_TERM_NCURSES_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/ui/theme.h"

#include "grid.h"

struct term_ncurses;

/* A screen for that terminal type, writing to memory. An unknown type becomes a similar one, or "dumb". */
struct term_ncurses *term_ncurses_create(const char *name, const struct theme *theme, bool is_mono,
                                         int cols, int rows, struct err *err);
void term_ncurses_set_theme(struct term_ncurses *self, const struct theme *theme);
/* The terminal's background, dark at first. True when the colours changed with it. */
bool term_ncurses_set_background(struct term_ncurses *self, enum theme_background background);
void term_ncurses_destroy(struct term_ncurses *self);

/* Append the sequence that enters the alternate screen and hides the cursor, and its reverse. */
void term_ncurses_put_enter(const struct term_ncurses *self, struct strbuf *out);
void term_ncurses_put_leave(const struct term_ncurses *self, struct strbuf *out);

void term_ncurses_resize(struct term_ncurses *self, int cols, int rows);

/*
 * Append the bytes that turn the screen from `shown` into `grid`; is_full ignores what was shown.
 * Returns how many there are.
 */
size_t term_ncurses_draw(struct term_ncurses *self, const struct grid *grid,
                         const struct grid *shown, bool is_full, struct strbuf *out);

#endif
