/*
 * consumer_trouble.h - evidence that a consumer has no leader or no worker, or that it misses messages.
 */
#ifndef FARSHORE_CORE_CONSUMER_TROUBLE_H
#define FARSHORE_CORE_CONSUMER_TROUBLE_H

#include "core/model/model_impl.h"

/* Call it for each report, before the row takes its numbers. */
void consumer_trouble_note(const struct model *model, struct consumer_row *row,
                           const struct evt_consumer *event);

bool consumer_has_filter(const struct consumer_row *row);

#endif
