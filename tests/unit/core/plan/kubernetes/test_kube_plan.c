/*
 * test_kube_plan.c - which Kubernetes steps each verb has, and where they stand among the others.
 */
#include "support/core/kube_shop.h"

static struct strbuf identity(void)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    plan_canonical(plan, &text);
    plan_phrase(plan, NULL, 0, &text);
    return text;
}

/* Frees `before`. */
static bool is_same_plan(struct strbuf before)
{
    struct strbuf now = identity();
    bool is_same = strcmp(before.text, now.text) == 0;
    strbuf_destroy(&before);
    strbuf_destroy(&now);
    return is_same;
}

static void a_failover_readies_the_standby_before_dns(void **state)
{
    (void)state;
    kill_primary();
    request.kube.steps |= KUBE_DO_RESTORE | KUBE_DO_SYNC;
    make(VERB_FAILOVER);
    assert_string_equal(outline(),
                        "kube-freeze.rg2/argocd/shop streams kube-read-only.rg2/velero/s3 "
                        "kube-restore.rg2/velero/nightly kube-sync.rg2/argocd/shop "
                        "kube-refresh.rg2/shop/db kube-scale.rg2/shop/api kube-scale.rg2/shop/web "
                        "kube-ready.rg2/shop/api kube-ready.rg2/shop/web flip.main "
                        "kube-verify.rg2/shop/api kube-verify.rg2/shop/web");
    assert_int_equal(decoded("kube-scale.rg2/shop/api").replicas, 3);
    assert_int_equal(decoded("kube-ready.rg2/shop/api").timeout_ns, 90 * NS_PER_S);
    assert_has(plan_world_step(plan, "kube-restore.rg2/velero/nightly")->request,
               "\"includedNamespaces\":[\"shop\",\"pay\"]");
}

static void without_workloads_a_failover_only_pauses_the_controllers(void **state)
{
    (void)state;
    kill_primary();
    request.kube.steps |= KUBE_DO_RESTORE | KUBE_DO_SYNC;
    request.is_without_dns = request.is_without_workloads = true;
    make(VERB_FAILOVER);
    assert_string_equal(outline(),
                        "kube-freeze.rg2/argocd/shop streams kube-unfreeze.rg2/argocd/shop");
}

static void a_flip_to_a_standby_is_a_warning_once_its_workloads_are_ready(void **state)
{
    (void)state;
    POST(EVT_WRITE, write, .via = "rg2", .subject = "events.farshore-probe", .result = WRITE_TAKEN,
         .stream = "EVENTS");
    request.to = "rg2";
    make(VERB_FLIP);
    assert_result("G29", "STOP", "it is a mirror there");
    workload("rg2", "api", 3, "api:1");
    make(VERB_FLIP);
    assert_result("G29", "WARN", "the streams stay in rg1");
    assert_int_not_equal(plan_find_step(plan, "verify.EVENTS"), SIZE_MAX);
}

static void a_switchover_pauses_both_regions(void **state)
{
    (void)state;
    make(VERB_SWITCHOVER);
    assert_has(outline(),
               "kube-freeze.rg2/argocd/shop kube-freeze.rg1/argocd/shop streams "
               "kube-refresh.rg2/shop/db kube-scale.rg2/shop/api kube-ready.rg2/shop/api "
               "kube-ready.rg2/shop/web flip.main "
               "kube-unfreeze.rg1/argocd/shop");
    assert_true(decoded("kube-freeze.rg1/argocd/shop").is_optional);
    assert_false(decoded("kube-freeze.rg2/argocd/shop").is_optional);
}

static void a_failback_scales_the_home_region(void **state)
{
    (void)state;
    dns_world_begin();
    add_clusters();
    workload("rg2", "api", 5, "api:1");
    make(VERB_FAILBACK);
    assert_null(plan->lack);
    assert_int_equal(decoded("kube-scale.rg1/shop/api").replicas, 5);
    assert_int_equal(plan_find_step(plan, "kube-scale.rg2/shop/api"), SIZE_MAX);
}

