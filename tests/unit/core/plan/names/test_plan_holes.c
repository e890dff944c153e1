/*
 * test_plan_holes.c - which of the observer's samples a failover uses, and what it makes of them.
 */
#include "core/model/model_impl.h"
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/formats/saved_holes.h"
#include "farshore/core/util/small_json.h"
#include "support/core/plan_world.h"

#define LIMITS "\"retention\":\"limits\""
#define QUEUE "\"retention\":\"workqueue\""
#define BUCKET LIMITS ",\"max_msgs_per_subject\":1,\"deny_delete\":true"
#define CONFIG(name, more) "{\"name\":\"" name "\",\"subjects\":[\"s\"]," more "}"
#define SAMPLE(first, last, more)                                                                  \
    "{\"created_ns\":1,\"at_ns\":1,\"first_seq\":" #first ",\"last_seq\":" #last "," more "}"

static struct plan *plan;
static struct plan_holes saved[2];
static struct plan_facts facts;
static struct plan_request request;
static char mirror_name[16];
static int64_t origin_created_ns;

struct held {
    uint64_t first, last;
    int64_t count;
};

static void put_stream(const char *name, unsigned server, struct held held)
{
    struct event event = world_stream("APP", name, server, held.last);
    event.u.stream.first_seq = held.first;
    event.u.stream.msgs = held.count;
    event.u.stream.bytes = 10 * held.count;
    event.u.stream.last_ts_ns = (int64_t)held.last * NS_PER_S;
    event.u.stream.created_ns = server == 0 ? origin_created_ns : 1;
    world_post(&world, &event);
}

/* The mirror has every message up to `mirrored`. */
static void put_pair(const char *name, const char *config, struct held origin, uint64_t mirrored)
{
    char mirror_config[128];
    (void)snprintf(mirror_name, sizeof(mirror_name), "%s_M", name);
    (void)snprintf(mirror_config, sizeof(mirror_config),
                   "{\"name\":\"%s\",\"mirror\":{\"name\":\"%s\"}}", mirror_name, name);
    for (int second = 0; second < 3; second++) {
        struct event event = world_mirror("APP", mirror_name, name, WORLD_MS);
        world_second(&world);
        put_stream(mirror_name, 3, (struct held){1, mirrored, (int64_t)mirrored});
        world_post(&world, &event);
        put_stream(name, 0, origin);
    }
    plan_world_config(mirror_name, "rg2-n1", name, NULL, mirror_config);
    plan_world_config(name, "rg1-n1", NULL, "s", config);
}

static void put_busy_worker(uint64_t floor, int64_t redelivered, uint64_t delivered, int64_t open)
{
    struct event worker = {
        .type = EVT_CONSUMER,
        .u.consumer = {
            .server = "rg1-n1",
            .cluster = "rg1",
            .account = "APP",
            .stream = "X",
            .consumer = "w",
            .is_leader = true,
            .ack_seq = floor,
            .delivered_seq = delivered,
            .unacked = open,
            .redelivered = redelivered,
            .has_redelivered = true,
            .raw = "{\"durable_name\":\"w\",\"ack_policy\":\"explicit\",\"max_deliver\":3}"}};
    world_post(&world, &worker);
}

static void put_worker(uint64_t floor, int64_t redelivered)
{
    put_busy_worker(floor, redelivered, floor, 0);
}

static void save(const char *sample)
{
    struct plan_holes *row = &saved[facts.hole_count++];
    *row = (struct plan_holes){.account_key = "APP", .sample = json_span_text(sample)};
    memcpy(row->mirror, mirror_name, strlen(mirror_name) + 1);
}

static void fail_over(void)
{
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 20);
    plan_destroy(plan);
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_false(plan->has_failed);
    assert_true(plan->stream_count == 1 && plan->streams[0].naming.is_reclaimed);
}

static uint64_t value_of(const char *id, const char *name)
{
    return json_u64(json_span_text(plan_step_value(plan_world_step(plan, id), name)), "");
}

static uint64_t recorded(const char *path)
{
    return json_u64(json_span_text(plan->streams[0].record), path);
}

static bool has_steps(const char *ids)
{
    return strstr(plan_world_ids(plan), ids) != NULL;
}

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world.version = "2.15.2";
    world.leader = 6;
    origin_created_ns = 1;
    world_seconds(&world, 5);
    facts = (struct plan_facts){.is_dry = true, .holes = saved};
    request = (struct plan_request){.verb = VERB_FAILOVER, .keeps_names = true};
    return 0;
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

