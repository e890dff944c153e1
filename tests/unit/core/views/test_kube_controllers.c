/*
 * test_kube_controllers.c - no controller undoes a step of a move: what is paused, what stays paused,
 * and what the guards say about the rest.
 */
#include "support/core/kube_shop.h"

#include "farshore/core/advice/advice.h"
#include "farshore/core/guards/readiness.h"
#include "farshore/core/views/view_kube.h"

#define GITOPS(region, kind, namespace, name, ...)                                                 \
    POST(EVT_KUBE_APP, kube_app, .ref = {region, kind, namespace, name}, __VA_ARGS__)
#define SET(region, ...) GITOPS(region, KUBE_APPLICATION_SET, "argocd", "all", __VA_ARGS__)
#define MANAGED(region, kind, namespace, name, ...)                                                \
    POST(EVT_KUBE_MANAGED, kube_managed, .ref = {region, kind, namespace, name}, __VA_ARGS__)
#define SCALER(kind, ...)                                                                          \
    MANAGED("rg2", kind, "shop", "api", .targets = "Deployment/api", __VA_ARGS__)
#define NACK(region, ...) MANAGED(region, KUBE_NACK_DEPLOYMENT, "nats", "nack", __VA_ARGS__)
#define API(region, count, ...)                                                                    \
    POST(EVT_KUBE_WORKLOAD, kube_workload, .ref = {region, KUBE_DEPLOYMENT, "shop", "api"},        \
         .replicas = (count), .ready = (count), .images = "api:1", __VA_ARGS__)
#define BACKUP(name, hours, ...)                                                                   \
    POST(EVT_KUBE_BACKUP, kube_backup, .ref = {"rg2", KUBE_BACKUP, "velero", name},                \
         .location = "s3", .started_at_ns = world.at_ns - (hours) * HOUR_NS, __VA_ARGS__)
#define CONFIGURE(...)                                                                             \
    POST(EVT_KUBE_CONFIG, kube_config, .interval_ns = 10 * NS_PER_S, .timeout_ns = 5 * NS_PER_S,   \
         .namespaces = "shop pay", .velero_namespace = "velero", .argocd_namespace = "argocd",     \
         __VA_ARGS__)

/* The plan's steps of one kind, each as its id after the dot. */
static const char *steps_of(enum plan_kind kind)
{
    static char text[512];
    struct strbuf out;
    assert_null(plan->lack);
    strbuf_init(&out, alloc_heap());
    for (uint32_t i = 0; i < plan->step_count; i++) {
        if (plan->steps[i].kind == kind) {
            strbuf_printf(&out, "%s%s", out.length > 0 ? " " : "",
                          strchr(plan->steps[i].id, '.') + 1);
        }
    }
    text_copy(text, sizeof(text), out.text);
    strbuf_destroy(&out);
    return text;
}

#define ASSERT_STEPS(kind, expected) assert_string_equal(steps_of(DO_KUBE_##kind), (expected))

static void assert_left_paused(const char *expected)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    (void)kube_put_left_paused(plan->steps, plan->step_count, &text);
    assert_string_equal(text.text, expected);
    strbuf_destroy(&text);
}

static void assert_only_go(const char *id)
{
    assert_result(id, "GO", "");
    for (uint32_t i = 0; i < report.count; i++) {
        const struct guard_finding *row = &report.rows[i];
        if (text_equal(row->id, id) && !text_equal(guard_result_name(row), "GO")) {
            fail_msg("%s is %s: %s", id, guard_result_name(row), row->text);
        }
    }
}

/* The check `controllers` of `farshore check`. */
static void assert_check(const char *result, const char *part)
{
    static struct ready_report ready;
    struct ready_facts facts;
    size_t at = 0;
    ready_facts_begin(&facts, alloc_heap());
    ready_facts_settle(&facts);
    ready_evaluate(world.model, &facts, alloc_heap(), &ready);
    while (at + 1 < ready.count && !text_equal(ready.checks[at].id, "controllers")) {
        at++;
    }
    assert_has(ready.checks[at].evidence.text, part);
    assert_string_equal(ready_check_word(&ready.checks[at]), result);
    ready_report_end(&ready);
    ready_facts_end(&facts);
}

static void make_for(enum plan_verb verb, const char *region)
{
    request.to = region;
    make(verb);
    request.to = NULL;
}

/* Only shop/api is left, without an Application. */
static void remove_argo_cd(void)
{
    GONE("rg1", KUBE_APPLICATION, "argocd", "shop");
    GONE("rg2", KUBE_APPLICATION, "argocd", "shop");
    GONE("rg1", KUBE_DEPLOYMENT, "shop", "web");
    GONE("rg2", KUBE_DEPLOYMENT, "shop", "web");
    API("rg1", 3, .deployer = NULL);
    API("rg2", 1, .deployer = NULL);
}

/* One Argo CD, with the Applications east for rg1 and west for rg2. */
static void add_one_argo_cd(const char *host, const char *east, const char *west, const char *owner)
{
    remove_argo_cd();
    APP(host, "east", .is_automated = true, .destination = east, .owner = owner);
    APP(host, "west", .is_automated = true, .destination = west, .owner = owner);
    API("rg1", 3, .deployer = "Application/east");
    API("rg2", 1, .deployer = "Application/west");
}

static int begin_failed_over(void **state)
{
    (void)state;
    dns_world_begin();
    add_clusters();
    workload("rg2", "api", 5, "api:1");
    return 0;
}

/* ---- an Argo CD in each cluster ---- */

/* Any new commit starts a sync, which puts Git's replicas back. */
static void an_application_without_self_heal_stays_paused(void **state)
{
    (void)state;
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(FREEZE, "rg2/argocd/shop rg1/argocd/shop");
    ASSERT_STEPS(UNFREEZE, "rg1/argocd/shop");
    assert_left_paused(
        "the automation of shop stays paused until `farshore run unfreeze --to rg2`");
    assert_only_go("G44");
    request.kube.steps = KUBE_DO_SCALE;
    make(VERB_SWITCHOVER);
    assert_result("G44", "WARN", "may reset the replicas of shop/api (Application shop)");
}

