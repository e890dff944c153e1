/*
 * bus.c - stamp each event, and deliver it to the sinks in order and then to the model.
 *
 * Why:   a recording must have the events that the model saw, in the same order and with the same
 *        stamps.
 * How:   seq counts from 1; mono_ns is CLOCK_MONOTONIC, at_ns CLOCK_REALTIME. To keep recordings
 *        small, stamps advance in whole milliseconds (seq orders events within one), at_ns keeps a
 *        fixed offset from mono_ns until the wall clock is set, and noisy values are rounded.
 * Rules: mono_ns never decreases. It is not CLOCK_BOOTTIME, because the loop's timers use
 *        CLOCK_MONOTONIC and a suspend of this machine must not count as silence of the servers.
 *        After the loop has worked for long, the first event is a tick that says so, or the model would take
 *        the gap for a suspension.
 * See:   docs/develop/architecture.md "Events"
 */
#include "farshore/session/bus.h"

#include <time.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/events/event_table.h"
#include "farshore/core/formats/canary.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/core/formats/rehearsal.h"

#define STAMP_NS NS_PER_MS
#define WALL_SET_NS (2 * NS_PER_MS) /* a larger shift means that the wall clock was set */
#define BUSY_NS NS_PER_S /* of CPU time between two ticks, which normally are 250 ms apart */

static int64_t system_mono(void *)
{
    return clock_mono_ns();
}

static int64_t system_wall(void *)
{
    return clock_wall_ns();
}

static int64_t system_cpu(void *)
{
    struct timespec used = {0};
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return (int64_t)used.tv_sec * NS_PER_S + used.tv_nsec;
}

void bus_init(struct bus *bus, struct model *model, const struct bus_clock *clock)
{
    *bus = (struct bus){.model = model, .next_seq = 1};
    bus->clock =
        clock != NULL ? *clock : (struct bus_clock){system_mono, system_wall, NULL, system_cpu};
}

enum fs_status bus_add_sink(struct bus *bus, struct event_sink sink, struct err *err)
{
    if (bus->sink_count == BUS_SINKS) {
        return err_set(err, ST_FULL, "the event bus has too many sinks");
    }
    bus->sinks[bus->sink_count++] = sink;
    return ST_OK;
}

static void take_time(struct bus *bus)
{
    int64_t mono_ns = bus->clock.mono_ns(bus->clock.context);
    int64_t passed_ns = mono_ns - bus->last_mono_ns;
    if (bus->has_time && passed_ns < STAMP_NS) {
        return;
    }
    bus->last_mono_ns += bus->has_time ? passed_ns / STAMP_NS * STAMP_NS : passed_ns;
    int64_t ahead_ns = bus->clock.wall_ns(bus->clock.context) - bus->last_mono_ns;
    int64_t moved_ns = ahead_ns - bus->wall_ahead_ns;
    if (!bus->has_time || moved_ns >= WALL_SET_NS || moved_ns <= -WALL_SET_NS) {
        bus->wall_ahead_ns = ahead_ns;
    }
    bus->has_time = true;
}

/* The stream that an event describes; NULL none. */
static const char *stream_of(const struct event *event)
{
    switch ((int)event->type) {
    case EVT_STREAM:
        return event->u.stream.stream;
    case EVT_MIRROR:
        return event->u.mirror.stream;
    case EVT_SOURCE:
        return event->u.source.stream;
    case EVT_STREAM_CONFIG:
        return event->u.stream_config.stream;
    case EVT_ADVISORY:
        return event->u.advisory.stream;
    case EVT_CONSUMER:
        return event->u.consumer.stream;
    case EVT_READERS:
        return event->u.readers.stream;
    case EVT_PAST_STREAM:
        return event->u.past_stream.stream;
    case EVT_STREAM_END:
        return event->u.stream_end.stream;
    default:
        return NULL;
    }
}

/* The CPU time since the last tick, if it is enough to have held up the loop; else 0. */
static int64_t find_busy_ns(const struct bus *bus)
{
    if (!bus->has_ticked || bus->last_mono_ns - bus->tick_mono_ns < BUSY_NS) {
        return 0;
    }
    int64_t busy_ns = bus->clock.cpu_ns(bus->clock.context) - bus->tick_cpu_ns;
    return busy_ns >= BUSY_NS ? busy_ns : 0;
}

static void deliver(struct bus *bus, struct event *event)
{
    event->seq = bus->next_seq++;
    event->mono_ns = bus->last_mono_ns;
    event->at_ns = bus->last_mono_ns + bus->wall_ahead_ns;
    event_round(event);
    if (event->type == EVT_TICK) {
        bus->has_ticked = true;
        bus->tick_mono_ns = bus->last_mono_ns;
        bus->tick_cpu_ns = bus->clock.cpu_ns(bus->clock.context);
    }
    for (size_t i = 0; i < bus->sink_count; i++) {
        bus->sinks[i].put(bus->sinks[i].context, event);
    }
    model_apply(bus->model, event);
}

void bus_put(struct bus *bus, const struct event *event)
{
    /* Hide the drills' streams, trial streams and farshore's copies, whose changes would look like a real failover. */
    const char *stream = stream_of(event);
    if (move_is_trial(stream) || own_is_copy(stream) || rehearsal_is_stream(stream) ||
        (!bus->shows_canary && canary_is_stream(stream))) {
        return;
    }
    struct event stamped = *event;
    take_time(bus);
    int64_t busy_ns = event_info(event->type)->is_of_screen ? 0 : find_busy_ns(bus);
    if (busy_ns > 0 && event->type == EVT_TICK) {
        stamped.u.tick.busy_ns = busy_ns;
    } else if (busy_ns > 0) {
        deliver(bus, &(struct event){.type = EVT_TICK, .u.tick = {.busy_ns = busy_ns}});
    }
    deliver(bus, &stamped);
}

static void put_to_bus(void *context, const struct event *event)
{
    bus_put(context, event);
}

struct event_sink bus_sink(struct bus *bus)
{
    return (struct event_sink){bus, put_to_bus};
}
