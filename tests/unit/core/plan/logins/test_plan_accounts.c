/*
 * test_plan_accounts.c - a plan compares accounts by key, and is never GO in one that is not established.
 */
#include <string.h>

#include "farshore/core/guards/guard.h"
#include "support/cmocka_all.h"
#include "support/core/plan_world.h"

static const char *const both[] = {"ABILLING", "AAPP"};

static void begin_in_operator_mode(void)
{
    plan_world_begin("2.15.2", 7);
    world.app_key = "AAPP";
    plan_world_second();
}

static enum guard_state state_of(const struct plan *plan, const struct plan_facts *facts,
                                 const char *id)
{
    struct guard_report report;
    enum guard_state state = GUARD_GO;
    guard_evaluate(world.model, facts, plan, GUARD_ALL, alloc_heap(), &report);
    for (size_t i = 0; i < report.count; i++) {
        if (strcmp(report.rows[i].id, id) == 0 && report.rows[i].state > state) {
            state = report.rows[i].state;
        }
    }
    guard_report_end(&report);
    return state;
}

static void a_login_is_matched_by_the_key_of_its_account(void **state)
{
    const struct plan_facts facts = {.logins = {.is_asked = true, .keys = both, .count = 2}};
    (void)state;
    begin_in_operator_mode();
    plan_world_kill(false);
    struct plan *plan = plan_world_make(VERB_FAILOVER, &facts);
    assert_null(plan->lack);
    assert_int_equal(plan->stream_count, 2);
    assert_string_equal(plan->streams[0].account, "APP");
    assert_string_equal(plan->streams[0].account_key, "AAPP");
    assert_string_equal(plan_world_step(plan, "fence.AGENTESE")->account_key, "AAPP");
    assert_int_equal(state_of(plan, &facts, "G7"), GUARD_GO);
    plan_destroy(plan);
}

static void streams_of_accounts_without_a_login_are_left_out_and_named(void **state)
{
    static const char *const named[] = {"AGENTESE"};
    const struct plan_facts facts = {.logins = {.is_asked = true, .keys = both, .count = 1}};
    const struct plan_request request = {
        .verb = VERB_FAILOVER, .streams = named, .stream_count = 1};
    (void)state;
    begin_in_operator_mode();
    plan_world_kill(false);
    struct plan *plan = plan_world_make(VERB_FAILOVER, &facts);
    assert_non_null(strstr(plan->lack, "operator.app has no credentials for account APP"));
    assert_int_equal(plan->fate_count, 2);
    assert_true(fate_has(&plan->fates[0], FATE_NO_LOGIN) &&
                fate_has(&plan->fates[1], FATE_NO_LOGIN));
    plan_destroy(plan);
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_int_equal(state_of(plan, &facts, "G7"), GUARD_STOP);
    plan_destroy(plan);
}

static void a_login_of_unknown_account_stops_the_plan_and_leaves_nothing_out(void **state)
{
    const struct plan_facts facts = {.logins = {.is_asked = true, .unknown = "denied"}};
    (void)state;
    begin_in_operator_mode();
    plan_world_kill(false);
    struct plan *plan = plan_world_make(VERB_FAILOVER, &facts);
    assert_int_equal(plan->stream_count, 2);
    assert_non_null(strstr(plan->streams[0].lack, "denied"));
    assert_int_equal(plan_find_step(plan, "fence.AGENTESE"), SIZE_MAX);
    assert_int_equal(state_of(plan, &facts, "G7"), GUARD_STOP);
    plan_destroy(plan);
}

static void the_own_streams_move_in_the_account_of_the_first_login(void **state)
{
    struct plan_facts facts = plan_world_told;
    (void)state;
    facts.logins =
        (struct plan_logins){.is_asked = true, .keys = both, .count = 2, .home = both[0]};
    begin_in_operator_mode();
    struct plan *plan = plan_world_make(VERB_SWITCHOVER, &facts);
    assert_string_equal(plan_world_step(plan, "follow.KV_FARSHORE_LOCK")->account_key, "ABILLING");
    plan_destroy(plan);
}

static void steps_of_a_journal_without_keys_get_them_from_the_plan(void **state)
{
    struct plan_step steps[] = {{.account = "APP"}, {.account = NULL}, {.account = "GONE"}};
    const struct plan_facts facts = {0};
    (void)state;
    begin_in_operator_mode();
    plan_world_kill(false);
    struct plan *plan = plan_world_make(VERB_FAILOVER, &facts);
    plan_fill_account_keys(plan, steps, 3);
    assert_string_equal(plan_step_key(&steps[0]), "AAPP");
    assert_null(plan_step_key(&steps[1]));
    assert_string_equal(plan_step_key(&steps[2]), "GONE");
    plan_destroy(plan);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, plan_world_end)
    const struct CMUnitTest tests[] = {
        TEST(a_login_is_matched_by_the_key_of_its_account),
        TEST(streams_of_accounts_without_a_login_are_left_out_and_named),
        TEST(a_login_of_unknown_account_stops_the_plan_and_leaves_nothing_out),
        TEST(the_own_streams_move_in_the_account_of_the_first_login),
        TEST(steps_of_a_journal_without_keys_get_them_from_the_plan),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
