/*
 * test_client_servers.c - servers without JetStream count for no quorum, and are forgotten when they are gone.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/guards/guard.h"
#include "support/core/plan_world.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, plan_world_end)

static const char *const fronts[] = {"front-1", "front-2", "front-3"};

static void respond(void)
{
    for (size_t i = 0; i < 3; i++) {
        struct event event = {.type = EVT_SERVER};
        event.u.server = (struct evt_server){.server = fronts[i],
                                             .id = fronts[i],
                                             .cluster = "rg2",
                                             .version = "2.15.2",
                                             .via = "rg2",
                                             .kind = ASK_STREAMS};
        world_post(&world, &event);
    }
}

static int begin(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    respond();
    return 0;
}

static enum guard_state judge_standby(void)
{
    const struct plan_facts facts = {.is_dry = true};
    struct plan *plan = plan_world_make(VERB_FAILOVER, &facts);
    struct guard_report report;
    enum guard_state found = GUARD_GO;
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        found = strcmp(report.rows[i].id, "G22") == 0 ? report.rows[i].state : found;
    }
    guard_report_end(&report);
    plan_destroy(plan);
    return found;
}

static void a_server_that_shut_down_is_forgotten_at_once(void **state)
{
    (void)state;
    struct event event = {.type = EVT_BYE,
                          .u.bye = {.server = fronts[0], .id = fronts[0], .cluster = "rg2"}};
    world_post(&world, &event);
    world_seconds(&world, 10);
    assert_int_equal(world_region(&world, "rg2").servers, 5);
}

static void a_crashed_server_is_forgotten_after_ten_minutes(void **state)
{
    (void)state;
    world_seconds(&world, 590);
    assert_int_equal(world_region(&world, "rg2").verdict, VERDICT_DEGRADED);
    world_seconds(&world, 60);
    assert_int_equal(world_region(&world, "rg2").servers, 3);
    assert_int_equal(world_region(&world, "rg2").verdict, VERDICT_OK);
}

static void silent_ones_do_not_end_the_streams_quorum(void **state)
{
    (void)state;
    plan_world_kill(false);
    assert_int_equal(judge_standby(), GUARD_WARN);
}

static void responding_ones_do_not_make_a_quorum(void **state)
{
    (void)state;
    world.is_alive[4] = world.is_alive[5] = false;
    plan_world_kill(false);
    respond();
    assert_int_equal(judge_standby(), GUARD_STOP);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_server_that_shut_down_is_forgotten_at_once),
        TEST(a_crashed_server_is_forgotten_after_ten_minutes),
        TEST(silent_ones_do_not_end_the_streams_quorum),
        TEST(responding_ones_do_not_make_a_quorum),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