static void a_scale_of_an_earlier_run_is_protected_too(void **state)
{
    (void)state;
    workload("rg2", "api", 3, "api:1");
    APP("rg2", "shop", .is_automated = true, .sync = "Synced");
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(UNFREEZE, "rg2/argocd/shop rg1/argocd/shop");
    assert_left_paused("");
    APP("rg2", "shop", .is_automated = true, .sync = "OutOfSync");
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(UNFREEZE, "rg1/argocd/shop");
}

static void ignored_replicas_protect_only_the_workloads_that_a_rule_names(void **state)
{
    static const struct {
        const char *ignored;
        bool protects;
    } rules[] = {
        {"Deployment/*/*", true},      {"Deployment/shop/api", true},
        {"StatefulSet/*/*", false},    {"Deployment/pay/*", false},
        {"Deployment/*/web", false},   {"Deployment/*/ap", false},
        {"Deployment/*/api-2", false}, {"Rollout/*/* Deployment/shop/*", true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        APP("rg2", "shop", .is_automated = true, .self_heals = true, .ignores_replicas = true,
            .ignored = rules[i].ignored);
        make(VERB_SWITCHOVER);
        ASSERT_STEPS(UNFREEZE,
                     rules[i].protects ? "rg2/argocd/shop rg1/argocd/shop" : "rg1/argocd/shop");
    }
}

static void replicas_that_git_leaves_out_are_safe_unless_a_sync_replaces(void **state)
{
    (void)state;
    API("rg2", 1, .deployer = "Application/shop", .omits_replicas = true);
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(UNFREEZE, "rg2/argocd/shop rg1/argocd/shop");
    make(VERB_SCALE);
    assert_only_go("G44");
    APP("rg2", "shop", .is_automated = true, .rewrites = true);
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(UNFREEZE, "rg1/argocd/shop");
}

static void an_application_that_the_plan_may_not_pause_is_a_warning(void **state)
{
    (void)state;
    CONFIGURE(.argocd_applications = "other");
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(FREEZE, "");
    assert_result("G44", "WARN", "may reset the replicas of shop/api (Application shop)");
    API("rg2", 1, .deployer = "Application/team_shop");
    make(VERB_SWITCHOVER);
    assert_result("G44", "WARN", "cannot be paused now, and would reset their replicas: shop/api");
}

/* Each Argo CD knows its own cluster by a name that farshore was not given. */
static void of_two_applications_with_one_name_the_targets_own_stays_paused(void **state)
{
    (void)state;
    APP("rg1", "shop", .is_automated = true, .destination = "prod-east");
    APP("rg2", "shop", .is_automated = true, .destination = "prod-west");
    make(VERB_FAILBACK);
    ASSERT_STEPS(FREEZE, "rg1/argocd/shop");
    ASSERT_STEPS(UNFREEZE, "");
}

/* ---- one Argo CD for both clusters ---- */

static void a_destination_is_found_by_url_name_or_configuration(void **state)
{
    static const struct {
        const char *destination, *region;
    } rows[] = {
        {NULL, "rg1"},
        {"rg2", "rg2"},
        {"https://west.example.org", "rg2"},
        {"https://west.example.org/", "rg2"},
        {"https://west.example.org:444", NULL},
        {"prod-west", "rg2"},
        {"prod", NULL},
        {"https://10.0.0.1/?a=b", "rg1"},
    };
    (void)state;
    CONFIGURE(.argocd_destinations = "rg2=prod-west rg1=https://10.0.0.1/?a=b");
    POST(EVT_KUBE_CLUSTER, kube_cluster, "rg2", "west", .server = "https://west.example.org");
    struct evt_kube_app app = {.ref = {"rg1", KUBE_APPLICATION, "argocd", "a"}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        app.destination = rows[i].destination;
        assert_int_equal(view_kube_destination(world.model, &app),
                         rows[i].region != NULL ? view_kube_region(world.model, rows[i].region)
                                                : KUBE_NO_REGION);
    }
    POST(EVT_KUBE_CLUSTER, kube_cluster, "rg1", "east", .server = "https://west.example.org");
    app.destination = "https://west.example.org"; /* a proxy for both */
    assert_int_equal(view_kube_destination(world.model, &app), KUBE_NO_REGION);
}

static void argo_cd_in_the_standby_resumes_only_the_old_regions_application(void **state)
{
    (void)state;
    add_one_argo_cd("rg2", "rg1", NULL, NULL);
    kill_primary();
    request.kube.steps |= KUBE_DO_SYNC;
    make(VERB_FAILOVER);
    ASSERT_STEPS(FREEZE, "rg2/argocd/west rg2/argocd/east");
    ASSERT_STEPS(SYNC, "rg2/argocd/west");
    ASSERT_STEPS(UNFREEZE, "rg2/argocd/east");
    assert_false(decoded("kube-freeze.rg2/argocd/west").is_optional);
    assert_true(decoded("kube-freeze.rg2/argocd/east").is_optional);
    assert_only_go("G44");
    make(VERB_SYNC);
    ASSERT_STEPS(SYNC, "rg2/argocd/west");
}

static void argo_cd_in_the_primary_is_paused_there_for_the_standby(void **state)
{
    (void)state;
    add_one_argo_cd("rg1", NULL, "rg2", NULL);
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(FREEZE, "rg1/argocd/west rg1/argocd/east");
    ASSERT_STEPS(UNFREEZE, "rg1/argocd/east");
    assert_false(decoded("kube-freeze.rg1/argocd/west").is_optional);
    assert_string_equal(decoded("kube-freeze.rg1/argocd/west").serves, "rg2");
    assert_string_equal(decoded("kube-ready.rg2/shop/api").deployer, "");
    assert_left_paused(
        "the automation of west stays paused until `farshore run unfreeze --to rg2`");
    assert_only_go("G44");
}

static void assert_west_is_out_of_reach(void)
{
    ASSERT_STEPS(FREEZE, "");
    ASSERT_STEPS(SCALE, "rg2/shop/api");
    assert_result("G44", "WARN", "would reset their replicas: shop/api (Application/west)");
    assert_string_equal(decoded("kube-ready.rg2/shop/api").deployer, "Application/west");
}

static void argo_cd_that_died_with_the_primary_is_out_of_reach(void **state)
{
    (void)state;
    add_one_argo_cd("rg1", NULL, "rg2", NULL);
    kill_primary();
    make(VERB_FAILOVER);
    assert_west_is_out_of_reach();
    make(VERB_FREEZE);
    assert_has(plan->lack, "Argo CD runs in rg1: the API server does not respond");
    GONE("rg1", KUBE_APPLICATION, "argocd", "west"); /* as for a process that started later */
    make(VERB_FAILOVER);
    assert_west_is_out_of_reach();
}

static void argo_cd_in_a_third_cluster_is_paused_if_it_is_configured(void **state)
{
    (void)state;
    remove_argo_cd();
    API("rg2", 1, .deployer = "Application/west");
    make(VERB_SWITCHOVER);
    assert_west_is_out_of_reach();
    assert_check("NOT CHECKED", "rg2: unknown controller (1)");

    CONFIGURE(.has_hub = true);
    add_one_argo_cd("rg1", "rg1", "rg2", NULL);
    APP("rg1", "of-the-hub", .is_automated = true);
    kill_primary();
    make(VERB_FAILOVER);
    assert_west_is_out_of_reach();
    assert_result("G39", "WARN", "kubernetes.argocd has no operate_context");

    request.kube.operable[request.kube.operable_count++] = KUBE_HUB;
    make(VERB_FAILOVER);
    ASSERT_STEPS(FREEZE, "argocd/argocd/west argocd/argocd/east");
    ASSERT_STEPS(UNFREEZE, "argocd/argocd/east");
    assert_left_paused(
        "the automation of west stays paused until `farshore run unfreeze --to rg2`");
    assert_only_go("G44");
}

static void an_unknown_destination_is_placed_by_the_mark_on_a_workload(void **state)
{
    (void)state;
    add_one_argo_cd("rg1", "prod-east", "prod-west", NULL);
    request.kube.steps |= KUBE_DO_SYNC;
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(FREEZE, "rg1/argocd/west");
    ASSERT_STEPS(SYNC, "rg1/argocd/west");
    ASSERT_STEPS(UNFREEZE, "");
    GONE("rg2", KUBE_DEPLOYMENT, "shop", "api"); /* the primary's mark is not the standby's */
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(SYNC, "");
    assert_result("G44", "WARN", "shop/api (set kubernetes.argocd.destinations to find it)");
}

static void an_application_that_may_create_a_scaled_workload_stays_paused(void **state)
{
    (void)state;
    add_one_argo_cd("rg2", "rg1", NULL, NULL);
    APP("rg2", "monitoring", .is_automated = true, .target_namespace = "monitoring");
    GONE("rg2", KUBE_DEPLOYMENT, "shop", "api");
    request.kube.steps |= KUBE_DO_SYNC;
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(SCALE, "rg2/shop/api");
    ASSERT_STEPS(UNFREEZE, "rg2/argocd/monitoring rg2/argocd/east");
    assert_only_go("G44");
    request.kube.steps = KUBE_DO_SYNC | KUBE_DO_SCALE;
    make(VERB_SWITCHOVER);
    assert_result("G44", "WARN", "may reset the replicas of shop/api (Application west)");
}

/* ---- owners ---- */

static void add_application_set(void)
{
    add_one_argo_cd("rg2", "rg1", NULL, "ApplicationSet/all");
    SET("rg2", .is_automated = true, .owner = "Application/root");
    APP("rg2", "root", .is_automated = true);
}

static void owners_are_paused_first_and_stay_paused_with_what_they_own(void **state)
{
    (void)state;
    add_application_set();
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(FREEZE,
                 "rg2/argocd/root rg2/argocd/applicationset/all rg2/argocd/west rg2/argocd/east");
    assert_int_equal(decoded("kube-freeze.rg2/argocd/root").wave, 0);
    assert_int_equal(decoded("kube-freeze.rg2/argocd/applicationset/all").wave, 1);
    assert_int_equal(decoded("kube-freeze.rg2/argocd/west").wave, 2);
    ASSERT_STEPS(UNFREEZE, "rg2/argocd/east");
    assert_only_go("G44");
    API("rg2", 3, .deployer = "Application/west");
    make(VERB_SWITCHOVER);
    assert_left_paused("");
    assert_has(steps_of(DO_KUBE_UNFREEZE), "applicationset/all");
}

static void an_owner_needs_no_pause_if_it_allows_one_and_warns_if_it_gets_none(void **state)
{
    (void)state;
    add_application_set();
    CONFIGURE(.argocd_applications = "east west");
    make(VERB_SWITCHOVER);
    assert_result("G44", "WARN", "argocd/applicationset/all (Application/root)");
    SET("rg2", .is_automated = false, .owner = "Application/root");
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(FREEZE, "rg2/argocd/west rg2/argocd/east");
    assert_only_go("G44");
}

static void owners_are_resumed_with_the_last_region(void **state)
{
    (void)state;
    add_application_set();
    APP("rg2", "root", .is_paused = true);
    SET("rg2", .is_paused = true, .owner = "Application/root");
    APP("rg2", "west", .is_paused = true, .owner = "ApplicationSet/all");
    APP("rg2", "east", .is_paused = true, .owner = "ApplicationSet/all", .destination = "rg1");
    make_for(VERB_UNFREEZE, "rg1");
    ASSERT_STEPS(UNFREEZE, "rg2/argocd/east");
    make_for(VERB_UNFREEZE, "rg2");
    ASSERT_STEPS(UNFREEZE, "rg2/argocd/west");
    APP("rg2", "west", .is_automated = true, .owner = "ApplicationSet/all");
    make_for(VERB_UNFREEZE, "rg1");
    ASSERT_STEPS(UNFREEZE, "rg2/argocd/applicationset/all rg2/argocd/east rg2/argocd/root");
}

/* Its sync would apply the sync policy that Git has for the Application that it owns. */
static void the_owner_of_a_paused_application_is_synced_only_by_name(void **state)
{
    static const char *const names[] = {"root"};
    (void)state;
    APP("rg2", "root", .is_automated = true);
    APP("rg2", "shop", .is_automated = true, .owner = "Application/root");
    make(VERB_SYNC);
    ASSERT_STEPS(SYNC, "rg2/argocd/root rg2/argocd/shop");
    request.kube.steps |= KUBE_DO_SYNC;
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(SYNC, "rg2/argocd/shop");
    APP("rg2", "shop", .is_paused = true, .owner = "Application/root");
    make(VERB_SYNC);
    ASSERT_STEPS(SYNC, "rg2/argocd/shop");
    request.streams = names;
    request.stream_count = 1;
    make(VERB_SYNC);
    ASSERT_STEPS(SYNC, "rg2/argocd/root");
}

static void owners_may_form_a_loop(void **state)
{
    (void)state;
    APP("rg2", "root", .is_automated = true, .owner = "Application/shop");
    APP("rg2", "shop", .is_automated = true, .owner = "Application/root");
    APP("rg1", "shop", .is_automated = true, .owner = "Application/shop");
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(FREEZE, "rg1/argocd/shop rg2/argocd/root rg2/argocd/shop");
    ASSERT_STEPS(UNFREEZE, "rg1/argocd/shop");
    assert_only_go("G44");
}

/* ---- Flux, Rollouts and autoscalers ---- */

#define FLUX(region, kind, name, ...)                                                              \
    GITOPS(region, kind, "flux", name, .rewrites = true, .sync = "Synced", __VA_ARGS__)

static void only_the_flux_objects_that_would_undo_a_scale_are_suspended(void **state)
{
    (void)state;
    remove_argo_cd();
    FLUX("rg1", KUBE_HELM_RELEASE, "api", .is_automated = true);
    FLUX("rg2", KUBE_HELM_RELEASE, "api", .is_automated = true, .owner = "Kustomization/flux/apps");
    FLUX("rg2", KUBE_KUSTOMIZATION, "apps", .is_automated = true);
    FLUX("rg2", KUBE_KUSTOMIZATION, "ingress", .is_automated = true);
    API("rg1", 3, .deployer = "HelmRelease/flux/api");
    API("rg2", 1, .deployer = "HelmRelease/flux/api");
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(FREEZE, "rg2/flux/kustomization/apps rg2/flux/helmrelease/api");
    ASSERT_STEPS(UNFREEZE, "");
    assert_only_go("G44");
    assert_check("GO", "rg2: Flux (3)");
    make(VERB_SCALE);
    assert_result("G44", "WARN", "may reset the replicas of shop/api (HelmRelease api)");

    FLUX("rg2", KUBE_HELM_RELEASE, "api", .is_paused = true, .owner = "Kustomization/flux/apps");
    FLUX("rg2", KUBE_KUSTOMIZATION, "apps", .is_paused = true);
    make(VERB_UNFREEZE);
    ASSERT_STEPS(UNFREEZE, "rg2/flux/helmrelease/api rg2/flux/kustomization/apps");
    assert_result("G44", "WARN", "the replicas in Git: flux/helmrelease/api");
}

static void a_rollout_is_scaled_instead_of_the_deployment_that_it_refers_to(void **state)
{
    (void)state;
    API("rg1", 0, .deployer = NULL);
    API("rg2", 0, .deployer = NULL);
    POST(EVT_KUBE_WORKLOAD, kube_workload, {"rg1", KUBE_ROLLOUT, "shop", "api"}, .replicas = 4);
    make(VERB_SWITCHOVER);
    assert_result("G42", "WARN", "workloads are missing: shop/api");
    POST(EVT_KUBE_WORKLOAD, kube_workload, {"rg2", KUBE_ROLLOUT, "shop", "api"},
         .deployer = "Application/shop");
    MANAGED("rg2", KUBE_HPA, "shop", "a", .targets = "Deployment/api", .most = 9);
    MANAGED("rg2", KUBE_HPA, "shop", "b", .targets = "Rollout/api", .most = 9);
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(HOLD, "rg2/shop/hpa/b");
    ASSERT_STEPS(SCALE, "rg2/shop/rollout/api");
    ASSERT_STEPS(UNFREEZE, "rg1/argocd/shop");
    assert_has(plan_world_step(plan, "kube-scale.rg2/shop/rollout/api")->request,
               "PATCH /apis/argoproj.io/v1alpha1/namespaces/shop/rollouts/api/scale ");
    assert_int_equal(decoded("kube-ready.rg2/shop/rollout/api").replicas, 4);
}

static void an_autoscaler_is_held_before_the_scale_and_until_the_users_arrive(void **state)
{
    static const char id[] = "kube-hold.rg2/shop/hpa/api";
    (void)state;
    request.kube.autoscaler_hold_ns = 7 * NS_PER_S;
    SCALER(KUBE_HPA, .least = 1, .most = 9);
    make(VERB_SWITCHOVER);
    assert_has(outline(), "kube-hold.rg2/shop/hpa/api kube-scale.rg2/shop/api");
    assert_int_equal(decoded(id).replicas, 3);
    assert_string_equal(plan_step_value(plan_world_step(plan, id), KUBE_STEP_HOLD), "7000");
    assert_only_go("G44");
    request.is_without_dns = true;
    make(VERB_SWITCHOVER);
    assert_null(plan_step_value(plan_world_step(plan, id), KUBE_STEP_HOLD));
    make(VERB_SCALE);
    assert_null(plan_step_value(plan_world_step(plan, id), KUBE_STEP_HOLD));
    SCALER(KUBE_HPA, .least = 3, .most = 9, .is_paused = true);
    make(VERB_SCALE);
    ASSERT_STEPS(HOLD, "");
    make(VERB_UNFREEZE);
    ASSERT_STEPS(UNFREEZE, "rg2/shop/hpa/api");
}

static void keda_is_held_instead_of_its_hpa_even_if_the_workload_is_large_now(void **state)
{
    (void)state;
    workload("rg2", "api", 3, "api:1");
    SCALER(KUBE_HPA, .least = 1, .most = 9, .is_passive = true);
    SCALER(KUBE_SCALED_OBJECT, .least = 0, .most = 9);
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(HOLD, "rg2/shop/scaledobject/api");
    ASSERT_STEPS(SCALE, "rg2/shop/api");
}

static void an_autoscaler_that_allows_too_few_replicas_is_a_warning(void **state)
{
    (void)state;
    SCALER(KUBE_SCALED_OBJECT, .most = 2);
    make(VERB_SWITCHOVER);
    assert_result("G44", "WARN", "shop/api (at most 2 once the hold has ended)");
    SCALER(KUBE_SCALED_OBJECT, .is_pinned = true, .has_keda_pause = true, .unpinned_most = 1);
    make(VERB_SWITCHOVER);
    assert_result("G44", "WARN", "shop/api (at most 1 once the hold has ended)");
}

#define OTHER_SCALER(...)                                                                          \
    MANAGED("rg1", KUBE_SCALED_OBJECT, "shop", "api", .targets = "Deployment/api", __VA_ARGS__)

static void kedas_pause_is_lifted_unless_both_regions_have_one_that_suffices(void **state)
{
    static const char id[] = "kube-hold.rg2/shop/scaledobject/api";
    (void)state;
    API("rg2", 0, .deployer = "Application/shop", .omits_replicas = true);
    SCALER(KUBE_SCALED_OBJECT, .least = 5, .is_pinned = true, .has_keda_pause = true,
           .deployer = "Application/shop");
    make(VERB_SWITCHOVER);
    assert_true(decoded(id).lifts_pause);
    assert_has(plan_world_step(plan, id)->title, "lift KEDA's pause");
    assert_has(plan_world_step(plan, id)->request, "paused-replicas\":null");
    ASSERT_STEPS(UNFREEZE, "rg1/argocd/shop");
    assert_only_go("G44");
    OTHER_SCALER(.most = 9, .has_keda_pause = true);
    make(VERB_SWITCHOVER);
    assert_true(decoded(id).lifts_pause);
    SCALER(KUBE_SCALED_OBJECT, .most = 9, .has_keda_pause = true);
    make(VERB_SWITCHOVER);
    assert_false(decoded(id).lifts_pause);
}

static void kedas_pause_is_lifted_for_a_workload_that_keda_has_scaled_to_0(void **state)
{
    (void)state;
    workload("rg1", "api", 0, "api:1");
    SCALER(KUBE_SCALED_OBJECT, .is_pinned = true, .has_keda_pause = true);
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(HOLD, "");
    OTHER_SCALER(.most = 9);
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(HOLD, "rg2/shop/scaledobject/api");
    ASSERT_STEPS(SCALE, "");
}

static void kedas_pause_is_restored_only_in_a_region_without_users(void **state)
{
    static const char id[] = "kube-unfreeze.rg1/shop/scaledobject/api";
    (void)state;
    OTHER_SCALER(.most = 9, .has_saved_pause = true, .is_paused = true);
    make(VERB_SWITCHOVER);
    assert_true(decoded(id).restores_pause && decoded(id).is_optional);
    assert_true(decoded(id).delay_ns >= NS_PER_S && decoded(id).timeout_ns > decoded(id).delay_ns);
    request.is_without_dns = true;
    make(VERB_SWITCHOVER);
    assert_null(strstr(steps_of(DO_KUBE_UNFREEZE), "scaledobject"));
    request.is_without_dns = false;
    SCALER(KUBE_SCALED_OBJECT, .most = 9, .has_saved_pause = true);
    make(VERB_UNFREEZE);
    assert_true(decoded("kube-unfreeze.rg2/shop/scaledobject/api").restores_pause);
    assert_result("G44", "WARN", "may scale down the workloads of shop/scaledobject/api");
    request.to = "rg1";
    make(VERB_UNFREEZE);
    assert_false(decoded(id).restores_pause);
}

static void resuming_what_deploys_a_lifted_pause_is_a_warning(void **state)
{
    (void)state;
    APP("rg2", "shop", .sync = "OutOfSync", .is_paused = true);
    workload("rg2", "web", 0, "web:1");
    API("rg2", 3, .deployer = "Application/shop", .omits_replicas = true);
    SCALER(KUBE_SCALED_OBJECT, .most = 9, .deployer = "Application/shop");
    make(VERB_UNFREEZE);
    assert_only_go("G44");
    SCALER(KUBE_SCALED_OBJECT, .most = 9, .has_saved_pause = true, .deployer = "Application/shop");
    make(VERB_UNFREEZE);
    assert_result("G44", "WARN", "may shrink the region to the replicas in Git: argocd/shop");
}

static void what_deploys_a_held_autoscaler_stays_paused(void **state)
{
    (void)state;
    API("rg2", 1, .deployer = "Application/shop", .omits_replicas = true);
    SCALER(KUBE_HPA, .least = 1, .most = 9, .deployer = "Application/shop");
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(UNFREEZE, "rg1/argocd/shop");
    make(VERB_SCALE);
    assert_result("G44", "WARN", "may reset the replicas of shop/api (Application shop)");
}

static void an_unknown_controller_or_list_is_never_taken_as_none(void **state)
{
    (void)state;
    remove_argo_cd();
    assert_check("GO", "rg2: none found");
    API("rg2", 1, .controller = "Kafka/main");
    make(VERB_SWITCHOVER);
    assert_result("G44", "NOT CHECKED", "owns the replicas of shop/api (Kafka/main)");
    assert_check("NOT CHECKED", "rg2: unknown controller (1)");
    API("rg2", 1, .controller = NULL);
    POST(EVT_KUBE_LIST, kube_list, "rg2", KUBE_SCALED_OBJECT, .state = KUBE_LIST_FORBIDDEN);
    make(VERB_SWITCHOVER);
    assert_result("G44", "NOT CHECKED", "the ScaledObject objects of rg2 cannot be listed");
    assert_check("UNKNOWN", "rg2: unknown");
    POST(EVT_KUBE_LIST, kube_list, "rg2", KUBE_SCALED_OBJECT, .state = KUBE_LIST_NOT_INSTALLED);
    make(VERB_SWITCHOVER);
    assert_only_go("G44");
}

/* ---- NACK ---- */

static void add_nack(void)
{
    remove_argo_cd();
    CONFIGURE(.nack = "nats/nack", .failover_freezes = true);
    MANAGED("rg1", KUBE_NACK_STREAM, "nats", "events", .targets = "EVENTS");
    MANAGED("rg2", KUBE_NACK_CONSUMER, "nats", "reader", .targets = "EVENTS");
    NACK("rg1", .least = 1);
    NACK("rg2", .least = 1);
}

/* preventUpdate does not keep NACK from creating a stream that a step has deleted. */
static void each_kind_of_nack_object_warns_unless_nack_is_configured(void **state)
{
    static const enum kube_kind kinds[] = {KUBE_NACK_STREAM, KUBE_NACK_CONSUMER,
                                           KUBE_NACK_KEY_VALUE, KUBE_NACK_OBJECT_STORE};
    (void)state;
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        MANAGED("rg2", kinds[i], "nats", "x", .targets = "EVENTS", .is_passive = true);
        make(VERB_SWITCHOVER);
        assert_result("G45", "WARN", "rg2: NACK manages EVENTS through nats/x");
        assert_check("WARN", "NACK (1)");
        GONE("rg2", kinds[i], "nats", "x");
    }
    POST(EVT_KUBE_LIST, kube_list, "rg2", KUBE_NACK_KEY_VALUE, .state = KUBE_LIST_FORBIDDEN);
    make(VERB_SWITCHOVER);
    assert_result("G45", "NOT CHECKED", "rg2: the objects of NACK");
}

