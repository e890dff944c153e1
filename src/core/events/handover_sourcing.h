/*
 * handover_sourcing.h - the sources of streams, as events for another process.
 */
#ifndef FARSHORE_CORE_HANDOVER_SOURCING_H
#define FARSHORE_CORE_HANDOVER_SOURCING_H

#include "farshore/core/events/handover.h"

/* An EVT_PAST_SOURCE for each source. */
void hand_over_sources(const struct model *model, const struct event_sink *out);

#endif
