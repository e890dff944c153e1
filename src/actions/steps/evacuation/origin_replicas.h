/*
 * origin_replicas.h - what the servers of a sick region report about an origin. For steps with origin_of().
 */
#ifndef FARSHORE_ACTIONS_ORIGIN_REPLICAS_H
#define FARSHORE_ACTIONS_ORIGIN_REPLICAS_H

#include "actions/steps/step.h"
#include "farshore/core/formats/jsz.h"

#define ORIGIN_SERVERS_MOST 32

struct server_names {
    char names[ORIGIN_SERVERS_MOST][JSZ_NAME_BYTES];
    size_t count;
};

struct origin_replicas {
    struct server_names responding, holding; /* the latter have a replica */
    char unfenced[JSZ_NAME_BYTES];  /* a server whose replica lacks the fence; "" if none */
    char late[JSZ_NAME_BYTES];      /* a server that others hear from, and that has not reported */
    char successor[JSZ_NAME_BYTES]; /* one that has reported a replica; "" before 2.11 */
    bool has_leader, is_quorum;     /* among the replicas that have reported */
    bool may_be_cut_off;            /* the replicas that have not reported may be a quorum */
    uint64_t last_seq, leader_seq;  /* the highest of any replica, and the leader's */
};

/* YES, or NO_RESPONSE without a meta leader. It waits a few seconds for each server that is alive.
 * `out` is zeroed, or an earlier result: a server that was late then is awaited only if it is needed. */
enum step_check origin_query_replicas(struct step_ctx *ctx, struct origin_replicas *out);

/* The same, but YES only if each replica that has reported shows the fence, and no late one matters.
 * Otherwise NO_RESPONSE, and ctx->text says why. */
enum step_check origin_query_fenced(struct step_ctx *ctx, struct origin_replicas *replicas);

/* YES if the watcher of each server that has a replica keeps links to its files. */
enum step_check origin_check_watchers(struct step_ctx *ctx, const struct origin_replicas *replicas);

/* The step's PLAN_ORIGIN, or the same about a dead region, which may return in part. */
static inline struct json_span origin_of(const struct step_ctx *ctx)
{
    return step_planned(ctx, step_has_planned(ctx, PLAN_ORIGIN) ? PLAN_ORIGIN : PLAN_DEAD_ORIGIN);
}

/* A flag of that. */
static inline bool origin_is_planned(const struct step_ctx *ctx, const char *flag)
{
    return json_is_true(origin_of(ctx), flag);
}

#endif
