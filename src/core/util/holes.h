/*
 * holes.h - estimate from counts which messages a mirror lacks, apart from its lag.
 */
#ifndef FARSHORE_CORE_HOLES_H
#define FARSHORE_CORE_HOLES_H

#include <stdint.h>

struct holes_side {
    uint64_t first_seq, last_seq;
    int64_t msgs;
};

/* Messages that the mirror lacks although its last sequence is beyond them. */
struct holes {
    int64_t low, high; /* bounds; equal if the number is exact */
    int64_t head;      /* of high: before the mirror's first */
};

void holes_between(const struct holes_side *origin, const struct holes_side *mirror,
                   struct holes *out);

/* Sequences between a stream's first and last that have no message. */
int64_t holes_inner(const struct holes_side *side);

#endif
