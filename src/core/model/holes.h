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

/*
 * origin_first  the latest first sequence that is known of the origin: what lies below has been
 *               dropped by now. Its sample may be older than the mirror's.
 */
void holes_between(const struct holes_side *origin, uint64_t origin_first,
                   const struct holes_side *mirror, struct holes *out);

#endif