static void holes_are_erased_after_writes_return_and_before_the_copy(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", LIMITS), (struct held){5, 100, 90}, 100);
    save(SAMPLE(3, 100, "\"holes\":[1,3,10,4]"));
    fail_over();
    assert_true(has_steps("verify.X holes.X trial.X"));
    assert_int_equal(value_of("holes.X", HOLES_FROM), 5);
    assert_int_equal(value_of("holes.X", HOLES_COUNT), 6);

    request.keeps_removed = true;
    fail_over();
    assert_false(has_steps("holes"));
    assert_int_equal(recorded("first_seq"), 0);
}

static void a_deleted_schedule_is_erased_before_the_promotion(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", LIMITS ",\"allow_msg_schedules\":true"), (struct held){1, 9, 8}, 9);
    save(SAMPLE(1, 9, "\"holes\":[1,1]"));
    fail_over();
    assert_true(has_steps("holes-first.X ended-schedules.X"));
}

static void a_sample_needs_its_mirror_and_its_last_message(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", LIMITS), (struct held){1, 100, 90}, 90);
    save(SAMPLE(1, 91, "\"holes\":[1,10]"));
    fail_over();
    assert_false(has_steps("holes"));
    save(SAMPLE(1, 90, "\"holes\":[1,7]"));
    fail_over();
    assert_int_equal(value_of("holes.X", HOLES_COUNT), 7);

    facts.hole_count = 0;
    save("{\"created_ns\":9000000000,\"at_ns\":1,\"first_seq\":1,\"last_seq\":90,\"holes\":[1,7]}");
    fail_over();
    assert_false(has_steps("holes"));
}

static void an_origin_that_was_rolled_back_proves_no_removal(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", LIMITS), (struct held){1, 100, 90}, 100);
    save(SAMPLE(1, 50, "\"holes\":[1,10]"));
    for (int second = 0; second < 30; second++) {
        world_second(&world);
        put_stream("X_M", 3, (struct held){1, 100, 100});
        put_stream("X", 0, (struct held){1, 50, 40});
    }
    fail_over();
    assert_false(has_steps("holes"));
}

/* The stream was restored from a backup after the purge. Without a surplus, no sample replaces the old one. */
static void an_origin_that_has_the_messages_again_refutes_the_sample(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", LIMITS), (struct held){1, 102, 102}, 100);
    save(SAMPLE(1, 90, "\"holes\":[1,10]"));
    fail_over();
    assert_false(has_steps("holes"));
    facts.hole_count = 0;
    save(SAMPLE(41, 90, "\"holes\":[]"));
    fail_over();
    assert_true(recorded("first_seq") <= 1);
}

/* The leader is dead, and a replica that has all its messages up to `last` reports instead. */
static void fail_over_with_lone_replica(uint64_t last, uint64_t mirrored)
{
    struct event report = world_stream("APP", "X", 2, last);
    put_pair("X", CONFIG("X", LIMITS), (struct held){1, 90, 90}, mirrored);
    save(SAMPLE(1, 100, "\"holes\":[1,10]"));
    world_seconds(&world, 5);
    report.u.stream.is_leader = false;
    report.u.stream.first_seq = 1;
    report.u.stream.msgs = (int64_t)last;
    report.u.stream.created_ns = origin_created_ns;
    world_post(&world, &report);
    fail_over();
}

static void a_replica_that_is_behind_its_mirror_has_missed_the_purge(void **state)
{
    (void)state;
    fail_over_with_lone_replica(100, 110);
    assert_int_equal(value_of("holes.X", HOLES_COUNT), 10);
}

static void a_replica_with_a_later_message_shows_a_restore(void **state)
{
    (void)state;
    fail_over_with_lone_replica(110, 110);
    assert_false(has_steps("holes"));
    assert_int_equal(recorded(HOLES_RETURNING), 0);
}

static void a_replica_that_may_have_missed_the_purge_announces_the_return(void **state)
{
    (void)state;
    fail_over_with_lone_replica(100, 100);
    assert_false(has_steps("holes"));
    assert_int_equal(recorded(HOLES_RETURNING), 10);
}

static void a_sample_that_is_newer_than_the_origins_last_report_is_used(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", LIMITS), (struct held){1, 99, 99}, 100);
    save(JSON_BODY(JSON_INT("created_ns", 1), JSON_INT("at_ns", world.model->at_ns),
                   JSON_UINT("first_seq", 1), JSON_UINT("last_seq", 100),
                   JSON_RAW("holes", "[1,10]")));
    fail_over();
    assert_int_equal(value_of("holes.X", HOLES_COUNT), 10);
}

