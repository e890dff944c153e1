/*
 * samples.c - the workloads of a lab's clusters.
 *
 * Rules: no image is ever pulled, because the nodes are simulated.
 * See:   docs/tasks/lab.md "Kubernetes"
 */
#include "samples.h"

#include <stdio.h>

#include "farshore/base/array.h"
#include "farshore/core/util/json_decode.h"

struct sample {
    const char *name;
    bool is_stateful;
    int replicas[LAB_KUBE_REGIONS];
};

static const struct sample samples[] = {
    {.name = "api", .replicas = {3, 1}},
    {.name = "web", .replicas = {2, 0}},
    {.name = "worker", .replicas = {4, 0}},
    {.name = "cache", .is_stateful = true, .replicas = {2, 0}},
};
#define SAMPLE_COUNT ARRAY_COUNT(samples)

void lab_kube_put_workloads(struct strbuf *out, int region)
{
    for (const struct sample *at = samples; at < samples + SAMPLE_COUNT; at++) {
        strbuf_printf(out,
                      "---\n"
                      "apiVersion: apps/v1\n"
                      "kind: %s\n"
                      "metadata: {namespace: " LAB_KUBE_NAMESPACE ", name: %s}\n"
                      "spec:\n"
                      "  replicas: %d\n"
                      "  selector: {matchLabels: {app: %s}}\n"
                      "  template:\n"
                      "    metadata: {labels: {app: %s}}\n"
                      "    spec: {containers: [{name: main, image: \"shop/%s:1.4.2\"}]}\n",
                      at->is_stateful ? "StatefulSet" : "Deployment", at->name,
                      at->replicas[region], at->name, at->name, at->name);
    }
}

enum fs_status lab_kube_create_samples(const struct lab_kube_site *site, struct err *err)
{
    TEXT_BUF(yaml);
    strbuf_put(&yaml,
               "apiVersion: v1\nkind: Namespace\nmetadata: {name: " LAB_KUBE_NAMESPACE "}\n");
    lab_kube_put_workloads(&yaml, site->region);
    TRY(strbuf_check(&yaml, err));
    return lab_kube_apply(site, yaml.text, err);
}

static bool is_ready(const struct lab_kube_site *site, const struct sample *sample, struct err *err)
{
    char path[128];

    (void)snprintf(path, sizeof(path), "/apis/apps/v1/namespaces/" LAB_KUBE_NAMESPACE "/%s/%s",
                   sample->is_stateful ? "statefulsets" : "deployments", sample->name);
    TEXT_BUF(body);
    enum fs_status status = lab_kube_request(site, KUBE_GET, path, NULL, &body, err);
    struct json_span workload = json_span_buf(&body);
    if (status == ST_OK &&
        (!json_has(workload, "status.observedGeneration") ||
         json_u64(workload, "status.readyReplicas") != json_u64(workload, "spec.replicas"))) {
        status = err_set(err, ST_AGAIN, "the workload " LAB_KUBE_NAMESPACE "/%s of %s is not ready",
                         sample->name, site->region_name);
    }
    return status == ST_OK;
}

bool lab_kube_samples_are_ready(const struct lab_kube_site *site, struct err *err)
{
    for (size_t i = 0; i < SAMPLE_COUNT; i++) {
        if (!is_ready(site, &samples[i], err)) {
            return false;
        }
    }
    return true;
}
