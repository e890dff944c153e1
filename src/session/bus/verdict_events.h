/*
 * verdict_events.h - publish each verdict change as an event, right after the event that caused it.
 *
 * The model computes verdicts but emits no events, and a recording must show them with their
 * causes.
 * Thread: loop thread only. Owner: the caller; the bus is borrowed.
 */
#ifndef FARSHORE_SESSION_VERDICT_EVENTS_H
#define FARSHORE_SESSION_VERDICT_EVENTS_H

#include <stdint.h>

#include "farshore/session/bus.h"

struct verdict_events {
    struct bus *bus;
    uint64_t next; /* number of the next transition to publish */
    int64_t harms_due_ns;
};

/* Transitions from before this call are not published. */
void verdict_events_init(struct verdict_events *writer, struct bus *bus);

/* Put an event on the bus, then an EVT_VERDICT for each verdict that it changed. Once a second, a
 * tick is also followed by the EVT_HARMs that are due. */
void verdict_events_put(struct verdict_events *writer, const struct event *event);

/* verdict_events_put() as a sink, for feeds. */
struct event_sink verdict_events_sink(struct verdict_events *writer);

#endif
