/*
 * config_kube.c - defaults, checks and look-ups of the `kubernetes` section.
 *
 * Rules: pure. Names are checked against Kubernetes' own rules, because they become parts of URLs.
 * See:   docs/tasks/kubernetes.md "Set-up"; tests/unit/config/test_config_kube.c
 */
#include "farshore/config/config_kube.h"

#include <string.h>

#include "config_walk.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/config/config_schema.h"
#include "farshore/core/events/events_kube.h"

#define ERROR(place, ...) config_problem_add(problems, CONFIG_ERROR, place, __VA_ARGS__)
#define WARNING(place, ...) config_problem_add(problems, CONFIG_WARNING, place, __VA_ARGS__)

bool config_kube_is_used(const struct config *config)
{
    return config->kubernetes.clusters.count > 0;
}

const struct config_kube_cluster *config_kube_cluster(const struct config *config,
                                                      const char *region)
{
    const struct config_kube_cluster *clusters = config->kubernetes.clusters.rows;
    for (size_t i = 0; region != NULL && i < config->kubernetes.clusters.count; i++) {
        if (text_equal(clusters[i].region, region)) {
            return &clusters[i];
        }
    }
    const struct config_kube_cluster *hub = &config->kubernetes.argocd.hub;
    return hub->context != NULL && text_equal(region, KUBE_HUB) ? hub : NULL;
}

const struct config_kube_cluster *config_kube_cluster_at(const struct config *config, size_t at)
{
    const struct config_list *list = &config->kubernetes.clusters;
    const struct config_kube_cluster *hub = &config->kubernetes.argocd.hub;
    return at < list->count ? (const struct config_kube_cluster *)list->rows + at
           : at == list->count && hub->context != NULL ? hub
                                                       : NULL;
}

void config_kube_nack_namespace(const struct config *config, char out[CONFIG_NAMESPACE_BYTES])
{
    text_copy(out, CONFIG_NAMESPACE_BYTES,
              config->kubernetes.nack != NULL ? config->kubernetes.nack : "");
    out[strcspn(out, "/")] = '\0';
}

const char *config_kube_kubeconfig(const struct config *config,
                                   const struct config_kube_cluster *cluster)
{
    return cluster->kubeconfig != NULL ? cluster->kubeconfig : config->kubernetes.kubeconfig;
}

/* The index of the first entry that equals text; list->count if there is none. */
static size_t find_text(const struct config_list *list, const char *text, size_t length)
{
    const char *const *rows = list->rows;
    size_t index = 0;
    while (index < list->count &&
           (strncmp(rows[index], text, length) != 0 || rows[index][length] != '\0')) {
        index++;
    }
    return index;
}

bool config_kube_has_step(const struct config *config, const char *step)
{
    const struct config_list *steps = &config->kubernetes.steps;
    return find_text(steps, step, strlen(step)) < steps->count;
}

int64_t config_kube_replicas(const struct config *config, const char *namespace, const char *name)
{
    const struct config_kube_replicas *rows = config->kubernetes.replicas.rows;
    size_t length = strlen(namespace);
    for (size_t i = 0; i < config->kubernetes.replicas.count; i++) {
        const char *workload = rows[i].workload;
        if (strncmp(workload, namespace, length) == 0 && workload[length] == '/' &&
            strcmp(workload + length + 1, name) == 0) {
            return rows[i].count;
        }
    }
    return -1;
}

enum fs_status config_fill_kube(struct config *config)
{
    static const char *const default_steps[] = {"freeze", "scale", "secrets"};
    struct config_kubernetes *kube = &config->kubernetes;
    if (!config_kube_is_used(config)) {
        return ST_OK;
    }
    kube->interval_ns = kube->interval_ns != 0 ? kube->interval_ns : 10 * NS_PER_S;
    kube->timeout_ns = kube->timeout_ns != 0 ? kube->timeout_ns : 5 * NS_PER_S;
    if (kube->ready_timeout_ns == 0) {
        kube->ready_timeout_ns = 5 * NS_PER_MINUTE;
    }
    if (kube->autoscaler_hold_ns == 0) {
        kube->autoscaler_hold_ns = 5 * NS_PER_MINUTE;
    }
    kube->argocd.hub.region = KUBE_HUB;
    kube->argocd.hub.place = kube->argocd.place;
    if (kube->velero.objective_ns == 0) {
        kube->velero.objective_ns = 25 * 60 * NS_PER_MINUTE;
    }
    kube->velero.namespace = kube->velero.namespace != NULL ? kube->velero.namespace : "velero";
    kube->argocd.namespace = kube->argocd.namespace != NULL ? kube->argocd.namespace : "argocd";
    if (kube->steps_place.line == 0) {
        kube->steps.rows = config_alloc(config, sizeof(default_steps));
        if (kube->steps.rows == NULL) {
            return ST_NO_MEMORY;
        }
        memcpy(kube->steps.rows, default_steps, sizeof(default_steps));
        kube->steps.count = ARRAY_COUNT(default_steps);
    }
    return ST_OK;
}

static bool has_region(const struct config *config, const char *name)
{
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < config->regions.count; i++) {
        if (text_equal(regions[i].name, name)) {
            return true;
        }
    }
    return false;
}

