/*
 * boundary.h - the last sequence that two streams of different JetStream domains have in common.
 *
 * One was the mirror of the other, and both have accepted writes since. The record of the promotion
 * (core/formats/promoted.h) has that sequence, unless an application promoted the stream.
 *
 * Thread  any but the event loop's.
 */
#ifndef FARSHORE_ACTIONS_BOUNDARY_H
#define FARSHORE_ACTIONS_BOUNDARY_H

#include "farshore/actions/api.h"

struct boundary_side {
    const char *region, *stream;
};

struct boundary {
    uint64_t seq;
    /* If false, seq rests on timestamps alone, and is too low where messages were deleted. */
    bool is_recorded;
};

/*
 * Find the boundary between a fenced stream and the one that has replaced it. It is never too high:
 * the successor has received every message that the fenced stream holds up to it.
 *
 * Returns  ST_OK; ST_TIMEOUT if a stream does not respond or exist; as api_read().
 */
enum fs_status boundary_find(struct api *api, const struct boundary_side *fenced,
                             const struct boundary_side *successor, struct boundary *out,
                             struct err *err);

#endif
