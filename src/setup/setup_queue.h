/*
 * setup_queue.h - what setup decides for queues alone (core/formats/queue_window.h).
 */
#ifndef FARSHORE_SETUP_QUEUE_H
#define FARSHORE_SETUP_QUEUE_H

#include "farshore/setup/setup_report.h"

/* Only where a failover can create the queue empty instead. */
bool setup_queue_is_too_small(const struct setup_state *state, const struct ready_stream *origin);

/* The size that the window of an existing copy should have. */
int64_t setup_queue_window(const struct ready_stream *origin, const struct ready_stream *copy);

/* With --mirrors, append a MISSING row for each copy that lacks its window or hold, or has outgrown its window. */
void setup_queue_find_repairs(struct setup_state *state);

/* Is it such a row, and still to be done? It has no config, because its stream exists. */
bool setup_queue_is_repair(const struct setup_mirror *row);

#endif
