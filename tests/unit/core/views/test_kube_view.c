/*
 * test_kube_view.c - the standby against the primary, and each region's summary.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "support/core/clusters_world.h"

#define HOUR_NS (60 * NS_PER_MINUTE)

static struct world world;

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    clusters_begin(&world);
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

#define expect_summary(region, of_severity, text)                                                  \
    do {                                                                                           \
        struct kube_view seen = clusters_view(&world, (region));                                   \
        assert_string_equal(seen.summary, (text));                                                 \
        assert_int_equal(seen.severity, (of_severity));                                            \
    } while (0)

static struct kube_workload_view workload(size_t index)
{
    struct kube_workload_view row;
    size_t at = 0;
    do {
        assert_true(view_kube_next_workload(world.model, view_kube_roles(world.model), &at, &row));
    } while (index-- > 0);
    return row;
}

static void post_app(struct evt_kube_app app)
{
    world_post(&world, &(struct event){.type = EVT_KUBE_APP, .u.kube_app = app});
}

static void post_secret(struct evt_kube_secret secret)
{
    world_post(&world, &(struct event){.type = EVT_KUBE_SECRET, .u.kube_secret = secret});
}

static void a_standby_that_is_scaled_down_is_healthy(void **state)
{
    (void)state;
    expect_summary("rg1", SEV_OK, "2/2 nodes, 2/2 workloads ready");
    expect_summary("rg2", SEV_OK,
                   "2/2 nodes, 2/2 workloads ready; a failover would start 4 replicas");
    assert_int_equal(workload(0).state, KUBE_WORKLOAD_SCALED_DOWN);
}

static void a_configured_count_outranks_the_primary(void **state)
{
    (void)state;
    POST(&world, EVT_KUBE_REPLICAS, kube_replicas, "shop", "api", 1);
    assert_int_equal(workload(0).planned, 1);
    assert_true(workload(0).is_planned_by_config);
    assert_int_equal(workload(0).state, KUBE_WORKLOAD_READY);
    assert_int_equal(workload(1).planned, 2);
}

static void each_difference_of_a_workload_has_its_state(void **state)
{
    (void)state;
    clusters_deploy(&world, "rg2", "api", 1, 1, "api:0");
    expect_summary("rg2", SEV_WARN, "1 workload has another image than in the primary");
    clusters_deploy(&world, "rg2", "web", 2, 1, "web:1");
    expect_summary("rg2", SEV_WARN, "1/2 workloads not ready");
    clusters_deploy(&world, "rg1", "x", 1, 1, "x:1");
    clusters_deploy(&world, "rg2", "y", 1, 1, "y:1");
    expect_summary("rg2", SEV_WARN, "1 workload of the primary missing");
    expect_summary("rg1", SEV_OK, "2/2 nodes, 3/3 workloads ready");
    assert_int_equal(workload(0).state, KUBE_WORKLOAD_OTHER_IMAGE);
    assert_int_equal(workload(1).state, KUBE_WORKLOAD_NOT_READY);
    assert_int_equal(workload(2).state, KUBE_WORKLOAD_MISSING);
    assert_int_equal(workload(3).state, KUBE_WORKLOAD_STANDBY_ONLY);
    assert_int_equal(workload(3).planned, -1);
}

static void a_missing_workload_is_expected_where_a_failover_restores(void **state)
{
    (void)state;
    struct evt_kube_config config = clusters_config();
    config.failover_restores = true;
    clusters_configure(&world, config);
    clusters_deploy(&world, "rg1", "x", 1, 1, "x:1");
    assert_int_equal(clusters_view(&world, "rg2").severity, SEV_INFO);
}

static void nothing_is_missing_from_a_standby_that_was_never_listed(void **state)
{
    (void)state;
    world_end(&world);
    world_begin(&world, 7);
    clusters_configure(&world, clusters_config());
    clusters_deploy(&world, "rg1", "api", 3, 3, "api:1");
    POST(&world, EVT_KUBE_NODE, kube_node, .ref = {"rg1", KUBE_NODE, NULL, "n1"}, .is_ready = true);
    clusters_poll(&world, "rg1", false);
    assert_int_equal(workload(0).state, KUBE_WORKLOAD_UNKNOWN);
    assert_int_equal(clusters_view(&world, "rg1").workloads.missing_in_standby, -1);
    assert_int_equal(clusters_view(&world, "rg1").severity, SEV_OK);
    expect_summary("rg2", SEV_UNKNOWN, "API server has not responded yet");
}

static void nodes_that_are_not_ready_outrank_other_findings(void **state)
{
    (void)state;
    POST(&world, EVT_KUBE_NODE, kube_node, .ref = {"rg2", KUBE_NODE, NULL, "n1"});
    expect_summary("rg2", SEV_WARN, "1/2 nodes not ready");
    POST(&world, EVT_KUBE_NODE, kube_node, .ref = {"rg2", KUBE_NODE, NULL, "n2"});
    clusters_deploy(&world, "rg2", "api", 1, 0, "api:1");
    expect_summary("rg2", SEV_CRIT, "2/2 nodes not ready (and 1 more)");
}

static void what_cannot_be_read_is_never_ok(void **state)
{
    (void)state;
    POST(&world, EVT_KUBE_LIST, kube_list, .region = "rg1", .kind = KUBE_STATEFULSET,
         .state = KUBE_LIST_FORBIDDEN);
    expect_summary("rg1", SEV_UNKNOWN,
                   "listing workloads is forbidden; see \"farshore config rbac\"");
    clusters_fail(&world, "rg1", KUBE_API_UNAUTHORIZED);
    expect_summary("rg1", SEV_UNKNOWN, "API server rejects the credentials");
    clusters_fail(&world, "rg1", KUBE_API_NOT_READY);
    expect_summary("rg1", SEV_WARN, "API server is not ready");
    world_pass(&world, 30 * NS_PER_S);
    world_tick(&world);
    expect_summary("rg2", SEV_UNKNOWN, "API server was last checked 30s ago");
    assert_int_equal(clusters_view(&world, "rg2").trust, TRUST_STALE);
}

/* ---- Velero ---- */

