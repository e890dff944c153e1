/*
 * test_bus.c - one way for every event: stamped, recorded, then applied.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/canary.h"
#include "farshore/core/views/view.h"
#include "farshore/session/bus.h"

#define MS NS_PER_MS

struct fake_clock {
    int64_t mono_ns, wall_ns, cpu_ns;
};

static int64_t read_mono(void *context)
{
    return ((struct fake_clock *)context)->mono_ns;
}

static int64_t read_wall(void *context)
{
    return ((struct fake_clock *)context)->wall_ns;
}

static int64_t read_cpu(void *context)
{
    return ((struct fake_clock *)context)->cpu_ns;
}

struct seen {
    const struct model *model;
    struct event last;
    int64_t model_mono_ns; /* when the event passed */
    int count;
};

static void see(void *context, const struct event *event)
{
    struct seen *seen = context;
    seen->last = *event;
    seen->model_mono_ns = model_mono_ns(seen->model);
    seen->count++;
}

static struct fake_clock now;
static struct model *model;
static struct seen seen;
static struct bus bus;

/* A bus with one sink, at this time. */
static void begin(int64_t mono_ns, int64_t wall_ns)
{
    now = (struct fake_clock){mono_ns, wall_ns, 0};
    model = model_create(alloc_heap(), NULL);
    seen = (struct seen){.model = model};
    bus_init(&bus, model, &(struct bus_clock){read_mono, read_wall, &now, read_cpu});
    assert_int_equal(bus_add_sink(&bus, (struct event_sink){&seen, see}, NULL), ST_OK);
}

static void a_sink_sees_the_stamped_event_before_the_model(void **state)
{
    (void)state;
    begin(1000, 5000);
    struct event tick = {.type = EVT_TICK};
    bus_put(&bus, &tick);
    assert_int_equal(seen.count, 1);
    assert_int_equal(seen.last.seq, 1);
    assert_int_equal(seen.last.mono_ns, 1000);
    assert_int_equal(seen.last.at_ns, 5000);
    assert_int_equal(seen.model_mono_ns, 0);
    assert_int_equal(model_mono_ns(model), 1000);
    assert_int_equal(tick.seq, 0);
    now.mono_ns = 2 * MS;
    struct event_sink sink = bus_sink(&bus);
    sink.put(sink.context, &tick);
    assert_int_equal(seen.last.seq, 2);
    model_destroy(model);
}

static void monotonic_time_never_goes_back_but_wall_time_may(void **state)
{
    (void)state;
    begin(1000 * MS, 5000 * MS);
    struct event tick = {.type = EVT_TICK};
    bus_put(&bus, &tick);
    now = (struct fake_clock){900 * MS, 4000 * MS, 0};
    bus_put(&bus, &tick);
    assert_true(seen.last.mono_ns == 1000 * MS);
    now = (struct fake_clock){1001 * MS, 4001 * MS, 0};
    bus_put(&bus, &tick);
    assert_true(seen.last.mono_ns == 1001 * MS);
    assert_true(seen.last.at_ns == 4001 * MS);
    model_destroy(model);
}

static void what_comes_within_a_millisecond_has_one_stamp(void **state)
{
    (void)state;
    begin(1000 * MS, 5000 * MS);
    struct event tick = {.type = EVT_TICK};
    bus_put(&bus, &tick);
    now.mono_ns += MS / 2;
    bus_put(&bus, &tick);
    assert_true(seen.last.mono_ns == 1000 * MS && seen.last.seq == 2);
    now =
        (struct fake_clock){1500 * MS, 5500 * MS + 300, 0}; /* read a moment later: nobody set it */
    bus_put(&bus, &tick);
    assert_true(seen.last.mono_ns == 1500 * MS && seen.last.at_ns == 5500 * MS);
    now = (struct fake_clock){1600 * MS, 9000 * MS, 0};
    bus_put(&bus, &tick);
    assert_true(seen.last.at_ns == 9000 * MS);
    model_destroy(model);
}

