/*
 * rows.h - the rows of the table of streams: one for each stream, filtered and in order.
 */
#ifndef FARSHORE_UI_PRIVATE_ROWS_H
#define FARSHORE_UI_PRIVATE_ROWS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/alloc.h"
#include "farshore/core/health/fate.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_reader_trouble.h"
#include "farshore/core/views/view_stream_state.h"
#include "farshore/core/views/view_stream_writes.h"

#include "ui/view/state.h"

#define MIRROR_STATES (MIRROR_CAUGHT_UP + 1)

/* Where a row's numbers come from. */
enum stream_row_kind {
    ROW_OF_STREAM, /* no copy that a failover would use, or it has failed over already */
    ROW_OF_MIRROR, /* its index is that of view_mirror() */
    ROW_OF_SOURCE, /* of view_source() */
};

/* Texts are borrowed from the model until its next revision. */
struct mirror_row {
    const char *account, *stream; /* the name that applications use */
    const char *region;           /* of the stream; NULL: not seen */
    const char *copy;             /* the mirror or sourcing stream that matters most; NULL none */
    const char *successor;        /* the promoted mirror that has its writes; NULL none */
    size_t stream_index;          /* of view_stream(); VIEW_NO_STREAM: only a source names it */
    enum stream_row_kind kind;
    uint32_t index;
    uint32_t copies;   /* mirrors and sources */
    bool is_external;  /* in another account or domain, so its name may not be unique */
    const char *state; /* "CAUGHT UP", "NO MIRROR", "COPYING" */
    enum severity severity;
    enum life_state life;    /* unless LIFE_UNKNOWN, the stream is no longer simply mirrored */
    const char *note;        /* what to show instead of a loss; NULL: it has one */
    const char *other_state; /* of another copy that is not healthy; NULL none */
    struct stream_progress progress;
    bool is_trouble; /* not CAUGHT UP, with holes, or a failover would need a waiver for it */
    bool is_hurt;    /* its writes fail or are slow, or one of its consumers does not keep up */
    bool is_idle;    /* healthy in every way, and not written to */
    uint8_t rank;    /* 0: the worst */
    int64_t key;     /* larger first, within the rank or alone */
};

/* What the names of most mirrors have before and after their stream's. */
struct mirror_naming {
    const char *prefix, *suffix; /* suffix NULL: most have nothing in common */
    size_t prefix_bytes;
};

struct mirror_rows {
    const struct fs_alloc *alloc;
    struct mirror_row *rows;
    size_t count;          /* shown: filtered */
    size_t all;            /* in the model */
    size_t mirrors;        /* of all rows, without interim copies */
    bool has_sources;      /* among all */
    bool has_only_mirrors; /* every row is of that kind */
    size_t in_run, done;   /* of all: streams that a run works on, and has finished */
    struct mirror_naming naming;
    struct fate_options failover;
    size_t trouble;               /* of the shown */
    size_t states[MIRROR_STATES]; /* of all mirrors */
    size_t selected;              /* position of the selected identity; count: not shown */
    const char *region;           /* of the copies of all shown rows; NULL if several, or none */
    bool has_accounts;            /* those shown are of more than one account */
    size_t capacity;
    bool has_failed; /* no memory: rows are missing, and the screen says so */

    /* The inputs of the last build; private to rows.c. */
    const struct model *model;
    uint64_t revision; /* model_mirrors_revision() */
    enum ui_sort sort;
    char filter[UI_LINE_BYTES];
};

void mirror_rows_init(struct mirror_rows *rows, const struct fs_alloc *alloc);
void mirror_rows_destroy(struct mirror_rows *rows);

/* Why count is 0, as static text that begins with a severity mark. */
const char *mirror_rows_none(const struct mirror_rows *rows);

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

/* True if the row's copy has the name that a reader would guess. */
bool mirror_rows_is_copy_usual(const struct mirror_rows *rows, const struct mirror_row *row);

#endif
