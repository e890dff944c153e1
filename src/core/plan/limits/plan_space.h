/*
 * plan_space.h - what the second copies of a failover need on the standby's servers.
 */
#ifndef FARSHORE_CORE_PLAN_SPACE_H
#define FARSHORE_CORE_PLAN_SPACE_H

#include "core/plan/plan_impl.h"
#include "farshore/core/formats/account_tier.h"

struct space_shortage {
    const char *who; /* precedes the region's name, as in "the fullest server of " */
    int64_t needed, left;
};

/* True if the servers lack the space on their disks, or in their memory. */
bool plan_space_is_short(const struct plan *plan, struct server_stores servers, bool is_in_memory,
                         struct space_shortage *out);

struct account_usage {
    const char *raw;      /* the account's reply to $JS.API.INFO; NULL if it is unknown */
    int64_t saved_age_ns; /* if an observer saved it; -1 if it was queried for this plan */
};

/* An account's limits and usage: as queried, or while no meta leader can report them, as saved. */
struct account_usage plan_usage_of(const struct model *model, const struct plan_facts *facts,
                                   const char *account);
/* Those for a stream with so many replicas; all zero if they are unknown. */
struct account_tier plan_tier_of(const struct model *model, const struct plan_facts *facts,
                                 const char *account, int64_t replicas);

/* Once the plan has its streams: if the servers cannot reserve their max_bytes twice, let the new streams
 * take over the mirrors' reservations (core/formats/reduced_mirror.h). This goes into the streams' records. */
void plan_share_space(struct plan_ctx *ctx);

/* Pass that on to the step that first needs the space, and to the one that recreates the mirror. */
void plan_mark_lifting(struct plan *plan, const struct plan_stream *stream, struct plan_step *step);
void plan_mark_reducing(struct plan *plan, const struct plan_stream *stream,
                        struct plan_step *step);

/* After the moves: give the mirrors that a failover has reduced their max_bytes back. */
void plan_add_resizes(struct plan_ctx *ctx);

/* The region's members of the meta group that this process knows, and that do not respond. */
int64_t plan_count_absent(const struct model *model, uint32_t region);

/*
 * Will the standby, of which so many servers respond, accept the new stream with all its replicas?
 * nats-server 2.15 places a minority of them on servers that are down, which catch up when they return.
 */
bool plan_can_place(const struct model *model, const struct plan *plan,
                    const struct plan_stream *stream, int64_t responding);

#endif
