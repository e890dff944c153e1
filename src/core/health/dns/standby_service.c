/*
 * standby_service.c - the evidence that a standby can serve clients.
 *
 * See:   standby_service.h; tests/unit/core/health/test_dns_home.c
 */
#include "standby_service.h"

#include "core/health/judge.h"
#include "core/health/regions/witness_impl.h"
#include "endpoint.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_kept.h"
#include "farshore/core/views/view_topology.h"

static enum tri takes_writes(const struct model *model, uint32_t region, uint32_t home)
{
    enum tri result = TRI_UNKNOWN;
    for (uint32_t i = 0; i < model->write_count; i++) {
        const struct write_row *row = &model->writes[i];
        if (!witness_counts_write(model, row, row->owner_region, region)) {
            continue;
        }
        if (row->result != WRITE_TAKEN || row->owner_region == region) {
            return TRI_NO;
        }
        result = row->owner_region == home ? TRI_YES : result;
    }
    return result;
}

static bool is_listed(const struct model *model, const struct kube_cluster_row *cluster,
                      enum kube_kind kind)
{
    const struct kube_list_row *list = kube_list_of(cluster, kind);
    return list != NULL && list->complete_mono_ns != NEVER &&
           model_age(model, list->complete_mono_ns) <= kube_fresh_ns(model);
}

static bool has_ready_copies(const struct model *model, const struct kube_cluster_row *cluster,
                             const struct kube_cluster_row *source)
{
    const struct kube_ref *ref = NULL;
    for (size_t i = 0; (ref = kube_object_at(source, KUBE_WORKLOADS, i)) != NULL; i++) {
        const struct evt_kube_replicas *entry =
            kube_find_replicas(model, ref->namespace, ref->name);
        int64_t planned =
            entry != NULL ? entry->count : ((const struct evt_kube_workload *)ref)->replicas;
        uint32_t at = 0;
        const struct evt_kube_workload *copy =
            (const struct evt_kube_workload *)kube_search(cluster, ref, &at);
        if ((copy != NULL ? copy->ready : 0) < planned) {
            return false;
        }
    }
    return true;
}

enum tri standby_has_workloads(const struct model *model, uint32_t region, uint32_t other)
{
    const struct kube_cluster_row *own = kube_cluster_of(model, region);
    const struct kube_cluster_row *source = kube_cluster_of(model, other);
    if (model->kube.config_count == 0 || model->kube.config->namespaces == NULL) {
        return TRI_YES;
    }
    if (!is_listed(model, own, KUBE_DEPLOYMENT) || !is_listed(model, own, KUBE_STATEFULSET)) {
        return TRI_UNKNOWN;
    }
    if (!has_ready_copies(model, own, source)) {
        return TRI_NO;
    }
    return is_listed(model, source, KUBE_DEPLOYMENT) && is_listed(model, source, KUBE_STATEFULSET)
               ? TRI_YES
               : TRI_UNKNOWN;
}

/* A stream's leader accepts write probes for some seconds after it has lost its quorum. */
bool standby_is_up(const struct model *model, uint32_t region)
{
    enum verdict verdict = model->regions[region].verdict;
    const struct replies servers = witness_replies(model, region, false);
    return verdict == VERDICT_OK ||
           (verdict == VERDICT_DEGRADED && servers.up > 0 && !witness_is_minority(&servers));
}

enum tri standby_check(const struct model *model, uint32_t region)
{
    uint32_t home = dns_home(model);
    if (region >= model->region_count || home == ROW_NONE || home == region ||
        model_is_across_domains(model) || !standby_is_up(model, home) ||
        !standby_is_up(model, region) || model->regions[region].successors > 0) {
        return TRI_NO;
    }
    enum tri writes = takes_writes(model, region, home);
    /* The probes say more than replica counts, which the failing primary may no longer report. */
    enum tri workloads = endpoint_of(model, region).state == ENDPOINT_WORKS
                             ? TRI_YES
                             : standby_has_workloads(model, region, home);
    if (writes == TRI_NO || workloads == TRI_NO) {
        return TRI_NO;
    }
    return writes == TRI_YES ? workloads : TRI_UNKNOWN;
}

bool standby_serves_by_observer(const struct model *model, uint32_t region)
{
    const struct observer_row *observer = &model->observer;
    return observer->mono_ns != NEVER && model_age(model, observer->mono_ns) <= OBSERVER_OLD_NS &&
           text_equal(observer->serving_standby, model->regions[region].name);
}

bool standby_serves(const struct model *model, uint32_t region)
{
    enum tri own = standby_check(model, region);
    return own == TRI_UNKNOWN ? standby_serves_by_observer(model, region) : own == TRI_YES;
}
