/*
 * consumer_repeats.h - how many finished messages come again when consumers resume at saved ack floors.
 */
#ifndef FARSHORE_CORE_CONSUMER_REPEATS_H
#define FARSHORE_CORE_CONSUMER_REPEATS_H

#include "core/plan/plan_impl.h"

/*
 * At most so many acknowledged messages are above the ack floor; -1 if unknown. The sequences also count
 * messages that the filter excludes, and the deliveries also count redeliveries.
 */
int64_t consumer_count_finished(const struct consumer_row *row);

/* Add the stream's estimate to plan->repeats. age_ns is from its positions to the outage; -1 if unknown. */
void plan_add_repeats(struct plan_ctx *ctx, const struct plan_stream *stream,
                      const struct consumer_set *set, int64_t age_ns);

#endif