static void only_a_completed_unexpired_backup_of_the_schedule_is_good(void **state)
{
    (void)state;
    struct evt_kube_config config = clusters_config();
    config.velero_schedule = "hourly";
    clusters_configure(&world, config);
    clusters_back_up(&world, "rg1", "running", "InProgress", NS_PER_S);
    POST(&world, EVT_KUBE_BACKUP, kube_backup, .ref = {"rg1", KUBE_BACKUP, "velero", "manual"},
         .phase = "Completed", .started_at_ns = world.at_ns);
    POST(&world, EVT_KUBE_BACKUP, kube_backup, .ref = {"rg1", KUBE_BACKUP, "velero", "expired"},
         .phase = "Completed", .schedule = "hourly", .started_at_ns = world.at_ns - 2,
         .expires_at_ns = world.at_ns - 1);
    assert_int_equal(clusters_view(&world, "rg1").severity, SEV_OK);
    clusters_back_up(&world, "rg1", "b2", "PartiallyFailed", NS_PER_MINUTE);
    assert_int_equal(clusters_view(&world, "rg1").velero.last_good_age_ns, 20 * NS_PER_MINUTE);
    expect_summary("rg1", SEV_WARN, "backup b2 ended as PartiallyFailed");
}

static void a_backup_older_than_the_objective_is_reported(void **state)
{
    (void)state;
    clusters_back_up(&world, "rg1", "b1", "Completed", 90 * NS_PER_MINUTE);
    expect_summary("rg1", SEV_WARN,
                   "the last good backup is 1h30m old, over the objective of 1h00m");
    POST(&world, EVT_KUBE_GONE, kube_gone, {"rg1", KUBE_BACKUP, "velero", "b1"});
    expect_summary("rg1", SEV_WARN, "Velero has no good backup");
}

