/*
 * next_step.h - the facts from which the next step is recommended.
 *
 * view_next() calls situation_read() and next_step(). Tests build their own situations.
 */
#ifndef FARSHORE_CORE_NEXT_STEP_H
#define FARSHORE_CORE_NEXT_STEP_H

#include "core/health/dns/endpoint.h"
#include "core/health/domains/domain_pairs.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/advice/view_service.h"
#include "farshore/core/advice/view_ways.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/health/witness.h"
#include "farshore/core/model/strategy.h"
#include "farshore/core/problems/problem.h"
#include "farshore/core/views/view_flip.h"
#include "farshore/core/views/view_last_check.h"
#include "farshore/core/views/view_rescue.h"
#include "farshore/core/views/view_run.h"

#define SITUATION_REGIONS 16

/* A number of streams, and the name of the first. */
struct stream_count {
    uint32_t count;
    const char *first;
};

/* One region, with what a failover away from it would need. Texts are borrowed. */
struct situation;

struct next_region {
    const struct situation *now; /* that it is part of; next_step() sets it */
    const char *name;
    enum region_role role;
    enum verdict verdict;
    const char *reason;
    const char *login_fault; /* connected, but the credentials get no reply; else NULL */
    const char *conn_fault;  /* why it never connected; NULL if it did, or has not failed yet */
    int64_t hold_left_ns, clear_left_ns; /* -1 if not running */
    bool is_unseen;                      /* it never responded to this process */
    bool is_lost;                        /* at this moment; a FLAPPING region may be up or not */
    bool is_starting;                    /* it was lost, and has just returned */
    bool was_apart;                      /* we lost it, and other regions did while it was alive */
    bool has_failed_over;                /* view_has_failed_over() */
    bool is_fenced;                      /* by a run, since it fell silent */
    bool is_gated;                       /* moved_is_gated() */
    bool was_drained;                    /* moved_was_drained() */
    const char
        *awaited; /* its server that a failover removed, until that is a member again; or NULL */
    bool has_only_empty_logs; /* judge_has_only_empty_logs() */
    bool is_draining;         /* its servers seem to be in lame duck mode */
    bool has_origins;         /* streams of it are mirrored elsewhere */
    bool is_target;           /* it has mirrors of another region's streams */
    bool is_way_quiet;        /* nothing comes over the gateways to the target */
    const char *target;       /* the region of its mirrors; NULL none */
    enum verdict target_verdict;
    enum link_state target_link; /* the worse direction of the gateways between the two */
    struct fence_view fence;
    const char *fence_run;       /* the newest known run that left a fence watchdog; NULL none */
    struct total_loss_view loss; /* only if it is DOWN, and there is a model */
    uint32_t servers, servers_up;
    uint32_t unconfigured; /* origins of mirrors whose config is unknown or outdated */
    uint32_t outdated;     /* those of them whose saved config is outdated */
    const char *unconfigured_name;
    const char *disabled_name;           /* one of the disabled servers */
    uint32_t disabled;                   /* servers that have shut JetStream off */
    uint32_t serves;                     /* streams promoted here that have no copy elsewhere */
    const char *served;                  /* one of them, by its old name */
    const struct next_region *successor; /* the region that took over its streams; NULL none */
    int64_t successor_at_ns;             /* UTC: when the last one moved; 0 unknown */
    struct moved_view moved;             /* its state after a failover */
    const char *keeper, *kept; /* a server that keeps old subjects, and the stream; NULL none */
    uint32_t dns_names;        /* records that point here, but should point elsewhere */
    const char *dns_name;      /* one of them */
    int64_t dns_ttl_s;         /* the longest of theirs; -1 unknown */
    bool is_target_off;        /* all of the target's servers have shut JetStream off */
    bool is_target_weak;       /* so few of its servers answer that its streams have no leader */
    /* Mirrors of its streams. unreported: UNKNOWN for a while. late: over the lag limit. */
    uint32_t asleep, stalled, unreported, late;
    bool is_stalled_copy; /* stalled_name is a queue's copy */
    const char *asleep_name, *stalled_name, *unreported_name, *late_name;
    bool is_nudge_futile; /* it would help none of those that are asleep */
    struct stream_count
        broken; /* mirrors of its streams without a quorum; the rest is about the first */
    const char *broken_server;
    struct next_stream_name broken_origin;
    bool is_broken_empty; /* it holds no message */
    bool is_broken_origin_up;
    bool is_only_broken;            /* no other mirror is left to promote */
    struct stream_count leaderless; /* mirrors of its streams that no server leads */
    struct stream_count tailless;   /* its origins without a tail mirror, while others have one */
    struct stream_count misplaced_moves; /* streams of other regions that are moving here */
    uint32_t paused; /* controllers that deploy to it, and that farshore has left paused */
    bool may_resume; /* resuming them would take no pods from the users */
    /* Its streams after a failover. */
    struct stream_count remaining; /* that a failover can still move */
    const char *remaining_account; /* of the first of them */
    uint32_t unmirrored;           /* that are down, and that a failover can create empty */
    struct next_stream_name unmirrored_names[NEXT_EMPTIES]; /* the first of them */
    struct stream_count renamed;   /* promoted under another name, which reclaim can change */
    struct stream_count buckets;   /* not promoted at all; reclaim brings them back */
    struct stream_count queues;    /* promoted, and cannot fail back: work queue or interest */
    const char *renamed_queue;     /* one that is both renamed and such a queue; NULL none */
    struct stream_count displaced; /* continue elsewhere under their names, unprotected */
    struct stream_count held;      /* whose tail mirrors here wait for reconcile */
    struct stream_count set_aside; /* displaced ones whose files the gates here set aside */
    struct stream_count unread;    /* displaced ones whose records await a folder from here */
    const char *unread_config;     /* of the mirror with the first one's record; NULL unknown */
    const char *misplaced; /* a displaced one whose placement names this region again; NULL none */
    /* Across domains, one of each: failed over and not fenced; promoted by accident and fenced. */
    struct next_stream_name open_loser, fenced_accident;
    struct next_stream_name
        in_snapshot; /* a fenced origin whose mirror a stopped run has deleted */
};

