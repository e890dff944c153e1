/*
 * test_in_flight.c - what a failover's plan says about finished messages and message schedules.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/guards/guard.h"
#include "support/core/plan_world.h"

#define FILTERED "{\"durable_name\":\"sender\",\"filter_subject\":\"agentese.mail\"}"

static struct guard_report report;
static struct plan *plan;

static int end(void **state)
{
    guard_report_end(&report);
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

static void plan_failover(void)
{
    static const struct plan_facts facts;
    plan_world_kill(false);
    plan = plan_world_make(VERB_FAILOVER, &facts);
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
}

/* One message is open, and the consumer has delivered a million sequences beyond it. */
static void plan_with_consumer(int64_t open_deliveries)
{
    plan_world_begin("2.15.2", 7);
    struct event event = {.type = EVT_CONSUMER,
                          .u.consumer = {.server = "rg1-n1",
                                         .cluster = "rg1",
                                         .account = "APP",
                                         .stream = "AGENTESE",
                                         .consumer = "sender",
                                         .is_leader = true,
                                         .ack_seq = 10,
                                         .delivered_seq = 1000011,
                                         .unacked = 1,
                                         .open_deliveries = open_deliveries,
                                         .raw = FILTERED}};
    world_post(&world, &event);
    plan_failover();
}

static void plan_with_schedules(const char *version)
{
    plan_world_begin(version, 7);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "agentese.>",
                      "{\"name\":\"AGENTESE\",\"subjects\":[\"agentese.>\"],\"retention\":"
                      "\"limits\",\"allow_msg_schedules\":true}");
    plan_failover();
}

/* The result of the finding that has this text; NULL if there is none. */
static const char *result_of(const char *part)
{
    for (uint32_t i = 0; i < report.count; i++) {
        if (strstr(report.rows[i].text, part) != NULL) {
            return guard_result_name(&report.rows[i]);
        }
    }
    return NULL;
}

static void many_finished_messages_are_a_warning(void **state)
{
    (void)state;
    plan_with_consumer(500001);
    assert_true(text_equal(result_of("AGENTESE: up to 500,000 finished messages"), "WARN"));
}

static void messages_outside_the_filter_are_not_counted(void **state)
{
    (void)state;
    plan_with_consumer(4);
    assert_true(text_equal(result_of("up to 3 finished messages"), "NOTE"));
}

static void a_count_that_was_not_reported_is_not_checked(void **state)
{
    (void)state;
    plan_with_consumer(0);
    assert_true(text_equal(result_of("floor of 1 consumer were not reported"), "NOT CHECKED"));
}

static void schedules_are_started_after_the_promotion(void **state)
{
    (void)state;
    plan_with_schedules("2.15.2");
    const struct plan_step *promotion = plan_world_step(plan, "promote.AGENTESE");
    assert_true(plan_world_step(plan, "ended-schedules.AGENTESE") < promotion);
    assert_true(plan_world_step(plan, "schedules.AGENTESE") > promotion);
    assert_true(text_equal(result_of("a mirror copies no delete"), "NOTE"));
}

/* Does a failover that keeps names say that removed schedules fire? The origin lacks message 5. */
static bool says_that_removed_ones_fire(bool has_sample, bool keeps_removed)
{
    const struct plan_holes saved = {
        .account_key = "APP",
        .mirror = "AGENTESE_MIRROR",
        .sample = json_span_text(
            "{\"created_ns\":1,\"at_ns\":1,\"first_seq\":1,\"last_seq\":9,\"holes\":[4,1]}")};
    const struct plan_facts facts = {.holes = &saved, .hole_count = has_sample ? 1 : 0};
    const struct plan_request request = {
        .verb = VERB_FAILOVER, .keeps_names = true, .keeps_removed = keeps_removed};
    guard_report_end(&report);
    plan_destroy(plan);
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    return result_of("deleted or purged") != NULL;
}

static void removed_schedules_fire_only_if_they_are_not_erased(void **state)
{
    (void)state;
    plan_with_schedules("2.15.2");
    struct stream_row *origin =
        &world.model->streams[model_find_stream(world.model, "APP", "AGENTESE")];
    origin->msgs--;
    origin->created_ns = 1;
    world.model->streams[model_find_stream(world.model, "APP", "AGENTESE_MIRROR")].created_ns = 1;
    assert_true(says_that_removed_ones_fire(false, false));
    assert_true(says_that_removed_ones_fire(true, true));
    assert_false(says_that_removed_ones_fire(true, false));
}

static void schedules_on_older_servers_are_a_warning(void **state)
{
    (void)state;
    plan_with_schedules("2.12.15");
    assert_true(text_equal(result_of("schedules may never fire"), "WARN"));
}

#define TEST(name) cmocka_unit_test_teardown(name, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(many_finished_messages_are_a_warning),
        TEST(messages_outside_the_filter_are_not_counted),
        TEST(a_count_that_was_not_reported_is_not_checked),
        TEST(schedules_are_started_after_the_promotion),
        TEST(removed_schedules_fire_only_if_they_are_not_erased),
        TEST(schedules_on_older_servers_are_a_warning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
