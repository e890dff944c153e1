/*
 * plan_relocate.h - streams that keep their names, and that the servers move between regions.
 */
#ifndef FARSHORE_CORE_PLAN_RELOCATE_H
#define FARSHORE_CORE_PLAN_RELOCATE_H

#include "plan_impl.h"

/*
 * The row of an origin's mirror, if a failover that kept names or an interrupted move left work on the
 * pair that the verb does between these regions. ROW_NONE otherwise.
 */
uint32_t plan_find_displaced(const struct plan_ctx *ctx, uint32_t origin, uint32_t from,
                             uint32_t to);

/* Is there any such pair? */
bool plan_has_displaced(const struct plan_ctx *ctx, uint32_t from, uint32_t to);

/* The placement of an origin in the region `from`, also where an unfinished move has changed its config. */
const char *plan_home_placement(struct plan_ctx *ctx, const struct plan_raws *raws);

/* Complete a stream of the plan that the servers move. False: it is not one, and nothing was changed. */
bool plan_take_relocation(struct plan_ctx *ctx, struct plan_stream *stream);

/* The same for one that is planned from the record of an earlier run. */
void plan_continue_relocation(struct plan_ctx *ctx, struct plan_stream *stream);

/* Move them, one pair after the other. */
void plan_add_relocations(struct plan_ctx *ctx);

#endif