static void without_kubernetes_it_is_the_plan_of_before(void **state)
{
    (void)state;
    static const char *const streams[] = {"EVENTS"};
    dns_world_begin_mirrored();
    plan_world_kill(true);
    request = (struct plan_request){0};
    make(VERB_FAILOVER);
    struct strbuf before = identity();
    make(VERB_SCALE);
    assert_has(plan->lack, "Kubernetes is not configured");
    add_clusters();
    request.is_without_kubernetes = true;
    make(VERB_FAILOVER);
    assert_true(is_same_plan(before));
    request.is_without_kubernetes = false;
    request.streams = streams;
    request.stream_count = 1;
    make(VERB_FAILOVER);
    assert_string_equal(outline(), "streams");
}

static void the_hash_follows_only_what_is_sent(void **state)
{
    (void)state;
    make(VERB_SCALE);
    struct strbuf before = identity();
    assert_has(before.text, "\nscale rg2 2");
    world_seconds(&world, 30);
    workload("rg2", "api", 2, "api:1");
    request.kube.ready_timeout_ns = NS_PER_S;
    add_probe("kube-scale.rg2/shop/api", TRI_YES, TRI_YES, "");
    make(VERB_SCALE);
    assert_true(is_same_plan(before));
    before = identity();
    workload("rg1", "api", 4, "api:1");
    make(VERB_SCALE);
    assert_false(is_same_plan(before));
}

static void a_second_failover_finishes_kubernetes(void **state)
{
    (void)state;
    kill_primary();
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>",
                      "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"]}");
    plan_world_config("EVENTS_MIRROR", "rg2-n1", NULL, "events.*",
                      "{\"name\":\"EVENTS_MIRROR\",\"subjects\":[\"events.*\"]}");
    request.is_without_dns = true;
    make(VERB_FAILOVER);
    assert_has(outline(), "kube-scale.rg2/shop/api");
    workload("rg2", "api", 3, "api:1");
    make(VERB_FAILOVER);
    assert_has(plan->lack, "already failed over");
    request.is_without_dns = false;
    make(VERB_FAILOVER);
    assert_has(outline(), "kube-ready.rg2/shop/web flip.main");
}

static void a_dead_standby_cluster_leaves_the_streams_a_plan(void **state)
{
    (void)state;
    kill_primary();
    api_is("rg2", KUBE_API_UNREACHABLE);
    make(VERB_FAILOVER);
    assert_string_equal(outline(), "streams flip.main");
    make(VERB_SCALE);
    assert_string_equal(plan->lack, "rg2: the API server does not respond (connection refused)");
}

static void self_heal_keeps_an_application_and_its_parent_paused(void **state)
{
    (void)state;
    struct strbuf text;
    kill_primary();
    APP("rg2", "root", .is_automated = true, .self_heals = true);
    APP("rg2", "other", .is_automated = true, .self_heals = true);
    APP("rg2", "shop", .is_automated = true, .self_heals = true, .owner = "Application/root");
    make(VERB_FAILOVER);
    assert_has(outline(), "flip.main kube-unfreeze.rg2/argocd/other kube-verify.");
    strbuf_init(&text, alloc_heap());
    assert_true(kube_put_left_paused(plan->steps, plan->step_count, &text));
    assert_string_equal(text.text, "the automation of root, shop stays paused until `farshore "
                                   "run unfreeze --to rg2`");
    APP("rg2", "shop", .is_automated = true, .self_heals = true, .ignores_replicas = true);
    make(VERB_FAILOVER);
    assert_false(kube_put_left_paused(plan->steps, plan->step_count, &text));
    strbuf_destroy(&text);
}

