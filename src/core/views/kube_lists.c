/*
 * kube_lists.c - a cluster's role, its lists with their age and trust, and its objects.
 */
#include "farshore/core/health/view_moved.h"
#include "farshore/core/util/wide.h"
#include "kube_impl.h"

const struct evt_kube_config *view_kube_config(const struct model *model)
{
    return model->kube.cluster_count > 0 ? model->kube.config : NULL;
}

/* Until the mirrors are reversed, only the promoted streams show that the writes have left. */
static bool has_lost_writes(const struct model *model, uint32_t index)
{
    const struct region_row *region = &model->regions[index];
    bool is_alive = region->verdict == VERDICT_OK || region->verdict == VERDICT_DEGRADED;
    return view_has_failed_over(model, index) && (!is_alive || region->writers == 0);
}

struct kube_pair view_kube_roles(const struct model *model)
{
    struct role_pair roles = model_roles(model);
    if (roles.primary == ROW_NONE) {
        roles = (struct role_pair){model_region_of_role(model, ROLE_PRIMARY),
                                   model_region_of_role(model, ROLE_STANDBY)};
    } else if (roles.standby != ROW_NONE && has_lost_writes(model, roles.primary)) {
        roles = (struct role_pair){roles.standby, roles.primary};
    }
    return (struct kube_pair){roles.primary != ROW_NONE ? roles.primary : KUBE_NO_REGION,
                              roles.standby != ROW_NONE ? roles.standby : KUBE_NO_REGION};
}

bool kube_has_taken_over(const struct model *model, struct kube_pair pair)
{
    return pair.primary < model->region_count && model->regions[pair.primary].role == ROLE_STANDBY;
}

bool view_kube_is_configured_primary(const struct model *model, size_t region)
{
    return region < model->region_count && model->regions[region].role == ROLE_PRIMARY;
}

const char *view_kube_region_name(const struct model *model, size_t region)
{
    return model->regions[region].name;
}

size_t view_kube_region(const struct model *model, const char *name)
{
    const struct kube_cluster_row *cluster = kube_cluster_of(model, model_find_region(model, name));
    return cluster != NULL ? cluster->region : KUBE_NO_REGION;
}

bool view_kube_is_polled(const struct model *model)
{
    for (uint32_t i = 0; i < model->kube.cluster_count; i++) {
        const struct kube_cluster_row *cluster = &model->kube.clusters[i];
        if (cluster->api == KUBE_API_UNKNOWN) {
            return false;
        }
        for (unsigned kind = 0; kind < KUBE_KINDS; kind++) {
            const struct kube_list_row *list = kube_list_of(cluster, (enum kube_kind)kind);
            if (list == NULL || list->state == KUBE_LIST_UNKNOWN) {
                return false;
            }
        }
    }
    return true;
}

bool kube_is_listed(const struct kube_cluster_row *cluster, enum kube_kind kind)
{
    const struct kube_list_row *list = kube_list_of(cluster, kind);
    return list != NULL && list->complete_mono_ns != NEVER;
}

struct kube_list_view view_kube_list(const struct model *model, size_t region, enum kube_kind kind)
{
    struct kube_list_view out = {.trust = TRUST_UNKNOWN, .age_ns = -1};
    const struct kube_list_row *list = kube_list_of(kube_cluster_of(model, region), kind);
    if (list == NULL) {
        return out;
    }
    out.state = list->state;
    out.detail = list->detail;
    out.skipped = wide_add(list->skipped, list->dropped);
    if (list->complete_mono_ns != NEVER) {
        bool is_complete = list->state == KUBE_LIST_OK || list->state == KUBE_LIST_NOT_INSTALLED;
        out.age_ns = wide_count(model->mono_ns - list->complete_mono_ns);
        out.trust = list->is_inherited                                  ? TRUST_LAST_KNOWN
                    : is_complete && out.age_ns <= kube_fresh_ns(model) ? TRUST_OK
                                                                        : TRUST_STALE;
    }
    return out;
}

const struct kube_ref *view_kube_next(const struct model *model, size_t region, enum kube_kind kind,
                                      size_t *cursor)
{
    const struct kube_cluster_row *cluster = kube_cluster_of(model, region);
    const struct kube_ref *ref = NULL;
    while ((ref = kube_object_at(cluster, kube_store_of(kind), *cursor)) != NULL) {
        ++*cursor;
        if (ref->kind == kind) {
            break;
        }
    }
    return ref;
}

const struct kube_ref *view_kube_find(const struct model *model, size_t region, enum kube_kind kind,
                                      const char *namespace, const char *name)
{
    uint32_t at = 0;
    return kube_search(kube_cluster_of(model, region),
                       &(struct kube_ref){.kind = kind, .namespace = namespace, .name = name}, &at);
}

bool kube_is_workload(enum kube_kind kind)
{
    return kube_store_of(kind) == KUBE_WORKLOADS;
}

bool kube_is_flux(enum kube_kind kind)
{
    return kind == KUBE_KUSTOMIZATION || kind == KUBE_HELM_RELEASE;
}

bool kube_is_autoscaler(enum kube_kind kind)
{
    return kind == KUBE_HPA || kind == KUBE_SCALED_OBJECT;
}

bool kube_is_nack_object(enum kube_kind kind)
{
    return kind == KUBE_NACK_STREAM || kind == KUBE_NACK_CONSUMER || kind == KUBE_NACK_KEY_VALUE ||
           kind == KUBE_NACK_OBJECT_STORE;
}
