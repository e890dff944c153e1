/*
 * view_gap.h - how long nobody takes a stream's writes while it changes its place.
 *
 * A switchover, and the one in a failback, takes the subjects from a living stream ("fence.NAME") and
 * gives them to another one ("promote.NAME", "open.NAME"). The gap is counted from the begin of the
 * first step, right before its request, to the end of the other one, which has read that it is so:
 * writers see a little less. In a failover nobody wrote before, so that there is none to count.
 *
 * Rules and lifetimes: view_run.h.
 */
#ifndef FARSHORE_CORE_VIEW_GAP_H
#define FARSHORE_CORE_VIEW_GAP_H

#include "farshore/core/view_run.h"

struct gap_view {
    uint32_t open, over; /* streams that nobody takes writes for, and that have them again */
    int64_t open_ns;     /* the longest of those that are open */
    int64_t median_ns, worst_ns; /* of those that are over */
    const char *worst;           /* the stream of worst_ns; NULL none is over */
    bool is_swap;                /* of a failover: the outage before it is not counted */
};

/* False: the run takes no writes from anybody, or has not begun to. */
bool view_gap(const struct model *model, enum run_place place, struct gap_view *out);

/*
 * Of one stream, at the step that took its writes as long as nobody has them, and at the one that gave
 * them back. is_open: it goes on. -1: the step says nothing of it.
 */
int64_t view_step_gap(const struct model *model, enum run_place place, uint32_t step,
                      bool *is_open);

#define GAP_TEXT_BYTES 160

/* "writes paused for 84ms in the median of 12 streams, 210ms at most (ORDERS)" */
void gap_print(char out[GAP_TEXT_BYTES], const struct gap_view *gap);

#endif
