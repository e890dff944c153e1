/*
 * plan_names.h - the list of verbs, the list of step kinds, and the names of recipes.
 *
 * The names appear in commands, JSON, journals and recordings: never change one.
 */
#ifndef FARSHORE_CORE_PLAN_NAMES_H
#define FARSHORE_CORE_PLAN_NAMES_H

#include "farshore/core/formats/names.h"

/* VERB(constant, name): the descriptor is verb_NAME (verb.h). Help lists them in this order. */
#define VERB_LIST                                                                                  \
    VERB(VERB_FENCE, fence)                                                                        \
    VERB(VERB_UNFENCE, unfence)                                                                    \
    VERB(VERB_REOPEN, reopen)                                                                      \
    VERB(VERB_RESCUE, rescue)                                                                      \
    VERB(VERB_PROMOTE, promote)                                                                    \
    VERB(VERB_CONSUMERS, consumers)                                                                \
    VERB(VERB_FAILOVER, failover)                                                                  \
    VERB(VERB_EVACUATE, evacuate)                                                                  \
    VERB(VERB_SWITCHOVER, switchover)                                                              \
    VERB(VERB_RECONCILE, reconcile)                                                                \
    VERB(VERB_DEMOTE, demote)                                                                      \
    VERB(VERB_FAILBACK, failback)                                                                  \
    VERB(VERB_NUDGE, nudge)                                                                        \
    VERB(VERB_LEADER, leader)                                                                      \
    VERB(VERB_FLIP, flip)                                                                          \
    VERB(VERB_RECLAIM, reclaim)                                                                    \
    VERB(VERB_FREEZE, freeze)                                                                      \
    VERB(VERB_UNFREEZE, unfreeze)                                                                  \
    VERB(VERB_RESTORE, restore)                                                                    \
    VERB(VERB_SYNC, sync)                                                                          \
    VERB(VERB_SCALE, scale)                                                                        \
    VERB(VERB_SECRETS, secrets)                                                                    \
    VERB(VERB_RETIRE, retire)                                                                      \
    VERB(VERB_REPAIR, repair)                                                                      \
    VERB(VERB_OFFLINE, offline)                                                                    \
    VERB(VERB_CLEAR, clear)                                                                        \
    VERB(VERB_RELIEVE, relieve)

/*
 * STEP_KIND(constant, id, name): the descriptor is DEFINE_STEP_KIND(id, ...) in core (step_kind.h),
 * and the operations are step_ops_ID in actions (step.h). The program does not link without both.
 * Journals store `name`, so it stays when the constant is renamed.
 */
