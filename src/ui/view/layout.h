/*
 * layout.h - computes the position of each panel, for any screen size.
 *
 * Panels are stacked at full width. Each panel's descriptor says when it shrinks. The verdict line
 * is dropped last.
 */
#ifndef FARSHORE_UI_PRIVATE_LAYOUT_H
#define FARSHORE_UI_PRIVATE_LAYOUT_H

#include "panel.h"

#define LAYOUT_WIDE_COLS 100
#define LAYOUT_TIGHT_ROWS 18 /* on a shorter screen, panels have no header */

struct rect {
    int x, y, cols, rows;
};

struct layout {
    bool is_wide;
    bool is_tight;
    int top_rows;    /* 1: verdict; 2: with the first line; 3: all; 4: with the incident */
    int verdict_row; /* the row of the headline */
    bool has_keys;
    struct rect body;
    struct rect panels[UI_PANELS]; /* rows 0: not shown */
};

/* Everything but the panels, for a screen of that size. */
void layout_begin(struct layout *out, int cols, int rows);

/* Take a row from the body for the incident line, if the screen has one to spare. */
void layout_add_incident(struct layout *layout, bool has_form);

/* Place the panels. wanted: the rows that each would like, its header included. */
void layout_place(struct layout *layout, const int wanted[UI_PANELS]);

/* Only this panel, below the top lines. */
void layout_zoom(struct layout *layout, enum ui_panel panel);

#endif
