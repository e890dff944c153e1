/*
 * test_witness_relayed.c - the verdict on a region without URLs, which is queried through the others.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/base/alloc.h"

#include "support/core/world.h"

#define HOLD_S 10

static struct world world;

static enum verdict verdict_of_rg1(void)
{
    return world_region(&world, "rg1").verdict;
}

/* As a session begins: rg1 has no URLs, and the other two regions connect. */
static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    model_destroy(world.model);
    world.model = model_create(alloc_heap(), NULL);
    world_settings(&world, NS_PER_S, HOLD_S * NS_PER_S);
    for (unsigned i = 0; i < 3; i++) {
        struct event region = {.type = EVT_REGION};
        region.u.region.region = world_region_name(i * 3);
        region.u.region.role = (enum region_role)i;
        world_post(&world, &region);
    }
    struct event conn = {.type = EVT_CONN};
    conn.u.conn = (struct evt_conn){.region = "rg1", .state = CONN_NONE, .reason = "no URLs"};
    world_post(&world, &conn);
    world_conn(&world, "rg2", CONN_UP);
    world_conn(&world, "rg3", CONN_UP);
    world.leader = 3;
    world.is_deaf[0] = true; /* pass() posts rg1's answers */
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

/* via: the region through which rg1's servers answer; NULL: they do not. */
static void pass(unsigned seconds, const char *via)
{
    for (unsigned second = 0; second < seconds; second++) {
        world_second(&world);
        for (unsigned i = 0; i < 3 && via != NULL; i++) {
            world_answer(&world, i, via);
            world_meta(&world, i);
            world_gateways(&world, i);
        }
        world_tick(&world);
    }
}

static void set_rg1_alive(bool is_alive)
{
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = is_alive;
}

static void a_region_that_answers_through_another_is_ok(void **state)
{
    (void)state;
    pass(1, "rg2");
    for (unsigned i = 0; i < 2 * HOLD_S; i++) {
        pass(1, "rg2");
        assert_int_equal(verdict_of_rg1(), VERDICT_OK);
    }
    struct session_view session;
    view_session(world.model, &session);
    assert_int_equal(session.connections_all, 2);
    assert_int_equal(session.own_link, VERDICT_OK);
}

static void a_region_that_dies_is_down_after_the_hold(void **state)
{
    (void)state;
    pass(5, "rg2");
    set_rg1_alive(false);
    pass(HOLD_S - 2, NULL);
    assert_int_equal(verdict_of_rg1(), VERDICT_SUSPECT);
    pass(6, NULL);
    assert_int_equal(verdict_of_rg1(), VERDICT_DOWN);
}

static void a_region_that_was_never_seen_is_down_after_the_hold(void **state)
{
    (void)state;
    set_rg1_alive(false);
    pass(HOLD_S - 2, NULL);
    assert_int_equal(verdict_of_rg1(), VERDICT_SUSPECT);
    pass(6, NULL);
    assert_int_equal(verdict_of_rg1(), VERDICT_DOWN);
    set_rg1_alive(true);
    pass(60, "rg2");
    assert_int_equal(verdict_of_rg1(), VERDICT_OK);
}

/* Even if none of its answers reaches us, rg3's gateway shows that rg1 lives. */
static void a_region_that_one_other_still_sees_is_never_down(void **state)
{
    (void)state;
    world.is_cut[0][1] = world.is_cut[1][0] = true;
    for (unsigned i = 0; i < 6 * HOLD_S; i++) {
        world.inbound_msgs[0][2]++;
        pass(1, i < 3 * HOLD_S ? NULL : "rg3");
        assert_int_not_equal(verdict_of_rg1(), VERDICT_DOWN);
    }
    assert_int_equal(verdict_of_rg1(), VERDICT_DEGRADED);
}

static void losing_our_own_connections_proves_nothing(void **state)
{
    (void)state;
    pass(5, "rg2");
    world.is_deaf[1] = world.is_deaf[2] = true;
    world_conn(&world, "rg2", CONN_LOST);
    world_conn(&world, "rg3", CONN_LOST);
    pass(3 * HOLD_S, NULL);
    assert_int_equal(verdict_of_rg1(), VERDICT_BLIND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_region_that_answers_through_another_is_ok, begin, end),
        cmocka_unit_test_setup_teardown(a_region_that_dies_is_down_after_the_hold, begin, end),
        cmocka_unit_test_setup_teardown(a_region_that_was_never_seen_is_down_after_the_hold, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_region_that_one_other_still_sees_is_never_down, begin,
                                        end),
        cmocka_unit_test_setup_teardown(losing_our_own_connections_proves_nothing, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
