/*
 * test_rehearsal.c - the steps, permit, batches, comparisons and result of `drill streams`.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/core/plan/rehearsal_plan.h"
#include "support/core/plan_world.h"
#include "support/core/stores.h"

#define COPY REHEARSAL_PREFIX "0000000a_1"
#define STAND_IN COPY REHEARSAL_SUFFIX
#define UPDATE "$JS.API.STREAM.UPDATE." COPY
#define NAMED(more) "{\"name\":\"" COPY "\"," more "}"
#define PUSH "{\"durable_name\":\"w\",\"deliver_subject\":\"app.inbox\"}"
#define NOISY "\"allow_direct\":true,\"republish\":{\"dest\":\"echo.>\"},\"max_age\":7"

static const char *const readable[] = {"X_M", NULL};
static struct plan *plan, *steps;
static struct rehearsal rehearsal;
static struct err err;
static bool is_emptying;

/* Both streams have 1,000 bytes. */
static void put_pair(const char *name, const char *own, const char *copy)
{
    char mirror[16], config[256];
    (void)snprintf(mirror, sizeof(mirror), "%s_M", name);
    for (int second = 0; second < 3; second++) {
        struct event events[] = {world_stream("APP", mirror, 3, 100),
                                 world_mirror("APP", mirror, name, WORLD_MS),
                                 world_stream("APP", name, 0, 100)};
        events[0].u.stream.bytes = events[2].u.stream.bytes = 1000;
        world_second(&world);
        for (size_t i = 0; i < ARRAY_COUNT(events); i++) {
            world_post(&world, &events[i]);
        }
    }
    (void)snprintf(config, sizeof(config), "{\"name\":\"%s\",\"mirror\":{\"name\":\"%s\"},%s}",
                   mirror, name, copy);
    plan_world_config(mirror, "rg2-n1", name, NULL, config);
    (void)snprintf(config, sizeof(config),
                   "{\"name\":\"%s\",\"subjects\":[\"s.%s\"],\"retention\":\"limits\",%s}", name,
                   name, own);
    plan_world_config(name, "rg1-n1", NULL, name, config);
}

static void put_x(void)
{
    put_pair("X", NOISY, "\"allow_direct\":true,\"num_replicas\":3");
    world_post(&world, &(struct event){.type = EVT_CONSUMER,
                                       .u.consumer = {.server = "rg1-n1",
                                                      .cluster = "rg1",
                                                      .account = "APP",
                                                      .stream = "X",
                                                      .consumer = "w",
                                                      .is_leader = true,
                                                      .ack_seq = 50,
                                                      .delivered_seq = 50,
                                                      .raw = PUSH}});
}

static enum fs_status make(bool keeps_names, const char *ref)
{
    const struct plan_request request = {.verb = VERB_FAILOVER,
                                         .keeps_names = keeps_names,
                                         .assumes_death = true,
                                         .empties = (const char *const[]){"EMPTIED"},
                                         .empty_count = is_emptying ? 1 : 0};
    plan = plan_make(world.model, &plan_world_told, &request, alloc_heap());
    return rehearsal_begin(&rehearsal, world.model, plan, &ref, ref != NULL ? 1 : 0, 10, &err);
}

static size_t take_batch(int server_bytes, const char *account)
{
    char servers[64];
    const struct plan_usage usage = {"APP", account};
    (void)snprintf(servers, sizeof(servers), "[{\"config\":{\"max_storage\":%d}}]", server_bytes);
    return rehearsal_take_batch(&rehearsal, &(struct plan_room){stores_of(servers), &usage, 1});
}

static void check_steps_are_permitted(void)
{
    for (const struct plan_step *step = steps->steps; step < steps->steps + steps->step_count;
         step++) {
        bool is_template = step->kind == DO_PROVE;
        assert_true(rehearsal_is_stream(step->stream));
        assert_ptr_equal(rehearsal_stream_of(&rehearsal, step), &rehearsal.streams[0]);
        assert_null(plan_step_value(step, PLAN_PRESETS)); /* they need a restore */
        assert_true(step->subject == NULL || is_template ||
                    rehearsal_may_send(readable, step->subject, step->body));
        assert_true(step->undo_subject == NULL ||
                    rehearsal_may_send(readable, step->undo_subject, step->undo_body));
    }
}

static void the_failovers_steps_run_on_copies_that_expose_nothing(void **state)
{
    (void)state;
    put_x();
    assert_int_equal(make(true, NULL), ST_OK);
    assert_int_equal(take_batch(1000000, "{}"), 1);
    steps = rehearsal_plan_stand_ins(&rehearsal);
    assert_string_equal(plan_world_ids(steps), "single." STAND_IN " mirror." STAND_IN);
    check_steps_are_permitted();
    plan_destroy(steps);
    steps = rehearsal_plan_failover(&rehearsal);
    check_steps_are_permitted();
    assert_string_equal(rehearsal.streams[0].text, "");
    assert_non_null(strstr(plan_world_step(steps, "mirror." COPY)->body, "\"max_age\":7"));
    assert_string_equal(plan_step_value(plan_world_step(steps, "consumer." COPY ".w"), "ack_seq"),
                        "50");
    assert_string_equal(plan_world_step(steps, "prove." STAND_IN)->stream, STAND_IN);
}

