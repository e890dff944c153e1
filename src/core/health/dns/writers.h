/*
 * writers.h - which streams accept writes in a region, for deciding whether to route users there.
 *
 * It covers streams that have or had a copy in another region, except farshore's own.
 */
#ifndef FARSHORE_CORE_WRITERS_H
#define FARSHORE_CORE_WRITERS_H

#include "core/model/model_impl.h"

#define SOURCED "_DR" /* ends the name of a stream that sources a mirror */

enum writer_state {
    WRITER_NONE,   /* not in the region, or irrelevant for routing */
    WRITER_READY,  /* accepts writes, by the servers' last reports */
    WRITER_MIRROR, /* a mirror whose origin has no successor in the region */
    WRITER_FENCED, /* its subjects are parked */
};

/*
 * True if it is unknown which streams failed over to the region, because farshore started during
 * the outage without an observer or a recording. All streams with subjects then count, and write
 * probes decide.
 */
bool writers_are_guessed(const struct model *model, uint32_t region);

/* is_guessed is the result of writers_are_guessed(), which is too slow to call per stream. */
enum writer_state writer_state_of(const struct model *model, uint32_t stream, uint32_t region,
                                  bool is_guessed);

/* True if the region has a stream that is READY, and none that is a MIRROR or FENCED. */
bool writers_are_in(const struct model *model, uint32_t region);

#endif
