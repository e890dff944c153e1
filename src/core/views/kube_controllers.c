/*
 * kube_controllers.c - controllers in a cluster that would undo a step of a failover.
 *
 * They are found by their custom resources, and by the image of a running Deployment in a watched namespace.
 */
#include <string.h>

#include "core/util/line.h"
#include "farshore/base/text.h"
#include "kube_impl.h"

static const char *const undoes[] = {
    [KUBE_CONTROLLER_ARGOCD] = "a scale",
    [KUBE_CONTROLLER_EXTERNAL_DNS] = "a DNS flip",
    [KUBE_CONTROLLER_NACK] = "a fence or promotion",
    [KUBE_CONTROLLER_FLUX] = "a scale",
    [KUBE_CONTROLLER_AUTOSCALER] = "a scale",
    [KUBE_CONTROLLER_UNKNOWN] = "a scale",
};

/* Is one of the images this one, from any registry and with any tag or digest? */
static bool has_image(const char *images, const char *name)
{
    const char *at = images;
    while (at != NULL && (at = strstr(at, name)) != NULL) {
        bool is_start = at == images || at[-1] == '/' || at[-1] == ' ';
        at += strlen(name);
        if (is_start && strcspn(at, ":@ ") == 0) {
            return true;
        }
    }
    return false;
}

const struct evt_kube_managed *view_kube_nack(const struct model *model, size_t region)
{
    char namespace[KUBE_WORD_BYTES];
    line_set(namespace, sizeof(namespace),
             model->kube.config->nack != NULL ? model->kube.config->nack : "");
    char *slash = strchr(namespace, '/');
    if (slash == NULL) {
        return NULL;
    }
    *slash = '\0';
    const struct kube_ref *found =
        view_kube_find(model, region, KUBE_NACK_DEPLOYMENT, namespace, slash + 1);
    return (const struct evt_kube_managed *)found;
}

const struct evt_kube_managed *view_kube_autoscaler(const struct model *model, size_t region,
                                                    const struct kube_ref *workload)
{
    const struct kube_cluster_row *cluster = kube_cluster_of(model, region);
    const struct kube_ref first = {.kind = KUBE_HPA, .namespace = workload->namespace};
    const struct kube_ref *ref = NULL;
    char target[KUBE_WORD_BYTES];
    uint32_t at = 0;
    line_set(target, sizeof(target), name_of(&names_kube_kind, workload->kind));
    line_add(target, sizeof(target), "/");
    line_add(target, sizeof(target), workload->name);
    (void)kube_search(cluster, &first, &at);
    while ((ref = kube_object_at(cluster, KUBE_MANAGED, at++)) != NULL &&
           text_equal(ref->namespace, workload->namespace)) {
        const struct evt_kube_managed *managed = (const struct evt_kube_managed *)ref;
        if (kube_is_autoscaler(ref->kind) && !managed->is_passive &&
            text_equal(managed->targets, target)) {
            return managed;
        }
    }
    return NULL;
}

/* Each of these returns false if the object would undo nothing. */

static bool read_workload(const struct model *model, size_t region,
                          const struct evt_kube_workload *workload,
                          struct kube_controller_view *out)
{
    bool is_dns = has_image(workload->images, "external-dns");
    if (is_dns || has_image(workload->images, "jetstream-controller")) {
        out->controller = is_dns ? KUBE_CONTROLLER_EXTERNAL_DNS : KUBE_CONTROLLER_NACK;
        return workload->replicas > 0;
    }
    bool is_unlisted =
        workload->deployer != NULL && view_kube_deployer(model, region, workload->deployer) == NULL;
    out->controller = KUBE_CONTROLLER_UNKNOWN;
    out->targets = is_unlisted ? workload->deployer : workload->controller;
    return out->targets != NULL;
}

static bool read_app(const struct model *model, size_t region, const struct evt_kube_app *app,
                     struct kube_controller_view *out)
{
    out->controller = kube_is_flux(app->ref.kind) ? KUBE_CONTROLLER_FLUX : KUBE_CONTROLLER_ARGOCD;
    out->targets = app->target_namespace;
    return app->ref.kind != KUBE_APPLICATION_SET && app->is_automated &&
           !(app->ignores_replicas && app->ignored == NULL) && view_kube_is_selected(model, app) &&
           kube_shown_in(model, app) == region;
}

static bool read_managed(const struct model *model, size_t region,
                         const struct evt_kube_managed *managed, struct kube_controller_view *out)
{
    out->targets = managed->targets;
    if (kube_is_nack_object(managed->ref.kind)) {
        const struct evt_kube_managed *nack = view_kube_nack(model, region);
        out->controller = KUBE_CONTROLLER_NACK;
        return nack == NULL || nack->least > 0;
    }
    out->controller = kube_is_autoscaler(managed->ref.kind) ? KUBE_CONTROLLER_AUTOSCALER
                                                            : KUBE_CONTROLLER_EXTERNAL_DNS;
    return !managed->is_passive && managed->ref.kind != KUBE_NACK_DEPLOYMENT;
}

/* The GitOps objects of all clusters, then the region's managed objects, then its workloads. */
static const struct kube_ref *object_at(const struct model *model,
                                        const struct kube_cluster_row *cluster, size_t at)
{
    size_t apps = 0, managed = cluster->stores[KUBE_MANAGED].count;
    for (uint32_t i = 0; i < model->kube.cluster_count; i++) {
        apps += model->kube.clusters[i].stores[KUBE_APPS].count;
    }
    return at < apps             ? (const struct kube_ref *)view_kube_next_gitops(model, &at)
           : at < apps + managed ? kube_object_at(cluster, KUBE_MANAGED, at - apps)
                                 : kube_object_at(cluster, KUBE_WORKLOADS, at - apps - managed);
}

bool view_kube_next_controller(const struct model *model, size_t region, size_t *cursor,
                               struct kube_controller_view *out)
{
    const struct kube_cluster_row *cluster = kube_cluster_of(model, region);
    const struct kube_ref *ref = NULL;
    while (cluster != NULL && (ref = object_at(model, cluster, *cursor)) != NULL) {
        const void *object = ref;
        enum kube_store store = kube_store_of(ref->kind);
        ++*cursor;
        *out = (struct kube_controller_view){.ref = ref};
        if (store == KUBE_APPS      ? read_app(model, region, object, out)
            : store == KUBE_MANAGED ? read_managed(model, region, object, out)
                                    : read_workload(model, region, object, out)) {
            out->undoes = undoes[out->controller];
            return true;
        }
    }
    return false;
}

struct kube_list_view view_kube_controller_list(const struct model *model, size_t region,
                                                enum kube_kind *kind)
{
    struct kube_list_view worst = {.trust = TRUST_OK, .age_ns = -1};
    int64_t age_ns = -1;
    for (enum kube_kind each = 0; each < KUBE_KINDS; each++) {
        enum kube_store store = kube_store_of(each);
        if (store != KUBE_APPS && store != KUBE_MANAGED && store != KUBE_WORKLOADS) {
            continue;
        }
        struct kube_list_view list = view_kube_list(model, region, each);
        age_ns = list.age_ns > age_ns ? list.age_ns : age_ns;
        if (list.trust > worst.trust) {
            worst = list;
            *kind = each;
        }
    }
    worst.age_ns = age_ns;
    return worst;
}
