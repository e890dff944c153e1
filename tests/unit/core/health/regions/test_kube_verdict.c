/*
 * test_kube_verdict.c - the API server as a signal in a region's verdict, and the roles after a failover.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/health/witness.h"
#include "support/core/clusters_world.h"
#include "support/core/moved_world.h"

static int set_up(void **state)
{
    int status = moved_begin(state);
    clusters_begin(&world);
    return status;
}

static void pass_with_api(enum kube_api_state state, unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        POST(&world, EVT_KUBE_API, kube_api, .region = "rg1", .state = state);
        world_second(&world);
    }
}

static struct witness_view signal_of_rg1(void)
{
    struct witness_view signals[WITNESSES_MOST];
    size_t count = view_witnesses(world.model, 0, signals);
    size_t at = 0;
    while (at < count - 1 && strcmp(signals[at].name, "kubernetes rg1") != 0) {
        at++;
    }
    assert_string_equal(signals[at].name, "kubernetes rg1");
    return signals[at];
}

static void a_dead_api_server_only_degrades_a_region_whose_servers_respond(void **state)
{
    (void)state;
    pass_with_api(KUBE_API_OK, 3);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_OK);
    assert_int_equal(signal_of_rg1().says, SAYS_UP);
    pass_with_api(KUBE_API_UNREACHABLE, 120);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DEGRADED);
    assert_non_null(
        strstr(world_region(&world, "rg1").reason, "kubernetes rg1 API server does not respond"));
    assert_int_equal(world_region(&world, "rg2").verdict, VERDICT_OK);
    pass_with_api(KUBE_API_NOT_READY, 1);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DEGRADED);
    pass_with_api(KUBE_API_OK, 1);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_OK);
}

static void our_own_faults_say_nothing_about_the_region(void **state)
{
    (void)state;
    pass_with_api(KUBE_API_UNAUTHORIZED, 3);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_OK);
    pass_with_api(KUBE_API_ERROR, 3);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_OK);
    assert_int_equal(signal_of_rg1().says, SAYS_NOTHING);
}

static unsigned seconds_until_down(enum kube_api_state api)
{
    unsigned seconds = 0;
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_conn(&world, "rg1", CONN_LOST);
    for (; world_region(&world, "rg1").verdict != VERDICT_DOWN; seconds++) {
        assert_true(seconds < 120);
        pass_with_api(api, 1);
    }
    return seconds;
}

static void the_api_server_neither_delays_nor_hastens_down(void **state)
{
    (void)state;
    unsigned without_signal = seconds_until_down(KUBE_API_ERROR);
    assert_int_equal(moved_over(state) + set_up(state), 0);
    assert_int_equal(seconds_until_down(KUBE_API_UNREACHABLE), without_signal);
    assert_false(signal_of_rg1().is_dissent);
    assert_int_equal(moved_over(state) + set_up(state), 0);
    assert_int_equal(seconds_until_down(KUBE_API_OK), without_signal);
    assert_true(signal_of_rg1().is_dissent);
    assert_int_equal(signal_of_rg1().life_age_ns, -1);
}

static void the_roles_swap_once_the_streams_are_promoted(void **state)
{
    (void)state;
    lose_rg1();
    assert_int_equal(clusters_view(&world, "rg2").role, ROLE_STANDBY);
    promote();
    world_seconds(&world, 2);
    assert_int_equal(clusters_view(&world, "rg2").role, ROLE_PRIMARY);
    return_rg1();
    list_all(PARKED, PARKED, PARKED);
    world_seconds(&world, 2);
    assert_int_equal(clusters_view(&world, "rg1").role, ROLE_STANDBY);
}

static void the_new_primary_is_compared_with_what_the_former_one_had(void **state)
{
    (void)state;
    clusters_deploy(&world, "rg1", "cache", 1, 1, "cache:1");
    POST(&world, EVT_KUBE_GATEWAY, kube_gateway, .ref = SHOP("rg1", KUBE_GATEWAY, "public"));
    lose_rg1();
    promote();
    world_seconds(&world, 2);
    clusters_fail(&world, "rg1", KUBE_API_UNREACHABLE);
    clusters_poll(&world, "rg2", true);
    struct kube_view view = clusters_view(&world, "rg2");
    assert_string_equal(view.summary, "1 workload of the former primary missing (and 1 more)");
    assert_string_equal(view.findings[KUBE_PART_GATEWAYS].text,
                        "1 gateway of the former primary missing");
    assert_int_equal(view.workloads.ready, 1);
    clusters_deploy(&world, "rg2", "cache", 1, 1, "cache:1");
    view = clusters_view(&world, "rg2");
    assert_string_equal(view.findings[KUBE_PART_WORKLOADS].text,
                        "1 workload scaled to 0 although this region has the users");
    clusters_deploy(&world, "rg2", "web", 2, 2, "web:1");
    assert_int_equal(clusters_view(&world, "rg2").workloads.severity, SEV_INFO);
    clusters_deploy(&world, "rg2", "api", 3, 3, "api:1");
    assert_int_equal(clusters_view(&world, "rg2").workloads.severity, SEV_OK);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            a_dead_api_server_only_degrades_a_region_whose_servers_respond, set_up, moved_over),
        cmocka_unit_test_setup_teardown(our_own_faults_say_nothing_about_the_region, set_up,
                                        moved_over),
        cmocka_unit_test_setup_teardown(the_api_server_neither_delays_nor_hastens_down, set_up,
                                        moved_over),
        cmocka_unit_test_setup_teardown(the_roles_swap_once_the_streams_are_promoted, set_up,
                                        moved_over),
        cmocka_unit_test_setup_teardown(the_new_primary_is_compared_with_what_the_former_one_had,
                                        set_up, moved_over),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
