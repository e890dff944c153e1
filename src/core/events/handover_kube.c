/*
 * handover_kube.c - the workloads of each cluster, for a process that starts after that cluster died.
 *
 * A failover scales the standby to the primary's replica counts. Both clusters are handed over, because the
 * roles swap as soon as the streams are promoted, and the scale may still be outstanding then.
 *
 * The lists come first, because a reader fetches the first part of a value first and the rest in any order.
 */
#include "handover_kube.h"

#include "core/views/kube_impl.h"

static void put_list(const struct model *model, uint32_t region, enum kube_kind kind,
                     const struct event_sink *out)
{
    const struct kube_list_view list = view_kube_list(model, region, kind);
    const struct event event = {.type = EVT_KUBE_LIST,
                                .at_ns = model->at_ns,
                                .u.kube_list = {.region = model->regions[region].name,
                                                .kind = kind,
                                                .state = KUBE_LIST_OK,
                                                .skipped = list.skipped,
                                                .is_inherited = true,
                                                .age_ns = list.age_ns}};
    if (list.trust != TRUST_UNKNOWN && list.state != KUBE_LIST_NOT_INSTALLED) {
        out->put(out->context, &event);
    }
}

void hand_over_workloads(const struct model *model, const struct event_sink *out)
{
    for (uint32_t i = 0; i < model->kube.cluster_count; i++) {
        put_list(model, model->kube.clusters[i].region, KUBE_DEPLOYMENT, out);
        put_list(model, model->kube.clusters[i].region, KUBE_STATEFULSET, out);
        put_list(model, model->kube.clusters[i].region, KUBE_ROLLOUT, out);
    }
    for (uint32_t i = 0; i < model->kube.cluster_count; i++) {
        const struct kube_cluster_row *cluster = &model->kube.clusters[i];
        const struct evt_kube_workload *rows = cluster->stores[KUBE_WORKLOADS].rows;
        for (uint32_t k = 0; k < cluster->stores[KUBE_WORKLOADS].count; k++) {
            struct event event = {
                .type = EVT_KUBE_WORKLOAD, .at_ns = model->at_ns, .u.kube_workload = rows[k]};
            event.u.kube_workload.is_inherited = true;
            if (kube_is_listed(cluster, rows[k].ref.kind)) {
                out->put(out->context, &event);
            }
        }
    }
}