static void the_standby_has_three_minutes_to_see_a_backup(void **state)
{
    (void)state;
    assert_int_equal(clusters_view(&world, "rg2").velero.is_seen_by_standby, TRI_YES);
    clusters_back_up(&world, "rg1", "b2", "Completed", NS_PER_MINUTE);
    assert_int_equal(clusters_view(&world, "rg2").velero.is_seen_by_standby, TRI_NO);
    assert_int_equal(clusters_view(&world, "rg2").severity, SEV_INFO);
    clusters_back_up(&world, "rg1", "b2", "Completed", 4 * NS_PER_MINUTE);
    expect_summary("rg2", SEV_WARN, "the primary's last good backup is not visible here");
    clusters_fail(&world, "rg2", KUBE_API_UNREACHABLE);
    assert_int_equal(clusters_view(&world, "rg2").velero.is_seen_by_standby, TRI_UNKNOWN);
}

/* Backups every two minutes are always younger than the grace time. */
static void frequent_backups_do_not_hide_a_standby_that_sees_none(void **state)
{
    (void)state;
    clusters_back_up(&world, "rg1", "b2", "Completed", 5 * NS_PER_MINUTE);
    clusters_back_up(&world, "rg1", "b3", "Completed", NS_PER_MINUTE);
    assert_int_equal(clusters_view(&world, "rg2").severity, SEV_WARN);
    clusters_back_up(&world, "rg2", "b2", "Completed", 5 * NS_PER_MINUTE);
    assert_int_equal(clusters_view(&world, "rg2").severity, SEV_INFO);
}

static void an_unavailable_location_and_the_primarys_paused_schedule_are_reported(void **state)
{
    (void)state;
    POST(&world, EVT_KUBE_SCHEDULE, kube_schedule,
         .ref = {"rg1", KUBE_SCHEDULE, "velero", "hourly"}, .is_paused = true);
    POST(&world, EVT_KUBE_SCHEDULE, kube_schedule,
         .ref = {"rg2", KUBE_SCHEDULE, "velero", "hourly"}, .is_paused = true);
    expect_summary("rg1", SEV_WARN, "backup schedule hourly is paused");
    assert_int_equal(clusters_view(&world, "rg2").severity, SEV_OK);
    POST(&world, EVT_KUBE_LOCATION, kube_location,
         .ref = {"rg2", KUBE_BACKUP_LOCATION, "velero", "default"}, .phase = "Unavailable",
         .message = "access denied");
    expect_summary("rg2", SEV_WARN, "backup location default is unavailable: access denied");
}

static void a_missing_crd_is_no_fault_unless_the_primary_has_backups(void **state)
{
    (void)state;
    clusters_poll(&world, "rg2", false);
    assert_int_equal(clusters_view(&world, "rg2").severity, SEV_WARN);
    clusters_poll(&world, "rg1", false);
    assert_int_equal(clusters_view(&world, "rg1").severity, SEV_OK);
    assert_int_equal(clusters_view(&world, "rg2").severity, SEV_OK);
}

/* ---- Argo CD ---- */

static void applications_that_are_synced_to_different_revisions_are_reported(void **state)
{
    (void)state;
    assert_int_equal(clusters_view(&world, "rg2").argocd.is_same_revision, TRI_YES);
    post_app(clusters_app("rg2", NULL));
    assert_int_equal(clusters_view(&world, "rg2").argocd.is_same_revision, TRI_UNKNOWN);
    post_app(clusters_app("rg2", "old"));
    expect_summary("rg2", SEV_WARN, "Argo CD is at another revision than in the primary");
}

static void only_the_configured_applications_count(void **state)
{
    (void)state;
    struct evt_kube_config config = clusters_config();
    struct evt_kube_app other = clusters_app("rg1", "abc");
    other.ref.name = "sho";
    other.health = "Degraded";
    post_app(other);
    expect_summary("rg1", SEV_WARN, "1/2 Applications not healthy");
    config.argocd_applications = "billing shop";
    clusters_configure(&world, config);
    assert_int_equal(clusters_view(&world, "rg1").argocd.of, 1);
    assert_int_equal(clusters_view(&world, "rg1").severity, SEV_OK);
}

