/*
 * kube_unmatched.c - namespaces, workloads and Applications that are configured but exist in no cluster.
 *
 * See: tests/unit/core/views/test_kube_view.c
 */
#include "core/util/line.h"
#include "kube_impl.h"

static bool is_listed_everywhere(const struct model *model, enum kube_kind kind)
{
    for (uint32_t i = 0; i < model->kube.cluster_count; i++) {
        if (!kube_is_listed(&model->kube.clusters[i], kind)) {
            return false;
        }
    }
    return true;
}

/* Has any cluster this object, of any kind in the same store? Without a name: any in the namespace. */
static bool exists(const struct model *model, enum kube_kind kind, const char *namespace,
                   const char *name)
{
    const struct kube_ref wanted = {.kind = kind, .namespace = namespace, .name = name};
    for (uint32_t i = 0; i < model->kube.cluster_count; i++) {
        uint32_t at = 0;
        (void)kube_search(&model->kube.clusters[i], &wanted, &at);
        const struct kube_ref *next =
            kube_object_at(&model->kube.clusters[i], kube_store_of(kind), at);
        if (next != NULL && text_equal(next->namespace, namespace) &&
            (name == NULL || text_equal(next->name, name))) {
            return true;
        }
    }
    return false;
}

static void note(struct kube_unmatched *out, const char *const *parts)
{
    if (out->count++ == 0) {
        for (; *parts != NULL; parts++) {
            line_add(out->first, sizeof(out->first), *parts);
        }
    }
}

#define UNMATCHED(out, ...)                                                                        \
    note((out), (const char *const[]){"neither region has ", __VA_ARGS__, NULL})

/* A namespace may be watched only for its secrets, gateways or controllers' objects. */
static bool is_namespace_used(const struct model *model, const char *namespace)
{
    return exists(model, KUBE_DEPLOYMENT, namespace, NULL) ||
           exists(model, KUBE_EXTERNAL_SECRET, namespace, NULL) ||
           exists(model, KUBE_GATEWAY, namespace, NULL) ||
           exists(model, KUBE_NACK_STREAM, namespace, NULL);
}

static bool has_nack(const struct model *model)
{
    for (uint32_t i = 0; i < model->kube.cluster_count; i++) {
        const struct evt_kube_managed *nack = view_kube_nack(model, model->kube.clusters[i].region);
        if (nack != NULL &&
            (nack->targets == NULL || strstr(nack->targets, "jetstream-controller") != NULL ||
             strstr(nack->targets, "nack") != NULL)) {
            return true;
        }
    }
    return false;
}

struct kube_unmatched kube_unmatched_workloads(const struct model *model)
{
    struct kube_unmatched out = {0};
    char name[KUBE_WORD_BYTES];
    if (!is_listed_everywhere(model, KUBE_DEPLOYMENT) ||
        !is_listed_everywhere(model, KUBE_STATEFULSET)) {
        return out;
    }
    for (const char *list = model->kube.config->namespaces; kube_next_word(&list, name);) {
        if (!is_namespace_used(model, name)) {
            UNMATCHED(&out, "a workload in the namespace ", name, " of `kubernetes.namespaces`");
        }
    }
    for (uint32_t i = 0; i < model->kube.replicas_count; i++) {
        const struct evt_kube_replicas *entry = &model->kube.replicas[i];
        if (!exists(model, KUBE_DEPLOYMENT, entry->namespace, entry->name)) {
            UNMATCHED(&out, "the workload ", entry->namespace, "/", entry->name,
                      " of `kubernetes.replicas`");
        }
    }
    if (model->kube.config->nack != NULL && is_listed_everywhere(model, KUBE_NACK_DEPLOYMENT) &&
        !has_nack(model)) {
        UNMATCHED(&out, "NACK's image in a Deployment ", model->kube.config->nack,
                  " of `kubernetes.nack`");
    }
    return out;
}

struct kube_unmatched kube_unmatched_apps(const struct model *model)
{
    const struct evt_kube_config *config = model->kube.config;
    struct kube_unmatched out = {0};
    char name[KUBE_WORD_BYTES];
    if (!is_listed_everywhere(model, KUBE_APPLICATION)) {
        return out;
    }
    for (const char *list = config->argocd_applications; kube_next_word(&list, name);) {
        if (!exists(model, KUBE_APPLICATION, config->argocd_namespace, name)) {
            UNMATCHED(&out, "the Application ", name, " of `kubernetes.argocd.applications`");
        }
    }
    return out;
}
