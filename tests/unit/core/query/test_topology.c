/*
 * test_topology.c - the topology that the model recognises.
 */
#include "support/cmocka_all.h"

#include "farshore/core/view_topology.h"
#include "support/core/world.h"

static void topology_is_unknown_until_a_gateway_is_reported(void **state)
{
    struct world world;
    (void)state;
    world_begin(&world, 7);
    assert_int_equal(view_topology(world.model), TOPOLOGY_UNKNOWN);
    world_seconds(&world, 2);
    assert_int_equal(view_topology(world.model), TOPOLOGY_SUPER_CLUSTER);
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(topology_is_unknown_until_a_gateway_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