static void nack_is_stopped_before_the_streams_move_and_stays_stopped(void **state)
{
    (void)state;
    add_nack();
    make(VERB_SWITCHOVER);
    assert_has(outline(), "kube-freeze.rg2/nats/deployment/nack "
                          "kube-freeze.rg1/nats/deployment/nack streams");
    ASSERT_STEPS(UNFREEZE, "");
    assert_only_go("G45");
    assert_check("GO", "rg2: NACK (1)");
    kill_primary();
    make(VERB_FAILOVER);
    ASSERT_STEPS(FREEZE, "rg2/nats/deployment/nack");
    ASSERT_STEPS(UNFREEZE, "");
    assert_result("G45", "WARN", "rg1: NACK manages EVENTS");
    NACK("rg2", .is_paused = true);
    make(VERB_UNFREEZE);
    ASSERT_STEPS(UNFREEZE, "rg2/nats/deployment/nack");
    assert_only_go("G44");
    add_probe("kube-unfreeze.rg2/nats/deployment/nack", TRI_YES, TRI_YES, "")->was_paused_by_move =
        true;
    make(VERB_UNFREEZE);
    assert_result("G44", "WARN", "rg2: a move stopped NACK (nats/nack)");
}

static void nack_that_the_plan_does_not_stop_is_a_warning(void **state)
{
    (void)state;
    add_nack();
    GONE("rg2", KUBE_NACK_DEPLOYMENT, "nats", "nack");
    make(VERB_SWITCHOVER);
    assert_result("G45", "WARN", "rg2: NACK manages EVENTS");
    NACK("rg2", .least = 0);
    request.kube.steps = KUBE_DO_SCALE;
    make(VERB_SWITCHOVER);
    assert_result("G45", "WARN", "rg1: NACK manages EVENTS");
    NACK("rg1", .least = 0);
    make(VERB_SWITCHOVER);
    assert_only_go("G45");
}

