/*
 * view_copies.h - how large the mirrors are, as a hint for the observer's unattended work.
 */
#ifndef FARSHORE_CORE_VIEW_COPIES_H
#define FARSHORE_CORE_VIEW_COPIES_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/views/priority.h"

struct model;

/* Bytes are those of one replica. */
struct copies_view {
    int64_t streams;      /* of every kind */
    int64_t count, bytes; /* of the mirrors and tail mirrors */
};
void view_copies(const struct model *model, struct copies_view *out);

/* A mirror of farshore's that seems to have messages which its origin has removed, or jobs that were given
 * up. Texts are borrowed. */
struct surplus_view {
    const char *account, *stream, *region, *origin, *origin_region;
    uint64_t digest; /* changes with the messages of either stream, and when a job is given up */
    bool is_of_queue;
    /* For so long both regions have been OK, and no server of the origin's region has started. */
    int64_t steady_for_ns;
};

/*
 * Walk them: *at begins with 0; false at the end. Archives are left out, and so are the mirrors of origins that
 * were recreated or rolled back. The regions of both streams are OK, and all regions if the origin is missing.
 */
bool view_surplus(const struct model *model, const struct stream_priority *archives, size_t *at,
                  struct surplus_view *out);

/* The copy of a queue that exists, and was not recreated or rolled back (queue_copy.h). Texts are borrowed. */
struct queue_copy_view {
    const char *account, *copy, *region, *queue, *queue_region;
    uint64_t digest; /* changes with the queue's jobs, and when the copy is created again */
    bool is_stalled; /* the newest jobs are not being copied */
    int64_t
        free_bytes; /* of its kind of storage, on the fullest server of its region; -1 if unknown */
};

/* Walk them: *at begins with 0; false at the end. */
bool view_queue_copy(const struct model *model, size_t *at, struct queue_copy_view *out);

/* A mirror with a lower limit than its origin in another region. Texts are borrowed. */
struct lower_limit_view {
    const char *account, *stream, *origin;
    const char *limit; /* the first such setting */
    uint64_t digest;   /* changes with the limits of either stream */
    size_t index;      /* of the mirror, among the streams */
    bool is_auto;      /* farshore has created it */
    bool is_of_queue;  /* `repair` leaves it alone */
};

/* Walk them: *at begins with 0; false at the end. The regions of both streams are OK. */
bool view_lower_limit(const struct model *model, size_t *at, struct lower_limit_view *out);

#endif
