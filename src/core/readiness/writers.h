/*
 * writers.h - which streams take writes in a region, for those who lead users there.
 *
 * About are all streams that have or had a copy in another region; farshore's own are not.
 */
#ifndef FARSHORE_CORE_WRITERS_H
#define FARSHORE_CORE_WRITERS_H

#include "core/model/model_impl.h"

#define SOURCED "_DR" /* ends the name of a stream that sources a mirror */

enum writer_state {
    WRITER_NONE,   /* it is none of the region's streams, or nobody leads users to it */
    WRITER_READY,  /* as its servers tell it, it takes writes there */
    WRITER_MIRROR, /* it copies one that nothing in the region has replaced */
    WRITER_FENCED, /* it gave its subjects up */
};

/*
 * Does nobody know what moved there? Who begins in the middle of an outage, without an observer or a
 * recording, never saw the dead region's streams: then all streams with subjects are meant, and write
 * probes tell whether they take writes.
 */
bool writers_are_guessed(const struct model *model, uint32_t region);

/* is_guessed: what writers_are_guessed() says of the region; it goes through all streams. */
enum writer_state writer_state_of(const struct model *model, uint32_t stream, uint32_t region,
                                  bool is_guessed);

/* Has the region all of the writes? False also when it has no stream at all. */
bool writers_are_in(const struct model *model, uint32_t region);

#endif