static void a_move_does_not_resume_what_was_paused_before(void **state)
{
    (void)state;
    kill_primary();
    APP("rg2", "shop", .is_paused = true);
    make(VERB_FAILOVER);
    assert_null(strstr(outline(), "freeze"));
    assert_string_equal(plan->kube->paused, "argocd/shop");
    make(VERB_UNFREEZE);
    assert_string_equal(outline(), "kube-unfreeze.rg2/argocd/shop");
    make(VERB_FREEZE);
    assert_has(plan->lack, "no selected Argo CD Application or Flux object is automated");
}

static void replicas_are_configured_or_seen_but_never_guessed(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    configure_clusters();
    fill_cluster("rg2", 1);
    make(VERB_SCALE);
    assert_has(plan->lack, "the planned replicas are unknown");
    POST(EVT_KUBE_REPLICAS, kube_replicas, "shop", "api", 7);
    POST(EVT_KUBE_REPLICAS, kube_replicas, "shop", "web", 1); /* fewer than it has */
    make(VERB_SCALE);
    assert_string_equal(outline(),
                        "kube-scale.rg2/shop/api kube-ready.rg2/shop/api kube-ready.rg2/shop/web");
    assert_int_equal(decoded("kube-scale.rg2/shop/api").replicas, 7);
}

static void operands_select_objects(void **state)
{
    (void)state;
    static const char *const names[] = {"shop/api", "web", "pay/api"};
    request.streams = names;
    request.stream_count = 1;
    make(VERB_SCALE);
    assert_string_equal(outline(), "kube-scale.rg2/shop/api kube-ready.rg2/shop/api");
    request.stream_count = 2;
    make(VERB_SCALE);
    assert_has(outline(), "kube-ready.rg2/shop/web");
    request.stream_count = 3;
    make(VERB_SCALE);
    assert_string_equal(plan->lack, "rg2: no workload is named pay/api");
}

static void a_workload_that_only_the_target_lacks_is_called_missing(void **state)
{
    (void)state;
    static const char *const names[] = {"web"};
    GONE("rg2", KUBE_DEPLOYMENT, "shop", "web");
    request.streams = names;
    request.stream_count = 1;
    make(VERB_SCALE);
    assert_has(plan->lack, "rg2: the workload web is missing, and exists only in rg1");
}

/* An observer with another configuration may have handed the objects on. */
static void objects_outside_the_configuration_get_no_step(void **state)
{
    (void)state;
    POST(EVT_KUBE_CONFIG, kube_config, .interval_ns = 10 * NS_PER_S, .timeout_ns = 5 * NS_PER_S,
         .namespaces = "sho shops workshop", .velero_namespace = "backups",
         .argocd_namespace = "gitops");
    fill_cluster("rg1", 3);
    fill_cluster("rg2", 1);
    static const enum plan_verb verbs[] = {VERB_SCALE, VERB_SECRETS, VERB_FREEZE,
                                           VERB_SYNC,  VERB_RESTORE, VERB_SWITCHOVER};
    for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
        make(verbs[i]);
        assert_int_equal(plan->kube->action_count, 0);
    }
}

/* The region --from has no streams, as after a failover with --keep-names. */
static void a_failover_without_streams_names_the_remaining_verbs(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    add_clusters();
    request.from = "rg2";
    request.to = "rg1";
    make(VERB_FAILOVER);
    assert_null(strstr(plan->lack, "plan scale"));
    workload("rg1", "web", 0, "web:1");
    make(VERB_FAILOVER);
    assert_has(plan->lack, "no stream of rg2 has a mirror in rg1");
    assert_has(plan->lack, "`farshore plan scale --to rg1`");
}

