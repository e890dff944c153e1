/*
 * rows_applications.h - the consumers, clients and edges in use, and the move that they are compared across.
 *
 * They name streams and regions by text, because they outlive the rows of a dead region's streams. Times are
 * UTC, because processes share them.
 */
#ifndef FARSHORE_CORE_ROWS_APPLICATIONS_H
#define FARSHORE_CORE_ROWS_APPLICATIONS_H

#include "farshore/core/views/view_applications.h"
#include "rows.h"

#define APPLICATIONS_MOST 120000 /* every consumer in two regions, and the clients */
#define APPLICATION_LISTS_MOST 64

/* Values of `stream` and `name` that no real one has, because they contain a space. */
#define APPLICATION_ORDERED "ordered consumers"
#define APPLICATION_EPHEMERAL "ephemeral consumers"
#define APPLICATION_OF_EDGE "leaf node"   /* the stream of an edge's row */
#define APPLICATION_ALL_EDGES "all edges" /* the name of an account's total */
#define APPLICATION_COPIES "edge copies"

/* One application in one region. */
struct application_row {
    char *region, *account_key, *name;
    char *stream;       /* NULL: a client */
    uint32_t count;     /* of connections when last seen; 1 for a consumer */
    uint32_t usual;     /* the highest recent count, without short-lived connections */
    int64_t seen_at_ns; /* when last seen in use */
    int64_t usual_at_ns;
    bool has_waited; /* its client leaves a pull request waiting, or subscribes */
    /* The baseline, on the rows of the region that was left. */
    uint64_t move; /* hash of the run that the next two belong to; 0 none */
    uint32_t before;
    int64_t back_at_ns;
    /* Of an edge: when it was first seen here. Of a total: when its newest edge was first seen anywhere. */
    int64_t first_at_ns;
    char *mirrors, *sources; /* of copies, at their usual count */
    bool may_lack_timer;     /* of a client, when it was last seen */
};

/* When a region's applications of one kind were listed. */
struct application_list_row {
    char *region;
    bool is_consumers, is_of_edges; /* together the kind */
    bool is_partial;
    int64_t at_ns;
    int64_t first_at_ns; /* the first time while it was healthy; 0 never */
};

struct application_move_row {
    char *run, *from, *to; /* NULL: there was no move */
    uint64_t id;           /* as in application_row.move */
    int64_t begun_at_ns, ended_at_ns;
    bool is_done;
    bool is_shown;  /* it has ended, and has moved something */
    bool is_logged; /* the missing ones were named in the log */
    struct application_counts counts[APPLICATION_KINDS];
    int64_t working_at_ns;
    int64_t down_at_ns; /* when a stream that was left behind was last not seen working; 0 never */
    int64_t edge_at_ns; /* when an edge was last seen; 0 never. It outlasts the move. */
};

struct application_tables {
    struct application_move_row *moves; /* one row, once the tracking has started */
    struct application_list_row *lists;
    struct application_row *rows;
    uint32_t move_count, move_capacity, list_count, list_capacity, count, capacity;
    struct index index;
};

struct application_key {
    const char *region, *account_key, *stream, *name;
};

/* ---- application_rows.c ---- */

enum application_kind application_kind_of(const struct application_row *row);

/* NULL if there is none. A row's address changes with application_take() and applications_compact(). */
struct application_row *application_find(const struct model *model, struct application_key key);
/* Add it when new. NULL for a bad name, or (counted) without room. */
struct application_row *application_take(struct model *model, struct application_key key);
bool application_adopt(struct model *model, uint32_t row);
/* Remove the rows whose count, usual and before are all 0. */
void applications_compact(struct model *model);

struct application_list_row *application_list_find(const struct model *model, const char *region,
                                                   enum application_kind kind);
struct application_list_row *application_list_take(struct model *model, const char *region,
                                                   enum application_kind kind);

#endif
