/*
 * plan_pending.h - the facts that a plan is still waiting for. No I/O.
 */
#ifndef FARSHORE_CORE_PLAN_PENDING_H
#define FARSHORE_CORE_PLAN_PENDING_H

#include "farshore/core/plan/plan.h"

/* Only the first four are pending while the old region is alive. */
struct plan_pending {
    bool needs_probes; /* a flip to the standby does not know yet whether clients can write there */
    bool needs_watchers;    /* an evacuation lacks the first replies of the watchers */
    bool needs_streams;     /* the servers of the new region have not reported their streams yet */
    const char *unreported; /* a region whose reports are incomplete, and still expected; or NULL */
    const char *slow_server; /* a surviving server that has only just fallen silent; or NULL */
    bool needs_verdict;      /* no observer runs, and the old region is silent but not DOWN yet */
    bool needs_handover;     /* an observer runs, but its last verdict was too old to take over */
    bool needs_leader;    /* no observer runs, and the plan needs a meta leader that is not known */
    bool has_quorum;      /* of the meta group */
    uint32_t unlisted;    /* unseen origins whose configs or consumers the meta leader will list */
    int64_t hold_left_ns; /* -1: no hold is running */
    int64_t silent_ns;    /* since the region's last sign of life; -1 none was seen */
};

void plan_find_pending(const struct model *model, const struct plan *plan,
                       struct plan_pending *out);

/*
 * True while the model lacks what it knew before this process stalled: recent samples, and with
 * needs_verdict the old region's verdict. Building a large plan can be such a stall, because it
 * occupies the thread that takes the samples. So wait until this is false, and build none meanwhile.
 */
bool plan_awaits_samples(const struct model *model, const struct plan *plan, bool needs_verdict);

/*
 * May a journal's promotion be added to the model? Only if the model has no successor for the
 * origin, and has the promoted stream as a non-mirror that was not created after the run. ended_ns
 * is the run's end, in UTC.
 */
bool plan_lacks_successor(const struct model *model, const char *region, const char *account,
                          const char *origin, const char *successor, int64_t ended_ns);

/* The value of a promotion whose dead origin an observer had seen: the mirror's last sequence. */
#define PLAN_MIRROR_SEQ "mirror_seq"

/* Does the model have this origin in that region, created before the run began (UTC)? */
bool plan_has_origin(const struct model *model, const char *account, const char *origin,
                     const char *region, int64_t begun_ns);

/* What a copy of the stream has to transfer: the larger of its origin and its mirror; -1 unknown. */
int64_t plan_stream_bytes(const struct model *model, const struct plan_stream *stream);

#endif