static void a_restore_takes_a_completed_backup(void **state)
{
    (void)state;
    backup("rg2", "older", "Completed", 9 * HOUR_NS);
    backup("rg2", "partial", "PartiallyFailed", HOUR_NS);
    make(VERB_RESTORE);
    assert_string_equal(decoded("kube-restore.rg2/velero/nightly").name, "farshore-nightly");
    add_probe("kube-restore.rg2/velero/nightly", TRI_YES, TRI_YES, "")->failed_restores = 2;
    make(VERB_RESTORE);
    assert_string_equal(decoded("kube-restore.rg2/velero/nightly").name,
                        "farshore-nightly-retry-2");
    request.backup = "older";
    POST(EVT_KUBE_LOCATION, kube_location, .ref = {"rg2", KUBE_BACKUP_LOCATION, "velero", "s3"},
         .phase = "Available", .is_read_only = true);
    make(VERB_RESTORE);
    assert_string_equal(outline(), "kube-restore.rg2/velero/older");
    request.backup = "partial";
    make(VERB_RESTORE);
    assert_string_equal(outline(), "kube-restore.rg2/velero/partial");
    backup("rg2", "partial", "Failed", HOUR_NS);
    make(VERB_RESTORE);
    assert_string_equal(plan->lack, "rg2: partial is Failed, not Completed");
    request.backup = "none";
    make(VERB_RESTORE);
    assert_string_equal(plan->lack, "rg2: there is no backup named none");
}

static void a_silent_primary_is_waited_for_only_a_moment(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    configure_clusters();
    make(VERB_FAILOVER);
    assert_true(kube_plan_is_pending(world.model, plan, 4 * NS_PER_S)); /* for rg2 */
    assert_false(kube_plan_is_pending(world.model, plan, 6 * NS_PER_S));
    fill_cluster("rg2", 1);
    assert_true(kube_plan_is_pending(world.model, plan, 0));
    assert_false(kube_plan_is_pending(world.model, plan, NS_PER_S));
    make(VERB_SWITCHOVER);
    assert_true(kube_plan_is_pending(world.model, plan, NS_PER_S));
    fill_cluster("rg1", 3);
    assert_false(kube_plan_is_pending(world.model, plan, 0));
}

static void every_allocation_may_fail(void **state)
{
    (void)state;
    struct counting_alloc counting;
    request.kube.steps |= KUBE_DO_RESTORE | KUBE_DO_SYNC;
    request.verb = VERB_SWITCHOVER;
    for (uint64_t at = 1;; at++) {
        counting_begin(&counting);
        counting.fail_at = at;
        struct plan *made = plan_make(world.model, &dns_facts, &request, &counting.alloc);
        assert_true(made == NULL || made->has_failed == (counting.failed > 0));
        plan_destroy(made);
        assert_int_equal(counting.bytes, 0);
        if (counting.failed == 0) {
            break;
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_SHOP(a_failover_readies_the_standby_before_dns),
        IN_SHOP(a_switchover_pauses_both_regions),
        IN_SHOP(a_flip_to_a_standby_is_a_warning_once_its_workloads_are_ready),
        IN_SHOP(without_workloads_a_failover_only_pauses_the_controllers),
        cmocka_unit_test_teardown(a_failback_scales_the_home_region, end_shop),
        cmocka_unit_test_teardown(without_kubernetes_it_is_the_plan_of_before, end_shop),
        IN_SHOP(the_hash_follows_only_what_is_sent),
        IN_SHOP(a_second_failover_finishes_kubernetes),
        IN_SHOP(a_dead_standby_cluster_leaves_the_streams_a_plan),
        IN_SHOP(self_heal_keeps_an_application_and_its_parent_paused),
        IN_SHOP(a_move_does_not_resume_what_was_paused_before),
        cmocka_unit_test_teardown(replicas_are_configured_or_seen_but_never_guessed, end_shop),
        IN_SHOP(operands_select_objects),
        IN_SHOP(a_workload_that_only_the_target_lacks_is_called_missing),
        IN_SHOP(objects_outside_the_configuration_get_no_step),
        cmocka_unit_test_teardown(a_failover_without_streams_names_the_remaining_verbs, end_shop),
        IN_SHOP(a_restore_takes_a_completed_backup),
        cmocka_unit_test_teardown(a_silent_primary_is_waited_for_only_a_moment, end_shop),
        IN_SHOP(every_allocation_may_fail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