static void paused_automation_names_the_command_that_resumes_it(void **state)
{
    (void)state;
    struct evt_kube_app app = clusters_app("rg1", "abc");
    app.is_paused = true;
    app.sync = "OutOfSync";
    post_app(app);
    expect_summary(
        "rg1", SEV_WARN,
        "Argo CD automation of 1 Application is paused; first raise the replicas in Git, "
        "then run \"farshore run unfreeze --to rg1\"");
    app.sync = "Synced";
    post_app(app);
    expect_summary(
        "rg1", SEV_WARN,
        "Argo CD automation of 1 Application is paused; run \"farshore run unfreeze --to rg1\"");
}

/* ---- External Secrets and Istio ---- */

static void a_secret_is_first_behind_and_then_stale(void **state)
{
    (void)state;
    post_secret(clusters_secret(&world, "rg2", HOUR_NS));
    assert_int_equal(clusters_view(&world, "rg2").severity, SEV_OK);
    post_secret(clusters_secret(&world, "rg2", HOUR_NS * 3 / 2));
    expect_summary("rg2", SEV_WARN, "1/1 ExternalSecrets behind the other region");
    assert_int_equal(clusters_view(&world, "rg1").secrets.behind, 0);
    post_secret(clusters_secret(&world, "rg2", 3 * HOUR_NS));
    expect_summary("rg2", SEV_WARN, "1/1 ExternalSecrets stale");
}

static void a_secret_without_an_interval_is_never_stale(void **state)
{
    (void)state;
    struct evt_kube_secret secret = clusters_secret(&world, "rg2", 100 * HOUR_NS);
    secret.refresh_interval_ns = 0;
    post_secret(secret);
    assert_int_equal(clusters_view(&world, "rg2").severity, SEV_OK);
    secret.is_ready = false;
    post_secret(secret);
    expect_summary("rg2", SEV_WARN, "1/1 ExternalSecrets not ready");
}

static void the_secrets_of_an_unreadable_cluster_do_not_turn_stale(void **state)
{
    (void)state;
    world_pass(&world, 5 * HOUR_NS);
    post_secret(clusters_secret(&world, "rg2", 0));
    clusters_fail(&world, "rg1", KUBE_API_UNREACHABLE);
    assert_int_equal(clusters_view(&world, "rg1").secrets.stale, 0);
    assert_int_equal(clusters_view(&world, "rg1").secrets.behind, 0);
    assert_int_equal(clusters_view(&world, "rg1").secrets.severity, SEV_UNKNOWN);
}

static void a_missing_gateway_and_a_broken_store_are_reported(void **state)
{
    (void)state;
    POST(&world, EVT_KUBE_GATEWAY, kube_gateway, .ref = SHOP("rg1", KUBE_GATEWAY, "public"));
    expect_summary("rg2", SEV_WARN, "1 gateway of the primary missing");
    POST(&world, EVT_KUBE_SECRET_STORE, kube_secret_store,
         .ref = {"rg1", KUBE_CLUSTER_SECRET_STORE, NULL, "vault"});
    expect_summary("rg1", SEV_WARN, "1 secret store not ready");
}

/* ---- controllers ---- */

static void self_heal_undoes_a_scale_unless_it_ignores_replicas(void **state)
{
    (void)state;
    struct evt_kube_app app = clusters_app("rg2", "abc");
    assert_null(workload(0).undone_by);
    app.is_automated = app.self_heals = true;
    post_app(app);
    assert_non_null(workload(0).undone_by);
    app.ignores_replicas = true;
    post_app(app);
    assert_null(workload(0).undone_by);
}

