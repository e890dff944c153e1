/*
 * plan_query.h - what the servers say right now of a plan: who holds the lock, who has its subjects, and
 * the configs and consumers that it lacks.
 */
#ifndef FARSHORE_FAILOVER_PLAN_QUERY_H
#define FARSHORE_FAILOVER_PLAN_QUERY_H

#include "farshore/actions/api.h"
#include "farshore/actions/lock.h"
#include "farshore/core/plan.h"

#define HEAR_SUBJECTS_MOST 256 /* of all streams; beyond them it is asked at each step */

/* Zero-initialise; then each call fills it anew. */
struct plan_live_facts {
    struct lock_view lock;
    struct plan_owner *owners;
    size_t owner_count, capacity;
    struct plan_original *configs; /* of mirrors; the plan is to be made again with them */
    size_t config_count;
    struct plan_consumer *consumers; /* of streams that move; made again with them, too */
    size_t consumer_count;
    struct plan_origin *origins; /* that the model never saw; made again with them, too */
    size_t origin_count;
    struct plan_room room;
    struct plan_moves moves;     /* made again with them, too */
    struct plan_move *move_rows; /* of moves */
    struct kube_facts *kube; /* of plan_kube_finish(), set by the caller; made again with it, too */
    struct plan_usage *usages;          /* of room */
    const char *lock_region;            /* as it was given */
    struct plan_logins logins;          /* made again with them, too */
    const char **keys;                  /* of logins */
    struct api_permissions permissions; /* of logins */
    bool is_silent;                     /* who has a subject was asked, and nobody said */
    struct ready_facts texts;           /* keeps what owners and configs point to */
    struct ready_facts consumer_texts;
};

/*
 * Ask by reads alone, a few milliseconds each.
 *
 * lock_region  by whose connection the lock is asked for; NULL any.
 * run          whose lock is ours; NULL nobody's.
 * stream       whose subjects, however many; NULL all of the plan, and its configs.
 * Thread       any but the loop's, unless it does not run.
 */
void plan_fetch(struct api *api, const struct plan *plan, const char *lock_region, const char *run,
                const struct plan_stream *stream, struct plan_live_facts *out);
void plan_live_facts_end(struct plan_live_facts *received);

/*
 * Ask for the configs that the plan lacks (plan_stream.is_unread) and keep those that it was made with.
 * plan_fetch() of a whole plan does so, too. heard has no configs yet, and its texts are begun.
 */
void plan_fetch_configs(struct api *api, const struct plan *plan, struct plan_live_facts *received);

/* The same for consumers (plan_stream.is_unheard). Where it lacks none, none are asked for. */
void plan_fetch_consumers(struct api *api, const struct plan *plan,
                          struct plan_live_facts *received);

/*
 * Query the meta leader about the origins that the model never saw (plan_stream.unseen). plan_fetch() of
 * a whole plan does so, too. heard has its logins and no origins yet.
 */
void plan_fetch_origins(struct api *api, const struct plan *plan, struct plan_live_facts *received);

/* What the standby has room for, if the plan keeps names. plan_fetch() of a whole plan does so, too. */
void plan_fetch_capacity(struct api *api, const struct plan *plan,
                         struct plan_live_facts *received);

/* The unfinished moves, if they concern the verb. plan_fetch() of a whole plan does so, too. */
void plan_fetch_moves(struct api *api, enum plan_verb verb, const char *lock_region,
                      struct plan_live_facts *received);

/* Only what the model cannot know of a plan's streams: unseen origins and moves. Fills heard anew. */
void plan_fetch_unseen(struct api *api, const struct plan *plan, struct plan_live_facts *received);

/* Consumers that were asked for once go on to what was heard next, unless that has its own. */
void plan_live_facts_move(struct plan_live_facts *from, struct plan_live_facts *to);

/* Is one of the logins in the stream's account? */
bool plan_live_facts_has_login(const struct plan_live_facts *received,
                               const struct plan_stream *stream);

/* Is the plan to be made again with what was heard? */
bool plan_live_facts_more(const struct plan_live_facts *received);

/* Into the facts, which borrow them. */
void plan_take_live_facts(const struct plan_live_facts *received, struct plan_facts *facts);

/* STREAM.NAMES of one subject. False: there is no answer. */
bool plan_query_owners(struct api *api, const struct plan *plan, const char *subject,
                       struct api_reply *reply);

#endif