#define STEP_KIND_LIST                                                                             \
    STEP_KIND(DO_RESCUE, rescue, "RESCUE")                                                         \
    STEP_KIND(DO_ANNOUNCE, announce, "ANNOUNCE")                                                   \
    STEP_KIND(DO_FENCE, fence, "FENCE")                                                            \
    STEP_KIND(DO_WITHDRAW, withdraw, "WITHDRAW")                                                   \
    STEP_KIND(DO_KEEP, keep, "KEEP")                                                               \
    STEP_KIND(DO_SNAPSHOT, snapshot, "SNAPSHOT")                                                   \
    STEP_KIND(DO_PROVE, prove, "PROVE")                                                            \
    STEP_KIND(DO_PROMOTE, promote, "PROMOTE")                                                      \
    STEP_KIND(DO_DELETE, delete, "DELETE")                                                         \
    STEP_KIND(DO_RESTORE, restore, "RESTORE")                                                      \
    STEP_KIND(DO_OPEN_RESTORED, open_restored, "GIVE")                                             \
    STEP_KIND(DO_SOURCE, source, "SOURCE")                                                         \
    STEP_KIND(DO_OPEN, open, "OPEN")                                                               \
    STEP_KIND(DO_CONSUMER, consumer, "CONSUMER")                                                   \
    STEP_KIND(DO_VERIFY, verify, "VERIFY")                                                         \
    STEP_KIND(DO_UNFENCE, unfence, "UNFENCE")                                                      \
    STEP_KIND(DO_DRAIN, drain, "DRAIN")                                                            \
    STEP_KIND(DO_COPY, copy, "COPY")                                                               \
    STEP_KIND(DO_REMOVE, remove, "REMOVE")                                                         \
    STEP_KIND(DO_MIRROR, mirror, "MIRROR")                                                         \
    STEP_KIND(DO_NUDGE, nudge, "WAKE")                                                             \
    STEP_KIND(DO_LEADER, leader, "LEAD")                                                           \
    STEP_KIND(DO_FOLLOW, follow, "FOLLOW")                                                         \
    STEP_KIND(DO_FLIP, flip, "FLIP")                                                               \
    STEP_KIND(DO_SETUP, setup, "SETUP")                                                            \
    STEP_KIND(DO_HOME, home, "HOME")                                                               \
    STEP_KIND(DO_MOVE, move, "MOVE")                                                               \
    STEP_KIND(DO_RENEW_TAIL, renew_tail, "RENEW_TAIL")                                             \
    STEP_KIND(DO_HOLD, hold, "HOLD")                                                               \
    STEP_KIND(DO_ERASE, erase, "ERASE")                                                            \
    STEP_KIND(DO_CLONE, clone, "CLONE")                                                            \
    STEP_KIND(DO_ADOPT, adopt, "ADOPT")                                                            \
    STEP_KIND(DO_CONFIGURE, configure, "CONFIGURE")                                                \
    STEP_KIND(DO_DELETE_MIRROR, delete_mirror, "DETACH")                                           \
    STEP_KIND(DO_KUBE_FREEZE, kube_freeze, "KUBE_FREEZE")                                          \
    STEP_KIND(DO_KUBE_UNFREEZE, kube_unfreeze, "KUBE_UNFREEZE")                                    \
    STEP_KIND(DO_KUBE_READ_ONLY, kube_read_only, "KUBE_READ_ONLY")                                 \
    STEP_KIND(DO_KUBE_RESTORE, kube_restore, "KUBE_RESTORE")                                       \
    STEP_KIND(DO_KUBE_SYNC, kube_sync, "KUBE_SYNC")                                                \
    STEP_KIND(DO_KUBE_REFRESH, kube_refresh, "KUBE_REFRESH")                                       \
    STEP_KIND(DO_KUBE_SCALE, kube_scale, "KUBE_SCALE")                                             \
    STEP_KIND(DO_KUBE_READY, kube_ready, "KUBE_READY")                                             \
    STEP_KIND(DO_KUBE_HOLD, kube_hold, "KUBE_HOLD")                                                \
    STEP_KIND(DO_KUBE_VERIFY, kube_verify, "KUBE_VERIFY")                                          \
    STEP_KIND(DO_COMMAND, command, "COMMAND")                                                      \
    STEP_KIND(DO_HTTP, http, "HTTP")                                                               \
    STEP_KIND(DO_APPROVAL, approval, "APPROVAL")                                                   \
    STEP_KIND(DO_TRIAL, trial, "TRIAL")                                                            \
    STEP_KIND(DO_PRUNE, prune, "PRUNE")                                                            \
    STEP_KIND(DO_ALIGN, align, "ALIGN")                                                            \
    STEP_KIND(DO_INTEREST, interest, "RETAIN")                                                     \
    STEP_KIND(DO_DISCARD, discard, "DISCARD")                                                      \
    STEP_KIND(DO_REMOVE_PEER_TO_RETIRE, remove_peer_to_retire, "REMOVE_PEER")                      \
    STEP_KIND(DO_CREATE_EMPTY, create_empty, "CREATE")                                             \
    STEP_KIND(DO_OPEN_EMPTY, open_empty, "ACTIVATE")                                               \
    STEP_KIND(DO_SESSIONS, sessions, "SESSIONS")                                                   \
    STEP_KIND(DO_FILL, fill, "FILL")                                                               \
    STEP_KIND(DO_RELINK, relink, "RELINK")                                                         \
    STEP_KIND(DO_ATTACH, attach, "ATTACH")                                                         \
    STEP_KIND(DO_REPAIR, repair, "REPAIR")                                                         \
    STEP_KIND(DO_UNMIRROR, unmirror, "UNMIRROR")                                                   \
    STEP_KIND(DO_PURGE, purge, "PURGE")                                                            \
    STEP_KIND(DO_MOVE_CONSUMERS, move_consumers, "HANDOVER")                                       \
    STEP_KIND(DO_DISCONNECT, disconnect, "KICK")                                                   \
    STEP_KIND(DO_OFFLINE, offline, "OFFLINE")                                                      \
    STEP_KIND(DO_LISTEN, listen, "LISTEN")                                                         \
    STEP_KIND(DO_WAKE_CLIENTS, wake_clients, "WAKE_CLIENTS")                                       \
    STEP_KIND(DO_UNRESERVE, unreserve, "UNRESERVE")                                                \
    STEP_KIND(DO_CANCEL_MOVE, cancel_move, "CANCEL_MOVE")                                          \
    STEP_KIND(DO_END_COPY, end_copy, "END_COPY")                                                   \
    STEP_KIND(DO_SUPERSEDE, supersede, "SUPERSEDE")                                                \
    STEP_KIND(DO_BRIDGE, bridge, "BRIDGE")                                                         \
    STEP_KIND(DO_UNBRIDGE, unbridge, "UNBRIDGE")                                                   \
    STEP_KIND(DO_BRIDGE_GETS, bridge_gets, "BRIDGE_GETS")                                          \
    STEP_KIND(DO_UNBRIDGE_GETS, unbridge_gets, "UNBRIDGE_GETS")                                    \
    STEP_KIND(DO_HOLD_WATCHES, hold_watches, "HOLD_WATCHES")                                       \
    STEP_KIND(DO_RELEASE_WATCHES, release_watches, "RELEASE_WATCHES")                              \
    STEP_KIND(DO_DISCARD_ORIGIN, discard_origin, "DROP_ORIGIN")                                    \
    STEP_KIND(DO_CLEAR, clear, "CLEAR")                                                            \
    STEP_KIND(DO_RESIZE, resize, "RESIZE")                                                         \
    STEP_KIND(DO_SCHEDULES, schedules, "SCHEDULES")                                                \
    STEP_KIND(DO_ADVANCE, advance, "ADVANCE")                                                      \
    STEP_KIND(DO_RECONNECT, reconnect, "RECONNECT")                                                \
    STEP_KIND(DO_REMOVE_PEER_FOR_QUORUM, remove_peer_for_quorum, "SHRINK")                         \
    STEP_KIND(DO_REJOIN, rejoin, "REJOIN")                                                         \
    STEP_KIND(DO_ADMIT, admit, "ADMIT")                                                            \
    STEP_KIND(DO_REVERT, revert, "REVERT")                                                         \
    STEP_KIND(DO_AWAIT_MIRRORS, await_mirrors, "AWAIT_MIRRORS")                                    \
    STEP_KIND(DO_SHED_LEADERS, shed_leaders, "SHED_LEADERS")                                       \
    STEP_KIND(DO_QUIESCE, quiesce, "QUIESCE")                                                      \
    STEP_KIND(DO_END_PULLS, end_pulls, "END_PULLS")                                                \
    STEP_KIND(DO_APPLY_HOLES, apply_holes, "APPLY_HOLES")                                          \
    STEP_KIND(DO_NEWEST, newest, "MOVE_NEWEST")                                                    \
    STEP_KIND(DO_RELIEVE, relieve, "RELIEVE")                                                      \
    STEP_KIND(DO_AWAIT_SOURCING, await_sourcing, "AWAIT_SOURCING")

