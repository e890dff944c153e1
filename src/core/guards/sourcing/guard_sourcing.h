/*
 * guard_sourcing.h - findings about the copies that a run cannot reach, and about split identities.
 */
#ifndef FARSHORE_CORE_GUARD_SOURCING_H
#define FARSHORE_CORE_GUARD_SOURCING_H

#include "core/guards/guard_impl.h"

/* For G35 and G37: the copies on edges that the plan makes repeat or skip messages. */
void guard_report_edge_copies(struct guard_ctx *ctx);

/* The names of the stream's copies on edges in parentheses, after a blank; "" if none is known. */
const char *guard_name_edge_copies(struct guard_ctx *ctx, const struct plan_stream *stream);

/* For G35: the sourcing streams of other accounts that the run cannot update, and the copies that it cannot read. */
void guard_report_importers(struct guard_ctx *ctx);

/* For G37: the sourcing streams of origins whose identity changes in their move. */
void guard_report_moved_sources(struct guard_ctx *ctx);

/* For the check `replicas`: an item for each such origin. Returns their number. */
uint32_t ready_report_splits(struct ready_ctx *ctx);

#endif
