/*
 * live_run_kube.c - load the operator's Kubernetes contexts for a run that is confirmed.
 *
 * Rules: only the regions that have steps get a client. A context that cannot be loaded, or is of another
 *        cluster, fails those steps, and does not keep the streams from moving.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/config/config_kube.h"
#include "farshore/connect/kube_connect.h"
#include "farshore/failover/fence_watchdog.h"
#include "farshore/failover/kube_watchdog.h"
#include "live_run_impl.h"

#define SAME_CLUSTER_NS (2 * NS_PER_S) /* short, because this check delays the stream steps */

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

static void open_cluster(const struct config *config, const struct plan *plan,
                         struct run_cluster *cluster)
{
    struct kube_evidence evidence = {0};
    struct err err = {0};
    if (kube_connect(&cluster->client, config, cluster->region, KUBE_IDENTITY_OPERATOR,
                     &cluster->error) != ST_OK) {
        return;
    }
    for (uint32_t i = 0; i < plan->step_count; i++) {
        kube_evidence_add(&evidence, &plan->steps[i], cluster->region);
    }
    if (kube_check_same(config, cluster->region, cluster->client, &evidence,
                        clock_mono_ns() + SAME_CLUSTER_NS, &err) == ST_REFUSED) {
        kube_close(cluster->client);
        cluster->client = NULL;
        cluster->error = err;
    }
}

enum fs_status live_run_open_clusters(struct live_run *live, struct err *err)
{
    const struct config *config = live->order.config;
    const struct config_kube_cluster *row = NULL;
    struct run_kubernetes *out = &live->kubernetes;
    *out = (struct run_kubernetes){
        .clusters = calloc(config->kubernetes.clusters.count + 1, sizeof(*out->clusters)),
        .run = live->run,
        .timeout_ns = config->kubernetes.timeout_ns,
        .is_left_out = live->order.options->without_kubernetes};
    if (out->clusters == NULL) {
        return err_no_memory(err);
    }
    for (size_t i = 0; !out->is_left_out && (row = config_kube_cluster_at(config, i)) != NULL;
         i++) {
        if (has_steps_in(&live->judged, row->region)) {
            struct run_cluster *cluster = &out->clusters[out->cluster_count++];
            cluster->region = row->region;
            open_cluster(config, &live->judged, cluster);
        }
    }
    return ST_OK;
}

void live_run_start_kube_watchdog(struct live_run *live, const char *journal_path)
{
    AUTO(journal_state_free_at) struct journal_state *logged = NULL;
    if (config_kube_is_used(live->order.config) &&
        journal_read(journal_path, &logged, NULL) == ST_OK &&
        kube_watchdog_is_needed(live->order.config, logged)) {
        char id[JOURNAL_RUN_BYTES + sizeof(KUBE_WATCHDOG_SUFFIX)], unused[ERR_TEXT_BYTES];
        size_t length = strlen(live->report.text);
        (void)snprintf(id, sizeof(id), "%s" KUBE_WATCHDOG_SUFFIX, live->run);
        bool has_started = fence_watchdog_start(live->order.config, id, unused, sizeof(unused)) > 0;
        (void)snprintf(live->report.text + length, sizeof(live->report.text) - length, "; %s%s%s",
                       has_started ? "the Kubernetes watchdog runs on this machine"
                                   : "NO KUBERNETES WATCHDOG: run `farshore keep ",
                       has_started ? "" : id, has_started ? "" : "`");
    }
}

void live_run_close_clusters(struct live_run *live)
{
    for (size_t i = 0; i < live->kubernetes.cluster_count; i++) {
        kube_close(live->kubernetes.clusters[i].client);
    }
    free(live->kubernetes.clusters);
    live->kubernetes = (struct run_kubernetes){0};
}
