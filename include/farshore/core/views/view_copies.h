/*
 * view_copies.h - how large the mirrors are, as a hint for the observer's unattended work.
 */
#ifndef FARSHORE_CORE_VIEW_COPIES_H
#define FARSHORE_CORE_VIEW_COPIES_H

#include <stdint.h>

#include "farshore/core/views/priority.h"

struct model;

/* Bytes are those of one replica. */
struct copies_view {
    int64_t streams;      /* of every kind */
    int64_t count, bytes; /* of the mirrors and tail mirrors */
};
void view_copies(const struct model *model, struct copies_view *out);

/* The sums for the mirrors of object stores that hold more than their origins. */
struct surplus_view {
    int64_t streams;                /* as in copies_view */
    int64_t bytes;                  /* more than the origins hold */
    int64_t origin_bytes, messages; /* in the origins; in the mirrors */
    uint64_t digest; /* changes with each message of those mirrors; 0: there is none */
};
void view_object_surplus(const struct model *model, const struct stream_priority *archives,
                         struct surplus_view *out);

#endif
