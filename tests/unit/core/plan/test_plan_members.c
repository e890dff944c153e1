/*
 * test_plan_members.c - quorums count the members of the meta group, and not the running servers.
 */
#include "support/cmocka_all.h"

#include "core/health/judge.h"
#include "support/core/plan_world.h"

static enum tri is_member(const char *server)
{
    return judge_is_member(world.model, model_find_server(world.model, server));
}

static void begin_without(unsigned server)
{
    plan_world_begin("2.15.2", 6);
    world.is_removed[server] = true;
    plan_world_second();
}

static void membership_is_remembered_without_a_leader(void **state)
{
    (void)state;
    begin_without(2);
    world.leader = -1;
    world_seconds(&world, 5);
    assert_null(world_meta_view(&world).leader);
    assert_int_equal(is_member("rg1-n3"), TRI_NO);
    assert_int_equal(is_member("rg1-n1"), TRI_YES);
    assert_int_equal(world_meta_view(&world).alive.number, 5);
    world.is_removed[2] = false;
    world.leader = 3;
    world_second(&world);
    assert_int_equal(is_member("rg1-n3"), TRI_YES);
}

static void followers_name_the_members_before_any_leader_has(void **state)
{
    (void)state;
    world_begin(&world, 6);
    world.leader = -1;
    world.is_removed[2] = true;
    world_seconds(&world, 2);
    assert_int_equal(is_member("rg1-n3"), TRI_UNKNOWN);
    world.followers_list_peers = true;
    world_seconds(&world, 2);
    assert_int_equal(is_member("rg1-n3"), TRI_NO);
    assert_int_equal(is_member("rg2-n3"), TRI_YES);
}

static void a_dead_server_that_is_no_member_needs_no_rescue(void **state)
{
    (void)state;
    begin_without(2);
    plan_world_kill(false);
    struct plan *plan = plan_world_make(VERB_FAILOVER, NULL);
    assert_int_equal(plan_find_step(plan, "rescue"), SIZE_MAX);
    plan_destroy(plan);
}

static void a_running_server_that_is_no_member_has_no_vote(void **state)
{
    (void)state;
    begin_without(5);
    plan_world_kill(false);
    struct plan *plan = plan_world_make(VERB_FAILOVER, NULL);
    assert_string_equal(plan_world_step(plan, "rescue")->values[0].json, "2");
    plan_destroy(plan);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(membership_is_remembered_without_a_leader, plan_world_end),
        cmocka_unit_test_teardown(followers_name_the_members_before_any_leader_has, plan_world_end),
        cmocka_unit_test_teardown(a_dead_server_that_is_no_member_needs_no_rescue, plan_world_end),
        cmocka_unit_test_teardown(a_running_server_that_is_no_member_has_no_vote, plan_world_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