static void what_deploys_nack_is_paused_first_and_does_not_start_it_again(void **state)
{
    (void)state;
    add_nack();
    APP("rg2", "nack", .is_automated = true);
    NACK("rg2", .least = 1, .deployer = "Application/nack");
    request.kube.steps |= KUBE_DO_SYNC;
    make(VERB_SWITCHOVER);
    assert_true(decoded("kube-freeze.rg2/argocd/nack").wave <
                decoded("kube-freeze.rg2/nats/deployment/nack").wave);
    ASSERT_STEPS(SYNC, "");
    ASSERT_STEPS(UNFREEZE, "");
    assert_only_go("G44");
    CONFIGURE(.nack = "nats/nack", .argocd_applications = "shop");
    make(VERB_SWITCHOVER);
    assert_result("G44", "WARN", "rg2: an automated sync may reset the replicas of nats/nack");
}

static void nack_is_not_scaled_as_a_workload(void **state)
{
    (void)state;
    CONFIGURE(.nack = "shop/api");
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(SCALE, "");
}

static void nack_is_started_again_on_the_way_home(void **state)
{
    (void)state;
    add_nack();
    APP("rg1", "nack", .is_automated = true);
    NACK("rg1", .least = 1, .deployer = "Application/nack");
    NACK("rg2", .is_paused = true);
    make(VERB_FAILBACK);
    ASSERT_STEPS(FREEZE, "rg1/argocd/nack rg1/nats/deployment/nack");
    ASSERT_STEPS(UNFREEZE, "rg1/argocd/nack rg1/nats/deployment/nack rg2/nats/deployment/nack");
    assert_has(outline(), "kube-ready.rg1/shop/api kube-unfreeze");
}

