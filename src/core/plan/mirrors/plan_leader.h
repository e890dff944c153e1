/*
 * plan_leader.h - which mirrors a nudge can help. NEXT and the plan use the same rule.
 */
#ifndef FARSHORE_CORE_PLAN_LEADER_H
#define FARSHORE_CORE_PLAN_LEADER_H

#include "core/model/model_impl.h"

/* Why `plan nudge` has no steps for the mirror, as a static text; NULL if it has. */
const char *plan_obstacle_of_nudge(const struct model *model, const struct mirror_row *mirror);

/* Has the region a server, other than `except`, that can become the meta leader? */
bool plan_can_lead_meta(const struct model *model, uint32_t region, uint32_t except);

struct plan_ctx;

/* Add the step that moves the meta leader to the region `to`. */
void plan_add_leader_move(struct plan_ctx *ctx);

#endif
