/*
 * test_kube_guards.c - G39 to G45.
 */
#include "support/core/kube_shop.h"

static const char *remedy_of(const char *id)
{
    uint32_t at = 0;
    while (at < report.count && strcmp(report.rows[at].id, id) != 0) {
        at++;
    }
    return at < report.count ? report.rows[at].remedy : NULL;
}

static void left_out_steps_are_named(void **state)
{
    (void)state;
    kill_primary();
    make(VERB_FAILOVER);
    assert_result("G39", "GO", "rg2: the API server responds, and 1 of 1 nodes are Ready");
    assert_result("G39", "WARN",
                  "rg1: the API server does not respond (connection refused); left out: "
                  "kube-freeze.rg1/argocd/shop");
    APP("rg1", "shop", .is_automated = false);
    make(VERB_FAILOVER);
    assert_result("G39", "NOT CHECKED", "rg1: the API server does not respond");
    request.kube.operable_count = 1;
    make(VERB_FAILOVER);
    assert_result("G39", "WARN", "has no operate_context; left out: kube-freeze.rg2/argocd/shop, ");
    request.is_without_kubernetes = true;
    make(VERB_FAILOVER);
    assert_result("G39", "NOT CHECKED", "--without-kubernetes");
}

static void a_standby_that_never_responded_needs_a_waiver(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    configure_clusters();
    kill_primary();
    make(VERB_FAILOVER);
    assert_result("G39", "WARN", "left out: all Kubernetes steps; DNS does not wait");
    assert_result("G45", "NOT CHECKED", "rg2: the objects of NACK and external-dns");
}

static void nodes_and_lists_are_checked(void **state)
{
    (void)state;
    POST(EVT_KUBE_NODE, kube_node, .ref = {"rg2", KUBE_NODE, NULL, "n2"});
    POST(EVT_KUBE_LIST, kube_list, "rg2", KUBE_EXTERNAL_SECRET, KUBE_LIST_FORBIDDEN,
         .detail = "403");
    make(VERB_SWITCHOVER);
    assert_result("G39", "WARN", "1 of 2 nodes are Ready");
    assert_result("G39", "WARN", "a list failed: ExternalSecret (403)");
    make(VERB_FREEZE);
    assert_result("G39", "GO", "1 of 2 nodes are Ready");
}

static void a_refusal_stops_a_verb_but_not_a_move(void **state)
{
    (void)state;
    make(VERB_SECRETS);
    assert_result("G40", "NOT CHECKED", "0 of 1 steps");
    assert_result("G41", "NOT CHECKED", "was not asked");
    struct kube_probe *probe = add_probe("kube-refresh.rg2/shop/db", TRI_YES, TRI_YES, "no");
    make(VERB_SECRETS);
    assert_result("G40", "GO", "1 of 1");
    assert_result("G41", "GO", "1 of 1");
    make(VERB_SWITCHOVER);
    assert_result("G41", "NOT CHECKED", "1 of 5 requests");
    probe->is_accepted = TRI_NO;
    make(VERB_SECRETS);
    assert_result("G41", "STOP", "kube-refresh.rg2/shop/db: no");
    make(VERB_SWITCHOVER);
    assert_result("G41", "WARN", "kube-refresh.rg2/shop/db: no");
    probe->is_allowed = TRI_NO;
    probe->is_accepted = TRI_UNKNOWN;
    make(VERB_SECRETS);
    assert_result("G40", "STOP", "kube-refresh.rg2/shop/db: no");
    assert_result("G41", "NOT CHECKED", "see G40");
    make(VERB_SWITCHOVER);
    assert_result("G40", "WARN", "kube-refresh.rg2/shop/db: no");
}

static void workloads_are_compared(void **state)
{
    (void)state;
    make(VERB_SCALE);
    assert_result("G42", "GO", "2 workloads are planned in rg2, with the images of rg1");
    GONE("rg2", KUBE_DEPLOYMENT, "shop", "web");
    workload("rg2", "api", 1, "api:0");
    make(VERB_SCALE);
    assert_result("G42", "WARN", "rg2: workloads are missing: shop/web");
    assert_result("G42", "WARN", "shop/api (api:0 instead of api:1)");
    workload("rg2", "api", 1, "api:1");
    request.kube.steps |= KUBE_DO_RESTORE;
    make(VERB_SWITCHOVER);
    assert_result("G42", "GO", "1 of them only after the restore or sync");
}

static void unseen_workloads_are_not_compared(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    configure_clusters();
    fill_cluster("rg2", 1);
    kill_primary();
    make(VERB_FAILOVER);
    assert_result("G42", "WARN", "the planned replicas are unknown: shop/api, shop/web");
    assert_result("G42", "NOT CHECKED", "the workloads of rg1 were never seen");
}

