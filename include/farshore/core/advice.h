/*
 * advice.h - the one next step, what it costs, and what to know of the quorum.
 *
 * One step at a time, from a table of situations (src/core/advice/next_step.c): it never recommends
 * what a guard would stop. Nothing here changes anything. All are functions of the model on the
 * caller's thread; texts that are not arrays are borrowed from the model until its next event.
 */
#ifndef FARSHORE_CORE_ADVICE_H
#define FARSHORE_CORE_ADVICE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/core/model.h"
#include "farshore/core/names.h"

#define ADVICE_BYTES 192

enum step_kind {
    STEP_NOTHING,     /* all is well */
    STEP_WATCH,       /* not well, but no step helps but repairing it */
    STEP_WAIT,        /* for the hold, the clear time, or more samples */
    STEP_RECONNECT,   /* our own link first */
    STEP_FENCE,       /* the origin, while the window is open */
    STEP_RESCUE,      /* the meta quorum (servers from 2.15 on) */
    STEP_PROMOTE,     /* the mirrors */
    STEP_MOVE_LEADER, /* of the meta group, out of the primary */
    STEP_NUDGE,       /* a mirror that sleeps */
    STEP_RESTART,     /* one server that kept old subjects */
    STEP_REPAIR_LINK, /* split brain: do not fail over */
    STEP_UNFENCE,     /* a region that is back before anything was promoted */
    STEP_RECONCILE,   /* what only the returned region has */
    STEP_FLIP,        /* DNS, to where the streams are */
    STEP_RECLAIM,     /* the original names of promoted streams */
    STEP_FAILBACK, /* or demote: streams that kept their names have no copy in the returned region */
    STEP_FINISH,   /* a switchover, failback or demote that left streams half moved */
};

extern const struct name_table names_step_kind;

struct step_view {
    enum step_kind kind;
    enum severity severity;
    const char *region;      /* that it is about; NULL none */
    const char *verb;        /* whose form does it; NULL none */
    const char *run;         /* that is to be resumed; NULL none */
    const char *plan;        /* the verb to plan where no form does the step; NULL none */
    char text[ADVICE_BYTES]; /* what to do, in words */
    char cost[ADVICE_BYTES]; /* what it costs or risks; "" nothing */
    int64_t left_ns;         /* a countdown that it names; -1 none */
};

/* Can a dead region's streams still be fenced? */
enum fence_window {
    FENCE_NOT_NEEDED, /* the region lives */
    FENCE_OPEN,       /* until left_ns, at the earliest possible flagging */
    FENCE_UNCERTAIN,  /* the time has passed; servers may have flagged it */
    FENCE_CLOSED,     /* stopped gracefully: its servers are known to be offline */
    FENCE_ALWAYS,     /* the servers are older than 2.11.4: nothing closes */
    FENCE_UNKNOWN,
};

extern const struct name_table names_fence_window;

struct fence_view {
    enum fence_window window;
    int64_t left_ns; /* of FENCE_OPEN; -1 else */
};

/* All streams of a region together: what a failover now would lose. */
struct total_loss_view {
    uint32_t mirrors, unknown; /* unknown: of those, how many cannot be told */
    uint32_t partial; /* of the unknown: mirrors of a part, which nobody else can tell either */
    uint32_t bare;    /* beside them: streams that nothing in the standby copies */
    const char *bare_stream; /* one of those; borrowed */
    bool is_unbounded; /* the loss of a stream that is not promoted is unknown, and so is high */
    int64_t low, high; /* of unknown mirrors, both have the lower bound; high < 0: unknown */
    int64_t holes;     /* of low: messages that the mirrors will never get */
    int64_t growing_per_s;
    int64_t sample_age_ns; /* the oldest one; -1 none */
    int64_t rpo_ns;        /* the longest time lag at the last contact; -1 unknown */
    bool is_rpo_at_least;  /* one of them is a lower bound, so this is one too */
};

/* Advice about the quorum that holds at all times. */
struct quorum_advice {
    enum severity severity;
    char text[ADVICE_BYTES]; /* "" nothing to say */
    enum tri has_rescue;     /* would META.RESCUE exist on all servers that answer? */
};

/* The arguments of the farshore command that begins the step, quoted for a shell; "" none. */
void step_command(const struct step_view *step, char out[ADVICE_BYTES]);

/* What to do now; text "" and SEV_UNKNOWN while no region is known. */
void view_step(const struct model *model, struct step_view *out);

/*
 * Can the region's streams still be fenced?
 *
 * region_index  below view_regions().
 */
void view_fence(const struct model *model, size_t region_index, struct fence_view *out);

/* The sum of the fates (fate.h) of a region's streams; SIZE_MAX: of all regions. */
void view_total_loss(const struct model *model, size_t origin_region, struct total_loss_view *out);

/* The worst that is known of the meta group's quorum, in one line; text "" nothing to say. */
void view_quorum_advice(const struct model *model, struct quorum_advice *out);

#endif
