/*
 * test_guard_offer.c - a STOP about some streams offers the failover of the others, which --except plans.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/guards/guard.h"
#include "farshore/core/plan/plan_outcome.h"
#include "farshore/core/plan/plan_permissions.h"
#include "support/core/dns_world.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
#define DENY(subject) "{\"deny\":[\"" subject "\"]}"

static struct login_permissions login;
static struct guard_report report;
static struct plan *plan;

static int begin(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    plan_world_kill(false);
    login = (struct login_permissions){"rg2", "APP", true,
                                       DENY("$JS.API.STREAM.UPDATE.EVENTS_MIRROR"), NULL};
    dns_facts.is_dry = true;
    dns_facts.lock = (struct plan_lock){.state = LOCK_FREE, .age_ns = -1};
    dns_facts.journal = (struct plan_journal){.is_writable = TRI_YES, .free_bytes = -1};
    dns_facts.logins.permissions = &login;
    dns_facts.logins.permission_count = 1;
    return 0;
}

static int end(void **state)
{
    guard_report_end(&report);
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

static void plan_failover(const char *excepted)
{
    const struct plan_request request = {
        .verb = VERB_FAILOVER, .excepted = &excepted, .excepted_count = excepted != NULL ? 1 : 0};
    guard_report_end(&report);
    plan_destroy(plan);
    plan = plan_make(world.model, &dns_facts, &request, alloc_heap());
    guard_evaluate(world.model, &dns_facts, plan, GUARD_ALL, alloc_heap(), &report);
    guard_find_offer(world.model, &dns_facts, &request, plan, &report);
}

static size_t find_flip(void)
{
    size_t at = 0;
    while (at < plan->step_count && plan->steps[at].kind != DO_FLIP) {
        at++;
    }
    assert_true(at < plan->step_count);
    return at;
}

static void a_stop_about_one_stream_offers_the_others(void **state)
{
    (void)state;
    plan_failover(NULL);
    assert_int_equal(report.worst, GUARD_STOP);
    assert_non_null(report.offer.except);
    assert_string_equal(report.offer.except, "APP/EVENTS");
    assert_int_equal(report.offer.moving, 1);
    assert_int_equal(report.offer.staying, 1);
}

static void a_stop_about_the_whole_plan_offers_nothing(void **state)
{
    (void)state;
    dns_facts.journal.is_writable = TRI_NO;
    plan_failover(NULL);
    assert_int_equal(report.worst, GUARD_STOP);
    assert_null(report.offer.except);
}

static void a_stop_about_each_stream_offers_nothing(void **state)
{
    (void)state;
    login.publish = DENY("$JS.API.STREAM.UPDATE.*");
    plan_failover(NULL);
    assert_int_equal(report.worst, GUARD_STOP);
    assert_null(report.offer.except);
}

static void the_others_fail_over_with_dns_and_a_warning(void **state)
{
    (void)state;
    plan_failover("APP/EVENTS");
    assert_null(strstr(plan_world_ids(plan), "EVENTS"));
    assert_true(plan_find_step(plan, "promote.AGENTESE") < find_flip());
    assert_int_equal(report.worst, GUARD_WARN);
    assert_string_equal(guard_first_obstacle(&report)->reason.kind, "excepted");
    assert_string_equal(guard_first_obstacle(&report)->reason.subject, "EVENTS");
}

static void the_outcome_names_the_streams_that_were_left_out(void **state)
{
    char text[RUN_OUTCOME_BYTES], json[COUNTS_BYTES];
    (void)state;
    plan_failover(NULL);
    assert_int_equal(plan_outcome_print(plan, text).left_out, 0);
    assert_null(strstr(text, "left out"));
    plan_failover("APP/EVENTS");
    struct outcome_counts counts = plan_outcome_print(plan, text);
    assert_non_null(strstr(text, "1 stream failed over, "));
    assert_non_null(strstr(text, ", 1 stream left out (APP/EVENTS)"));
    counts = outcome_counts_read(outcome_counts_json(&counts, json), text);
    assert_int_equal(counts.left_out, 1);
    assert_string_equal(counts.left_out_names, "APP/EVENTS");
}

static void the_outcome_does_not_grow_with_the_streams_left_out(void **state)
{
    const char *excepted[1200];
    (void)state;
    for (size_t i = 0; i < 1200; i++) {
        excepted[i] = "ANALYTICS/PAGEVIEWS";
    }
    plan_failover(NULL);
    plan_name_left_out(plan, &(struct plan_request){.excepted = excepted, .excepted_count = 1200});
    assert_string_equal(plan->left_out, "ANALYTICS/PAGEVIEWS, ANALYTICS/PAGEVIEWS and 1,198 more");
}

static void the_outcome_knows_whether_dns_pointed_there_before(void **state)
{
    char text[RUN_OUTCOME_BYTES], json[COUNTS_BYTES];
    (void)state;
    plan_failover(NULL);
    assert_false(plan_outcome_print(plan, text).was_dns_there);
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        plan->leads[i].is_there = true;
    }
    const struct outcome_counts counts = plan_outcome_print(plan, text);
    assert_true(outcome_counts_read(outcome_counts_json(&counts, json), text).was_dns_there);
}

static void a_resumed_run_changes_dns_although_a_mirror_was_left_out(void **state)
{
    (void)state;
    plan_failover("EVENTS");
    size_t flip = find_flip();
    struct plan *whole = plan_world_make(VERB_FAILOVER, &dns_facts);
    plan_take_up(whole, plan->steps, plan->step_count);
    struct plan resumed = *whole;
    resumed.steps = plan->steps;
    resumed.step_count = plan->step_count;
    guard_report_end(&report);
    guard_evaluate(world.model, &dns_facts, &resumed, flip, alloc_heap(), &report);
    uint32_t at = 0;
    while (at < report.count && strcmp(report.rows[at].id, "G29") != 0) {
        at++;
    }
    assert_true(at < report.count);
    assert_int_equal(report.rows[at].state, GUARD_GO);
    plan_destroy(whole);
}

static void a_misspelt_exception_gives_no_plan(void **state)
{
    (void)state;
    plan_failover("EVENT");
    assert_string_equal(plan->lack, "cannot except EVENT: rg1 has no origin of that name");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_stop_about_one_stream_offers_the_others),
        TEST(a_stop_about_the_whole_plan_offers_nothing),
        TEST(a_stop_about_each_stream_offers_nothing),
        TEST(the_others_fail_over_with_dns_and_a_warning),
        TEST(the_outcome_names_the_streams_that_were_left_out),
        TEST(the_outcome_does_not_grow_with_the_streams_left_out),
        TEST(the_outcome_knows_whether_dns_pointed_there_before),
        TEST(a_resumed_run_changes_dns_although_a_mirror_was_left_out),
        TEST(a_misspelt_exception_gives_no_plan),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