static void the_backup_is_checked(void **state)
{
    (void)state;
    make(VERB_RESTORE);
    assert_result("G43", "GO", "the backup nightly is 3h");
    backup("rg2", "nightly", "Completed", 30 * HOUR_NS);
    backup("rg1", "latest", "Completed", HOUR_NS);
    POST(EVT_KUBE_LOCATION, kube_location, .ref = {"rg2", KUBE_BACKUP_LOCATION, "velero", "s3"},
         .phase = "Unavailable");
    make(VERB_RESTORE);
    assert_result("G43", "WARN", "old; the objective is ");
    assert_result("G43", "WARN", "does not list the newer backup latest of rg1");
    assert_result("G43", "WARN", "s3 is Unavailable");
    GONE("rg2", KUBE_BACKUP, "velero", "nightly");
    request.kube.steps = KUBE_DO_RESTORE;
    make(VERB_SWITCHOVER);
    assert_result("G43", "WARN",
                  "nothing is restored: no backup of kubernetes.namespaces is Completed");
}

static void argo_cd_may_undo_or_refuse_a_step(void **state)
{
    (void)state;
    APP("rg2", "shop", .is_automated = true, .self_heals = true);
    make(VERB_SCALE);
    assert_result("G44", "WARN",
                  "an automated sync may reset the replicas of shop/api (Application shop)");
    assert_has(remedy_of("G44"), "`farshore run freeze --to rg2`");
    make(VERB_SWITCHOVER);
    assert_result("G44", "GO", "");
    APP("rg2", "shop", .is_automated = true, .operation = "Running", .owner = "ApplicationSet/all");
    make(VERB_SYNC);
    assert_result("G44", "STOP", "a sync is already running: argocd/shop");
    make(VERB_FREEZE);
    assert_result("G44", "WARN", "a sync is already running");
    assert_result("G44", "WARN", "argocd/shop (ApplicationSet/all)");
}

static void a_parent_matters_unless_it_is_paused_too(void **state)
{
    (void)state;
    static const char *const names[] = {"shop"};
    APP("rg2", "root", .is_automated = true);
    APP("rg2", "shop", .is_automated = true, .owner = "Application/root");
    make(VERB_FREEZE);
    assert_result("G44", "GO", "");
    request.streams = names;
    request.stream_count = 1;
    make(VERB_FREEZE);
    assert_result("G44", "WARN", "argocd/shop (Application/root)");
}

static void an_unfreeze_may_scale_down(void **state)
{
    (void)state;
    APP("rg2", "shop", .is_paused = true, .sync = "OutOfSync");
    struct kube_probe *probe = add_probe("kube-unfreeze.rg2/argocd/shop", TRI_YES, TRI_YES, "");
    make(VERB_UNFREEZE);
    assert_result("G44", "WARN", "the replicas in Git: argocd/shop");
    APP("rg2", "shop", .is_paused = true, .sync = "Synced");
    make(VERB_UNFREEZE);
    assert_result("G44", "GO", "");
    probe->was_paused_by_move = true;
    make(VERB_UNFREEZE);
    assert_result("G44", "WARN", "rg2: these may shrink the region");
    assert_has(remedy_of("G44"), "Commit the present replicas to Git");
}

static void controllers_that_name_a_stream_or_record_warn(void **state)
{
    (void)state;
    POST(EVT_KUBE_MANAGED, kube_managed, {"rg1", KUBE_NACK_STREAM, "shop", "s"},
         .targets = "EVENT");
    POST(EVT_KUBE_MANAGED, kube_managed, {"rg2", KUBE_DNS_ENDPOINT, "shop", "d"},
         .targets = "api.example.org.uk");
    make(VERB_SWITCHOVER);
    assert_result("G45", "GO", "");
    POST(EVT_KUBE_MANAGED, kube_managed, {"rg1", KUBE_NACK_STREAM, "shop", "s"},
         .targets = "EVENTS");
    POST(EVT_KUBE_MANAGED, kube_managed, {"rg2", KUBE_DNS_ENDPOINT, "shop", "d"},
         .targets = "x.example.org api.example.org");
    request.is_without_kubernetes = true;
    make(VERB_SWITCHOVER);
    assert_result("G45", "WARN", "rg1: NACK manages EVENTS through shop/s");
    assert_result("G45", "WARN", "rg2: external-dns manages api.example.org. through shop/d");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_SHOP(left_out_steps_are_named),
        cmocka_unit_test_teardown(a_standby_that_never_responded_needs_a_waiver, end_shop),
        IN_SHOP(nodes_and_lists_are_checked),
        IN_SHOP(a_refusal_stops_a_verb_but_not_a_move),
        IN_SHOP(workloads_are_compared),
        cmocka_unit_test_teardown(unseen_workloads_are_not_compared, end_shop),
        IN_SHOP(the_backup_is_checked),
        IN_SHOP(argo_cd_may_undo_or_refuse_a_step),
        IN_SHOP(a_parent_matters_unless_it_is_paused_too),
        IN_SHOP(an_unfreeze_may_scale_down),
        IN_SHOP(controllers_that_name_a_stream_or_record_warn),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
