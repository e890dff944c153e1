/*
 * advice.h - the recommended next step, its cost, and advice about the meta quorum.
 *
 * A table of situations (src/core/advice/next_step.c) chooses the step. If its plan cannot run
 * (preview.h), the obstacle takes its place. All functions only read the model, on the caller's thread.
 * Strings that are not arrays are borrowed from the model until its next event.
 */
#ifndef FARSHORE_CORE_ADVICE_H
#define FARSHORE_CORE_ADVICE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"
#include "farshore/core/util/allowance.h"

#define ADVICE_BYTES 192

/* What NEXT advises. The steps of a run are another thing: see core/plan/step_kind.h. */
enum next_kind {
    NEXT_NOTHING,     /* everything is healthy */
    NEXT_WATCH,       /* unhealthy, but no farshore command would help */
    NEXT_WAIT,        /* for the hold-down time, the clear time or more samples */
    NEXT_RECONNECT,   /* restore farshore's own connection first */
    NEXT_FENCE,       /* fence the origin while that is still possible */
    NEXT_RESCUE,      /* restore the meta quorum (servers from 2.15 on) */
    NEXT_PROMOTE,     /* promote the mirrors */
    NEXT_MOVE_LEADER, /* move the meta leader out of the primary */
    NEXT_NUDGE,       /* reconnect a mirror that is in back-off */
    NEXT_RESTART,     /* restart a server that still has pre-fence subjects */
    NEXT_REPAIR_LINK, /* split brain: do not fail over */
    NEXT_UNFENCE,     /* unfence a region that returned before any promotion */
    NEXT_RECONCILE,   /* copy messages that only the returned region has */
    NEXT_FLIP,        /* point DNS to the region that has the streams */
    NEXT_RECLAIM,     /* give promoted streams their original names */
    NEXT_FAILBACK,    /* or demote: reclaimed streams have no copy in the returned region */
    NEXT_FINISH,      /* complete an interrupted switchover, failback or demote */
    NEXT_RELIEVE,     /* move the leaders off a slow server */
    NEXT_EVACUATE,    /* leave a region that responds, but whose streams fail */
};

extern const struct name_table names_next_kind;

#define NEXT_EMPTIES 8 /* further streams are left to the next step */

struct next_stream_name {
    const char *account, *stream; /* NULL none */
};

struct next_view {
    enum next_kind kind;
    enum severity severity;
    const char *region; /* NULL if the step is not about one region */
    const char *verb;   /* the verb that does it, or NULL */
    const char *server; /* the operand of that verb, or NULL */
    const char *run;    /* the run to resume, or NULL */
    const char *except; /* instead of resuming `run`: the value of --except for `verb`; or NULL */
    const char *plan;   /* else the verb that its text names, or NULL */
    const char *setup;  /* else the option of `farshore setup` that does it, or NULL */
    bool
        acknowledges; /* else its command is `farshore acknowledge`, after what its text asks for */
    bool is_returning;  /* there is nothing to run, but `plan return` shows the progress */
    bool is_for_later;  /* its command can run only after what its text asks for */
    bool has_to;        /* its command needs --to with the region */
    bool creates_empty; /* its command names `stream` and `more` with --create-empty */
    bool skips_others;  /* and with --streams too, so that no other stream can hold them up */
    bool has_from;      /* its command needs --from with the region */
    const char *account, *stream; /* its command is only for this stream; each may be NULL */
    struct next_stream_name more[NEXT_EMPTIES - 1]; /* and for these */
    char text[ADVICE_BYTES];                        /* what to do */
    char cost[ADVICE_BYTES];                        /* what it costs or risks; may be "" */
    size_t fence_at;   /* where `text` offers a fence instead of the verb; 0: nowhere */
    bool is_cost_loss; /* `cost` is about the messages that a failover would lose */
    int64_t left_ns;   /* the countdown that the text mentions, or -1 */
};

/* Can a dead region's streams still be fenced? */
enum fence_window {
    FENCE_NOT_NEEDED, /* the region is alive */
    FENCE_OPEN,       /* servers cannot be flagged offline before left_ns */
    FENCE_UNCERTAIN,  /* that time has passed; they may be flagged offline */
    FENCE_CLOSED,     /* stopped gracefully: its servers are known to be offline */
    FENCE_ALWAYS,     /* servers before 2.11.4 always accept a fence */
    FENCE_UNKNOWN,
};

extern const struct name_table names_fence_window;

struct fence_view {
    enum fence_window window;
    int64_t left_ns; /* -1 unless FENCE_OPEN */
};

/* What a failover would lose now, summed over the streams of a region. */
/* Follows a loss that is_own_estimate. */
#define OWN_ESTIMATE " (own estimate)"

struct total_loss_view {
    uint32_t mirrors, unknown; /* unknown: mirrors whose loss is unknown */
    uint32_t partial; /* unknown ones that copy only a part, so the loss cannot be measured */
    uint32_t bare;    /* streams without any copy in the standby */
    const char *bare_stream; /* the name of one such stream; borrowed */
    bool is_unbounded;       /* an unpromoted stream's loss is unknown, so `high` is too */
    bool is_own_estimate;    /* of at least one stream; see loss_view */
    int64_t low, high;       /* an unknown mirror adds its lower bound to both; high < 0: unknown */
    int64_t in_silence; /* the part of `high` that holds only if the region is alive, but cut off */
    int64_t high_if_dead; /* the rest of `high`, while it is summed; see total_loss_likely() */
    int64_t holes;        /* the part of `low` that the mirrors will never receive */
    int64_t growing_per_s, may_grow_per_s;
    struct allowance unseen, growth; /* the sums that limit `high` and may_grow_per_s */
    struct allowance unseen_if_dead; /* the sum that limits high_if_dead */
    int64_t sample_age_ns;           /* age of the oldest sample, or -1 */
    int64_t rpo_ns;                  /* the longest time lag at the last contact; -1 if unknown */
    bool is_rpo_at_least;            /* rpo_ns is only a lower bound */
};

/* Advice about the meta quorum that does not depend on an outage. */
struct quorum_advice {
    enum severity severity;
    char text[ADVICE_BYTES]; /* "" if there is no advice */
    enum tri has_rescue;     /* do all responding servers support META.RESCUE? */
};

/* Does the step's command name its region with --from? */
bool next_names_from(const struct next_view *step);

/* Write the shell-quoted arguments of the farshore command that starts the step, or "". */
void next_command(const struct next_view *step, char out[ADVICE_BYTES]);

/* What to do now; text "" and SEV_UNKNOWN while no region is known. */
void view_next(const struct model *model, struct next_view *out);

/* Can the region's streams still be fenced? region_index must be below view_regions(). */
void view_fence(const struct model *model, size_t region_index, struct fence_view *out);

/* The sum of the fates (fate.h) of a region's streams; SIZE_MAX: of all regions. */
void view_total_loss(const struct model *model, size_t origin_region, struct total_loss_view *out);

/*
 * The upper end of the likely loss, which assumes that the silent region is dead. Returns -1 if that is
 * no better figure than `high`. It is for people: guards and failover.accept use `high`.
 */
int64_t total_loss_likely(const struct total_loss_view *loss);

/* The most severe advice about the meta quorum, in one line. */
void view_quorum_advice(const struct model *model, struct quorum_advice *out);

#endif
