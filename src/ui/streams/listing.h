/*
 * listing.h - what the pages of streams and consumers share: a filtered, sorted list of the model's rows.
 *
 * Hooks keep nothing between calls, so a list is built for each one, and only while its page is open.
 */
#ifndef FARSHORE_UI_PRIVATE_LISTING_H
#define FARSHORE_UI_PRIVATE_LISTING_H

#include "columns.h"
#include "ui/widgets/screen.h"

#define LISTING_COLUMNS 12

/* Sorted by rank, then by key from the largest, then by its names. Texts are borrowed from the model. */
struct listing_entry {
    size_t index; /* in the model */
    int rank;
    int64_t key;
    const char *name, *account;
    const char *within; /* a stream's region, a consumer's stream, or "" */
};

struct listing_kind {
    enum ui_panel panel;
    const char *title;
    const char *note;  /* on the last line */
    const char *empty; /* in place of rows */
    size_t (*slots)(const struct model *model);
    /* Fill in all but the index; false: the slot has no row. */
    bool (*read)(const struct model *model, size_t index, struct listing_entry *out);
    struct column columns[LISTING_COLUMNS];
    size_t column_count;
    size_t name_column, account_column, within_column; /* drawn and sized by listing_draw() */
    /* Size the other columns for what they will hold. May be NULL. */
    void (*widen)(const struct model *model, bool is_ascii, struct column *at);
    /* Lines above the table, from row y. Returns the row after them. May be NULL. */
    int (*draw_summary)(const struct model *model, const struct area *area, int y);
    /* The other cells. */
    void (*draw_cells)(const struct model *model, size_t index, const struct line *row,
                       const struct column *at);
};

/* The order of two entries, for qsort(). */
int listing_compare(const void *left, const void *right);

/* Put into [first, end) what a full sort would put there. A frame shows 50 rows of 20,000. */
void listing_sort_range(struct listing_entry *entries, size_t count, size_t first, size_t end);

/* The hooks of struct panel. */
void listing_draw(const struct listing_kind *kind, const struct screen *screen,
                  const struct area *area);
size_t listing_count(const struct listing_kind *kind, const struct screen *screen);
size_t listing_selected(const struct listing_kind *kind, const struct screen *screen);
void listing_identify(const struct listing_kind *kind, const struct screen *screen, size_t row,
                      struct ui_identity *out);

/* The index in the model of a row; false when it is gone. */
bool listing_find(const struct listing_kind *kind, const struct model *model,
                  const struct ui_identity *identity, size_t *index);

#endif
