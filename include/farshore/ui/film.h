/*
 * film.h - encodes a ui's frames as terminal output in memory, for an asciicast.
 *
 * It uses the same ncurses code as a real terminal, for an xterm with 256 colours.
 * Thread: one at a time, and not while a term exists, because they would share ncurses.
 */
#ifndef FARSHORE_UI_FILM_H
#define FARSHORE_UI_FILM_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/ui/theme.h"

#define FILM_TERMINAL "xterm-256color"

struct film;
struct ui;

/* Copies the theme and sets the process's LC_CTYPE to UTF-8. is_mono disables colour. Returns
 * ST_OK; ST_UNSUPPORTED if terminfo lacks FILM_TERMINAL; ST_NO_MEMORY; ST_IO. */
enum fs_status film_create(const struct theme *theme, bool is_mono, struct film **out,
                           struct err *err);
void film_destroy(struct film *film);

/* Change the theme. The next frame is a full repaint. */
void film_set_theme(struct film *film, const struct theme *theme);

/* Append the setup sequence (hide the cursor), and the reset that leaves the last frame visible. */
void film_begin(const struct film *film, struct strbuf *out);
void film_end(const struct film *film, struct strbuf *out);

/* Append the bytes that update the previous frame to the last ui_draw(). The first frame, and one
 * of a new size, is a full repaint. Returns the byte count; 0 if nothing changed. */
size_t film_put(struct film *film, const struct ui *ui, struct strbuf *out);

#endif
