/*
 * memory.h - remember each problem's start, and what the observer has found.
 */
#ifndef FARSHORE_CORE_PROBLEMS_MEMORY_H
#define FARSHORE_CORE_PROBLEMS_MEMORY_H

#include "core/model/model_impl.h"
#include "core/model/rows_problem.h"

/* Once an interval: run every kind's `find`, and forget what has been gone for verdict.clear. */
void problems_sweep(struct model *model);

/* A problem that follows the observer's heartbeat. It counts until the next heartbeat. */
void problems_take_report(struct model *model, const struct problem *problem);

struct problem_row *problems_row(const struct model *model, const struct problem *problem);

/* Does the observer report it, where this process cannot be trusted to find it? */
bool problem_row_is_shared(const struct model *model, const struct problem_row *row);

#endif
