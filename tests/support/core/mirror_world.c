/*
 * mirror_world.c - one origin in rg1 and its mirror in rg2, for tests of mirrors.
 */
#include "mirror_world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

struct world world;

void origin_is_at(uint64_t seq)
{
    struct event event = world_stream("APP", "AGENTESE", 0, seq);
    world_post(&world, &event);
}

void mirror_is_at(uint64_t seq, int64_t active_ns)
{
    struct event event = world_stream("APP", "AGENTESE_MIRROR", 3, seq);
    world_post(&world, &event);
    event = world_mirror("APP", "AGENTESE_MIRROR", "AGENTESE", active_ns);
    world_post(&world, &event);
}

struct mirror_view mirror(void)
{
    return world_mirror_view(&world, "APP", "AGENTESE_MIRROR");
}

void second_of(uint64_t *seq, uint64_t rate)
{
    world_second(&world);
    *seq += rate;
    origin_is_at(*seq);
    mirror_is_at(*seq, 100 * WORLD_MS);
}

void idle_second(uint64_t seq, int64_t active_ns)
{
    world_second(&world);
    origin_is_at(seq);
    mirror_is_at(seq, active_ns);
}

void begin(uint64_t *seq)
{
    world_begin(&world, 7);
    world.leader = 6;
    *seq = 1000;
    for (unsigned i = 0; i < 5; i++) {
        second_of(seq, 10);
    }
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
}
