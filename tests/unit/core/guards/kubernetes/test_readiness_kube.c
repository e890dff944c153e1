/*
 * test_readiness_kube.c - the checks of both regions' Kubernetes clusters.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "support/core/clusters_world.h"
#include "support/core/ready_world.h"

static int begin(void **state)
{
    (void)state;
    ready_world_begin(7);
    clusters_begin(&world);
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

static void a_healthy_pair_is_go(void **state)
{
    (void)state;
    expect_text("kubernetes", READY_GO, "rg1: 2 of 2 nodes ready; rg2: 2 of 2 nodes ready");
    expect_text("workloads", READY_GO, "replicas for a failover to start: 4");
    expect_text("velero", READY_GO, "rg2: last good backup 20m00s ago");
    expect("argocd", READY_GO);
    expect("secrets", READY_GO);
    expect_text("controllers", READY_GO, "rg1: none found");
    expect_text("kubernetes", READY_GO, "operate_context is not checked");
}

static void only_the_standbys_api_server_stops_a_failover(void **state)
{
    (void)state;
    clusters_fail(&world, "rg1", KUBE_API_UNREACHABLE);
    expect("kubernetes", READY_WARN);
    clusters_fail(&world, "rg2", KUBE_API_UNAUTHORIZED);
    expect_text("kubernetes", READY_UNKNOWN, "farshore config rbac");
    clusters_fail(&world, "rg2", KUBE_API_NOT_READY);
    expect_text("kubernetes", READY_STOP, "API server is not ready");
}

static void what_cannot_be_listed_is_unknown(void **state)
{
    (void)state;
    static const char *const ids[] = {"workloads", "velero", "argocd", "secrets", "controllers"};
    clusters_fail(&world, "rg2", KUBE_API_UNREACHABLE);
    for (size_t i = 0; i < sizeof(ids) / sizeof(ids[0]); i++) {
        expect(ids[i], READY_UNKNOWN);
    }
    expect_text("controllers", READY_UNKNOWN, "rg2: unknown");
}

static void workloads_that_differ_are_named_up_to_a_limit(void **state)
{
    (void)state;
    char name[16];
    clusters_deploy(&world, "rg2", "api", 1, 1, "api:0");
    clusters_deploy(&world, "rg1", "web", 2, 1, "web:1");
    expect_text("workloads", READY_WARN, "has api:0 in the standby, and api:1 in the primary");
    expect_text("workloads", READY_WARN, "has 1 of 2 replicas ready in rg1");
    for (unsigned i = 0; i < 100; i++) {
        (void)snprintf(name, sizeof(name), "x%u", i);
        clusters_deploy(&world, "rg1", name, 1, 1, "x:1");
    }
    expect_text("workloads", READY_WARN, "100 workloads of the primary missing");
    assert_non_null(strstr(judge("workloads")->evidence.text, "100 workloads of the primary"));
    assert_int_equal(judge("workloads")->item_count, 20);
}

static void the_configured_steps_must_be_able_to_start_the_standby(void **state)
{
    (void)state;
    struct evt_kube_config config = clusters_config();
    config.failover_scales = false;
    config.failover_restores = true;
    clusters_configure(&world, config);
    expect_text("workloads", READY_WARN, "does not include scale");
    clusters_poll(&world, "rg2", false);
    expect_text("velero", READY_STOP, "no good backup to restore");
}

static void without_namespaces_the_workloads_are_not_checked(void **state)
{
    (void)state;
    struct evt_kube_config config = clusters_config();
    config.namespaces = NULL;
    clusters_configure(&world, config);
    assert_string_equal(ready_check_word(judge("workloads")), "NOT CHECKED");
}

static void applications_secrets_and_nack_are_named(void **state)
{
    (void)state;
    world_post(&world,
               &(struct event){.type = EVT_KUBE_APP, .u.kube_app = clusters_app("rg2", "old")});
    expect_text("argocd", READY_WARN, "rg1: Synced, Healthy, abc; rg2: Synced, Healthy, old");
    world_post(&world, &(struct event){.type = EVT_KUBE_SECRET,
                                       .u.kube_secret =
                                           clusters_secret(&world, "rg2", 180 * NS_PER_MINUTE)});
    expect_text("secrets", READY_WARN, "was last refreshed 3h00m ago in rg2");
    POST(&world, EVT_KUBE_MANAGED, kube_managed, SHOP("rg2", KUBE_NACK_STREAM, "orders"),
         .targets = "ORDERS", .is_passive = false);
    expect_text("controllers", READY_WARN, "NACK in rg2 can undo a fence or promotion of ORDERS");
    expect_text("controllers", READY_WARN, "rg2: NACK (1)");
}

static void two_regions_with_one_api_server_stop_a_failover(void **state)
{
    (void)state;
    POST(&world, EVT_KUBE_API, kube_api, .region = "rg2", .state = KUBE_API_OK,
         .detail = "same API server as region rg1: https://k8s.example.org:443");
    expect_text("kubernetes", READY_STOP, "same API server as region rg1");
    expect_text("kubernetes", READY_STOP, "a context of its own cluster");
}

static void the_remedy_for_a_paused_application_begins_with_git(void **state)
{
    (void)state;
    struct evt_kube_app app = clusters_app("rg2", "abc");
    app.is_paused = true;
    app.sync = "OutOfSync";
    world_post(&world, &(struct event){.type = EVT_KUBE_APP, .u.kube_app = app});
    assert_non_null(strstr(judge("argocd")->remedy.text, "replicas in Git"));
    assert_null(strstr(judge("argocd")->remedy.text, "same revision"));
}

static void inherit_workloads(int64_t age_ns)
{
    static const enum kube_kind kinds[] = {KUBE_DEPLOYMENT, KUBE_STATEFULSET};
    for (size_t i = 0; i < 2; i++) {
        POST(&world, EVT_KUBE_LIST, kube_list, .region = "rg1", .kind = kinds[i],
             .state = KUBE_LIST_OK, .is_inherited = true, .age_ns = age_ns);
    }
}

static void the_observer_must_have_saved_the_workloads_recently(void **state)
{
    (void)state;
    POST(&world, EVT_START, start, .mode = "check");
    expect_text("workloads", READY_WARN, "the observer has not saved");
    inherit_workloads(60 * NS_PER_MINUTE);
    expect_text("workloads", READY_WARN, "the observer has not saved");
    inherit_workloads(20 * NS_PER_S);
    expect("workloads", READY_GO);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_healthy_pair_is_go, begin, end),
        cmocka_unit_test_setup_teardown(the_observer_must_have_saved_the_workloads_recently, begin,
                                        end),
        cmocka_unit_test_setup_teardown(only_the_standbys_api_server_stops_a_failover, begin, end),
        cmocka_unit_test_setup_teardown(what_cannot_be_listed_is_unknown, begin, end),
        cmocka_unit_test_setup_teardown(workloads_that_differ_are_named_up_to_a_limit, begin, end),
        cmocka_unit_test_setup_teardown(the_configured_steps_must_be_able_to_start_the_standby,
                                        begin, end),
        cmocka_unit_test_setup_teardown(without_namespaces_the_workloads_are_not_checked, begin,
                                        end),
        cmocka_unit_test_setup_teardown(applications_secrets_and_nack_are_named, begin, end),
        cmocka_unit_test_setup_teardown(two_regions_with_one_api_server_stop_a_failover, begin,
                                        end),
        cmocka_unit_test_setup_teardown(the_remedy_for_a_paused_application_begins_with_git, begin,
                                        end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
