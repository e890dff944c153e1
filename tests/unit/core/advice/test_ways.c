/*
 * test_ways.c - NEXT recommends the cheapest way out that helps, and the others say why they cannot.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/health/origin_quorum.h"
#include "farshore/core/advice/view_ways.h"
#include "support/core/sick_world.h"

static struct ways_view ways(void)
{
    struct ways_view out;
    view_ways(world.model, &out);
    return out;
}

static const char *command(void)
{
    static char text[ADVICE_BYTES];
    const struct next_view next = step();
    next_command(&next, text);
    return text;
}

static void a_healthy_deployment_needs_no_way_out(void **state)
{
    (void)state;
    assert_null(ways().region);
}

static void a_slow_leader_is_relieved_however_the_verdict_changes(void **state)
{
    (void)state;
    pass_slowly(6);
    for (int i = 0; i < 4; i++) {
        assert_string_equal(command(), "plan relieve rg1-n1");
        pass(6);
        assert_string_equal(command(), "plan relieve rg1-n1");
        pass_slowly(4);
    }
    assert_int_equal(step().kind, NEXT_RELIEVE);
    assert_string_equal(ways().obstacles[WAY_FLIP], "the streams would stay in rg1");
    assert_non_null(strstr(ways().obstacles[WAY_FAILOVER], "only a dead region"));
}

/* Its replies take most of a minute, but its heartbeats still reach its followers. */
static void a_leader_that_only_its_followers_see_is_relieved(void **state)
{
    (void)state;
    world.is_alive[0] = false;
    pass(9);
    assert_null(ways().server);
    pass(6);
    assert_string_equal(command(), "plan relieve rg1-n1");
    pass(60);
    assert_string_equal(command(), "plan relieve rg1-n1");
}

static void a_slow_follower_only_needs_a_repair(void **state)
{
    (void)state;
    pass_slowly(6);
    streams[ORIGIN].leader = 1;
    streams[ORIGIN].raft = "leader:rg1-n2 current:rg1-n1 current:rg1-n3";
    pass_slowly(4);
    assert_string_equal(command(), "");
    assert_non_null(strstr(step().text, "Check the disk and CPU of rg1-n1"));
    assert_null(strstr(step().text, "relieve"));
}

static void a_leader_without_a_successor_is_not_relieved(void **state)
{
    (void)state;
    streams[ORIGIN].raft = "leader:rg1-n1 offline:rg1-n2 offline:rg1-n3";
    pass_slowly(6);
    assert_string_equal(ways().obstacles[WAY_RELIEVE],
                        "rg1-n1 leads no stream that another server can take over");
}

static void two_dead_servers_are_evacuated_after_the_hold(void **state)
{
    (void)state;
    world_settings(&world, NS_PER_S, 60 * NS_PER_S);
    lose_two_servers(25);
    assert_string_equal(command(), "plan evacuate");
    assert_in_range(step().left_ns, 30 * NS_PER_S, 40 * NS_PER_S);
    assert_non_null(strstr(step().cost, "an evacuation would likely lose "));
    assert_non_null(strstr(step().cost, " and rising if only cut off)"));
    pass(45);
    assert_string_equal(step().text, "evacuate to rg2, unless you can start the missing servers of "
                                     "rg1: stream ORDERS in rg1 has no leader");
}

/* For their first 10 s they are only STALE, like a slow one. */
static void the_hold_begins_when_most_servers_fall_silent(void **state)
{
    (void)state;
    world_settings(&world, NS_PER_S, 60 * NS_PER_S);
    pass(60);
    lose_two_servers(5);
    assert_true(origin_quorum_of(world.model, &world.model->streams[0]).may_be_cut_off);
    assert_in_range(servers_hold_left_ns(world.model, 0, false), 54 * NS_PER_S, 56 * NS_PER_S);
}

static void no_evacuation_leads_to_a_mirror_without_a_leader(void **state)
{
    (void)state;
    streams[MIRROR].leader = -1;
    lose_two_servers(70);
    assert_int_equal(ways().cheapest, WAY_WAIT);
    assert_string_equal(command(), "");
}

static void with_a_majority_of_servers_the_repair_comes_first(void **state)
{
    (void)state;
    world_settings(&world, NS_PER_S, 60 * NS_PER_S);
    lose_two_servers(0);
    world.is_alive[1] = true;
    pass(25);
    assert_int_equal(step().kind, NEXT_WATCH);
    assert_string_equal(step().text, "Start rg1-n3");
    assert_non_null(strstr(step().cost, "if that takes too long, evacuate to rg2"));
    assert_string_equal(command(), "");
    pass(60);
    assert_string_equal(step().text, "Start rg1-n3, or evacuate");
    assert_string_equal(command(), "plan evacuate");
}

static void no_move_helps_a_full_stream(void **state)
{
    (void)state;
    streams[ORIGIN].more = ",\"discard\":\"new\",\"max_msgs\":107";
    pass(12);
    pass_slowly(6);
    assert_string_equal(ways().region, "rg1");
    assert_int_equal(ways().cheapest, WAY_WAIT);
    assert_string_equal(command(), "");
}

static void only_a_failover_helps_a_dead_region(void **state)
{
    (void)state;
    kill_rg1();
    assert_int_equal(ways().cheapest, WAY_FAILOVER);
    assert_string_equal(command(), "plan failover");
}

int main(void)
{
#define ONE(name) cmocka_unit_test_setup_teardown(name, sick_begin, names_end)
    const struct CMUnitTest tests[] = {
        ONE(a_healthy_deployment_needs_no_way_out),
        ONE(a_slow_leader_is_relieved_however_the_verdict_changes),
        ONE(a_leader_that_only_its_followers_see_is_relieved),
        ONE(a_slow_follower_only_needs_a_repair),
        ONE(a_leader_without_a_successor_is_not_relieved),
        ONE(two_dead_servers_are_evacuated_after_the_hold),
        ONE(the_hold_begins_when_most_servers_fall_silent),
        ONE(no_evacuation_leads_to_a_mirror_without_a_leader),
        ONE(with_a_majority_of_servers_the_repair_comes_first),
        ONE(no_move_helps_a_full_stream),
        ONE(only_a_failover_helps_a_dead_region),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
