/*
 * readiness_replica.h - what each server itself reported of a stream, in a survey's two samples.
 */
#ifndef FARSHORE_CORE_READINESS_REPLICA_H
#define FARSHORE_CORE_READINESS_REPLICA_H

#include "farshore/core/formats/copy_compare.h"

/* The second sample is this much later than the first, so that a healthy copy has caught up with it. */
#define READY_RESAMPLE_NS INT64_C(1000000000)

struct ready_replica {
    const char *account, *stream, *server;
    const char *scope;  /* of its stream */
    const char *config; /* raw JSON; only in the leader's row of the first sample */
    bool is_second;     /* of the second sample */
    bool is_leader;
    bool are_peers_current; /* by the leader: no follower has anything to catch up with */
    struct copy_state state;
};

/* After ready_facts_settle(), the rows are sorted by account, stream, scope, server and sample. */
struct ready_replicas {
    struct ready_replica *rows;
    uint32_t count, capacity;
    bool is_second; /* rows that are added now belong to the second sample */
};

struct ready_facts;
struct ready_stream;

/* A zeroed row; NULL without memory. */
struct ready_replica *ready_add_replica(struct ready_facts *facts);

/* The rows of one stream, which follow each other; *count may be 0. */
const struct ready_replica *ready_find_replicas(const struct ready_facts *facts,
                                                const struct ready_stream *stream, uint32_t *count);

#endif