static void controllers_are_found_by_their_objects_and_images(void **state)
{
    (void)state;
    static const char *const expected[] = {"shop", "orders", "passive", "dns", "nack"};
    struct evt_kube_app app = clusters_app("rg2", "abc");
    struct kube_controller_view row;
    size_t at = 0;
    app.is_automated = app.self_heals = true;
    post_app(app);
    POST(&world, EVT_KUBE_MANAGED, kube_managed, SHOP("rg2", KUBE_NACK_STREAM, "orders"),
         .targets = "ORDERS", .is_passive = false);
    POST(&world, EVT_KUBE_MANAGED, kube_managed, SHOP("rg2", KUBE_NACK_STREAM, "passive"),
         .targets = "LOGS", .is_passive = true);
    clusters_deploy(&world, "rg2", "dns", 1, 1,
                    "registry.k8s.io/external-dns/external-dns:v0.15.0");
    clusters_deploy(&world, "rg2", "lookalike", 1, 1, "my-external-dns:1 external-dns/webhook:1");
    clusters_deploy(&world, "rg2", "nack", 1, 1, "proxy:1 natsio/jetstream-controller");
    clusters_deploy(&world, "rg2", "stopped", 0, 0, "external-dns:1");
    for (size_t i = 0; i < sizeof(expected) / sizeof(expected[0]); i++) {
        assert_true(view_kube_next_controller(world.model, 1, &at, &row));
        assert_string_equal(row.ref->name, expected[i]);
    }
    assert_int_equal(row.controller, KUBE_CONTROLLER_NACK);
    assert_false(view_kube_next_controller(world.model, 1, &at, &row));
}

/* ---- mistakes in the configuration ---- */

static void configured_names_that_match_nothing_are_reported(void **state)
{
    (void)state;
    struct evt_kube_config config = clusters_config();
    config.argocd_applications = "shop shpo";
    clusters_configure(&world, config);
    expect_summary("rg2", SEV_WARN,
                   "neither region has the Application shpo of `kubernetes.argocd.applications`");
    config = clusters_config();
    config.namespaces = "sho shop";
    clusters_configure(&world, config);
    expect_summary("rg2", SEV_WARN,
                   "neither region has a workload in the namespace sho of `kubernetes.namespaces`");
    POST(&world, EVT_KUBE_GATEWAY, kube_gateway, .ref = {"rg2", KUBE_GATEWAY, "sho", "public"});
    POST(&world, EVT_KUBE_REPLICAS, kube_replicas, "shop", "api", 2);
    assert_int_equal(clusters_view(&world, "rg2").severity, SEV_OK);
    POST(&world, EVT_KUBE_REPLICAS, kube_replicas, "shop", "apii", 2);
    expect_summary("rg2", SEV_WARN,
                   "neither region has the workload shop/apii of `kubernetes.replicas`");
}

static void a_mistyped_nack_is_reported(void **state)
{
    (void)state;
    struct evt_kube_config config = clusters_config();
    config.nack = "nats/nack";
    clusters_configure(&world, config);
    POST(&world, EVT_KUBE_MANAGED, kube_managed, {"rg1", KUBE_NACK_DEPLOYMENT, "nats", "nack"},
         .targets = "shop/web:1");
    expect_summary(
        "rg2", SEV_WARN,
        "neither region has NACK's image in a Deployment nats/nack of `kubernetes.nack`");
    POST(&world, EVT_KUBE_MANAGED, kube_managed, {"rg1", KUBE_NACK_DEPLOYMENT, "nats", "nack"},
         .targets = "natsio/jetstream-controller");
    assert_int_equal(clusters_view(&world, "rg2").severity, SEV_OK);
}

static void rollouts_that_can_no_longer_be_listed_make_the_workloads_unknown(void **state)
{
    (void)state;
    POST(&world, EVT_KUBE_LIST, kube_list, "rg2", KUBE_ROLLOUT, .state = KUBE_LIST_FORBIDDEN);
    assert_true(clusters_view(&world, "rg2").workloads.hides_rollouts);
    assert_int_equal(clusters_view(&world, "rg2").workloads.severity, SEV_UNKNOWN);
}

