/*
 * plan_query.h - query the servers for a plan's live facts: the lock holder, the owners of its
 * subjects, and the configs and consumers that the model lacks.
 */
#ifndef FARSHORE_FAILOVER_PLAN_QUERY_H
#define FARSHORE_FAILOVER_PLAN_QUERY_H

#include <stdatomic.h>

#include "farshore/actions/api.h"
#include "farshore/actions/lock.h"
#include "farshore/actions/tail_import.h"
#include "farshore/core/plan/plan.h"

#define OWNER_SUBJECTS_MAX 256 /* in total; further subjects are queried at their step */

/* Follows a query that may take minutes. Each member may be NULL. */
struct plan_listener {
    void (*on_wait)(void *context, const char *text); /* on any thread */
    void *context;
    const atomic_bool *is_stopping;
};

/* Zero-initialise; each plan_fetch() replaces the contents. Members marked "replan" are inputs of
 * the plan, so the plan must be rebuilt after they are fetched. */
struct plan_live_facts {
    struct plan_listener listener; /* the caller's; plan_live_facts_end() keeps it */
    struct lock_view lock;
    struct plan_owner *owners;
    size_t owner_count, capacity;
    struct plan_original *configs; /* mirror configs; replan */
    size_t config_count;
    struct plan_consumer *consumers; /* of the streams that move; replan */
    size_t consumer_count;
    struct plan_origin *origins; /* origins that the model never saw; replan */
    size_t origin_count;
    struct plan_room room;
    bool is_after_rescue; /* as in struct plan_facts */
    const char *link_result;
    struct tail_imports watched; /* the watchers' folders; replan */
    const char *watcher_notes;
    struct plan_folder *deletable; /* replan */
    size_t deletable_count;
    struct plan_copies copies;   /* replan */
    struct plan_copy *copy_rows; /* storage for `copies` */
    struct plan_overridden *overridden_rows;
    struct plan_moves moves;     /* unfinished moves; replan */
    struct plan_move *move_rows; /* storage for `moves` */
    struct plan_holes *holes;    /* replan */
    size_t hole_count;
    char *holes_text;                  /* storage for `holes` */
    struct plan_membership membership; /* replan */
    struct plan_assigned *assigned;    /* storage for `membership` */
    struct kube_facts *kube;           /* the caller sets it from plan_kube_finish(); replan */
    struct plan_usage *usages;         /* storage for `room` */
    struct server_store *stores;
    const char *lock_region;            /* as passed to plan_fetch() */
    struct plan_logins logins;          /* replan */
    const char **keys;                  /* storage for `logins` */
    struct api_permissions permissions; /* storage for `logins` */
    bool is_silent;                     /* a query for a subject's owner failed */
    struct ready_facts texts;           /* owns the strings of `owners` and `configs` */
    struct ready_facts consumer_texts;
};

/*
 * Fetch the facts with read-only requests, which take a few milliseconds each.
 *
 * lock_region  the region whose connection is used to read the lock; NULL for any.
 * run          the run whose lock counts as ours; NULL for none.
 * stream       fetch only the lock and the owners of all of this stream's subjects; NULL fetches
 *              everything for the whole plan.
 * Thread       any, but not the event loop's while the loop runs.
 */
void plan_fetch(struct api *api, const struct plan *plan, const char *lock_region, const char *run,
                const struct plan_stream *stream, struct plan_live_facts *out);
void plan_live_facts_end(struct plan_live_facts *received);

/* Call it while the session observes: it spares a reconcile's plan_fetch() some round trips. Other verbs may
 * meet a dead region or refused logins, and then these reads would outlast the observation. */
void plan_fetch_ahead(struct api *api, enum plan_verb verb, const char *lock_region);

/*
 * Fetch the configs that the plan lacks (plan_stream.is_unread), and copy those that it has.
 * plan_fetch() calls this for a whole plan. `received` must have no configs yet, and its `texts`
 * must be initialised.
 */
void plan_fetch_configs(struct api *api, const struct plan *plan, struct plan_live_facts *received);

/* Fetch the consumers that the plan lacks (plan_stream.has_unreported_consumers), if there are any. */
void plan_fetch_consumers(struct api *api, const struct plan *plan,
                          struct plan_live_facts *received);

/* Query the meta leader about origins that the model never saw (plan_stream.unseen). plan_fetch()
 * calls this for a whole plan. `received` must have its logins, and no origins yet. */
void plan_fetch_origins(struct api *api, const struct plan *plan, struct plan_live_facts *received);

/* Fetch the standby's free capacity, if the plan keeps stream names. Part of plan_fetch(). */
void plan_fetch_capacity(struct api *api, const struct plan *plan,
                         struct plan_live_facts *received);

/* Fetch the accounts' limits and usage for the step that follows a rescue. planned has the logins. */
void plan_fetch_usage_after_rescue(struct api *api, const struct plan *plan,
                                   const struct plan_live_facts *planned,
                                   struct plan_live_facts *received);

/* Read what the origins had removed, if the verb fails over. Part of plan_fetch(). */
void plan_fetch_holes(struct api *api, enum plan_verb verb, struct plan_live_facts *received);

/* Fetch the stored test of the link, for a failover across domains. Part of plan_fetch(). */
void plan_fetch_link(struct api *api, const struct plan *plan, struct plan_live_facts *received);

/* List the watchers' folders, if the verb copies from them or deletes them. Waits for as long as a
 * watcher's count of their messages makes progress. Part of plan_fetch(). */
void plan_fetch_watched(struct api *api, const struct plan *plan, struct plan_live_facts *received);

/* Fetch the unfinished moves, if the verb changes the regions' roles. Part of plan_fetch(). */
void plan_fetch_moves(struct api *api, enum plan_verb verb, const char *lock_region,
                      struct plan_live_facts *received);

/* Fetch the meta group's peers and stream names, if the verb retires a region. Part of plan_fetch().
 * `received` must have its logins. */
void plan_fetch_membership(struct api *api, const struct plan *plan,
                           struct plan_live_facts *received);

/* All pages of STREAM.NAMES as one JSON array, which `received` owns; NULL if a request failed. */
const char *plan_query_names(struct api *api, const char *region, struct plan_live_facts *received);

/* Compare the mirrors with their origins, if the verb repairs them. Part of plan_fetch(). */
void plan_fetch_copies(struct api *api, const struct plan *plan, struct plan_live_facts *received);

/* Replace `received` with only the logins, the unseen origins and the unfinished moves. */
void plan_fetch_unseen(struct api *api, const struct plan *plan, struct plan_live_facts *received);

/* Move the consumer lists from `from` to `to`, unless `to` already has some. */
void plan_live_facts_move(struct plan_live_facts *from, struct plan_live_facts *to);

/* True if the operator has a login for the stream's account. */
bool plan_live_facts_has_login(const struct plan_live_facts *received,
                               const struct plan_stream *stream);

/* True if the plan must be rebuilt to include the fetched facts. */
bool plan_live_facts_more(const struct plan_live_facts *received);

/* Point `facts` at the fetched data. Nothing is copied, so `received` must outlive that use. */
void plan_take_live_facts(const struct plan_live_facts *received, struct plan_facts *facts);

/* Send STREAM.NAMES for one subject. Returns false without a successful reply. */
bool plan_query_owners(struct api *api, const struct plan *plan, const char *subject,
                       struct api_reply *reply);

#endif
