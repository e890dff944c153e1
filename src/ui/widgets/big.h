/*
 * big.h - block letters that can be read from across a room.
 *
 * Two fonts, five rows high: wide (five columns) and narrow (three). Both use the theme's `big`
 * glyph and scale by whole numbers.
 */
#ifndef FARSHORE_UI_PRIVATE_BIG_H
#define FARSHORE_UI_PRIVATE_BIG_H

#include "ui/term/grid.h"

#define BIG_ROWS 5 /* of a letter that is not stretched */

/* How letters are drawn. */
struct big_style {
    bool is_narrow;
    int gap; /* columns between letters, before stretching */
    int scale_x, scale_y;
};

/* False if a character of the text is not in the font, and would be drawn as a block. */
bool big_has_letters(const char *text);

/* Columns that a text takes; its rows are BIG_ROWS * scale_y. */
int big_cols(const char *text, const struct big_style *style);

/* Find the largest style that fits, scaled by at most most_x and most_y (both at least 1). False if
 * even the narrow letters do not fit. */
bool big_fit(const char *text, int cols, int rows, int most_x, int most_y, struct big_style *out);

/* Draw with the upper left corner at (x, y) of the area; clipped. */
void big_draw(const struct area *area, int x, int y, enum theme_role role, const char *text,
              const struct big_style *style);

#endif
