/*
 * next_step.h - a situation as the table of steps sees it, and the step that follows from it.
 *
 * view_step() is situation_read() and next_step(); tests give situations of their own.
 */
#ifndef FARSHORE_CORE_NEXT_STEP_H
#define FARSHORE_CORE_NEXT_STEP_H

#include "farshore/core/advice.h"
#include "farshore/core/view_alarms.h"
#include "farshore/core/view_coverage.h"
#include "farshore/core/view_moved.h"
#include "farshore/core/witness.h"

#define SITUATION_REGIONS 16
#define STEP_NO_LOGIN "login: " /* begins a conn_fault: what it logs in with cannot be read */

/* How many streams something holds for, and the name of one. */
struct stream_count {
    uint32_t count;
    const char *first;
};

/* One region, with what a failover away from it would need. Texts are borrowed. */
struct step_region {
    const char *name;
    enum region_role role;
    enum verdict verdict;
    const char *reason;
    const char *login_fault; /* our connection is up, and no server answers its login; NULL well */
    const char
        *conn_fault; /* why there never was a connection; NULL there was, or none failed yet */
    int64_t hold_left_ns, clear_left_ns; /* -1 none runs */
    bool is_starting;                    /* it was lost, and is back since a moment */
    bool was_apart;                      /* SUSPECT, but others lost it while it lived */
    bool has_origins;                    /* streams of it are mirrored elsewhere */
    bool is_target;                      /* mirrors of another region's streams lie here */
    bool is_way_quiet;                   /* nothing comes over the gateways to the target */
    const char *target;                  /* where its mirrors lie; NULL nowhere */
    enum verdict target_verdict;
    enum link_state target_link; /* the worse way of the gateways between the two */
    struct fence_view fence;
    bool is_fenced;              /* a run did that since it fell silent */
    const char *fence_run;       /* the newest known run that left a fence watchdog; NULL none */
    struct total_loss_view loss; /* with a model: only of one that is DOWN */
    uint32_t servers, servers_up;
    uint32_t unconfigured; /* origins of mirrors whose own config was never seen */
    uint32_t disabled;     /* servers that have shut JetStream off */
    const char *unconfigured_name;
    uint32_t serves;    /* streams that it took over and that nothing elsewhere copies */
    const char *served; /* one of them, by its old name */
    const struct step_region *successor; /* who took over its streams; NULL nobody */
    int64_t successor_at_ns;             /* UTC: when the last one moved; 0 unknown */
    struct moved_view moved;             /* its streams are elsewhere; is it back? */
    const char *keeper, *kept; /* a server that keeps old subjects, and the stream; NULL none */
    uint32_t dns_names;        /* that lead users here, who belong elsewhere */
    const char *dns_name;      /* one of them */
    int64_t dns_ttl_s;         /* the longest of theirs; -1 unknown */
    const char *disabled_name; /* one of those that have shut JetStream off */
    bool is_target_off;        /* all of the target's servers have */
    bool is_target_weak;       /* so few of its servers answer that its streams have no leader */
    /* Mirrors of its streams; untold: UNKNOWN for a while; late: further behind than they may be.
     */
    uint32_t asleep, stalled, unreported, late;
    const char *asleep_name, *stalled_name, *unreported_name, *late_name;
    /* Its streams after a failover. */
    struct stream_count renamed;   /* promoted under another name, which reclaim can change */
    struct stream_count buckets;   /* not promoted at all; reclaim brings them back */
    struct stream_count queues;    /* promoted, and cannot fail back: work queue or interest */
    const char *renamed_queue;     /* one that is both renamed and such a queue; NULL none */
    struct stream_count displaced; /* continue elsewhere under their names, unprotected */
    struct stream_count held;      /* whose tail mirrors here wait for reconcile */
};

struct situation {
    const struct model *model; /* asked for the loss that a step names; or NULL */
    bool is_refilling;         /* we stood still ourselves just now */
    bool is_link_blind;        /* our own link fails */
    bool is_blind;             /* it does, or all that we know is old */
    bool has_jetstream;
    enum tri has_quorum, has_rescue;
    bool is_account_only; /* no system account: no servers are known, and nothing can reopen them */
    int64_t alive, size, quorum;
    const char *leader_region;   /* NULL: no leader is known */
    enum tri survives_primary;   /* the quorum, without the primary */
    const char *sick, *sickness; /* a mirror that needs a person, and why; NULL none */
    enum tri has_lock;           /* the bucket without which no run starts, where servers answer */
    const char *dns_empty;       /* a name that its zone does not have; NULL none */
    const char *dns_foreign; /* a name that leads to no region of the configuration; NULL none */
    const char *dns_foreign_values; /* where it leads, joined by blanks */
    const struct step_region
        *dns_home; /* where users belong; NULL not known, or no name is watched */
    /* A stream of dns_home that accepts no writes, so that G29 refuses a flip; NULL none. */
    const char *flip_blocker;
    bool is_blocker_mirror;    /* else it is fenced */
    bool are_users_home;       /* every name leads there */
    bool has_dns;              /* a name is watched: where it is to lead has a step of its own */
    int64_t dns_left_ns;       /* until the last old answer is gone; 0 there is none */
    const char *lock_home;     /* a silent region, in which that bucket lies; NULL none */
    const char *open_run;      /* that stopped while streams change places; NULL none */
    const char *unopened;      /* a stream that was restored and takes no writes, */
    const char *open_failover; /* and the run that stopped before it opened it; NULL none */
    struct {
        const struct step_region *region; /* to which it goes; NULL: it cannot be finished now */
        const char *run;                  /* to resume; NULL: `verb` plans the rest */
        const char *verb;
    } unfinished;             /* the move of the first ALARM_UNFINISHED */
    bool is_reconciled;       /* the last run that ended was a reconcile, and is DONE */
    char acting[64];          /* "ana: failback 18/31", who changes the servers now; "" nobody */
    const char *overdue_verb; /* of that run, if it has stopped reporting; NULL it reports */
    int64_t overdue_left_ns;  /* until it counts as lost */
    struct coverage_view coverage;
    struct alarms_view alarms;
    uint32_t region_count;
    struct step_region regions[SITUATION_REGIONS];
};

void situation_read(const struct model *model, struct situation *out);
void next_step(const struct situation *now, struct step_view *out);

#endif
