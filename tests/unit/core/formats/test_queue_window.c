/*
 * test_queue_window.c - the window and the hold of a queue, and the queues that are too small for a mirror.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/queue_hold.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/queue_window.h"
#include "farshore/core/formats/stream_limits.h"

#define QUEUE(more) "{\"retention\":\"workqueue\"" more "}"
#define LEVEL(number) ",\"metadata\":{\"_nats.level\":\"" #number "\"}"

static struct queue_flow per_second(int64_t jobs)
{
    return (struct queue_flow){3600 * jobs, 3600 * NS_PER_S};
}

static bool takes_window(const char *text)
{
    const struct stream_config config = stream_config_of_text(text);
    return queue_takes_window(&config);
}

static void queues_and_interest_streams_get_a_window_from_2_15_on(void **state)
{
    (void)state;
    assert_true(takes_window(QUEUE(LEVEL(5))));
    assert_true(takes_window("{\"retention\":\"interest\"" LEVEL(5) "}"));
    assert_false(takes_window(QUEUE(LEVEL(4))));
    assert_false(takes_window("{\"retention\":\"limits\"" LEVEL(5) "}"));
    assert_false(takes_window(QUEUE(",\"consumer_limits\":{\"inactive_threshold\":5}" LEVEL(5))));
}

static void a_copy_names_its_own_window_and_no_start(void **state)
{
    static const char *const copies[] = {
        "{\"name\":\"JOBS_MIRROR\",\"mirror\":{\"name\":\"JOBS\"}}",
        "{\"name\":\"FARSHORE_TAIL_JOBS\",\"sources\":[{\"name\":\"JOBS\",\"opt_start_seq\":7}]}"};
    char origin[16], first[QUEUE_WINDOW_NAME_BYTES], second[QUEUE_WINDOW_NAME_BYTES];
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct strbuf config;
        strbuf_init(&config, alloc_heap());
        assert_false(queue_has_window(json_span_text(copies[i])));
        assert_int_equal(queue_put_window(json_span_text(copies[i]), &config, NULL), ST_OK);
        assert_true(queue_has_window(json_span_buf(&config)));
        assert_true(queue_window_origin(json_span_buf(&config), origin, sizeof(origin)));
        assert_string_equal(origin, "JOBS");
        assert_null(strstr(config.text, "opt_start_seq"));
        strbuf_destroy(&config);
    }
    assert_string_not_equal(queue_window_name("JOBS_MIRROR", first),
                            queue_window_name("JOBS_COPY", second));
    assert_string_equal(first, "FARSHORE_MIRROR_3963c50821412251"); /* mirrors store it */
}

static void neither_consumer_is_an_applications(void **state)
{
    struct strbuf requests[2];
    (void)state;
    strbuf_init(&requests[0], alloc_heap());
    strbuf_init(&requests[1], alloc_heap());
    queue_put_hold_request("JOBS", &requests[0]);
    queue_put_window_request("JOBS", "JOBS_MIRROR", 64, &requests[1]);
    for (size_t i = 0; i < 2; i++) {
        struct json_span config = json_get(json_span_buf(&requests[i]), "config");
        assert_true(consumer_is_of_mirror(config));
        assert_false(queue_consumer_covers(config, "jobs.a"));
        strbuf_destroy(&requests[i]);
    }
}

static void a_window_holds_two_seconds_of_jobs_within_its_bounds(void **state)
{
    const struct stream_config plain = stream_config_of_text(QUEUE(""));
    const struct stream_config limited =
        stream_config_of_text(QUEUE(",\"consumer_limits\":{\"max_ack_pending\":10}"));
    (void)state;
    assert_int_equal(queue_window_for(&plain, (struct queue_flow){0}), 64);
    assert_int_equal(queue_window_for(&plain, per_second(100)), 200);
    assert_int_equal(queue_window_for(&plain, per_second(9000)), 1000);
    assert_int_equal(queue_window_for(&limited, per_second(100)), 10);
    assert_false(queue_window_is_outgrown(&plain, 64, per_second(200)));
    assert_true(queue_window_is_outgrown(&plain, 64, per_second(300)));
    assert_false(queue_window_is_outgrown(&plain, 1000, per_second(9000)));
    assert_false(queue_window_is_outgrown(&limited, 10, per_second(300)));
}

static bool is_too_small(const char *text, int64_t jobs_per_s)
{
    const struct stream_config config = stream_config_of_text(text);
    return queue_is_too_small(&config, per_second(jobs_per_s), 100);
}

static void a_limit_must_hold_a_day_of_jobs_unless_the_owner_asks(void **state)
{
    (void)state;
    assert_false(is_too_small(QUEUE(""), 1000));
    assert_false(is_too_small(QUEUE(",\"max_msgs\":86400"), 1));
    assert_true(is_too_small(QUEUE(",\"max_msgs\":86399"), 1));
    assert_true(is_too_small(QUEUE(",\"max_bytes\":8639999"), 1));
    assert_true(is_too_small(QUEUE(",\"max_msgs\":999"), 0));
    assert_true(is_too_small(QUEUE(",\"max_msgs_per_subject\":10"), 0));
    assert_false(is_too_small(QUEUE(",\"max_msgs_per_subject\":1"), 1));
    assert_false(is_too_small(QUEUE(",\"max_msgs\":3600,\"max_age\":3600000000000"), 1));
    assert_false(
        is_too_small(QUEUE(",\"max_msgs\":5,\"metadata\":{\"farshore.mirror\":\"always\"}"), 1));
    assert_false(is_too_small("{\"retention\":\"limits\",\"max_msgs\":5}", 1));
}

static void the_holds_floor_tells_its_position(void **state)
{
    const struct hold_position late = {.may_have_missed = true,
                                       .parked_ns = INT64_C(1800000000123) * NS_PER_MS};
    (void)state;
    assert_true(
        queue_hold_position(queue_hold_seq((struct hold_position){.is_armed = true}) - 1).is_armed);
    const struct hold_position read = queue_hold_position(queue_hold_seq(late) - 1);
    assert_true(!read.is_armed && read.may_have_missed && read.parked_ns == late.parked_ns);
    const struct hold_position fresh =
        queue_hold_position(queue_hold_seq((struct hold_position){0}) - 1);
    assert_true(!fresh.is_armed && !fresh.may_have_missed && fresh.parked_ns == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(queues_and_interest_streams_get_a_window_from_2_15_on),
        cmocka_unit_test(a_copy_names_its_own_window_and_no_start),
        cmocka_unit_test(neither_consumer_is_an_applications),
        cmocka_unit_test(a_window_holds_two_seconds_of_jobs_within_its_bounds),
        cmocka_unit_test(a_limit_must_hold_a_day_of_jobs_unless_the_owner_asks),
        cmocka_unit_test(the_holds_floor_tells_its_position),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
