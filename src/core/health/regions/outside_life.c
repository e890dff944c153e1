/*
 * outside_life.c - a healthy API, or Ready pods of a StatefulSet that runs nats-server.
 *
 * See:   outside_life.h; tests/unit/core/health/regions/test_outside_life.c
 */
#include "outside_life.h"

#include <string.h>

#include "witness_impl.h"

static bool has_healthy_api(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->probe_count; i++) {
        const struct probe_row *probe = &model->probes[i];
        if (probe->region == region &&
            witness_is_within(model, witness_since_refill(model, probe->life_mono_ns),
                              witness_probe_fresh_ns(probe))) {
            return true;
        }
    }
    return false;
}

/* By the last part of its repository, as in "docker.io/library/nats:2.15.3-alpine". */
static bool runs_nats(const char *images)
{
    char image[KUBE_WORD_BYTES];
    while (kube_next_word(&images, image)) {
        char *slash = strrchr(image, '/');
        char *name = slash != NULL ? slash + 1 : image;
        name[strcspn(name, ":@")] = '\0';
        if (kube_is_among(name, "nats nats-server")) {
            return true;
        }
    }
    return false;
}

static bool has_ready_pods(const struct model *model, uint32_t region)
{
    const struct kube_cluster_row *cluster = kube_cluster_of(model, region);
    const struct kube_list_row *list =
        cluster != NULL ? kube_list_of(cluster, KUBE_STATEFULSET) : NULL;
    if (list == NULL || cluster->api != KUBE_API_OK ||
        !witness_is_within(model, list->complete_mono_ns, kube_fresh_ns(model))) {
        return false;
    }
    const struct kube_ref *ref = NULL;
    for (size_t i = 0; (ref = kube_object_at(cluster, KUBE_WORKLOADS, i)) != NULL; i++) {
        const struct evt_kube_workload *workload = (const struct evt_kube_workload *)ref;
        if (ref->kind == KUBE_STATEFULSET && workload->ready > 0 && runs_nats(workload->images)) {
            return true;
        }
    }
    return false;
}

const char *outside_life_of(const struct model *model, const struct region_row *row)
{
    uint32_t region = (uint32_t)(row - model->regions);
    return has_healthy_api(model, region)  ? "its API is healthy"
           : has_ready_pods(model, region) ? "its NATS pods are Ready"
                                           : NULL;
}
