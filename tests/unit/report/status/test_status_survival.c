/*
 * test_status_survival.c - the warning of `status` that the quorum would not survive a region.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/report/status.h"
#include "support/core/world.h"

static void a_missing_arbiter_hides_no_other_warning(void **state)
{
    (void)state;
    struct world world;
    char why[256];
    world_begin(&world, 6);
    world.leader = 3;
    world_conn(&world, "rg1", CONN_UP);
    world_conn(&world, "rg2", CONN_UP);
    world_seconds(&world, 15);
    for (unsigned i = 0; i < world.servers; i++) {
        world_post(&world, &(struct event){.type = EVT_STREAMS,
                                           .u.streams = {.server = world_server_name(i),
                                                         .cluster = world_region_name(i),
                                                         .is_complete = true}});
    }
    enum status_exit code = status_evaluate(world.model, NS_PER_S, why, sizeof(why));
    assert_string_equal(why, "quorum would not survive the loss of rg1");
    assert_int_equal(code, STATUS_WARNING);
    world_post(&world, &(struct event){.type = EVT_OBSERVER, .u.observer = {.host = "watch1"}});
    world_seconds(&world, 60);
    assert_int_equal(status_evaluate(world.model, NS_PER_S, why, sizeof(why)), STATUS_WARNING);
    assert_non_null(strstr(why, "observer"));
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_missing_arbiter_hides_no_other_warning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