static void a_sample_from_before_the_origins_creation_is_not_used(void **state)
{
    (void)state;
    origin_created_ns = 2;
    put_pair("X", CONFIG("X", LIMITS), (struct held){1, 100, 90}, 100);
    save(SAMPLE(1, 100, "\"holes\":[1,10]"));
    fail_over();
    assert_false(has_steps("holes"));
}

static bool is_erased_by_subject(const char *name, const char *config, const char *step)
{
    put_pair(name, config, (struct held){1, 9, 8}, 9);
    save(SAMPLE(1, 9, "\"holes\":[4,1]"));
    fail_over();
    return json_is_true(
        json_span_text(plan_step_value(plan_world_step(plan, step), HOLES_BY_SUBJECT)), "");
}

static void an_expired_message_takes_no_older_one_of_its_subject_along(void **state)
{
    (void)state;
    assert_false(is_erased_by_subject(
        "KV_X",
        CONFIG("KV_X",
               LIMITS ",\"max_msgs_per_subject\":5,\"deny_delete\":true,\"allow_msg_ttl\":true"),
        "holes-first.KV_X"));
}

/* Its owner may have deleted a message first, and denied deletes later. */
static void a_plain_stream_is_not_erased_by_subject(void **state)
{
    (void)state;
    assert_false(is_erased_by_subject("X", CONFIG("X", LIMITS ",\"deny_delete\":true"), "holes.X"));
}

static void a_bucket_is_erased_by_subject(void **state)
{
    (void)state;
    assert_true(is_erased_by_subject("KV_X", CONFIG("KV_X", BUCKET), "holes-first.KV_X"));
}

static void removed_messages_that_no_sample_lists_are_recorded(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", LIMITS), (struct held){5, 102, 88}, 100);
    fail_over();
    assert_int_equal(recorded(HOLES_RETURNING), 10);
    save(SAMPLE(5, 90, "\"holes\":[1,7]"));
    fail_over();
    assert_int_equal(recorded(HOLES_RETURNING), 3);
    facts.hole_count = 0;
    save(SAMPLE(5, 90, "\"holes\":[1,10]"));
    fail_over();
    assert_int_equal(recorded(HOLES_RETURNING), 0);
}

/* One lost write has either replaced a message, or hides a delete. */
static void a_lost_write_hides_no_removal_from_a_mirror_that_gets_no_samples(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", LIMITS ",\"allow_rollup_hdrs\":true"), (struct held){1, 101, 100},
             100);
    fail_over();
    assert_int_equal(recorded(HOLES_RETURNING), 1);
    plan_world_config(mirror_name, "rg2-n1", "X", NULL,
                      "{\"name\":\"X_M\",\"mirror\":{\"name\":\"X\"},"
                      "\"metadata\":{\"farshore.auto\":\"true\"}}");
    fail_over();
    assert_int_equal(recorded(HOLES_RETURNING), 0);
}

/* The queue has two old jobs that no consumer waits for. Its mirror has ten jobs after the floor. */
static void jobs_before_the_floor_hide_no_removal_after_it(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", QUEUE), (struct held){8, 100, 12}, 100);
    put_busy_worker(90, 0, 100, 10);
    fail_over();
    assert_int_equal(recorded(HOLES_RETURNING), 0);
    end(state);
    begin(state);
    put_pair("X", CONFIG("X", QUEUE), (struct held){8, 100, 11}, 100);
    put_busy_worker(90, 0, 100, 9);
    fail_over();
    assert_int_equal(recorded(HOLES_RETURNING), 1);
}

static void neither_lag_nor_a_limit_counts_as_a_removal(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", LIMITS), (struct held){41, 120, 80}, 100);
    fail_over();
    assert_int_equal(recorded(HOLES_RETURNING), 0);
}

static void a_lagging_bucket_keeps_replaced_values_but_no_purged_ones(void **state)
{
    (void)state;
    put_pair("KV_X", CONFIG("KV_X", BUCKET), (struct held){45, 100, 50}, 90);
    fail_over();
    assert_int_equal(recorded("first_seq"), 0);
    save(SAMPLE(41, 90, "\"holes\":[]"));
    fail_over();
    assert_int_equal(recorded("first_seq"), 41);
}

