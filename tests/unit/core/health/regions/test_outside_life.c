/*
 * test_outside_life.c - what an API and Kubernetes pods mean for a region whose NATS servers are silent.
 */
#include "farshore/core/advice/advice.h"
#include "support/core/kube_shop.h"

#define HOLD_S 20

static int begin(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    world_settings(&world, NS_PER_S, HOLD_S * NS_PER_S);
    request = (struct plan_request){0};
    POST(EVT_PROBE_CONFIG, probe_config, .name = "shop", .region = "rg1", .kind = PROBE_HTTP,
         .target = "http://192.0.2.7/healthz", .interval_ns = NS_PER_S);
    return 0;
}

static void play(unsigned seconds, enum probe_result api)
{
    for (unsigned i = 0; i < seconds; i++) {
        POST(EVT_PROBE, probe, .name = "shop", .region = "rg1", .result = api);
        plan_world_second();
    }
}

static void stop_servers(void)
{
    play(3, PROBE_OK);
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_conn(&world, "rg1", CONN_LOST);
}

static enum verdict verdict(void)
{
    return world_region(&world, "rg1").verdict;
}

static void plan_failover(const char *death_reason)
{
    dns_facts.death_reason = death_reason;
    make(VERB_FAILOVER);
    dns_facts.death_reason = NULL;
}

static void assert_dead(void)
{
    assert_result("G1", "GO", "rg1");
    assert_result("G3", "GO", "rg1");
}

static void a_failing_api_does_not_stop_the_hold(void **state)
{
    (void)state;
    stop_servers();
    play(HOLD_S - 5, PROBE_HTTP5XX);
    assert_int_equal(verdict(), VERDICT_SUSPECT);
    play(8, PROBE_UNEXPECTED);
    assert_int_equal(verdict(), VERDICT_DOWN);
    plan_failover(NULL);
    assert_dead();
}

static void a_healthy_api_is_a_stop_that_only_an_assertion_clears(void **state)
{
    struct next_view next;
    (void)state;
    stop_servers();
    play(3, PROBE_OK);
    plan_failover("too early");
    assert_result("G3", "STOP", "only just failed");
    play(3 * HOLD_S, PROBE_OK);
    assert_int_equal(verdict(), VERDICT_SUSPECT);
    view_next(world.model, &next);
    assert_has(next.text, "its API is healthy");
    plan_failover(NULL);
    assert_result("G1", "STOP", "may only be cut off: its API is healthy");
    assert_result("G2", "STOP", "has not elapsed");
    plan_failover("the pods are gone");
    assert_dead();
}

static void each_healthy_response_starts_the_hold_again(void **state)
{
    (void)state;
    stop_servers();
    for (unsigned i = 0; i < 4; i++) {
        play(HOLD_S - 3, PROBE_HTTP5XX);
        assert_int_not_equal(verdict(), VERDICT_DOWN);
        play(1, PROBE_OK);
    }
    play(HOLD_S + 2, PROBE_HTTP5XX);
    assert_int_equal(verdict(), VERDICT_DOWN);
    play(1, PROBE_OK);
    plan_failover(NULL);
    assert_result("G1", "STOP", "may only be cut off");
}

static void a_region_that_others_reach_is_never_dead(void **state)
{
    static const enum probe_result results[] = {PROBE_HTTP5XX, PROBE_OK};
    (void)state;
    play(3, PROBE_OK);
    world.is_deaf[0] = true;
    world_conn(&world, "rg1", CONN_LOST);
    for (size_t i = 0; i < 2; i++) {
        play(3 * HOLD_S, results[i]);
        plan_failover("a wrong guess");
        assert_result("G1", "STOP", "rg1 is");
    }
}

static void a_region_that_was_cut_off_first_stays_suspect_with_a_failing_api(void **state)
{
    (void)state;
    play(3, PROBE_OK);
    for (unsigned other = 1; other < 3; other++) {
        world.is_cut[0][other] = world.is_cut[other][0] = true;
    }
    world.leader = -1;
    play(HOLD_S, PROBE_HTTP5XX);
    assert_int_equal(verdict(), VERDICT_PARTITION);
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_conn(&world, "rg1", CONN_LOST);
    play(3 * HOLD_S, PROBE_HTTP5XX);
    assert_int_equal(verdict(), VERDICT_SUSPECT);
}

static void play_with_pods(unsigned seconds, const char *images, int64_t ready)
{
    for (unsigned i = 0; i < seconds; i++) {
        POST(EVT_KUBE_WORKLOAD, kube_workload, .ref = {"rg1", KUBE_STATEFULSET, "shop", "bus"},
             .replicas = 3, .ready = ready, .images = images);
        fill_cluster("rg1", 3);
        play(1, PROBE_HTTP5XX);
    }
}

static void ready_nats_pods_are_a_stop_too(void **state)
{
    (void)state;
    add_clusters();
    stop_servers();
    play_with_pods(3 * HOLD_S, "reloader:1 docker.io/library/nats:2.15.3-alpine", 1);
    plan_failover(NULL);
    assert_result("G1", "STOP", "may only be cut off: its NATS pods are Ready");
    plan_failover("the nodes are gone");
    assert_dead();
    play_with_pods(2, "nats:2.15.3", 0);
    assert_int_equal(verdict(), VERDICT_DOWN);
    play_with_pods(2, "natsio/prometheus-nats-exporter:1", 3);
    assert_int_equal(verdict(), VERDICT_DOWN);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end_shop)
    const struct CMUnitTest tests[] = {
        TEST(a_failing_api_does_not_stop_the_hold),
        TEST(a_healthy_api_is_a_stop_that_only_an_assertion_clears),
        TEST(each_healthy_response_starts_the_hold_again),
        TEST(a_region_that_others_reach_is_never_dead),
        TEST(a_region_that_was_cut_off_first_stays_suspect_with_a_failing_api),
        TEST(ready_nats_pods_are_a_stop_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
