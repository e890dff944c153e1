/*
 * sized_world.h - world.h's super-cluster with any number of streams, and the facts that a plan would fetch.
 *
 * The streams have names of 40 characters, in three accounts. Each has a mirror in rg2 that is a few messages
 * behind, and a durable consumer. No server has a gate.
 */
#ifndef FARSHORE_TESTS_CORE_SIZED_WORLD_H
#define FARSHORE_TESTS_CORE_SIZED_WORLD_H

#include "farshore/core/plan/plan.h"
#include "world.h"

struct sized_stream {
    const char *account;
    char name[48], mirror[64], subject[64], ref[96];
    char mirror_config[512];
};

struct sized_world {
    struct world world;
    struct sized_stream *streams; /* sorted by account and name */
    unsigned count;
    bool has_tails;
    uint64_t seq;
    struct plan_facts facts;
    struct plan_original *configs;
    struct plan_consumer *consumers;
    struct plan_owner *owners;
};

/* All is healthy for some seconds. The model takes its memory from `alloc`. */
void sized_begin(struct sized_world *sized, unsigned count, bool has_tails,
                 const struct fs_alloc *alloc);
void sized_end(struct sized_world *sized);

void sized_seconds(struct sized_world *sized, unsigned seconds);

/* rg1 dies, and time passes until it is DOWN. */
void sized_kill(struct sized_world *sized);

#endif