/* A failover leaves the streams under other names, or deletes and creates them after the flip. */
static void nack_stays_stopped_after_a_failover_to_the_configured_primary(void **state)
{
    (void)state;
    add_nack();
    request.from = "rg2";
    make_for(VERB_FAILOVER, "rg1");
    assert_int_equal(kube_plan_count(plan, DO_KUBE_FREEZE), 2);
    assert_int_equal(kube_plan_count(plan, DO_KUBE_UNFREEZE), 0);
}

/* ---- backups, secrets and the end of a move ---- */

static void the_default_backup_is_the_newest_that_covers_the_namespaces(void **state)
{
    (void)state;
    BACKUP("monitoring", 1, .phase = "Completed", .included = "monitoring");
    BACKUP("only-shop", 1, .phase = "Completed", .included = "shop");
    BACKUP("not-pay", 1, .phase = "Completed", .included = "*", .excluded = "p*");
    BACKUP("broken", 1, .phase = "PartiallyFailed");
    BACKUP("both", 2, .phase = "Completed", .included = "sh* pay");
    make(VERB_RESTORE);
    assert_string_equal(plan->kube->backup, "both");
    assert_only_go("G43");
    GONE("rg2", KUBE_BACKUP, "velero", "both");
    GONE("rg2", KUBE_BACKUP, "velero", "nightly");
    make(VERB_RESTORE);
    assert_result("G43", "WARN", "leaves out the namespace pay");
    GONE("rg2", KUBE_BACKUP, "velero", "only-shop");
    GONE("rg2", KUBE_BACKUP, "velero", "not-pay");
    make(VERB_RESTORE);
    assert_has(plan->lack, "no backup of kubernetes.namespaces is Completed");
}

