/*
 * wall_layout.h - computes the position of each wallboard band, for any screen size.
 *
 * Bands are stacked from top to bottom, and each draws the form that suits the rows that it gets.
 */
#ifndef FARSHORE_UI_PRIVATE_WALL_LAYOUT_H
#define FARSHORE_UI_PRIVATE_WALL_LAYOUT_H

#define WALL_TILES 4     /* at most; with more rows than that, they are boxes side by side */
#define WALL_BOX_ROWS 4  /* of a region's smallest box */
#define WALL_LIST_ROWS 9 /* at most, with the title */

/* From top to bottom. A gap is a blank line. */
enum wall_band {
    BAND_HEADER,
    BAND_LETTERS, /* this and the next three are the banner */
    BAND_CAPTION,
    BAND_HEADLINE,
    BAND_BANNER_END,
    BAND_INCIDENT,
    BAND_NOTICE,
    BAND_GAP_PROTECTION,
    BAND_PROTECTION,
    BAND_GAP_REGIONS,
    BAND_REGIONS,
    BAND_TILES,
    BAND_GAP_CHARTS,
    BAND_CHARTS,
    BAND_GAP_LISTS,
    BAND_LISTS,
    WALL_BANDS
};

/* What there is to show. */
struct wall_wants {
    int notice_rows, tiles;
    int streams, changes; /* entries of the two lists */
    bool has_incident, has_kube;
};

struct wall_layout {
    int y[WALL_BANDS], rows[WALL_BANDS]; /* rows 0: not shown */
};

/* The blank columns on the left and on the right of a screen. */
int wall_margin(int cols);

/* The width of each region's box, in a band of cols columns. */
int wall_box_cols(int cols);

/* The bands' rows add up to `rows`. */
void wall_layout_compute(struct wall_layout *out, int cols, int rows,
                         const struct wall_wants *wants);

#endif