struct situation {
    const struct model *model;
    const struct strategy *strategy; /* to compute the loss that a step names; may be NULL */
    bool is_refilling;               /* this process has just been stalled */
    bool is_link_blind;              /* our own link fails */
    bool is_blind;                   /* the same, or all data is stale */
    bool has_jetstream;
    bool is_unobserved;        /* no observer reports now, for whatever reason */
    const char *dead_observer; /* the host of an observer that has stopped saving; NULL none */
    enum tri has_quorum, has_rescue;
    struct rescue_view rescue;
    bool is_account_only; /* no system account: no servers are known, and nothing can reopen them */
    int64_t alive, size, quorum;
    int64_t silent_peers;      /* as the meta leader reports them */
    const char *leader_region; /* NULL: no leader is known */
    enum tri survives_primary; /* the quorum, without the primary */
    const char *orphaned;      /* a deleted origin whose mirror remains; NULL none */
    const struct next_region *orphaned_region; /* where that origin was */
    bool is_orphan_marked;                     /* farshore has created that mirror */
    const char *sick, *sickness;        /* a mirror that needs a person, and why; NULL none */
    enum tri has_lock;                  /* whether the lock's bucket is in a region that responds */
    const char *dns_empty;              /* a name that its zone does not have; NULL none */
    const char *dns_foreign;            /* a name that points to no configured region; NULL none */
    const char *dns_foreign_values;     /* its values, joined by blanks */
    const struct next_region *dns_home; /* where DNS should point; NULL unknown, or no records */
    /* A stream of dns_home that accepts no writes, so that G29 refuses a flip; NULL none. */
    const char *flip_blocker;
    /* A name that health checks took away from dns_home, so that no flip helps; NULL none. */
    const char *dns_diverted;
    struct flip_view flip;         /* its `to` is NULL without records */
    struct endpoint home_endpoint; /* of dns_home */
    bool is_home_clearing;         /* that endpoint has failed within verdict.clear */
    const char *dns_unpinned;  /* a name that reaches dns_home only by a failing check; NULL none */
    bool is_diversion_guessed; /* that is possible for some name, but not known */
    bool has_no_writes;      /* a record is known to send clients where no stream accepts writes */
    bool is_blocker_mirror;  /* else it is fenced */
    bool are_users_home;     /* every record points to dns_home */
    bool has_dns;            /* a record is watched, so the flip is a separate step */
    int64_t dns_left_ns;     /* until the last old answer is gone; 0 there is none */
    const char *lock_home;   /* a silent region that has the lock's bucket; NULL none */
    const char *switched_to; /* the target of the newest run, if that is a finished switchover */
    const char *open_run;    /* a stopped switchover or failback; NULL none */
    struct {
        const char *step, *text; /* NULL: no resume of those two has just failed as before */
        int64_t left_ns;         /* until it is worth another try */
    } obstacle;
    struct run_view stopped;   /* the run of open_run or open_failover */
    const char *unopened;      /* a restored stream that accepts no writes yet */
    const char *open_failover; /* the stopped run that should have opened it; NULL none */
    struct {
        const struct next_region *region; /* the target; NULL: it cannot be finished now */
        const char *run;                  /* to resume; NULL: `verb` plans the rest */
        const char *verb;
    } unfinished;          /* the move of the first ALARM_UNFINISHED */
    bool is_sick_replaced; /* the origin of `sick` was created again */
    bool is_reconciled;    /* a reconcile is DONE: the last run, or one in this incident */
    bool ignores_blips;
    char acting[64];          /* the active run: "ana: failback 18/31"; "" none */
    bool is_acting_briefly;   /* that is the observer's run, which other runs wait for */
    const char *overdue_verb; /* of that run, if it has stopped reporting; else NULL */
    int64_t overdue_left_ns;  /* until it counts as lost */
    struct coverage_view coverage;
    struct stranded stranded;
    struct alarms_view alarms;
    struct service_view service;
    struct last_check_view check;
    struct link_view congested; /* its `from` is NULL if no link is */
    /* The worst problem that has no rule of its own; its kind is NULL if there is none. */
    struct problem problem;
    struct ways_view ways;
    const char *concern; /* next_step() sets it: the advice's reason, to follow "but"; NULL none */
    uint32_t region_count;
    struct next_region regions[SITUATION_REGIONS];
};

/* True if the region would be the source or the target of a failover. */
bool next_region_is_concerned(const struct next_region *region);

void situation_read(const struct model *model, struct situation *out);
/* The same for a screen: without the warnings that deserve no attention yet. */
void situation_read_news(const struct model *model, struct situation *out);
void next_step(struct situation *now, struct next_view *out);

/* If the model's preview has stopped the step's command, name the obstacle or another verb instead. */
void next_apply_preview(const struct model *model, struct next_view *step);

static inline bool next_region_is_up(const struct next_region *region)
{
    return region != NULL && (region->verdict == VERDICT_OK || region->verdict == VERDICT_DEGRADED);
}

#endif
