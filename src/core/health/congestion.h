/*
 * congestion.h - the load of a link's gateway connections, and the links on which the backlog stays long.
 *
 * Congestion is only a warning. No link state and no verdict depends on it, because those are evidence for a failover.
 */
#ifndef FARSHORE_CORE_CONGESTION_H
#define FARSHORE_CORE_CONGESTION_H

#include "core/model/model_impl.h"

/* Of the connections of the link's responding servers. */
struct link_load congestion_load(const struct model *model, const struct link_row *link);

/* Update link->congestion, and log a change. */
void congestion_evaluate(struct model *model, struct link_row *link);

#endif
