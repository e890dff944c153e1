/*
 * wall_layout.h - which line of the wallboard stands where, for any size. Pure numbers.
 *
 * The board is a stack of bands from top to bottom. What a size has no room for goes in a fixed
 * order; the verdict is the last. From WALL_SPLIT_COLS on the board has two halves side by side.
 */
#ifndef FARSHORE_UI_PRIVATE_WALL_LAYOUT_H
#define FARSHORE_UI_PRIVATE_WALL_LAYOUT_H

#include <stdbool.h>
#include <stddef.h>

#define WALL_SPLIT_COLS 60
#define WALL_SPLIT_ROWS 4
#define WALL_WIDE_COLS 100
#define WALL_TABLE_ROWS 3 /* mirrors in fewer rows are a line of words */

/* In the order of their place; a pad is a blank line. */
enum wall_band {
    BAND_HEADER,
    BAND_RULE_TOP,
    BAND_NAMES,
    BAND_PAD_NAMES,
    BAND_VERDICT,
    BAND_PAD_VERDICT,
    BAND_DETAIL,
    BAND_KUBERNETES,
    BAND_OTHERS, /* regions beyond the two halves, a row each */
    BAND_NOTICE, /* what must not be silent */
    BAND_PAD_DETAIL,
    BAND_RULE_LOSS,
    BAND_TITLES,
    BAND_PAD_TITLES,
    BAND_NUMBERS,
    BAND_PAD_NUMBERS,
    BAND_NOTES,
    BAND_PAD_NOTES,
    BAND_RULE_MIRRORS,
    BAND_MIRRORS,
    BAND_RULE_ACTIONS,
    BAND_ACTIONS,
    BAND_PAD_ACTIONS,
    BAND_CHANGES,
    BAND_PAD_CHANGES,
    BAND_KEYS,
    WALL_BANDS
};

/* Rows that there is something to show for. */
struct wall_wants {
    int others, notices, mirrors;
    bool has_users; /* where users go: half of the loss's place */
    bool has_kube;
};

struct wall_layout {
    bool is_split;                       /* two halves side by side */
    bool is_wide;                        /* words in full, and margins */
    bool has_users;                      /* beside the loss, which else has the whole width */
    int split;                           /* column of the bar */
    int y[WALL_BANDS], rows[WALL_BANDS]; /* rows 0: not shown */
    int most_x;                          /* how far letters may be stretched sideways */
};

void wall_layout_compute(struct wall_layout *out, int cols, int rows,
                         const struct wall_wants *wants);

#endif
