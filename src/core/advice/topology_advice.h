/*
 * topology_advice.h - the next step where farshore cannot move streams between the regions.
 */
#ifndef FARSHORE_CORE_TOPOLOGY_ADVICE_H
#define FARSHORE_CORE_TOPOLOGY_ADVICE_H

#include "next_step.h"

/* Like next_step(), but without verbs that view_topology_refusal() refuses. May modify *now. */
void topology_next_step(const struct model *model, struct situation *now, struct next_view *out);

#endif
