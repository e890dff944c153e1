/*
 * test_consumer_pace.c - a consumer's rate, and whether it keeps up.
 */
#include "core/model/model_impl.h"
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/views/view_consumer_pace.h"
#include "farshore/core/views/view_streams.h"
#include "support/core/large_world.h"

#define FILTERED "{\"durable_name\":\"probe\",\"filter_subject\":\"a.b\"}"

static struct large_world *world;
static struct evt_consumer probe;

static int begin(void **state)
{
    (void)state;
    world = large_begin();
    probe = (struct evt_consumer){.server = "nats-prod-" LARGE_PRIMARY "-0",
                                  .cluster = LARGE_PRIMARY,
                                  .account = world->streams[0].account,
                                  .stream = world->streams[0].name,
                                  .consumer = "probe",
                                  .is_leader = true,
                                  .created_ns = 1,
                                  .ack_seq = 1,
                                  .delivered_seq = 1000,
                                  .deliveries = 100,
                                  .raw = FILTERED};
    return 0;
}

static int end(void **state)
{
    (void)state;
    large_end(world);
    return 0;
}

static struct consumer_pace_view read_pace(void)
{
    struct consumer_pace_view pace = {.pace = PACE_UNKNOWN};
    struct consumer_view view;

    for (size_t i = 0; i < view_consumers(world->model); i++) {
        view_consumer(world->model, i, &view);
        if (strcmp(view.consumer, "probe") == 0) {
            view_consumer_pace(world->model, i, &pace);
            return pace;
        }
    }
    fail_msg("the consumer is gone");
    return pace;
}

/* 10 s later it has delivered so many more, each of which is one in ten of its stream. */
static struct consumer_pace_view sample(int64_t delivered, int64_t pending)
{
    large_pass(world, 10);
    probe.deliveries += probe.deliveries > 0 ? delivered : 0;
    probe.delivered_seq += 10 * (uint64_t)delivered;
    probe.pending = pending;
    large_post(world, (struct event){.type = EVT_CONSUMER, .u.consumer = probe});
    return read_pace();
}

static void a_growing_backlog_is_falling_behind_from_the_third_sample(void **state)
{
    (void)state;
    assert_int_equal(sample(0, 1000).rate.trust, TRUST_UNKNOWN);
    assert_int_equal(sample(200, 1030).pace, PACE_UNKNOWN);
    struct consumer_pace_view pace = sample(200, 1050);
    assert_int_equal(pace.pace, PACE_FALLING_BEHIND);
    assert_int_equal(pace.rate.number, 20000);
    assert_int_equal(pace.growth.number, 2500);
    pace = sample(1000, 250);
    assert_int_equal(pace.pace, PACE_KEEPS_UP);
    assert_int_equal(pace.growth.number, -39000);
}

static void a_backlog_that_does_not_move_is_lagging(void **state)
{
    (void)state;
    (void)sample(0, 4156);
    (void)sample(0, 4156);
    assert_int_equal(sample(0, 4156).pace, PACE_LAGGING);
    assert_int_equal(read_pace().rate.trust, TRUST_OK);
}

static void noise_and_a_fresh_burst_are_no_backlog(void **state)
{
    (void)state;
    (void)sample(0, 100);
    (void)sample(10000, 200);
    assert_int_equal(sample(10000, 300).pace, PACE_KEEPS_UP);
    (void)sample(0, 0);
    (void)sample(0, 0);
    assert_int_equal(sample(0, 500).pace, PACE_UNKNOWN);
}

static void another_consumer_of_that_name_starts_a_new_series(void **state)
{
    (void)state;
    (void)sample(0, 100);
    (void)sample(10, 200);
    probe.created_ns++;
    assert_int_equal(sample(10, 300).growth.trust, TRUST_UNKNOWN);
}

static void a_consumer_that_no_server_reports_has_no_rate(void **state)
{
    (void)state;
    (void)sample(0, 100);
    (void)sample(10, 200);
    assert_int_equal(sample(10, 300).pace, PACE_FALLING_BEHIND);
    large_kill(world);
    assert_int_equal(read_pace().pace, PACE_UNKNOWN);
    assert_int_equal(read_pace().rate.trust, TRUST_UNKNOWN);
}

static void in_an_old_recording_only_a_consumer_without_a_filter_has_a_rate(void **state)
{
    (void)state;
    probe.deliveries = 0;
    (void)sample(0, 0);
    assert_int_equal(sample(10, 0).rate.trust, TRUST_UNKNOWN);
    assert_int_equal(read_pace().growth.trust, TRUST_OK);
    probe.raw = "{\"durable_name\":\"probe\"}";
    (void)sample(10, 0);
    (void)sample(10, 0);
    assert_int_equal(sample(10, 0).rate.number, 10000);
}

static void a_stream_does_not_count_the_consumers_that_feed_its_copies(void **state)
{
    size_t stream = view_consumer_stream(world->model, 0);
    struct stream_view view;
    int64_t listed = 0;

    (void)state;
    for (size_t i = 0; i < view_consumers(world->model); i++) {
        listed += view_consumer_stream(world->model, i) == stream ? 1 : 0;
    }
    world->model->streams[stream].consumers = listed + 2;
    assert_true(view_stream(world->model, stream, &view));
    assert_int_equal(view.consumers.number, listed);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_stream_does_not_count_the_consumers_that_feed_its_copies),
        TEST(a_growing_backlog_is_falling_behind_from_the_third_sample),
        TEST(a_backlog_that_does_not_move_is_lagging),
        TEST(noise_and_a_fresh_burst_are_no_backlog),
        TEST(another_consumer_of_that_name_starts_a_new_series),
        TEST(a_consumer_that_no_server_reports_has_no_rate),
        TEST(in_an_old_recording_only_a_consumer_without_a_filter_has_a_rate),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
