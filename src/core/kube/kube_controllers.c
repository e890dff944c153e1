/*
 * kube_controllers.c - controllers in a cluster that would undo a step of a failover.
 *
 * They are found by their custom resources, and by the image of a running Deployment in a watched namespace.
 */
#include <string.h>

#include "farshore/base/array.h"
#include "kube_impl.h"

static const char *const undoes[] = {
    [KUBE_CONTROLLER_ARGOCD] = "a scale",
    [KUBE_CONTROLLER_EXTERNAL_DNS] = "a DNS flip",
    [KUBE_CONTROLLER_NACK] = "a fence or promotion",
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

static bool read_workload(const struct evt_kube_workload *workload,
                          struct kube_controller_view *out)
{
    bool is_dns = has_image(workload->images, "external-dns");
    out->controller = is_dns ? KUBE_CONTROLLER_EXTERNAL_DNS : KUBE_CONTROLLER_NACK;
    return workload->replicas > 0 &&
           (is_dns || has_image(workload->images, "jetstream-controller"));
}

/* False if the object would undo nothing. */
static bool read_object(const struct kube_ref *ref, struct kube_controller_view *out)
{
    *out = (struct kube_controller_view){.ref = ref};
    if (kube_store_of(ref->kind) == KUBE_WORKLOADS) {
        return read_workload((const struct evt_kube_workload *)ref, out);
    }
    if (ref->kind == KUBE_APPLICATION) {
        const struct evt_kube_app *app = (const struct evt_kube_app *)ref;
        out->controller = KUBE_CONTROLLER_ARGOCD;
        out->targets = app->target_namespace;
        return kube_undoes_scale(app);
    }
    const struct evt_kube_managed *managed = (const struct evt_kube_managed *)ref;
    out->controller =
        ref->kind == KUBE_NACK_STREAM ? KUBE_CONTROLLER_NACK : KUBE_CONTROLLER_EXTERNAL_DNS;
    out->targets = managed->targets;
    return !managed->is_passive;
}

bool view_kube_next_controller(const struct model *model, size_t region, size_t *cursor,
                               struct kube_controller_view *out)
{
    static const enum kube_store stores[] = {KUBE_APPS, KUBE_MANAGED, KUBE_WORKLOADS};
    const struct kube_cluster_row *cluster = kube_cluster_of(model, region);
    size_t before = 0; /* the cursor runs through the stores, one after the other */
    for (size_t i = 0; cluster != NULL && i < ARRAY_COUNT(stores); i++) {
        const struct kube_ref *ref = NULL;
        while ((ref = kube_object_at(cluster, stores[i], *cursor - before)) != NULL) {
            ++*cursor;
            bool is_watched =
                stores[i] != KUBE_APPS || kube_is_selected(model, (const struct evt_kube_app *)ref);
            if (is_watched && read_object(ref, out)) {
                out->undoes = undoes[out->controller];
                return true;
            }
        }
        before += cluster->stores[stores[i]].count;
    }
    return false;
}
