/*
 * verdict_events.c - asks the model what changed after each event, and says it on the bus.
 *
 * Why:   replay judges again, by the rules of its own version; the record keeps what was said then.
 * How:   the model numbers its transitions and keeps the last ones; we know the next number.
 * Rules: an EVT_VERDICT goes to the bus directly, and a round ends at the number that it began
 *        with, so that nothing runs in a circle: what an EVT_VERDICT itself should bring about
 *        waits for the next event. What the model has forgotten already is counted as EVT_DROP.
 * See:   core/witness.h; tests/unit/session/bus/test_verdict_events.c
 */
#include "verdict_events.h"

#include "farshore/core/witness.h"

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
}

static void put(void *context, const struct event *event)
{
    verdict_events_put(context, event);
}

struct event_sink verdict_events_sink(struct verdict_events *writer)
{
    return (struct event_sink){writer, put};
}
