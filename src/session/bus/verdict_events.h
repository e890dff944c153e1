/*
 * verdict_events.h - changed verdicts become events, right behind the event that changed them.
 *
 * The model judges but writes no events; a recording is to say what was concluded and from what.
 * Thread: loop thread only. Owner: the caller; the bus is borrowed.
 */
#ifndef FARSHORE_SESSION_VERDICT_EVENTS_H
#define FARSHORE_SESSION_VERDICT_EVENTS_H

#include <stdint.h>

#include "bus.h"

struct verdict_events {
    struct bus *bus;
    uint64_t next; /* transition that is to be written next */
};

/* From now on; what the model concluded before stays unwritten. */
void verdict_events_init(struct verdict_events *writer, struct bus *bus);

/* Put an event on the bus, then an EVT_VERDICT for each verdict that it changed. */
void verdict_events_put(struct verdict_events *writer, const struct event *event);

/* The same as a sink for feeds. */
struct event_sink verdict_events_sink(struct verdict_events *writer);

#endif
