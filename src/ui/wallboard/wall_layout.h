/*
 * wall_layout.h - computes the position of each wallboard band, for any screen size.
 *
 * Bands are stacked from top to bottom. Those that do not fit are dropped in a fixed order, the
 * verdict last. From WALL_SPLIT_COLS columns the board has two halves side by side.
 */
#ifndef FARSHORE_UI_PRIVATE_WALL_LAYOUT_H
#define FARSHORE_UI_PRIVATE_WALL_LAYOUT_H

#include <stdbool.h>
#include <stddef.h>

#define WALL_SPLIT_COLS 60
#define WALL_SPLIT_ROWS 4
#define WALL_WIDE_COLS 100
#define WALL_TABLE_ROWS 3 /* with fewer rows, the mirrors are one line of text */

/* From top to bottom. A pad is a blank line. */
enum wall_band {
    BAND_HEADER,
    BAND_INCIDENT,
    BAND_RULE_TOP,
    BAND_NAMES,
    BAND_PAD_NAMES,
    BAND_VERDICT,
    BAND_PAD_VERDICT,
    BAND_DETAIL,
    BAND_KUBERNETES,
    BAND_OTHERS, /* regions beyond the two halves, a row each */
    BAND_NOTICE, /* wall_facts.notice */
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

/* The rows that the content needs. */
struct wall_wants {
    int others, notices, mirrors;
    bool has_users; /* DNS takes half of the loss band */
    bool has_kube, has_incident;
};

struct wall_layout {
    bool is_split;  /* two halves side by side */
    bool is_wide;   /* words in full, and margins */
    bool has_users; /* DNS is shown beside the loss */
    bool has_incident;
    int split;                           /* column of the bar */
    int y[WALL_BANDS], rows[WALL_BANDS]; /* rows 0: not shown */
    int most_x;                          /* how far letters may be stretched sideways */
};

void wall_layout_compute(struct wall_layout *out, int cols, int rows,
                         const struct wall_wants *wants);

#endif
