/*
 * plan_world.h - a super-cluster with all that a failover is planned from, and its end.
 *
 * AGENTESE and EVENTS in rg1, each with a mirror in rg2; AGENTESE has the consumers agents (a pull
 * one that acknowledged beyond the mirror's end) and tasks. The work is done in world.h's `world`.
 */
#ifndef FARSHORE_TESTS_CORE_PLAN_WORLD_H
#define FARSHORE_TESTS_CORE_PLAN_WORLD_H

#include "farshore/core/plan/plan.h"
#include "world.h"

extern struct world world;

#define PLAN_OWN                                                                                   \
    "{\"name\":\"AGENTESE\",\"subjects\":[\"agentese.\\u003e\"],\"retention\":\"limits\","         \
    "\"max_age\":31536000000000000,\"duplicate_window\":300000000000,\"future\":{\"a\":[1e3]}}"
#define PLAN_FENCED                                                                                \
    "{\"name\":\"AGENTESE\",\"subjects\":[\"_FENCED.AGENTESE.>\"],\"retention\":\"limits\","       \
    "\"max_age\":31536000000000000,\"duplicate_window\":300000000000,\"future\":{\"a\":[1e3]}}"

/* A row of plan_facts.consumers: this stream told them. */
#define ASKED(name) {.account = "APP", .stream = (name)}

/* What the streams tell of their consumers: none reads a mirror. */
extern const struct plan_facts plan_world_told;

/* All well for some seconds. version: of all servers, "2.15.2". servers: 7 or 6. */
void plan_world_begin(const char *version, unsigned servers);

/* Two regions of three with failover.accept_two_regions, which applies. */
void plan_world_begin_two_regions(void);

int plan_world_end(void **state); /* the teardown of each test that began it */

/* A second in which the streams live in those regions that do. */
void plan_world_second(void);

void plan_world_config(const char *stream, const char *server, const char *origin,
                       const char *subjects, const char *raw);

/* A consumer of AGENTESE, as its leader tells; it has unacknowledged messages if it ever had any. */
void plan_world_consumer(const char *name, uint64_t ack_seq, uint64_t delivered_seq,
                         const char *raw);

/* rg1 dies, with a goodbye or without; time passes until it is DOWN. */
void plan_world_kill(bool is_graceful);

struct plan *plan_world_make(enum plan_verb verb, const struct plan_facts *facts);
/* "fence.A promote.A": of all steps, until the next call. */
const char *plan_world_ids(const struct plan *plan);
const struct plan_step *plan_world_step(const struct plan *plan, const char *id);

#endif