static void check_cluster(const struct config *config, const struct config_kube_cluster *cluster,
                          struct config_problems *problems)
{
    const struct config_kube_cluster *clusters = config->kubernetes.clusters.rows;
    const char *region = config_shown(config, cluster->region);
    if (!has_region(config, cluster->region)) {
        ERROR(cluster->place, "kubernetes.clusters: no region is named \"%s\"", region);
    } else if (config_kube_cluster(config, cluster->region) != cluster) {
        ERROR(cluster->place, "kubernetes.clusters: region %s has two clusters; it may have one",
              region);
        return;
    }
    for (const struct config_kube_cluster *other = clusters; other < cluster; other++) {
        bool is_same = (cluster->context != NULL && text_equal(other->context, cluster->context)) ||
                       (cluster->operate_context != NULL &&
                        text_equal(other->operate_context, cluster->operate_context));
        if (is_same && other->region != NULL &&
            text_equal(config_kube_kubeconfig(config, other),
                       config_kube_kubeconfig(config, cluster))) {
            ERROR(cluster->place,
                  "kubernetes.clusters: regions %s and %s have the same context; each region needs "
                  "its own cluster",
                  config_shown(config, other->region), region);
        }
    }
}

static void check_replicas(const struct config *config, struct config_problems *problems)
{
    const struct config_kubernetes *kube = &config->kubernetes;
    const struct config_kube_replicas *rows = kube->replicas.rows;
    for (size_t i = 0; i < kube->replicas.count; i++) {
        const char *workload = rows[i].workload;
        if (workload == NULL) {
            continue;
        }
        if (find_text(&kube->namespaces, workload, strcspn(workload, "/")) ==
            kube->namespaces.count) {
            ERROR(rows[i].place,
                  "kubernetes.replicas: the namespace of %.100s is not in kubernetes.namespaces; "
                  "add it there",
                  config_shown(config, workload));
        }
        for (size_t k = 0; k < i; k++) {
            if (text_equal(rows[k].workload, workload)) {
                ERROR(rows[i].place, "kubernetes.replicas: %.100s is listed twice",
                      config_shown(config, workload));
            }
        }
    }
}

static void check_argocd(const struct config *config, struct config_problems *problems)
{
    const struct config_argocd *argocd = &config->kubernetes.argocd;
    const struct config_argocd_destination *rows = argocd->destinations.rows;
    if (argocd->hub.context == NULL &&
        (argocd->hub.operate_context != NULL || argocd->hub.kubeconfig != NULL)) {
        ERROR(argocd->place, "kubernetes.argocd: operate_context and kubeconfig need \"context\"; "
                             "leave all three out if Argo CD runs in a region's cluster");
    }
    if (argocd->hub.context != NULL && has_region(config, KUBE_HUB)) {
        ERROR(config->kubernetes.place,
              "kubernetes: a region cannot be named " KUBE_HUB ", the name of Argo CD's cluster");
    }
    for (size_t i = 0; i < argocd->destinations.count; i++) {
        if (rows[i].region != NULL && !has_region(config, rows[i].region)) {
            ERROR(rows[i].place, "kubernetes.argocd.destinations: no region is named \"%s\"",
                  config_shown(config, rows[i].region));
        }
        if (has_region(config, rows[i].region) &&
            config_kube_cluster(config, rows[i].region) == NULL) {
            ERROR(rows[i].place,
                  "kubernetes.argocd.destinations: region %s has no entry in kubernetes.clusters",
                  config_shown(config, rows[i].region));
        }
        for (size_t k = 0; k < i && rows[i].cluster != NULL; k++) {
            if (text_equal(rows[k].cluster, rows[i].cluster)) {
                ERROR(rows[i].place,
                      "kubernetes.argocd.destinations: this cluster is listed twice");
            }
        }
        if (rows[i].cluster != NULL && strchr(rows[i].cluster, ' ') != NULL) {
            ERROR(rows[i].place, "kubernetes.argocd.destinations: a cluster's name or URL cannot "
                                 "contain a blank");
        }
    }
}

static void check_unique(const struct config *config, const struct config_list *list,
                         const char *key, struct config_place place,
                         struct config_problems *problems)
{
    const char *const *rows = list->rows;
    for (size_t i = 0; i < list->count; i++) {
        if (find_text(list, rows[i], strlen(rows[i])) < i) {
            ERROR(place, "kubernetes.%s: %.100s is listed twice", key,
                  config_shown(config, rows[i]));
        }
    }
}

void config_check_kube(const struct config *config, struct config_problems *problems)
{
    const struct config_kubernetes *kube = &config->kubernetes;
    const struct config_kube_cluster *clusters = kube->clusters.rows;
    if (!config_kube_is_used(config)) {
        if (kube->place.line != 0 && kube->clusters_place.line == 0) {
            WARNING(
                kube->place,
                "\"kubernetes\" has no \"clusters\", so farshore neither validates nor uses it");
        }
        return;
    }
    for (size_t i = 0; i < kube->clusters.count; i++) {
        if (clusters[i].region != NULL) {
            check_cluster(config, &clusters[i], problems);
        }
    }
    check_replicas(config, problems);
    check_argocd(config, problems);
    check_unique(config, &kube->namespaces, "namespaces", kube->namespaces_place, problems);
    check_unique(config, &kube->steps, "steps", kube->steps_place, problems);
    check_unique(config, &kube->argocd.applications, "argocd.applications", kube->argocd.place,
                 problems);
    if (kube->namespaces.count == 0 && problems->errors == 0) {
        WARNING(kube->place, "kubernetes.namespaces is empty, so no workload is watched or scaled: "
                             "list the namespaces of your applications");
    }
}
