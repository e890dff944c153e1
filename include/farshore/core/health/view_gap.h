/*
 * view_gap.h - for how long a stream's writes are paused while it moves.
 *
 * A switchover, also within a failback, removes a live stream's subjects ("fence.NAME") and gives
 * them to another stream ("promote.NAME", "open.NAME"). The gap runs from just before the first
 * step's request until the second step has verified its result, so publishers see a slightly
 * shorter one. The outage before a failover is not counted.
 *
 * Rules and lifetimes: view_run.h.
 */
#ifndef FARSHORE_CORE_VIEW_GAP_H
#define FARSHORE_CORE_VIEW_GAP_H

#include "farshore/core/views/view_run.h"

struct gap_view {
    uint32_t open, over;         /* streams whose writes are paused; have resumed */
    int64_t open_ns;             /* the longest open gap */
    int64_t median_ns, worst_ns; /* of the gaps that are over */
    const char *worst;           /* the stream of worst_ns; NULL none is over */
    bool is_swap;                /* of a failover: the outage before it is not counted */
    bool pauses_twice;           /* an evacuation: for the drain, and for the renaming */
};

/* False if the run has not paused any writes. */
bool view_gap(const struct model *model, enum run_place place, struct gap_view *out);

/* One stream's gap. The fence step reports it while it is open (*is_open), and the step that
 * resumed the writes reports it afterwards. Otherwise -1. */
int64_t view_step_gap(const struct model *model, enum run_place place, uint32_t step,
                      bool *is_open);

#define GAP_TEXT_BYTES 160

/* "writes paused for 84ms in the median of 12 streams, 210ms at most (ORDERS)" */
void gap_print(char out[GAP_TEXT_BYTES], const struct gap_view *gap);

#endif
