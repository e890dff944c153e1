/*
 * allowance.h - the part of a loss's upper bound that allows for writes which no sample has shown.
 *
 * Any stream may have been at its peak rate, but a region's streams do not all peak at once. So a sum of
 * allowances is limited to what the whole region writes in that time at its own peak rate.
 */
#ifndef FARSHORE_CORE_ALLOWANCE_H
#define FARSHORE_CORE_ALLOWANCE_H

#include <stdint.h>

/* In messages, or in messages a second. A sum begins as all zero. */
struct allowance {
    int64_t own;       /* of the stream, or of all streams that were added */
    int64_t of_region; /* of all the region's streams together; 0 if unknown */
    uint32_t region;
};

/*
 * Add a stream's allowance to a sum, and return by how much the stream raises the total's upper bound.
 * `high` is the stream's own upper bound, which includes the allowance; -1 (unknown) is returned as it is.
 */
int64_t allowance_add(struct allowance *sum, struct allowance one, int64_t high);

#endif
