/*
 * test_verdict_domains.c - a JetStream domain is DOWN only on evidence from outside the link.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/advice/advice.h"
#include "farshore/core/views/view_topology.h"
#include "support/core/wired_world.h"

static struct wired_world wired;

static int begin(void **state)
{
    (void)state;
    wired_leaf_pair(&wired);
    wired_begin(&wired);
    world_post(&wired.world, &(struct event){.type = EVT_REGION,
                                             .u.region = {"harbor", ROLE_PRIMARY, NULL, "hub"}});
    world_post(&wired.world, &(struct event){.type = EVT_REGION,
                                             .u.region = {"inland", ROLE_STANDBY, NULL, "edge"}});
    wired_seconds(&wired, 8);
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&wired.world);
    return 0;
}

/* So many seconds in which each of the first `ports` NATS ports of harbor gives this result. */
static enum verdict play(unsigned seconds, size_t ports, enum probe_result result)
{
    static const char *const names[] = {PORT_PROBE_PREFIX "a:4222", PORT_PROBE_PREFIX "b:4222"};
    for (unsigned second = 0; second < seconds; second++) {
        for (size_t i = 0; i < ports; i++) {
            const struct evt_probe probe = {.name = names[i], .region = "harbor", .result = result};
            world_post(&wired.world, &(struct event){.type = EVT_PROBE, .u.probe = probe});
        }
        wired_seconds(&wired, 1);
    }
    return world_region(&wired.world, "harbor").verdict;
}

static void refused_connections_confirm_an_outage(void **state)
{
    (void)state;
    wired_kill(&wired, "harbor");
    assert_int_equal(play(20, 2, PROBE_REFUSED), VERDICT_DOWN);
    assert_int_equal(play(20, 2, PROBE_TIMEOUT), VERDICT_DOWN);
}

static void silence_alone_stays_suspect_and_says_what_to_confirm(void **state)
{
    struct next_view step;
    (void)state;
    wired_kill(&wired, "harbor");
    assert_int_equal(play(120, 2, PROBE_TIMEOUT), VERDICT_SUSPECT);
    view_next(wired.world.model, &step);
    assert_non_null(strstr(step.text, "confirm from outside the link"));
}

static void ports_that_accept_for_frozen_servers_are_no_sign_of_life(void **state)
{
    (void)state;
    wired_kill(&wired, "harbor");
    assert_int_equal(play(30, 2, PROBE_OK), VERDICT_SUSPECT);
}

static void one_refusing_server_of_two_is_not_enough(void **state)
{
    (void)state;
    wired_kill(&wired, "harbor");
    assert_int_equal(play(30, 1, PROBE_REFUSED), VERDICT_SUSPECT);
}

static void a_late_confirmation_starts_the_hold_again(void **state)
{
    (void)state;
    wired_kill(&wired, "harbor");
    assert_int_equal(play(30, 2, PROBE_TIMEOUT), VERDICT_SUSPECT);
    assert_int_equal(play(3, 2, PROBE_REFUSED), VERDICT_SUSPECT);
    assert_int_equal(play(15, 2, PROBE_REFUSED), VERDICT_DOWN);
}

static void a_third_party_confirms_an_outage(void **state)
{
    const struct evt_probe report = {
        .name = "status page", .region = "harbor", .result = PROBE_HTTP5XX};
    (void)state;
    world_post(&wired.world, &(struct event){.type = EVT_PROBE_CONFIG,
                                             .u.probe_config = {.name = report.name,
                                                                .region = report.region,
                                                                .is_third_party = true,
                                                                .interval_ns = NS_PER_S}});
    wired_kill(&wired, "harbor");
    for (int second = 0; second < 20; second++) {
        world_post(&wired.world, &(struct event){.type = EVT_PROBE, .u.probe = report});
        wired_seconds(&wired, 1);
    }
    assert_int_equal(world_region(&wired.world, "harbor").verdict, VERDICT_DOWN);
}

static void a_cut_link_between_living_regions_is_a_partition(void **state)
{
    (void)state;
    wired.is_cut = true;
    assert_int_equal(play(120, 0, PROBE_OK), VERDICT_PARTITION);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(refused_connections_confirm_an_outage),
        TEST(silence_alone_stays_suspect_and_says_what_to_confirm),
        TEST(ports_that_accept_for_frozen_servers_are_no_sign_of_life),
        TEST(one_refusing_server_of_two_is_not_enough),
        TEST(a_late_confirmation_starts_the_hold_again),
        TEST(a_third_party_confirms_an_outage),
        TEST(a_cut_link_between_living_regions_is_a_partition),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