static void a_doubtful_backup_can_be_restored_with_a_warning(void **state)
{
    (void)state;
    request.backup = "b";
    BACKUP("b", 1, .phase = "PartiallyFailed");
    make(VERB_RESTORE);
    ASSERT_STEPS(RESTORE, "rg2/velero/b");
    assert_result("G43", "WARN", "the backup b is PartiallyFailed");
    BACKUP("b", 1, .phase = "Failed");
    make(VERB_RESTORE);
    assert_has(plan->lack, "b is Failed");
    BACKUP("b", 1, .phase = "Completed", .is_filtered = true);
    make(VERB_RESTORE);
    assert_result("G43", "WARN", "only the objects that its labels or resource types select");
    BACKUP("b", 1, .phase = "Completed", .schedule = "hourly");
    POST(EVT_KUBE_SCHEDULE, kube_schedule, {"rg2", KUBE_SCHEDULE, "velero", "hourly"},
         .last_backup_at_ns = world.at_ns - HOUR_NS);
    make(VERB_RESTORE);
    assert_result("G43", "WARN", "b may be of rg2 itself");
    POST(EVT_KUBE_SCHEDULE, kube_schedule, {"rg2", KUBE_SCHEDULE, "velero", "hourly"},
         .last_backup_at_ns = world.at_ns - 9 * HOUR_NS);
    make(VERB_RESTORE);
    assert_only_go("G43");
}