static void without_names_the_stand_in_is_promoted_and_gets_the_consumers(void **state)
{
    (void)state;
    put_x();
    assert_int_equal(make(false, NULL), ST_OK);
    assert_int_equal(take_batch(1000000, "{}"), 1);
    steps = rehearsal_plan_failover(&rehearsal);
    check_steps_are_permitted();
    assert_string_equal(plan_world_ids(steps), "promote." COPY " consumer." COPY ".w verify." COPY);
}

static void the_permit_refuses_whatever_an_application_could_notice(void **state)
{
    static const char *const refused[][2] = {
        {"$JS.API.STREAM.DELETE.X_M", NULL},
        {"$JS.API.STREAM.DELETE." COPY "X", NULL},
        {"$JS.API.STREAM.DELETE." REHEARSAL_PREFIX "OF_AN_APP", NULL},
        {"$JS.API.CONSUMER.MSG.NEXT.X.w", NULL},
        {"$KV.FARSHORE_LOCK.lock", NULL},
        {"s.X", NULL},
        {UPDATE, "{\"name\":\"X\"}"},
        {UPDATE, NAMED("\"subjects\":[\"s.X\"]")},
        {UPDATE, NAMED("\"subjects\":[\"$O.FILES.>\"]")},
        {UPDATE, NAMED("\"mirror\":{\"name\":\"X\"}")},
        {UPDATE, NAMED("\"mirror\":{\"name\":\"X_M\",\"external\":{}}")},
        {UPDATE, NAMED("\"sources\":[{\"name\":\"X_M\"}]")},
        {UPDATE, NAMED("\"republish\":{}")},
        {UPDATE, NAMED("\"mirror_direct\":true")},
        {UPDATE, NAMED("\"allow_msg_schedules\":true")},
        {"$JS.API.CONSUMER.CREATE." COPY ".w", "{\"config\":" PUSH "}"},
        {"$JS.API.CONSUMER.CREATE." COPY ".w",
         "{\"config\":{\"deliver_subject\":\"" REHEARSAL_DELIVERY "\"}}"}};
    (void)state;
    assert_true(rehearsal_may_send(readable, UPDATE, NAMED("\"mirror\":{\"name\":\"X_M\"}")));
    for (size_t i = 0; i < ARRAY_COUNT(refused); i++) {
        assert_false(rehearsal_may_send(readable, refused[i][0], refused[i][1]));
    }
}

static void a_mirror_that_reading_could_harm_is_skipped(void **state)
{
    (void)state;
    put_pair("A", NOISY, "\"max_consumers\":1");
    put_pair("B", NOISY, "\"retention\":\"workqueue\"");
    assert_int_equal(make(true, NULL), ST_OK);
    assert_int_equal(rehearsal.count, 2);
    assert_int_equal(take_batch(1000000, "{}"), 0);
    assert_non_null(strstr(rehearsal.streams[0].text, "max_consumers"));
    assert_int_equal(rehearsal.streams[1].state, REHEARSAL_SKIPPED);
}

/* With its margin each copy needs 1,100 bytes: two for the failover, and two for each rehearsed stream. */
static void batches_leave_the_space_of_the_whole_failover(void **state)
{
    (void)state;
    put_pair("A", NOISY, "\"num_replicas\":1");
    put_pair("B", NOISY, "\"num_replicas\":1");
    assert_int_equal(make(true, NULL), ST_OK);
    assert_int_equal(rehearsal_take_batch(&rehearsal, &(struct plan_room){0}), 0);
    assert_int_equal(take_batch(4399, "{}"), 0);
    assert_non_null(strstr(rehearsal.streams[0].text, "the fullest server of rg2"));
    assert_int_equal(take_batch(9000, "{\"storage\":1,\"limits\":{\"max_storage\":4400}}"), 0);
    assert_int_equal(take_batch(9000, "{\"streams\":4,\"limits\":{\"max_streams\":6}}"), 0);
    assert_int_equal(take_batch(9000, "{\"tiers\":{\"R3\":{}}}"), 0);
    assert_int_equal(take_batch(4400, "{}"), 1);
    rehearsal.streams[0].state = REHEARSAL_PASSED;
    assert_int_equal(take_batch(4400, "{}"), 1);
    assert_string_equal(rehearsal.streams[1].text, "");
}

