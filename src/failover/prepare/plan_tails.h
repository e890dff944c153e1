/*
 * plan_tails.h - what `plan reconcile` counts on the servers, and what `run reconcile --export` writes.
 */
#ifndef FARSHORE_FAILOVER_PLAN_TAILS_H
#define FARSHORE_FAILOVER_PLAN_TAILS_H

#include "farshore/actions/api.h"
#include "farshore/core/plan.h"

/* Count the tails of all streams that the plan copies, and give them to it; NULL when there are none.
 * plan_tails_end() frees them: the plan must not be printed any more. */
struct plan_tail *plan_tails_count(struct api *api, struct plan *plan);
void plan_tails_end(struct plan *plan, struct plan_tail *tails);

/*
 * Write what the successors lack to a new file, and say how much of each stream on standard output.
 * The name appears with the first byte; what was written stays there when it fails later.
 *
 * Returns  ST_OK; else err says why, ST_IO also for a file that is there already.
 */
enum fs_status plan_tails_export(struct api *api, const struct plan *plan, const char *path,
                                 struct err *err);

#endif