static void a_purge_of_a_lagging_bucket_needs_no_sample(void **state)
{
    (void)state;
    put_pair("KV_X", CONFIG("KV_X", BUCKET), (struct held){96, 100, 5}, 90);
    fail_over();
    assert_int_equal(recorded("first_seq"), 91);
}

static void a_bucket_whose_keys_were_all_replaced_keeps_its_old_values(void **state)
{
    (void)state;
    put_pair("KV_X", CONFIG("KV_X", BUCKET), (struct held){11, 20, 10}, 10);
    fail_over();
    assert_int_equal(recorded("first_seq"), 0);
}

static void a_queue_without_given_up_jobs_erases_only_after_its_floor(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", QUEUE), (struct held){8, 100, 2}, 100);
    put_worker(50, 0);
    save(SAMPLE(8, 100, "\"holes\":[1,42,1,49],\"floors\":{\"w\":50}"));
    fail_over();
    assert_int_equal(value_of("holes.X", HOLES_COUNT), 49);
    assert_null(plan_step_value(plan_world_step(plan, "consumer.X.w"), HOLES_GIVEN_UP_FROM));
    assert_int_equal(recorded("given_up_until"), 0);
}

static void jobs_after_the_samples_floor_come_again_instead_of_being_dropped(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", QUEUE), (struct held){8, 20, 2}, 20);
    put_worker(20, 2);
    save(SAMPLE(8, 15, "\"holes\":[1,7],\"floors\":{\"w\":15}"));
    fail_over();
    assert_int_equal(value_of("consumer.X.w", HOLES_GIVEN_UP_FROM), 8);
    assert_int_equal(value_of("consumer.X.w", "ack_seq"), 15);
    assert_false(plan->streams[0].naming.leaves_given_up);
}

static void an_old_sample_leaves_given_up_jobs_to_the_reconcile(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", QUEUE), (struct held){8, 100, 2}, 100);
    put_worker(100, 2);
    save(SAMPLE(8, 15, "\"holes\":[1,7],\"floors\":{\"w\":15}"));
    fail_over();
    assert_int_equal(value_of("consumer.X.w", "ack_seq"), 100);
    assert_int_equal(recorded("given_up_until"), 100);
    assert_true(plan->streams[0].naming.leaves_given_up);
}

static void a_day_of_finished_jobs_does_not_delay_the_failover(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", QUEUE), (struct held){8, 900008, 1}, 900008);
    put_worker(900008, 1);
    save(SAMPLE(8, 900008, "\"holes\":[1,900000],\"floors\":{\"w\":900008}"));
    fail_over();
    assert_false(has_steps("holes"));
    assert_null(plan_step_value(plan_world_step(plan, "consumer.X.w"), HOLES_GIVEN_UP_FROM));
    assert_int_equal(recorded("given_up_until"), 900008);
}

static void a_job_that_may_have_been_given_up_above_the_floor_is_recorded(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", QUEUE), (struct held){8, 9, 2}, 9);
    put_busy_worker(7, 1, 9, 1);
    fail_over();
    assert_true(json_is_true(json_span_text(plan->streams[0].record), HOLES_RETRIED));
}

static void open_jobs_are_not_taken_for_given_up_ones(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", QUEUE), (struct held){8, 9, 2}, 9);
    put_busy_worker(7, 1, 9, 2);
    fail_over();
    assert_false(json_has(json_span_text(plan->streams[0].record), HOLES_RETRIED));
}

