/*
 * unreconciled.h - the messages that a failover has left in the old region, until a reconcile copies them.
 */
#ifndef FARSHORE_CORE_UNRECONCILED_H
#define FARSHORE_CORE_UNRECONCILED_H

#include "farshore/core/formats/run_outcome.h"
#include "next_step.h"

/* Of the streams that were failed over from this region. What is lost for good is not counted. */
struct message_range unreconciled_count(const struct situation *now, uint32_t region);

/* What was still at risk when a run began, whichever streams it has promoted since. False if unknown. */
bool unreconciled_at_risk(const struct model *model, uint32_t region, int64_t run_at_ns,
                          struct message_range *out);

#endif
