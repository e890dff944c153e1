/*
 * mirror_world.h - one origin in rg1 and its mirror in rg2, for tests of mirrors.
 */
#ifndef FARSHORE_TESTS_CORE_MIRROR_WORLD_H
#define FARSHORE_TESTS_CORE_MIRROR_WORLD_H

#include <stdint.h>

#include "world.h"

/* What all functions below work on; a test ends it with world_end(). */
extern struct world world;

void origin_is_at(uint64_t seq);
void mirror_is_at(uint64_t seq, int64_t active_ns);
struct mirror_view mirror(void);

/* One healthy second at a rate. */
void second_of(uint64_t *seq, uint64_t rate);

/* A second without contact to the origin, though both regions answer. */
void idle_second(uint64_t seq, int64_t active_ns);

/* Five healthy seconds, and CAUGHT UP; `seq` is where the origin is then. */
void begin(uint64_t *seq);

#endif