static void a_check_that_reads_no_samples_expects_them_only_of_a_marked_mirror(void **state)
{
    (void)state;
    put_pair("X", CONFIG("X", QUEUE), (struct held){8, 5008, 1}, 5008);
    put_worker(7, 0);
    facts.holes = NULL;
    request.assumes_death = true;
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_int_equal(recorded(HOLES_RETURNING), 5000);

    plan_world_config(mirror_name, "rg2-n1", "X", NULL,
                      "{\"name\":\"X_M\",\"mirror\":{\"name\":\"X\"},"
                      "\"metadata\":{\"farshore.auto\":\"true\"}}");
    plan_destroy(plan);
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_int_equal(recorded(HOLES_RETURNING), 0);
    assert_int_equal(recorded("holes"), 5000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

static void an_object_stores_holes_go_to_its_prune(void **state)
{
    (void)state;
    put_pair("OBJ_X", CONFIG("OBJ_X", LIMITS), (struct held){1, 105, 102}, 100);
    save(SAMPLE(1, 100, "\"holes\":[1,3]"));
    fail_over();
    assert_false(has_steps("holes"));
    assert_non_null(plan_step_value(plan_world_step(plan, "prune.OBJ_X"), HOLES_SAMPLE));

    request.keeps_removed = true;
    fail_over();
    assert_null(plan_step_value(plan_world_step(plan, "prune.OBJ_X"), HOLES_SAMPLE));
}

#define PURGED(messages)                                                                           \
    "\"ever_removed\":200000,\"subjects\":[{\"subject\":\"s.a\",\"last_seq\":200002,"              \
    "\"messages\":" #messages "}]"

static void a_partial_sample_purges_its_subjects_and_names_the_stream_if_more_is_left(void **)
{
    put_pair("X", CONFIG("X", LIMITS), (struct held){1, 200002, 2}, 200002);
    save(SAMPLE(1, 200002, PURGED(200000)));
    fail_over();
    assert_int_equal(value_of("holes.X", HOLES_PURGED), 200000);
    assert_int_equal(recorded(HOLES_RETURNING), 0);

    facts.hole_count = 0;
    save(SAMPLE(1, 200002, PURGED(150000)));
    fail_over();
    assert_int_equal(recorded(HOLES_RETURNING), 50000);
}

static void a_queue_with_too_many_gaps_is_named(void **)
{
    put_pair("X", CONFIG("X", QUEUE), (struct held){1, 200002, 2}, 200002);
    put_busy_worker(0, 0, 200002, 2);
    save(SAMPLE(1, 200002, "\"subjects\":[]"));
    fail_over();
    assert_false(has_steps("holes"));
    assert_int_equal(recorded(HOLES_RETURNING), 200000);
}

static void an_origin_that_has_a_subject_again_refutes_a_partial_sample(void **)
{
    put_pair("X", CONFIG("X", LIMITS), (struct held){1, 200003, 200003}, 200002);
    save(SAMPLE(1, 200002, PURGED(200000)));
    fail_over();
    assert_false(has_steps("holes"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(holes_are_erased_after_writes_return_and_before_the_copy),
        TEST(a_deleted_schedule_is_erased_before_the_promotion),
        TEST(a_sample_needs_its_mirror_and_its_last_message),
        TEST(an_origin_that_was_rolled_back_proves_no_removal),
        TEST(a_lagging_bucket_keeps_replaced_values_but_no_purged_ones),
        TEST(a_purge_of_a_lagging_bucket_needs_no_sample),
        TEST(a_bucket_whose_keys_were_all_replaced_keeps_its_old_values),
        TEST(a_queue_without_given_up_jobs_erases_only_after_its_floor),
        TEST(jobs_after_the_samples_floor_come_again_instead_of_being_dropped),
        TEST(an_old_sample_leaves_given_up_jobs_to_the_reconcile),
        TEST(a_day_of_finished_jobs_does_not_delay_the_failover),
        TEST(an_origin_that_has_the_messages_again_refutes_the_sample),
        TEST(a_replica_that_is_behind_its_mirror_has_missed_the_purge),
        TEST(a_replica_with_a_later_message_shows_a_restore),
        TEST(a_replica_that_may_have_missed_the_purge_announces_the_return),
        TEST(a_sample_that_is_newer_than_the_origins_last_report_is_used),
        TEST(a_sample_from_before_the_origins_creation_is_not_used),
        TEST(an_expired_message_takes_no_older_one_of_its_subject_along),
        TEST(a_plain_stream_is_not_erased_by_subject),
        TEST(a_bucket_is_erased_by_subject),
        TEST(a_partial_sample_purges_its_subjects_and_names_the_stream_if_more_is_left),
        TEST(a_queue_with_too_many_gaps_is_named),
        TEST(an_origin_that_has_a_subject_again_refutes_a_partial_sample),
        TEST(an_object_stores_holes_go_to_its_prune),
        TEST(removed_messages_that_no_sample_lists_are_recorded),
        TEST(a_lost_write_hides_no_removal_from_a_mirror_that_gets_no_samples),
        TEST(jobs_before_the_floor_hide_no_removal_after_it),
        TEST(neither_lag_nor_a_limit_counts_as_a_removal),
        TEST(a_job_that_may_have_been_given_up_above_the_floor_is_recorded),
        TEST(open_jobs_are_not_taken_for_given_up_ones),
        TEST(a_check_that_reads_no_samples_expects_them_only_of_a_marked_mirror),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
