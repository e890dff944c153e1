/*
 * test_roles.c - after a switchover the region that is called standby has the streams.
 */
#include "support/cmocka_all.h"

#include "farshore/core/view.h"
#include "farshore/core/view_coverage.h"
#include "support/core/world.h"

static struct world world;

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

/* A second in which ORDERS lives in one region, and its mirror in the other. */
static void put_pair(unsigned origin, unsigned mirror)
{
    struct event event = world_stream("APP", "ORDERS", origin, 100);
    world_second(&world);
    world_post(&world, &event);
    event = world_stream("APP", "ORDERS_COPY", mirror, 100);
    world_post(&world, &event);
    event = world_mirror("APP", "ORDERS_COPY", "ORDERS", 100 * WORLD_MS);
    world_post(&world, &event);
}

static const char *find_standby(void)
{
    struct coverage_view view;
    view_coverage(world.model, &view);
    return view.standby;
}

static void roles_are_as_configured_until_mirrors_say_else(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_second(&world);
    assert_string_equal(find_standby(), "rg2");
    put_pair(0, 3);
    assert_string_equal(find_standby(), "rg2");
}

static void after_a_switchover_they_are_turned_round(void **state)
{
    (void)state;
    world_begin(&world, 7);
    put_pair(3, 0);
    assert_string_equal(find_standby(), "rg1");
    struct region_view region;
    view_region(world.model, 0, &region);
    assert_int_equal(region.role, ROLE_STANDBY);
    view_region(world.model, 1, &region);
    assert_int_equal(region.role, ROLE_PRIMARY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(roles_are_as_configured_until_mirrors_say_else, end),
        cmocka_unit_test_teardown(after_a_switchover_they_are_turned_round, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
