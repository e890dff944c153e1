/*
 * congestion.h - the backlog of gateway connections, and the links on which it stays long.
 *
 * Congestion is only a warning. No link state and no verdict depends on it, because those are evidence for a failover.
 */
#ifndef FARSHORE_CORE_CONGESTION_H
#define FARSHORE_CORE_CONGESTION_H

#include "core/model/model_impl.h"

/* Update gateway->queue from a sample. Call it before the sample's counters are stored in the row. */
void congestion_take_sample(const struct model *model, struct gateway_row *gateway,
                            const struct evt_gateway *event);

/* Of the connections of the link's responding servers. Each figure is -1 if it is unknown. */
struct link_load {
    int64_t backlog_ns;  /* of the worst one */
    int64_t bytes_per_s; /* of all together */
};

struct link_load congestion_load(const struct model *model, const struct link_row *link);

/* Update link->congestion, and log a change. */
void congestion_evaluate(struct model *model, struct link_row *link);

#endif
