/*
 * kube_gitops.c - which object of Argo CD or Flux deploys what, and to which region.
 *
 * One Argo CD often serves both clusters, so the cluster that lists an Application says nothing about
 * where it deploys. Its destination does, and so does the mark that it leaves on a workload.
 *
 * See: docs/tasks/kubernetes.md; tests/unit/core/views/test_kube_controllers.c
 */
#include "core/util/line.h"
#include "farshore/base/text.h"
#include "kube_impl.h"

const struct evt_kube_app *view_kube_next_gitops(const struct model *model, size_t *cursor)
{
    size_t at = (*cursor)++;
    for (uint32_t i = 0; i < model->kube.cluster_count; i++) {
        const struct kube_cluster_row *cluster = &model->kube.clusters[i];
        if (at < cluster->stores[KUBE_APPS].count) {
            return (const struct evt_kube_app *)kube_object_at(cluster, KUBE_APPS, at);
        }
        at -= cluster->stores[KUBE_APPS].count;
    }
    return NULL;
}

bool view_kube_is_selected(const struct model *model, const struct evt_kube_app *app)
{
    const char *names = model->kube.config->argocd_applications;
    return app->ref.kind != KUBE_APPLICATION || names == NULL || names[0] == '\0' ||
           kube_is_among(app->ref.name, names);
}

const char *view_kube_host(const struct model *model, const struct evt_kube_app *app)
{
    return model->kube.config->has_hub && !kube_is_flux(app->ref.kind) ? KUBE_HUB : app->ref.region;
}

static bool is_same_url(const char *one, const char *other)
{
    size_t length = one != NULL ? strlen(one) : 0, other_length = strlen(other);
    length -= length > 0 && one[length - 1] == '/' ? 1 : 0;
    other_length -= other_length > 0 && other[other_length - 1] == '/' ? 1 : 0;
    return length > 0 && length == other_length && memcmp(one, other, length) == 0;
}

size_t view_kube_destination(const struct model *model, const struct evt_kube_app *app)
{
    char entry[KUBE_WORD_BYTES];
    if (app->destination == NULL) {
        return view_kube_region(model, view_kube_host(model, app));
    }
    for (const char *list = model->kube.config->argocd_destinations;
         kube_next_word(&list, entry);) {
        size_t length = strcspn(entry, "=");
        if (entry[length] == '=' && is_same_url(entry + length + 1, app->destination)) {
            entry[length] = '\0';
            return view_kube_region(model, entry);
        }
    }
    size_t found = KUBE_NO_REGION, count = 0;
    for (uint32_t i = 0; i < model->kube.cluster_count; i++) {
        const struct kube_cluster_row *cluster = &model->kube.clusters[i];
        if (is_same_url(cluster->server, app->destination) ||
            text_equal(model->regions[cluster->region].name, app->destination)) {
            found = cluster->region;
            count++;
        }
    }
    return count == 1 ? found : KUBE_NO_REGION; /* behind a proxy, regions may share a URL */
}

size_t kube_shown_in(const struct model *model, const struct evt_kube_app *app)
{
    size_t region = view_kube_destination(model, app);
    return region != KUBE_NO_REGION ? region : view_kube_region(model, app->ref.region);
}

bool kube_parse_deployer(const char *deployer, const char *argocd_namespace,
                         char room[KUBE_DEPLOYER_BYTES], struct kube_ref *out)
{
    static const enum kube_kind kinds[] = {KUBE_APPLICATION, KUBE_APPLICATION_SET,
                                           KUBE_KUSTOMIZATION, KUBE_HELM_RELEASE, KUBE_KINDS};
    text_copy(room, KUBE_DEPLOYER_BYTES, deployer);
    char *name = strchr(room, '/');
    if (name == NULL) {
        return false;
    }
    *name++ = '\0';
    const enum kube_kind *kind = kinds;
    while (*kind != KUBE_KINDS && !text_equal(name_of(&names_kube_kind, *kind), room)) {
        kind++;
    }
    *out = (struct kube_ref){.kind = *kind, .namespace = argocd_namespace, .name = name};
    /* Argo CD writes NAMESPACE_NAME for an Application outside its own namespace. */
    size_t length = strcspn(name, "/_");
    if (name[length] != '\0') {
        name[length] = '\0';
        out->namespace = name;
        out->name = name + length + 1;
    }
    return *kind != KUBE_KINDS;
}

const struct evt_kube_app *view_kube_deployer(const struct model *model, size_t region,
                                              const char *deployer)
{
    char room[KUBE_DEPLOYER_BYTES];
    struct kube_ref ref;
    const struct evt_kube_app *unplaced = NULL;
    if (deployer == NULL ||
        !kube_parse_deployer(deployer, model->kube.config->argocd_namespace, room, &ref)) {
        return NULL;
    }
    for (uint32_t i = 0; i < model->kube.cluster_count; i++) {
        uint32_t at = 0;
        const struct evt_kube_app *app =
            (const struct evt_kube_app *)kube_search(&model->kube.clusters[i], &ref, &at);
        size_t destination = app != NULL ? view_kube_destination(model, app) : KUBE_NO_REGION;
        if (app != NULL && destination == region) {
            return app;
        }
        if (app != NULL && destination == KUBE_NO_REGION &&
            (unplaced == NULL || model->kube.clusters[i].region == region)) {
            unplaced = app;
        }
    }
    return unplaced;
}

const struct evt_kube_app *view_kube_workload_deployer(const struct model *model, size_t region,
                                                       const struct evt_kube_workload *workload)
{
    char text[KUBE_WORD_BYTES] = "Application/";
    if (workload->deployer != NULL || workload->application == NULL) {
        return view_kube_deployer(model, region, workload->deployer);
    }
    line_add(text, sizeof(text), workload->application);
    return view_kube_deployer(model, region, text);
}

const struct evt_kube_app *view_kube_owner(const struct model *model,
                                           const struct evt_kube_app *app)
{
    char room[KUBE_DEPLOYER_BYTES];
    struct kube_ref ref;
    if (app->owner == NULL ||
        !kube_parse_deployer(app->owner, model->kube.config->argocd_namespace, room, &ref) ||
        (model->kube.config->has_hub && kube_is_flux(ref.kind) != kube_is_flux(app->ref.kind))) {
        return NULL;
    }
    const struct kube_ref *owner = view_kube_find(model, view_kube_region(model, app->ref.region),
                                                  ref.kind, ref.namespace, ref.name);
    return (const struct evt_kube_app *)owner;
}

bool kube_sync_resets(const struct evt_kube_app *app, const struct evt_kube_workload *workload)
{
    char name[KUBE_WORD_BYTES];
    const char *const parts[] = {"/", workload->ref.namespace, "/", workload->ref.name, NULL};
    line_set(name, sizeof(name), name_of(&names_kube_kind, workload->ref.kind));
    for (const char *const *part = parts; *part != NULL; part++) {
        line_add(name, sizeof(name), *part);
    }
    bool is_ignored =
        app->ignores_replicas && (app->ignored == NULL || kube_fits_any(name, app->ignored));
    return !is_ignored && (app->rewrites || !workload->omits_replicas);
}
