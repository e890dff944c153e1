/*
 * rows.h - which mirrors are shown, in which order.
 */
#ifndef FARSHORE_UI_PRIVATE_ROWS_H
#define FARSHORE_UI_PRIVATE_ROWS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/alloc.h"
#include "farshore/core/fate.h"
#include "farshore/core/view.h"

#include "ui/view/state.h"

#define MIRROR_STATES (MIRROR_CAUGHT_UP + 1)

enum stream_row_kind {
    ROW_OF_MIRROR, /* its index is that of view_mirror() */
    ROW_OF_SOURCE, /* of view_source() */
    ROW_OF_STREAM, /* of stream_fate(): a stream of the primary without a mirror in the standby */
};

struct mirror_row {
    enum stream_row_kind kind;
    uint32_t index;
    uint8_t rank;    /* 0: most trouble */
    bool is_trouble; /* not CAUGHT UP, with holes, or a failover would need a waiver for it */
    int64_t key;     /* larger first, within the rank or alone */
    const char *account, *stream; /* borrowed from the model until its next revision */
    const char *origin;           /* of a mirror or a source; else NULL */
    const char *filter;           /* of a source; else NULL */
};

/* The stream that clients write to, by which rows are named and sorted. */
const char *mirror_row_origin(const struct mirror_row *row);

struct mirror_rows {
    const struct fs_alloc *alloc;
    struct mirror_row *rows;
    size_t count;     /* shown: filtered */
    size_t all;       /* in the model */
    size_t mirrors;   /* of all */
    bool has_sources; /* among all */
    struct fate_options failover;
    size_t trouble;               /* of the shown */
    size_t states[MIRROR_STATES]; /* of all mirrors */
    size_t selected;              /* position of the selected identity; count: not shown */
    const char *region;           /* of all shown rows; NULL if several, or none */
    bool has_accounts;            /* those shown are of more than one account */
    size_t capacity;
    bool has_failed; /* no memory: rows are missing, and the screen says so */

    /* The inputs of the last build; private to rows.c. */
    const struct model *model;
    uint64_t revision; /* model_mirrors_revision() */
    int64_t mono_ns;   /* of the loss, which grows with time */
    enum ui_sort sort;
    char filter[UI_LINE_BYTES];
};

void mirror_rows_init(struct mirror_rows *rows, const struct fs_alloc *alloc);
void mirror_rows_destroy(struct mirror_rows *rows);

/* Why count is 0, as static text that begins with a severity mark. */
const char *mirror_rows_none(const struct mirror_rows *rows, const struct model *model);

/*
 * Bring filter, order and selection up to date for a drawing. Costs a pass over all mirrors only
 * when the model, the filter or the sorting changed since the last call, else one comparison.
 */
void mirror_rows_update(struct mirror_rows *rows, const struct model *model,
                        const struct ui_state *state);

void mirror_rows_identify(const struct mirror_rows *rows, size_t row, struct ui_identity *out);

/* The position of a row; rows->count if it is not shown. */
size_t mirror_rows_find(const struct mirror_rows *rows, const struct ui_identity *identity);

const char *sort_name(enum ui_sort sort);

/* True if text contains part, ignoring ASCII case. */
bool text_holds(const char *text, const char *part);

/* "payments/ORDERS", or without its account if all rows have the same one. */
void mirror_rows_name(const struct mirror_rows *rows, size_t row, char *out, size_t out_bytes);

#endif
