/*
 * handover_problems.h - the problems that follow the observer's heartbeat.
 */
#ifndef FARSHORE_CORE_HANDOVER_PROBLEMS_H
#define FARSHORE_CORE_HANDOVER_PROBLEMS_H

#include "core/model/model_impl.h"

/* Also those of kinds that are not shared, because a process that has just started lacks their start. */
void hand_over_problems(const struct model *model, const struct event_sink *out);

#endif
