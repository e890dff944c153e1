/*
 * test_guard_except.c - a planned move with --except changes DNS only while clients reach what stays.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/guards/guard.h"
#include "support/core/dns_world.h"

#define TEST(name) cmocka_unit_test_teardown(name, end)

static struct plan *plan;

static int end(void **state)
{
    plan_destroy(plan);
    return plan_world_end(state);
}

static void plan_except(enum plan_verb verb, const char *name)
{
    const struct plan_request request = {.verb = verb, .excepted = &name, .excepted_count = 1};
    plan = plan_make(world.model, &dns_facts, &request, alloc_heap());
}

/* The worst finding of G29 right before DNS changes. */
static enum guard_state judge_flip(void)
{
    struct guard_report report;
    enum guard_state worst = GUARD_GO;
    size_t flip = 0;
    while (flip < plan->step_count && plan->steps[flip].kind != DO_FLIP) {
        flip++;
    }
    assert_true(flip < plan->step_count);
    guard_evaluate(world.model, &dns_facts, plan, flip, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        if (strcmp(report.rows[i].id, "G29") == 0 && report.rows[i].state > worst) {
            worst = report.rows[i].state;
        }
    }
    guard_report_end(&report);
    return worst;
}

static void expect_dns_only_with_gateways(void)
{
    assert_null(plan->lack);
    assert_null(strstr(plan_world_ids(plan), "EVENTS"));
    assert_int_equal(judge_flip(), GUARD_GO);
    world.is_cut[0][1] = world.is_cut[1][0] = true;
    world_seconds(&world, 10);
    assert_int_equal(judge_flip(), GUARD_STOP);
}

static void a_switchover_needs_the_gateways_for_dns(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    plan_except(VERB_SWITCHOVER, "EVENTS");
    assert_int_equal(plan->stay_count, 1);
    expect_dns_only_with_gateways();
}

static void a_resumed_switchover_needs_them_too(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    plan_except(VERB_SWITCHOVER, "EVENTS");
    plan->stay_count = 0; /* it is planned again, without --except */
    assert_int_equal(judge_flip(), GUARD_STOP);
    plan->is_resumed = true;
    expect_dns_only_with_gateways();
}

static void a_failback_excepts_a_fenced_origin(void **state)
{
    static const struct plan_original promoted = {
        "APP", "AGENTESE_MIRROR", "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"]}",
        NULL};
    (void)state;
    dns_world_begin();
    dns_facts.configs = &promoted;
    dns_facts.config_count = 1;
    for (size_t i = 0; i < 2; i++) {
        dns_records[i].values = dns_records[i].targets[1].values;
        dns_records[i].value_count = dns_records[i].targets[1].value_count;
    }
    plan_except(VERB_FAILBACK, "EVENTS");
    assert_int_equal(plan->stay_count, 1);
    expect_dns_only_with_gateways();
}

static void a_promoted_mirrors_name_excepts_nothing(void **state)
{
    (void)state;
    dns_world_begin();
    plan_except(VERB_DEMOTE, "EVENTS_MIRROR");
    assert_string_equal(plan->lack, "cannot except EVENTS_MIRROR: rg2 has no origin of that name");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_switchover_needs_the_gateways_for_dns),
        TEST(a_resumed_switchover_needs_them_too),
        TEST(a_failback_excepts_a_fenced_origin),
        TEST(a_promoted_mirrors_name_excepts_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
