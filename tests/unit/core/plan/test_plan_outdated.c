/*
 * test_plan_outdated.c - saved configs and consumers count only if their region was watched until its outage.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/advice/advice.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/plan/plan_pending.h"
#include "support/core/plan_world.h"

#define RAISED "{\"name\":\"AGENTESE\",\"subjects\":[\"agentese.>\",\"new.>\"],\"max_msgs\":5000}"
#define OLD_TIME "\"1970-01-01T00:01:40Z\"" /* of the sampled consumers */

static struct plan *plan;
static struct guard_report report;

static const struct plan_origin listed[] = {
    {.account = "APP",
     .stream = "AGENTESE",
     .is_assigned = true,
     .raw = RAISED,
     .consumers = "[{\"durable_name\":\"added\"},{\"durable_name\":\"edited\",\"max_deliver\":9},"
                  "{\"durable_name\":\"recreated\"}]",
     .created = "[" OLD_TIME "," OLD_TIME ",\"1970-01-01T00:01:41Z\"]"},
    {.account = "APP",
     .stream = "EVENTS",
     .is_assigned = true,
     .raw = "{\"name\":\"EVENTS\",\"subjects\":[\"events.*\"]}",
     .consumers = "[]"}};

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    guard_report_end(&report);
    return plan_world_end(state);
}

static void make(enum plan_verb verb, bool is_listed)
{
    const struct plan_facts facts = {
        .is_dry = true, .origins = listed, .origin_count = is_listed ? 2 : 0};
    plan_destroy(plan);
    guard_report_end(&report);
    plan = plan_world_make(verb, &facts);
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
}

static bool has_finding(enum guard_state state, const char *part)
{
    for (uint32_t i = 0; i < report.count; i++) {
        if (report.rows[i].state == state && strstr(report.rows[i].text, part) != NULL) {
            return true;
        }
    }
    return false;
}

static const char *remedy_of(const char *guard)
{
    for (uint32_t i = 0; i < report.count; i++) {
        if (strncmp(report.rows[i].id, guard, strlen(guard)) == 0) {
            return report.rows[i].remedy;
        }
    }
    return "";
}

static void sample_consumer(const char *name, const char *raw)
{
    struct event event = {.type = EVT_CONSUMER,
                          .u.consumer = {.server = "rg1-n1",
                                         .cluster = "rg1",
                                         .account = "APP",
                                         .stream = "AGENTESE",
                                         .consumer = name,
                                         .is_leader = true,
                                         .created_ns = 100 * NS_PER_S,
                                         .ack_seq = 700,
                                         .delivered_seq = 700,
                                         .raw = raw}};
    world_post(&world, &event);
}

/* The configs are sampled for the last time, and rg1 dies so much later. */
static void die_after(unsigned seconds)
{
    plan_world_begin("2.15.2", 7);
    sample_consumer("edited", "{\"durable_name\":\"edited\"}");
    sample_consumer("recreated", "{\"durable_name\":\"recreated\"}");
    for (unsigned i = 0; i < seconds; i++) {
        plan_world_second();
    }
    plan_world_kill(false);
}

static void a_config_from_just_before_the_outage_counts_for_ever(void **state)
{
    (void)state;
    die_after(9);
    for (unsigned i = 0; i < 600; i++) {
        plan_world_second();
    }
    make(VERB_FAILOVER, false);
    assert_string_equal(plan_world_step(plan, "fence.AGENTESE")->undo_body, PLAN_OWN);
    assert_false(has_finding(GUARD_WARN, "before the outage"));
}

static void an_outdated_config_is_not_used(void **state)
{
    struct plan_pending pending;
    struct next_view next;
    (void)state;
    die_after(60);
    make(VERB_FAILOVER, false);
    assert_int_equal(plan_find_step(plan, "fence.AGENTESE"), SIZE_MAX);
    assert_true(has_finding(GUARD_STOP, "saved config is outdated"));
    plan_find_pending(world.model, plan, &pending);
    assert_int_equal(pending.unlisted, 0);
    assert_non_null(strstr(remedy_of("G7"), "farshore plan offline"));
    make(VERB_OFFLINE, false);
    assert_null(plan->lack);
    view_next(world.model, &next);
    assert_string_equal(next.plan, "failover");
    assert_non_null(strstr(next.text, "how to get the current config"));
}

/* For a minute before the outage, no server reports EVENTS. */
static void die_after_events(bool does_mirror_notice)
{
    plan_world_begin("2.15.2", 7);
    for (unsigned i = 0; i < 80; i++) {
        world_second(&world);
        if (i < 60) {
            plan_world_config("AGENTESE", "rg1-n1", NULL, "agentese.>", PLAN_OWN);
        } else if (i == 60) {
            world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
            world_conn(&world, "rg1", CONN_LOST);
        }
        int64_t region_ns = (i < 60 ? 0 : i - 60) * NS_PER_S + 100 * WORLD_MS;
        struct event events[] = {world_stream("APP", "AGENTESE_MIRROR", 3, 2000),
                                 world_mirror("APP", "AGENTESE_MIRROR", "AGENTESE", region_ns),
                                 world_stream("APP", "EVENTS_MIRROR", 3, 1040),
                                 world_mirror("APP", "EVENTS_MIRROR", "EVENTS",
                                              does_mirror_notice ? (i + 1) * NS_PER_S : region_ns)};
        for (size_t k = 0; k < sizeof(events) / sizeof(events[0]); k++) {
            world_post(&world, &events[k]);
        }
    }
    make(VERB_FAILOVER, false);
}

