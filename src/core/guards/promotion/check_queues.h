/*
 * check_queues.h - the part of the check `retention` that finds the mirrors of queues that could have a copy.
 */
#ifndef FARSHORE_CORE_CHECK_QUEUES_H
#define FARSHORE_CORE_CHECK_QUEUES_H

#include "core/guards/readiness_impl.h"

void ready_judge_queues(struct ready_ctx *ctx);

#endif