enum plan_verb {
#define VERB(constant, name) constant,
    VERB_LIST VERBS
#undef VERB
};

enum plan_kind {
#define STEP_KIND(constant, id, name) constant,
    STEP_KIND_LIST PLAN_KINDS
#undef STEP_KIND
};

/* How a mirror becomes a stream. */
enum plan_recipe {
    RECIPE_BY_VERSION, /* in place from 2.12 on, else restore */
    RECIPE_IN_PLACE,
    RECIPE_RESTORE,
    RECIPE_SOURCES, /* only on request: it renumbers the messages */
};

/*
 * What the model needs to know about a run's verb. The model is built below the descriptors of verb.h, so these
 * traits have their own table in plan_names.c.
 */
enum run_trait {
    RUN_CHANGES_WRITER = 1 << 0,    /* a stream in another region accepts the writes afterwards */
    RUN_PAUSES_WRITES = 1 << 1,     /* it fences streams that are in use (view_gap.h) */
    RUN_RELOCATES_STREAMS = 1 << 2, /* it may have the servers move a stream to another region */
    RUN_MOVES_LIVE = 1 << 3,        /* both regions are up, and swap roles */
    RUN_FAILS_OVER = 1 << 4,        /* it promotes the mirrors of a dead region */
    RUN_FENCES_FROM = 1 << 5,       /* it fences the origins in the dead region `from` */
    RUN_ABANDONS_FROM = 1 << 6,     /* the streams of `from` are left promoted elsewhere */
    RUN_RECLAIMS_NAMES = 1 << 7,    /* it may give promoted streams their origins' names */
    RUN_RETURNS_HOME = 1 << 8,      /* the writes end in `from` */
    RUN_RECONCILES = 1 << 9,
    RUN_ONLY_FENCES = 1 << 10,
    RUN_ONLY_RECLAIMS = 1 << 11,
    RUN_FULL_FAILOVER = 1 << 12, /* the verbs `failover` and `evacuate` */
    RUN_ONLY_REPAIRS = 1 << 13,
};

/* The traits of a verb, by its stored name. 0 for NULL and for a name that this version does not know. */
unsigned run_traits_of(const char *verb);

extern const struct name_table names_plan_verb;   /* "fence" */
extern const struct name_table names_plan_kind;   /* "FENCE" */
extern const struct name_table names_plan_recipe; /* "in-place" */

#endif
