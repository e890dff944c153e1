/*
 * verdict_events.c - after each event, publish the model's new verdict transitions and harms on the bus.
 *
 * Why:   a replay recomputes verdicts by its own version's rules; the recording keeps the
 *        originals.
 * How:   the model numbers its transitions and stores the latest ones.
 * Rules: to prevent recursion, a transition that an EVT_VERDICT itself causes waits for the next
 *        event. Transitions that the model has already discarded are counted in an EVT_DROP.
 * See:   core/health/witness.h; tests/unit/session/bus/test_verdict_events.c
 */
#include "verdict_events.h"

#include "farshore/base/duration.h"
#include "farshore/core/health/witness.h"
#include "farshore/core/problems/harms.h"

void verdict_events_init(struct verdict_events *writer, struct bus *bus)
{
    *writer = (struct verdict_events){.bus = bus, .next = view_transitions(bus->model)};
}

static void write_one(struct verdict_events *writer, const struct transition_view *transition)
{
    struct event event = {.type = EVT_VERDICT,
                          .u.verdict = {.region = transition->region,
                                        .before = transition->before,
                                        .after = transition->after,
                                        .confidence = transition->confidence,
                                        .before_for_ns = transition->before_for_ns,
                                        .inputs = transition->inputs}};
    bus_put(writer->bus, &event);
}

void verdict_events_put(struct verdict_events *writer, const struct event *event)
{
    struct transition_view transition;
    int64_t lost = 0;
    bus_put(writer->bus, event);
    uint64_t end = view_transitions(writer->bus->model);
    while (writer->next < end) {
        if (view_transition(writer->bus->model, writer->next++, &transition)) {
            write_one(writer, &transition);
        } else {
            lost++;
        }
    }
    if (lost > 0) {
        struct event drop = {.type = EVT_DROP,
                             .u.drop = {.where = "verdict changes", .count = lost}};
        bus_put(writer->bus, &drop);
    }
    if (event->type == EVT_TICK && writer->bus->last_mono_ns >= writer->harms_due_ns) {
        const struct event_sink sink = bus_sink(writer->bus);
        writer->harms_due_ns = writer->bus->last_mono_ns + NS_PER_S;
        harms_emit(writer->bus->model, &sink);
    }
}

static void put(void *context, const struct event *event)
{
    verdict_events_put(context, event);
}

struct event_sink verdict_events_sink(struct verdict_events *writer)
{
    return (struct event_sink){writer, put};
}
