/*
 * bus.h - the path of every event: it is stamped, passed to each sink in order, then to the model.
 *
 * Thread: loop thread only. Owner: the caller of bus_init(); the model and the sinks are borrowed.
 */
#ifndef FARSHORE_SESSION_BUS_H
#define FARSHORE_SESSION_BUS_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/events/event.h"
#include "farshore/core/model/model.h"

#define BUS_SINKS 6

/* The time source, which tests replace. */
struct bus_clock {
    int64_t (*mono_ns)(void *context);
    int64_t (*wall_ns)(void *context);
    void *context;
    int64_t (*cpu_ns)(void *context); /* of the calling thread */
};

struct bus {
    struct model *model;
    struct bus_clock clock;
    struct event_sink sinks[BUS_SINKS];
    size_t sink_count;
    uint64_t next_seq;
    bool shows_canary; /* if false, events about `drill canary` streams are dropped */
    bool has_time;     /* at least one event was stamped */
    int64_t last_mono_ns;
    int64_t wall_ahead_ns; /* at_ns - mono_ns */
    bool has_ticked;
    int64_t tick_mono_ns, tick_cpu_ns; /* at the last tick */
};

/* A NULL clock means CLOCK_MONOTONIC, CLOCK_REALTIME and CLOCK_THREAD_CPUTIME_ID. */
void bus_init(struct bus *bus, struct model *model, const struct bus_clock *clock);

/* A sink sees each event stamped and before the model. ST_FULL beyond BUS_SINKS. */
enum fs_status bus_add_sink(struct bus *bus, struct event_sink sink, struct err *err);

/* Stamp a copy of the event, and deliver it to the sinks and the model. */
void bus_put(struct bus *bus, const struct event *event);

/* The bus as a sink, for feeds. */
struct event_sink bus_sink(struct bus *bus);

#endif