static void the_config_of_a_stream_that_died_before_its_region_counts(void **state)
{
    (void)state;
    die_after_events(true);
    assert_false(has_finding(GUARD_STOP, "saved config is outdated"));
    assert_int_not_equal(plan_find_step(plan, "fence.EVENTS"), SIZE_MAX);
}

static void but_not_if_its_mirror_had_contact_later(void **state)
{
    (void)state;
    die_after_events(false);
    assert_true(has_finding(GUARD_STOP, "EVENTS: its saved config is outdated"));
}

static void without_a_meta_leader_the_remedy_begins_with_a_rescue(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 6);
    for (unsigned i = 0; i < 60; i++) {
        plan_world_second();
    }
    plan_world_kill(false);
    make(VERB_OFFLINE, false);
    assert_non_null(plan->lack);
    make(VERB_FAILOVER, false);
    assert_true(has_finding(GUARD_STOP, "saved config is outdated"));
    assert_non_null(strstr(remedy_of("G7"), "`farshore plan rescue`, and then"));
    make(VERB_RESCUE, false);
    assert_null(plan->lack);
    assert_false(has_finding(GUARD_STOP, "saved config is outdated"));
}

static void a_finished_failover_asks_for_no_current_config(void **state)
{
    (void)state;
    die_after(60);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>",
                      "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"]}");
    make(VERB_FAILOVER, false);
    assert_true(has_finding(GUARD_STOP, "EVENTS: its saved config is outdated"));
    plan_world_config("EVENTS_MIRROR", "rg2-n1", NULL, "events.*",
                      "{\"name\":\"EVENTS_MIRROR\",\"subjects\":[\"events.*\"]}");
    make(VERB_FAILOVER, false);
    assert_non_null(plan->lack);
    assert_non_null(strstr(plan->lack, "is already failed over"));
}

static void assert_listed_is_used(void)
{
    make(VERB_FAILOVER, true);
    assert_string_equal(plan_world_step(plan, "fence.AGENTESE")->undo_body, RAISED);
    const struct plan_step *edited = plan_world_step(plan, "consumer.AGENTESE.edited");
    assert_non_null(strstr(edited->body, "\"max_deliver\":9"));
    assert_string_equal(plan_step_value(edited, "ack_seq"), "700");
    assert_non_null(plan_step_value(plan_world_step(plan, "consumer.AGENTESE.added"), PLAN_FLOOR));
    assert_string_equal(
        plan_step_value(plan_world_step(plan, "consumer.AGENTESE.recreated"), "ack_seq"), "0");
    assert_int_equal(plan_find_step(plan, "consumer.AGENTESE.tasks"), SIZE_MAX); /* deleted */
    assert_true(has_finding(GUARD_WARN, "the ack floor of 2 consumers is unknown"));
}

static void the_meta_leader_replaces_outdated_configs_and_consumers(void **state)
{
    (void)state;
    die_after(60);
    assert_listed_is_used();
    assert_true(has_finding(GUARD_WARN, "the ack floors were saved"));
}

static void the_meta_leader_outranks_the_last_sample(void **state)
{
    (void)state;
    die_after(5);
    assert_listed_is_used();
    assert_false(has_finding(GUARD_WARN, "the ack floors were saved"));
}

static void a_dead_observer_is_the_next_step_by_day(void **state)
{
    struct event heartbeat = {.type = EVT_OBSERVER,
                              .u.observer = {.host = "watch1", .age_ns = 40 * NS_PER_S}};
    struct next_view next;
    (void)state;
    plan_world_begin("2.15.2", 7);
    world_post(&world, &heartbeat);
    view_next(world.model, &next);
    assert_int_equal(next.severity, SEV_WARN);
    assert_non_null(strstr(next.text, "restart the observer on watch1"));
    world_post(&world, &(struct event){.type = EVT_SETTINGS,
                                       .u.settings = {.interval_ns = NS_PER_S,
                                                      .hold_ns = 10 * NS_PER_S,
                                                      .clear_ns = 10 * NS_PER_S,
                                                      .accept_problems = "observer"}});
    view_next(world.model, &next);
    assert_true(next.severity < SEV_WARN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_config_from_just_before_the_outage_counts_for_ever, end),
        cmocka_unit_test_teardown(an_outdated_config_is_not_used, end),
        cmocka_unit_test_teardown(the_config_of_a_stream_that_died_before_its_region_counts, end),
        cmocka_unit_test_teardown(but_not_if_its_mirror_had_contact_later, end),
        cmocka_unit_test_teardown(without_a_meta_leader_the_remedy_begins_with_a_rescue, end),
        cmocka_unit_test_teardown(a_finished_failover_asks_for_no_current_config, end),
        cmocka_unit_test_teardown(the_meta_leader_replaces_outdated_configs_and_consumers, end),
        cmocka_unit_test_teardown(the_meta_leader_outranks_the_last_sample, end),
        cmocka_unit_test_teardown(a_dead_observer_is_the_next_step_by_day, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
