/*
 * kube_shop.h - dns_world.h's world with a Kubernetes cluster in rg1 and rg2, and the plan made from it.
 *
 * rg1 runs shop/api with 3 replicas and shop/web with 2; rg2 has 1 and 2. Both have the automated Application
 * argocd/shop, which does not self-heal, and the ExternalSecret shop/db. rg2 lists the backup nightly.
 */
#ifndef FARSHORE_TESTS_CORE_KUBE_SHOP_H
#define FARSHORE_TESTS_CORE_KUBE_SHOP_H

#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/plan/plan_kube_facts.h"
#include "support/core/dns_world.h"

#define HOUR_NS (3600 * NS_PER_S)
#define POST(event_type, body, ...)                                                                \
    world_post(&world, &(struct event){.type = (event_type), .u.body = {__VA_ARGS__}})
#define APP(region, name, ...)                                                                     \
    POST(EVT_KUBE_APP, kube_app, .ref = {region, KUBE_APPLICATION, "argocd", name}, __VA_ARGS__)
#define GONE(region, kind, namespace, name)                                                        \
    POST(EVT_KUBE_GONE, kube_gone, .ref = {region, kind, namespace, name})

static struct plan_request request;
static struct plan *plan;
static struct guard_report report;
static struct kube_facts probes;

static inline void workload(const char *region, const char *name, int64_t replicas,
                            const char *image)
{
    POST(EVT_KUBE_WORKLOAD, kube_workload, .ref = {region, KUBE_DEPLOYMENT, "shop", name},
         .replicas = replicas, .ready = replicas, .images = image, .application = "shop");
}

static inline void backup(const char *region, const char *name, const char *phase, int64_t age_ns)
{
    POST(EVT_KUBE_BACKUP, kube_backup, .ref = {region, KUBE_BACKUP, "velero", name}, .phase = phase,
         .location = "s3", .started_at_ns = world.at_ns - age_ns,
         .completed_at_ns = world.at_ns - age_ns);
}

static inline void api_is(const char *region, enum kube_api_state state)
{
    POST(EVT_KUBE_API, kube_api, .region = region, .state = state,
         .detail = state == KUBE_API_OK ? NULL : "connection refused");
}

static inline void fill_cluster(const char *region, int64_t api_replicas)
{
    api_is(region, KUBE_API_OK);
    POST(EVT_KUBE_NODE, kube_node, .ref = {region, KUBE_NODE, NULL, "n1"}, .is_ready = true);
    workload(region, "api", api_replicas, "api:1");
    workload(region, "web", 2, "web:1");
    APP(region, "shop", .is_automated = true);
    POST(EVT_KUBE_SECRET, kube_secret, .ref = {region, KUBE_EXTERNAL_SECRET, "shop", "db"},
         .is_ready = true, .refreshed_at_ns = world.at_ns);
    backup(region, "nightly", "Completed", 3 * HOUR_NS);
    POST(EVT_KUBE_LOCATION, kube_location, .ref = {region, KUBE_BACKUP_LOCATION, "velero", "s3"},
         .phase = "Available");
    for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
        POST(EVT_KUBE_LIST, kube_list, .region = region, .kind = kind, .state = KUBE_LIST_OK);
    }
}

/* The clusters, of which nothing is known yet. */
static inline void configure_clusters(void)
{
    POST(EVT_KUBE_CONFIG, kube_config, .interval_ns = 10 * NS_PER_S, .timeout_ns = 5 * NS_PER_S,
         .namespaces = "shop pay", .velero_namespace = "velero",
         .velero_objective_ns = 25 * HOUR_NS, .argocd_namespace = "argocd");
    POST(EVT_KUBE_CLUSTER, kube_cluster, .region = "rg1", .context = "east");
    POST(EVT_KUBE_CLUSTER, kube_cluster, .region = "rg2", .context = "west");
    request =
        (struct plan_request){.kube = {.steps = KUBE_DO_FREEZE | KUBE_DO_SECRETS | KUBE_DO_SCALE,
                                       .ready_timeout_ns = 90 * NS_PER_S,
                                       .operable = {"rg1", "rg2"},
                                       .operable_count = 2}};
    memset(&probes, 0, sizeof(probes));
}

static inline void add_clusters(void)
{
    configure_clusters();
    fill_cluster("rg1", 3);
    fill_cluster("rg2", 1);
}

static inline int begin_shop(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    add_clusters();
    return 0;
}

static inline int end_shop(void **state)
{
    guard_report_end(&report);
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

static inline void kill_primary(void)
{
    plan_world_kill(true);
    api_is("rg1", KUBE_API_UNREACHABLE);
}

static inline void make(enum plan_verb verb)
{
    guard_report_end(&report);
    plan_destroy(plan);
    request.verb = verb;
    dns_facts.is_dry = true;
    dns_facts.kube = probes.count > 0 ? &probes : NULL;
    plan = plan_make(world.model, &dns_facts, &request, alloc_heap());
    assert_non_null(plan);
    assert_false(plan->has_failed);
    guard_evaluate(world.model, &dns_facts, plan, GUARD_ALL, alloc_heap(), &report);
}

static inline struct kube_probe *add_probe(const char *id, enum tri is_allowed,
                                           enum tri is_accepted, const char *text)
{
    struct kube_probe *probe = &probes.probes[probes.count++];
    *probe = (struct kube_probe){.is_allowed = is_allowed, .is_accepted = is_accepted};
    text_copy(probe->id, sizeof(probe->id), id);
    text_copy(probe->text, sizeof(probe->text), text);
    return probe;
}

static inline void assert_has(const char *text, const char *part)
{
    if (text == NULL || strstr(text, part) == NULL) {
        fail_msg("\"%s\" is not in: %s", part, text != NULL ? text : "(null)");
    }
}

static inline void assert_result(const char *id, const char *result, const char *part)
{
    assert_null(plan->lack);
    for (uint32_t i = 0; i < report.count; i++) {
        const struct guard_finding *row = &report.rows[i];
        if (strcmp(row->id, id) == 0 && text_equal(guard_result_name(row), result) &&
            strstr(row->text, part) != NULL) {
            return;
        }
    }
    for (uint32_t i = 0; i < report.count; i++) {
        if (strcmp(report.rows[i].id, id) == 0) {
            print_error("%s: %s\n", guard_result_name(&report.rows[i]), report.rows[i].text);
        }
    }
    fail_msg("%s has no %s with \"%s\"", id, result, part);
}

/* The ids, with "streams" for each stretch of steps about NATS. */
static inline const char *outline(void)
{
    static char text[2048];
    struct strbuf out;
    bool was_nats = false;
    assert_null(plan->lack);
    strbuf_init(&out, alloc_heap());
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        bool is_nats = !step_kind_has(step->kind, STEP_IN_KUBERNETES | STEP_CHANGES_DNS);
        if (!is_nats || !was_nats) {
            strbuf_printf(&out, "%s%s", i > 0 ? " " : "", is_nats ? "streams" : step->id);
        }
        was_nats = is_nats;
        assert_int_equal(step->undo == NULL, step_kind_has(step->kind, STEP_IRREVERSIBLE));
    }
    text_copy(text, sizeof(text), out.text);
    strbuf_destroy(&out);
    return text;
}

static inline struct kube_step decoded(const char *id)
{
    struct kube_step step;
    assert_true(kube_step_read(plan_world_step(plan, id), &step));
    return step;
}

#define IN_SHOP(test) cmocka_unit_test_setup_teardown(test, begin_shop, end_shop)

#endif