static void a_name_may_be_in_a_cluster_that_was_never_listed(void **state)
{
    (void)state;
    struct evt_kube_config config = clusters_config();
    config.argocd_applications = "shop";
    world_end(&world);
    world_begin(&world, 7);
    clusters_configure(&world, config);
    clusters_poll(&world, "rg2", false);
    expect_summary("rg2", SEV_WARN, "no nodes: pods start only if an autoscaler adds some");
    POST(&world, EVT_KUBE_NODE, kube_node, .ref = {"rg2", KUBE_NODE, NULL, "n1"}, .is_ready = true);
    assert_int_equal(clusters_view(&world, "rg2").severity, SEV_OK);
}

static void a_long_error_is_cut_between_words(void **state)
{
    (void)state;
    char detail[300] = "";
    for (size_t at = 0; at < 280; at += 14) {
        memcpy(detail + at, "east-operator ", 15);
    }
    POST(&world, EVT_KUBE_API, kube_api, .region = "rg2", .state = KUBE_API_ERROR,
         .detail = detail);
    struct kube_view view = clusters_view(&world, "rg2");
    assert_non_null(strstr(view.findings[KUBE_PART_API].text, detail));
    assert_non_null(strstr(view.summary, " east-operator ..."));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_standby_that_is_scaled_down_is_healthy, begin, end),
        cmocka_unit_test_setup_teardown(a_configured_count_outranks_the_primary, begin, end),
        cmocka_unit_test_setup_teardown(each_difference_of_a_workload_has_its_state, begin, end),
        cmocka_unit_test_setup_teardown(a_missing_workload_is_expected_where_a_failover_restores,
                                        begin, end),
        cmocka_unit_test_setup_teardown(nothing_is_missing_from_a_standby_that_was_never_listed,
                                        begin, end),
        cmocka_unit_test_setup_teardown(nodes_that_are_not_ready_outrank_other_findings, begin,
                                        end),
        cmocka_unit_test_setup_teardown(what_cannot_be_read_is_never_ok, begin, end),
        cmocka_unit_test_setup_teardown(only_a_completed_unexpired_backup_of_the_schedule_is_good,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_backup_older_than_the_objective_is_reported, begin, end),
        cmocka_unit_test_setup_teardown(the_standby_has_three_minutes_to_see_a_backup, begin, end),
        cmocka_unit_test_setup_teardown(frequent_backups_do_not_hide_a_standby_that_sees_none,
                                        begin, end),
        cmocka_unit_test_setup_teardown(
            an_unavailable_location_and_the_primarys_paused_schedule_are_reported, begin, end),
        cmocka_unit_test_setup_teardown(a_missing_crd_is_no_fault_unless_the_primary_has_backups,
                                        begin, end),
        cmocka_unit_test_setup_teardown(
            applications_that_are_synced_to_different_revisions_are_reported, begin, end),
        cmocka_unit_test_setup_teardown(only_the_configured_applications_count, begin, end),
        cmocka_unit_test_setup_teardown(paused_automation_names_the_command_that_resumes_it, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_secret_is_first_behind_and_then_stale, begin, end),
        cmocka_unit_test_setup_teardown(a_secret_without_an_interval_is_never_stale, begin, end),
        cmocka_unit_test_setup_teardown(the_secrets_of_an_unreadable_cluster_do_not_turn_stale,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_missing_gateway_and_a_broken_store_are_reported, begin,
                                        end),
        cmocka_unit_test_setup_teardown(self_heal_undoes_a_scale_unless_it_ignores_replicas, begin,
                                        end),
        cmocka_unit_test_setup_teardown(controllers_are_found_by_their_objects_and_images, begin,
                                        end),
        cmocka_unit_test_setup_teardown(configured_names_that_match_nothing_are_reported, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_mistyped_nack_is_reported, begin, end),
        cmocka_unit_test_setup_teardown(
            rollouts_that_can_no_longer_be_listed_make_the_workloads_unknown, begin, end),
        cmocka_unit_test_setup_teardown(a_name_may_be_in_a_cluster_that_was_never_listed, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_long_error_is_cut_between_words, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
