/*
 * plan_outcome.h - what a plan has achieved once all its steps are done, in one clause.
 */
#ifndef FARSHORE_CORE_PLAN_OUTCOME_H
#define FARSHORE_CORE_PLAN_OUTCOME_H

#include "farshore/core/formats/outcome_counts.h"

struct plan;
struct plan_request;

/* Set the plan's left_out and left_out_count. */
void plan_name_left_out(struct plan *plan, const struct plan_request *request);

/*
 * "5 streams failed over, 140-265 messages stranded in rg1, 0 known to be lost"; "" if there is no count.
 * It does not grow with the number of streams. The run adds the messages that its steps have copied.
 * Returns the numbers of the text.
 */
struct outcome_counts plan_outcome_print(const struct plan *plan, char out[RUN_OUTCOME_BYTES]);

#endif
