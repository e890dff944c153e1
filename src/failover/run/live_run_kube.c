/*
 * live_run_kube.c - load the operator's Kubernetes contexts for a run that is confirmed.
 *
 * Rules: only the regions that have steps get a client. A context that cannot be loaded fails those steps, and
 *        does not keep the streams from moving.
 */
#include <stdlib.h>

#include "connect/kube_connect.h"
#include "farshore/base/text.h"
#include "live_run_impl.h"

static bool has_steps_in(const struct plan *plan, const char *region)
{
    for (uint32_t i = 0; i < plan->step_count; i++) {
        if (step_kind_has(plan->steps[i].kind, STEP_IN_KUBERNETES) &&
            text_equal(plan->steps[i].region, region)) {
            return true;
        }
    }
    return false;
}

enum fs_status live_run_open_clusters(struct live_run *live, struct err *err)
{
    const struct config *config = live->order.config;
    const struct config_kube_cluster *rows = config->kubernetes.clusters.rows;
    struct run_kubernetes *out = &live->kubernetes;
    *out = (struct run_kubernetes){
        .clusters = calloc(config->kubernetes.clusters.count + 1, sizeof(*out->clusters)),
        .run = live->run,
        .timeout_ns = config->kubernetes.timeout_ns,
        .is_left_out = live->order.options->without_kubernetes};
    if (out->clusters == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    for (size_t i = 0; i < config->kubernetes.clusters.count && !out->is_left_out; i++) {
        if (has_steps_in(&live->judged, rows[i].region)) {
            struct run_cluster *cluster = &out->clusters[out->cluster_count++];
            cluster->region = rows[i].region;
            (void)kube_connect(&cluster->client, config, cluster->region, KUBE_IDENTITY_OPERATOR,
                               &cluster->error);
        }
    }
    return ST_OK;
}

void live_run_close_clusters(struct live_run *live)
{
    for (size_t i = 0; i < live->kubernetes.cluster_count; i++) {
        kube_close(live->kubernetes.clusters[i].client);
    }
    free(live->kubernetes.clusters);
    live->kubernetes = (struct run_kubernetes){0};
}