static void stamps_are_whole_milliseconds_apart_and_noise_is_rounded(void **state)
{
    (void)state;
    begin(1000 * MS + 7, 5000 * MS);
    struct event event = {.type = EVT_SERVER};
    event.u.server = (struct evt_server){.server = "n", .cluster = "c", .rtt_ns = 21 * MS + 37777};
    bus_put(&bus, &event);
    assert_true(seen.last.u.server.rtt_ns == 21 * MS);
    now = (struct fake_clock){1250 * MS + 345678, 5250 * MS + 345671, 0};
    bus_put(&bus, &event);
    assert_true(seen.last.mono_ns == 1250 * MS + 7 && seen.last.at_ns == 5250 * MS);
    model_destroy(model);
}

static void a_sink_too_many_is_refused(void **state)
{
    (void)state;
    begin(1000, 5000);
    for (int i = 1; i < BUS_SINKS; i++) {
        assert_int_equal(bus_add_sink(&bus, (struct event_sink){&seen, see}, NULL), ST_OK);
    }
    assert_int_equal(bus_add_sink(&bus, (struct event_sink){&seen, see}, NULL), ST_FULL);
    model_destroy(model);
}

static void only_a_rehearsal_sees_its_streams(void **state)
{
    const struct event events[] = {
        {.type = EVT_STREAM, .u.stream.stream = CANARY_STREAM},
        {.type = EVT_MIRROR, .u.mirror.stream = CANARY_MIRROR},
        {.type = EVT_STREAM_CONFIG, .u.stream_config.stream = CANARY_STREAM},
        {.type = EVT_CONSUMER, .u.consumer.stream = CANARY_STREAM},
        {.type = EVT_PAST_STREAM, .u.past_stream.stream = CANARY_STREAM},
        {.type = EVT_ADVISORY, .u.advisory.stream = CANARY_MIRROR}};
    (void)state;
    begin(1000, 5000);
    for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++) {
        bus_put(&bus, &events[i]);
    }
    assert_int_equal(seen.count, 0);
    bus_put(&bus, &(struct event){.type = EVT_ADVISORY, .u.advisory.stream = CANARY_PREFIX "_X"});
    assert_int_equal(seen.count, 1);
    bus.shows_canary = true;
    bus_put(&bus, &events[5]);
    assert_int_equal(seen.count, 2);
    model_destroy(model);
}

/* Five seconds pass after a tick, of which the loop works some. Then comes an event of this type. */
static bool seems_suspended(int64_t busy_ns, enum event_type type)
{
    bool is_logged = false;
    begin(1000 * NS_PER_S, 5000 * NS_PER_S);
    bus_put(&bus, &(struct event){.type = EVT_TICK});
    now.mono_ns += 5 * NS_PER_S;
    now.cpu_ns += busy_ns;
    bus_put(&bus, &(struct event){.type = type});
    bus_put(&bus, &(struct event){.type = EVT_TICK});
    assert_int_equal(seen.last.u.tick.busy_ns, 0); /* it is reported once */
    for (size_t i = 0; i < view_changes(model); i++) {
        struct change_view change;
        view_change(model, i, &change);
        is_logged = is_logged || strstr(change.text, "was suspended") != NULL;
    }
    model_destroy(model);
    return is_logged;
}

static void the_loops_own_work_is_no_suspension(void **state)
{
    (void)state;
    assert_false(seems_suspended(5 * NS_PER_S, EVT_TICK));
    assert_false(seems_suspended(3 * NS_PER_S, EVT_KEY));
    assert_true(seems_suspended(0, EVT_KEY));
    assert_true(seems_suspended(1500 * MS, EVT_TICK));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_sink_sees_the_stamped_event_before_the_model),
        cmocka_unit_test(what_comes_within_a_millisecond_has_one_stamp),
        cmocka_unit_test(monotonic_time_never_goes_back_but_wall_time_may),
        cmocka_unit_test(stamps_are_whole_milliseconds_apart_and_noise_is_rounded),
        cmocka_unit_test(the_loops_own_work_is_no_suspension),
        cmocka_unit_test(a_sink_too_many_is_refused),
        cmocka_unit_test(only_a_rehearsal_sees_its_streams),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
