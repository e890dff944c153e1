/*
 * plan_tails.h - what `plan reconcile` counts on the servers, and what `run reconcile --export` writes.
 */
#ifndef FARSHORE_FAILOVER_PLAN_TAILS_H
#define FARSHORE_FAILOVER_PLAN_TAILS_H

#include "farshore/actions/tail.h"
#include "farshore/core/plan/plan.h"

/*
 * Count the tail (messages that only the fenced origin has) of each stream that the plan copies,
 * and attach the counts to the plan; NULL if there are none. Do not print the plan after
 * plan_tails_end() has freed them.
 */
struct plan_tail *plan_tails_count(struct api *api, struct plan *plan,
                                   struct tail_progress *progress);
void plan_tails_end(struct plan *plan, struct plan_tail *tails);

/*
 * Write the messages that the promoted streams lack to a new file, and print each stream's count.
 * If the export fails midway, the messages so far remain in PATH.partial.XXXXXX.
 *
 * Returns ST_OK, or an error in err; ST_IO also if the file already exists.
 */
enum fs_status plan_tails_export(struct api *api, const struct plan *plan, const char *path,
                                 struct err *err);

#endif