#define SECRET(...)                                                                                \
    POST(EVT_KUBE_SECRET, kube_secret, .ref = {"rg2", KUBE_EXTERNAL_SECRET, "shop", "db"},         \
         .store = "vault", __VA_ARGS__)

static bool is_refresh_optional(enum plan_verb verb)
{
    make(verb);
    return decoded("kube-refresh.rg2/shop/db").is_optional;
}

static void a_failing_store_holds_dns_only_if_the_secret_was_never_read(void **state)
{
    (void)state;
    SECRET(.is_ready = true, .refreshed_at_ns = world.at_ns);
    assert_false(is_refresh_optional(VERB_SWITCHOVER));
    assert_only_go("G42");
    SECRET(.is_ready = false, .refreshed_at_ns = world.at_ns);
    assert_true(is_refresh_optional(VERB_SWITCHOVER));
    assert_result("G42", "WARN", "their Secrets may be stale: shop/db");
    assert_false(is_refresh_optional(VERB_SECRETS));
    SECRET(.is_ready = true, .refreshed_at_ns = world.at_ns);
    POST(EVT_KUBE_SECRET_STORE, kube_secret_store,
         .ref = {"rg2", KUBE_CLUSTER_SECRET_STORE, NULL, "vault"});
    assert_true(is_refresh_optional(VERB_SWITCHOVER));
    assert_result("G42", "WARN", "shop/db");
    SECRET(.is_ready = false);
    assert_false(is_refresh_optional(VERB_SWITCHOVER));
    assert_result("G42", "WARN", "shop/db (never read, so DNS waits for it even with a waiver)");
}

static void a_move_verifies_the_replicas_after_everything_was_resumed(void **state)
{
    (void)state;
    make(VERB_SWITCHOVER);
    assert_has(outline(), "flip.main kube-unfreeze.rg1/argocd/shop kube-verify.rg2/shop/api "
                          "kube-verify.rg2/shop/web");
    assert_int_equal(decoded("kube-verify.rg2/shop/api").replicas, 3);
    assert_true(plan_world_step(plan, "kube-verify.rg2/shop/api")->is_read);
    make(VERB_SCALE);
    ASSERT_STEPS(VERIFY, "");
    request.kube.steps = KUBE_DO_FREEZE;
    make(VERB_SWITCHOVER);
    ASSERT_STEPS(VERIFY, "");
}

#define AFTER_FAILOVER(test) cmocka_unit_test_setup_teardown(test, begin_failed_over, end_shop)

static void a_nack_in_a_dead_cluster_is_a_warning_even_if_its_objects_are_unknown(void **state)
{
    (void)state;
    CONFIGURE(.nack = "nats/nack");
    kill_primary();
    POST(EVT_KUBE_LIST, kube_list, "rg1", KUBE_NACK_DEPLOYMENT, .state = KUBE_LIST_FAILED);
    make(VERB_FAILOVER);
    assert_result("G45", "WARN", "rg1: NACK (nats/nack) cannot be stopped now");
}