static void a_stream_that_is_created_empty_is_skipped(void **state)
{
    (void)state;
    is_emptying = true;
    world_post(&world, &(struct event){.type = EVT_SETTINGS,
                                       .u.settings = {.interval_ns = NS_PER_S,
                                                      .hold_ns = 10 * NS_PER_S,
                                                      .clear_ns = 10 * NS_PER_S,
                                                      .keeps_names = true}});
    for (unsigned server = 3; server < 6; server++) {
        world_post(&world, &(struct event){.type = EVT_STREAMS,
                                           .u.streams = {.server = world_server_name(server),
                                                         .cluster = "rg2",
                                                         .is_complete = true}});
    }
    put_x();
    for (int second = 0; second < 3; second++) {
        struct event event = world_stream("APP", "EMPTIED", 0, 100);
        world_second(&world);
        world_post(&world, &event);
    }
    plan_world_config("EMPTIED", "rg1-n1", NULL, "e",
                      "{\"name\":\"EMPTIED\",\"subjects\":[\"e\"]}");
    assert_int_equal(make(true, "EMPTIED"), ST_OK);
    assert_int_equal(rehearsal.streams[0].state, REHEARSAL_SKIPPED);
    assert_non_null(strstr(rehearsal.streams[0].text, "creates this stream empty"));
}

static void an_unknown_stream_is_refused(void **state)
{
    (void)state;
    put_x();
    assert_int_equal(make(true, "Y"), ST_INVALID);
}

static void older_servers_are_refused(void **state)
{
    (void)state;
    world.version = "2.11.17";
    world_seconds(&world, 5);
    put_x();
    assert_int_equal(make(true, NULL), ST_UNSUPPORTED);
}

static enum fs_status compare_consumer(struct rehearsal_stream *stream, const char *info)
{
    const struct plan_step step = {.consumer = "w",
                                   .body = "{\"config\":{\"max_deliver\":3}}",
                                   .values = {{"ack_seq", "50"}},
                                   .value_count = 1};
    return rehearsal_compare_consumer(stream, &step, json_span_text(info),
                                      json_span_text("{\"first_seq\":1,\"last_seq\":100}"), NULL);
}

#define AT(seq, pending)                                                                           \
    "{\"config\":{\"max_deliver\":3},\"delivered\":{\"stream_seq\":" #seq                          \
    "},\"num_pending\":" #pending "}"

static void a_dropped_setting_or_a_skipped_message_fails(void **state)
{
    struct json_span planned = json_span_text("{\"sealed\":false,\"allow_atomic\":true}");
    struct rehearsal_stream stream = {0};
    (void)state;
    assert_int_equal(
        rehearsal_compare_config(planned, json_span_text("{\"allow_atomic\":true}"), NULL), ST_OK);
    assert_int_equal(rehearsal_compare_config(planned, json_span_text("{}"), &err), ST_REFUSED);
    assert_non_null(strstr(err.text, "allow_atomic"));
    assert_int_equal(compare_consumer(&stream, "{\"config\":{\"max_deliver\":4}}"), ST_REFUSED);
    assert_int_equal(compare_consumer(&stream, AT(51, 49)), ST_REFUSED);
    assert_int_equal(compare_consumer(&stream, AT(50, 50)), ST_OK);
    assert_string_equal(stream.text, "");
    assert_int_equal(compare_consumer(&stream, AT(40, 60)), ST_OK);
    assert_string_equal(stream.text, "the consumer w gets at least 10 messages again");
}

static void a_result_is_read_as_it_was_stored(void **state)
{
    struct rehearsal_result read, stored = {.at_ns = NS_PER_S,
                                            .passed = 2,
                                            .failed = 1,
                                            .problems = {{"X", "why", true}},
                                            .problem_count = 1};
    struct strbuf text;
    (void)state;
    strbuf_init(&text, alloc_heap());
    rehearsal_result_print(&stored, &text);
    assert_true(rehearsal_result_read(json_span_buf(&text), &read));
    assert_true(read.passed == 2 && read.failed == 1 && read.problems[0].has_failed);
    assert_string_equal(read.problems[0].text, "why");
    assert_false(rehearsal_result_read(json_span(text.text, text.length / 2), &read));
    strbuf_destroy(&text);
}

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world.version = "2.12.15";
    world_seconds(&world, 5);
    err_reset(&err);
    is_emptying = false;
    return 0;
}

static int end(void **state)
{
    rehearsal_end(&rehearsal);
    plan_destroy(steps);
    plan_destroy(plan);
    plan = steps = NULL;
    return plan_world_end(state);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_failovers_steps_run_on_copies_that_expose_nothing),
        TEST(without_names_the_stand_in_is_promoted_and_gets_the_consumers),
        TEST(the_permit_refuses_whatever_an_application_could_notice),
        TEST(a_mirror_that_reading_could_harm_is_skipped),
        TEST(batches_leave_the_space_of_the_whole_failover),
        TEST(a_stream_that_is_created_empty_is_skipped),
        TEST(an_unknown_stream_is_refused),
        TEST(older_servers_are_refused),
        TEST(a_dropped_setting_or_a_skipped_message_fails),
        TEST(a_result_is_read_as_it_was_stored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
