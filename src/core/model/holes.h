/*
 * holes.h - what a mirror lacks of its origin beside its lag, by counts.
 */
#ifndef FARSHORE_CORE_HOLES_H
#define FARSHORE_CORE_HOLES_H

#include <stdbool.h>
#include <stdint.h>

/* A stream by its counts. */
struct holes_side {
    uint64_t first_seq, last_seq;
    int64_t msgs;
};

/* Messages of the origin, of those that the mirror has passed, that it has not. */
struct holes {
    int64_t low, high; /* equal: known exactly; counts alone tell no more than that */
    int64_t head;      /* of high: before the mirror's first */
};

void holes_between(const struct holes_side *origin, const struct holes_side *mirror,
                   struct holes *out);

/* Sequences between a stream's first and last that have no message. */
int64_t holes_inner(const struct holes_side *side);

#endif