static void a_failback_resumes_what_was_paused_earlier_if_a_sync_changes_nothing(void **state)
{
    (void)state;
    API("rg2", 3, .application = "shop");
    APP("rg1", "shop", .is_paused = true, .sync = "Synced");
    make(VERB_FAILBACK);
    assert_has(steps_of(DO_KUBE_UNFREEZE), "rg1/argocd/shop");
    request.kube.steps |= KUBE_DO_SYNC; /* it applies the replicas that are there already */
    make(VERB_FAILBACK);
    assert_has(steps_of(DO_KUBE_UNFREEZE), "rg1/argocd/shop");
    size_t at = plan_find_step(plan, "kube-unfreeze.rg1/argocd/shop");
    assert_string_equal(plan_step_value(&plan->steps[at], KUBE_STEP_IF_SYNCED), "true");
    API("rg2", 5, .application = "shop"); /* a sync would undo the scale */
    make(VERB_FAILBACK);
    assert_null(strstr(steps_of(DO_KUBE_UNFREEZE), "rg1/argocd/shop"));
    API("rg2", 3, .application = "shop");
    APP("rg1", "shop", .is_paused = true, .sync = "OutOfSync");
    make(VERB_FAILBACK);
    assert_null(strstr(steps_of(DO_KUBE_UNFREEZE), "rg1/argocd/shop"));
}

static void next_names_what_is_left_paused(void **state)
{
    struct next_view step;
    char command[ADVICE_BYTES];
    (void)state;
    APP("rg1", "shop", .is_paused = true, .sync = "Synced");
    view_next(world.model, &step);
    next_command(&step, command);
    assert_has(step.text, "farshore has left 1 controller paused");
    assert_has(command, "plan unfreeze --to rg1");
    APP("rg1", "shop", .is_paused = true, .sync = "OutOfSync");
    view_next(world.model, &step);
    assert_has(step.text, "bring Git in line with the cluster, then run");
    assert_null(step.plan);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        AFTER_FAILOVER(a_failback_resumes_what_was_paused_earlier_if_a_sync_changes_nothing),
        IN_SHOP(next_names_what_is_left_paused),
        IN_SHOP(a_nack_in_a_dead_cluster_is_a_warning_even_if_its_objects_are_unknown),
        IN_SHOP(an_application_without_self_heal_stays_paused),
        IN_SHOP(a_scale_of_an_earlier_run_is_protected_too),
        IN_SHOP(ignored_replicas_protect_only_the_workloads_that_a_rule_names),
        IN_SHOP(replicas_that_git_leaves_out_are_safe_unless_a_sync_replaces),
        IN_SHOP(an_application_that_the_plan_may_not_pause_is_a_warning),
        AFTER_FAILOVER(of_two_applications_with_one_name_the_targets_own_stays_paused),
        IN_SHOP(a_destination_is_found_by_url_name_or_configuration),
        IN_SHOP(argo_cd_in_the_standby_resumes_only_the_old_regions_application),
        IN_SHOP(argo_cd_in_the_primary_is_paused_there_for_the_standby),
        IN_SHOP(argo_cd_that_died_with_the_primary_is_out_of_reach),
        IN_SHOP(argo_cd_in_a_third_cluster_is_paused_if_it_is_configured),
        IN_SHOP(an_unknown_destination_is_placed_by_the_mark_on_a_workload),
        IN_SHOP(an_application_that_may_create_a_scaled_workload_stays_paused),
        IN_SHOP(owners_are_paused_first_and_stay_paused_with_what_they_own),
        IN_SHOP(an_owner_needs_no_pause_if_it_allows_one_and_warns_if_it_gets_none),
        IN_SHOP(owners_are_resumed_with_the_last_region),
        IN_SHOP(the_owner_of_a_paused_application_is_synced_only_by_name),
        IN_SHOP(owners_may_form_a_loop),
        IN_SHOP(only_the_flux_objects_that_would_undo_a_scale_are_suspended),
        IN_SHOP(a_rollout_is_scaled_instead_of_the_deployment_that_it_refers_to),
        IN_SHOP(an_autoscaler_is_held_before_the_scale_and_until_the_users_arrive),
        IN_SHOP(keda_is_held_instead_of_its_hpa_even_if_the_workload_is_large_now),
        IN_SHOP(an_autoscaler_that_allows_too_few_replicas_is_a_warning),
        IN_SHOP(kedas_pause_is_lifted_unless_both_regions_have_one_that_suffices),
        IN_SHOP(kedas_pause_is_lifted_for_a_workload_that_keda_has_scaled_to_0),
        IN_SHOP(kedas_pause_is_restored_only_in_a_region_without_users),
        IN_SHOP(resuming_what_deploys_a_lifted_pause_is_a_warning),
        IN_SHOP(what_deploys_a_held_autoscaler_stays_paused),
        IN_SHOP(an_unknown_controller_or_list_is_never_taken_as_none),
        IN_SHOP(each_kind_of_nack_object_warns_unless_nack_is_configured),
        IN_SHOP(nack_is_stopped_before_the_streams_move_and_stays_stopped),
        IN_SHOP(nack_that_the_plan_does_not_stop_is_a_warning),
        IN_SHOP(what_deploys_nack_is_paused_first_and_does_not_start_it_again),
        IN_SHOP(nack_is_not_scaled_as_a_workload),
        AFTER_FAILOVER(nack_is_started_again_on_the_way_home),
        AFTER_FAILOVER(nack_stays_stopped_after_a_failover_to_the_configured_primary),
        IN_SHOP(the_default_backup_is_the_newest_that_covers_the_namespaces),
        IN_SHOP(a_doubtful_backup_can_be_restored_with_a_warning),
        IN_SHOP(a_failing_store_holds_dns_only_if_the_secret_was_never_read),
        IN_SHOP(a_move_verifies_the_replicas_after_everything_was_resumed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
