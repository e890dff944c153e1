/*
 * kubelet.c - simulated nodes: registered, kept Ready, and with pods that start at once.
 *
 * Why:   a real kubelet needs root and a container runtime. The real controllers and the scheduler
 *        need only what a kubelet writes to the API server.
 * How:   a polling loop without state. Every round repairs what differs, so it also recovers after
 *        the node controller has marked nodes and pods as not ready.
 * See:   docs/tasks/lab.md "Kubernetes"
 */
#include "kubelet.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"

#define NODES 3
#define ROUND_NS (400 * NS_PER_MS)
#define HEARTBEAT_NS (5 * NS_PER_S)
#define NAME_BYTES 256
#define LEASES "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"

struct kubelet {
    const struct lab_kube_site *site;
    char nodes[NODES][LAB_NAME_BYTES + 8];
    char path[2 * NAME_BYTES + 64];
    struct strbuf body;
    struct err err; /* the first failure of this round */
};

/* Send and clear the body that the caller has built. */
static enum fs_status send_body(struct kubelet *kubelet, enum kube_method method, const char *path)
{
    struct err err = {.status = ST_OK};
    enum fs_status status =
        lab_kube_request(kubelet->site, method, path, kubelet->body.text, NULL, &err);

    if (status == ST_IO && kubelet->err.status == ST_OK) {
        kubelet->err = err;
    }
    strbuf_reset(&kubelet->body);
    return status;
}

static bool has_ready_condition(struct json_span object)
{
    for (struct json_list all = json_list(object, "status.conditions"); json_list_object(&all);) {
        if (json_is_text(all.item, "type", "Ready")) {
            return json_is_text(all.item, "status", "True");
        }
    }
    return false;
}

static void put_condition(struct json_out *out, const char *type, const char *reason)
{
    json_open(out, NULL, '{');
    json_text(out, "type", type);
    json_text(out, "status", "True");
    json_time(out, "lastTransitionTime", clock_wall_ns());
    json_text_if_any(out, "reason", reason);
    json_close(out, '}');
}

/* ---- nodes ---- */

/* Serves to create the node, and as the patch of its status. */
static void put_node(struct kubelet *kubelet, int node)
{
    struct json_out out = json_out_object(&kubelet->body);
    const char *name = kubelet->nodes[node];
    const char *region = kubelet->site->region_name;
    char zone[128];

    (void)snprintf(zone, sizeof(zone), "%s%c", region, 'a' + node);
    JSON_ADD(&out, JSON_NESTED("metadata", JSON_TEXT("name", name),
                               JSON_NESTED("labels", JSON_TEXT("kubernetes.io/hostname", name),
                                           JSON_TEXT("kubernetes.io/os", "linux"),
                                           JSON_TEXT("topology.kubernetes.io/region", region),
                                           JSON_TEXT("topology.kubernetes.io/zone", zone))));
    json_open(&out, "status", '{');
    json_raw(&out, "capacity", "{\"cpu\":\"64\",\"memory\":\"256Gi\",\"pods\":\"10000\"}");
    json_raw(&out, "nodeInfo", "{\"kubeletVersion\":\"simulated\"}");
    json_open(&out, "conditions", '[');
    put_condition(&out, "Ready", "KubeletReady");
    json_close(&out, ']');
    json_close(&out, '}');
    json_close(&out, '}');
}

static void put_lease(struct kubelet *kubelet, int node)
{
    const char *name = kubelet->nodes[node];
    char now[DURATION_TEXT_BYTES + 3];
    size_t length = time_print_iso(now, clock_wall_ns());

    /* A lease's time must have six decimals. */
    memcpy(now + length - 1, "000Z", sizeof("000Z"));
    JSON_PUT(&kubelet->body, JSON_NESTED("metadata", JSON_TEXT("name", name)),
             JSON_NESTED("spec", JSON_TEXT("holderIdentity", name),
                         JSON_INT("leaseDurationSeconds", 40), JSON_TEXT("renewTime", now)));
}

static void report_node(struct kubelet *kubelet, int node, struct json_span listed)
{
    const char *name = kubelet->nodes[node];
    struct json_span found = {NULL, 0};

    for (struct json_list all = json_list(listed, "items"); json_list_object(&all);) {
        found = json_is_text(all.item, "metadata.name", name) ? all.item : found;
    }
    if (found.text == NULL) {
        put_node(kubelet, node);
        (void)send_body(kubelet, KUBE_POST, "/api/v1/nodes");
    } else if (!has_ready_condition(found)) {
        put_node(kubelet, node);
        (void)snprintf(kubelet->path, sizeof(kubelet->path), "/api/v1/nodes/%s/status", name);
        (void)send_body(kubelet, KUBE_PATCH, kubelet->path);
    }
    put_lease(kubelet, node);
    (void)snprintf(kubelet->path, sizeof(kubelet->path), LEASES "/%s", name);
    if (send_body(kubelet, KUBE_PATCH, kubelet->path) == ST_NOT_FOUND) {
        put_lease(kubelet, node);
        (void)send_body(kubelet, KUBE_POST, LEASES);
    }
}

static void report_nodes(struct kubelet *kubelet, struct strbuf *listed)
{
    strbuf_reset(listed);
    (void)lab_kube_request(kubelet->site, KUBE_GET, "/api/v1/nodes", NULL, listed, &kubelet->err);
    for (int i = 0; i < NODES && kubelet->err.status == ST_OK; i++) {
        report_node(kubelet, i, json_span_buf(listed));
    }
}

/* ---- pods ---- */

static void put_running(struct kubelet *kubelet, struct json_span pod)
{
    static const char *const conditions[] = {"PodScheduled", "Initialized", "ContainersReady",
                                             "Ready"};
    struct json_out out = json_out_object(&kubelet->body);

    json_open(&out, "status", '{');
    json_text(&out, "phase", "Running");
    json_time(&out, "startTime", clock_wall_ns());
    json_open(&out, "conditions", '[');
    for (size_t i = 0; i < ARRAY_COUNT(conditions); i++) {
        put_condition(&out, conditions[i], NULL);
    }
    json_close(&out, ']');
    json_open(&out, "containerStatuses", '[');
    for (struct json_list all = json_list(pod, "spec.containers"); json_list_object(&all);) {
        JSON_ADD(&out, JSON_NESTED(NULL, JSON_SPAN("name", json_get(all.item, "name")),
                                   JSON_SPAN("image", json_get(all.item, "image")),
                                   JSON_BOOL("ready", true), JSON_BOOL("started", true),
                                   JSON_RAW("state", "{\"running\":{}}")));
    }
    json_close(&out, ']');
    json_close(&out, '}');
    json_close(&out, '}');
}

/* The client cannot DELETE. Evicting a terminating pod without a grace period does the same. */
static void put_eviction(struct kubelet *kubelet, struct json_span pod, const char *name)
{
    struct json_out out = json_out_object(&kubelet->body);

    json_text(&out, "apiVersion", "policy/v1");
    json_text(&out, "kind", "Eviction");
    json_open(&out, "metadata", '{');
    json_text(&out, "name", name);
    json_close(&out, '}');
    json_open(&out, "deleteOptions", '{');
    json_int(&out, "gracePeriodSeconds", 0);
    json_open(&out, "preconditions", '{');
    json_raw_span(&out, "uid", json_get(pod, "metadata.uid"));
    json_close(&out, '}');
    json_close(&out, '}');
    json_close(&out, '}');
}

static bool is_ours(const struct kubelet *kubelet, struct json_span pod)
{
    for (int i = 0; i < NODES; i++) {
        if (json_is_text(pod, "spec.nodeName", kubelet->nodes[i])) {
            return true;
        }
    }
    return false;
}

static void sync_pod(struct kubelet *kubelet, struct json_span pod)
{
    char namespace[NAME_BYTES] = "";
    char name[NAME_BYTES] = "";
    bool is_terminating = json_u64(pod, "metadata.deletionGracePeriodSeconds") > 0;
    bool has_ended = json_has(pod, "metadata.deletionTimestamp") ||
                     json_is_text(pod, "status.phase", "Succeeded") ||
                     json_is_text(pod, "status.phase", "Failed");

    if ((!is_terminating && (has_ended || has_ready_condition(pod))) || !is_ours(kubelet, pod)) {
        return;
    }
    (void)json_get_text(pod, "metadata.namespace", namespace, sizeof(namespace));
    (void)json_get_text(pod, "metadata.name", name, sizeof(name));
    (void)snprintf(kubelet->path, sizeof(kubelet->path), "/api/v1/namespaces/%s/pods/%s/%s",
                   namespace, name, is_terminating ? "eviction" : "status");
    if (is_terminating) {
        put_eviction(kubelet, pod, name);
    } else {
        put_running(kubelet, pod);
    }
    (void)send_body(kubelet, is_terminating ? KUBE_POST : KUBE_PATCH, kubelet->path);
}

/* Stops at until_ns, so that thousands of new pods do not delay the nodes' heartbeats. */
static void sync_pods(struct kubelet *kubelet, struct strbuf *listed, int64_t until_ns)
{
    strbuf_reset(listed);
    (void)lab_kube_request(kubelet->site, KUBE_GET, "/api/v1/pods?resourceVersion=0", NULL, listed,
                           &kubelet->err);
    for (struct json_list pods = json_list(json_span_buf(listed), "items");
         json_list_object(&pods) && clock_mono_ns() < until_ns;) {
        sync_pod(kubelet, pods.item);
    }
}

enum fs_status lab_kubelet_run(const struct lab_kube_site *site, struct err *err)
{
    struct kubelet kubelet = {.site = site};
    int64_t heartbeat_ns = 0;

    strbuf_init(&kubelet.body, alloc_heap());
    TEXT_BUF(listed);
    for (int i = 0; i < NODES; i++) {
        (void)snprintf(kubelet.nodes[i], sizeof(kubelet.nodes[i]), "%.15s-node%c",
                       site->region_name, '1' + i);
    }
    while (!kubelet.body.has_failed && !listed.has_failed) {
        bool had_failed = kubelet.err.status != ST_OK;
        err_reset(&kubelet.err);
        if (had_failed || clock_mono_ns() >= heartbeat_ns) {
            heartbeat_ns = clock_mono_ns() + HEARTBEAT_NS;
            report_nodes(&kubelet, &listed);
        }
        sync_pods(&kubelet, &listed, clock_mono_ns() + 2 * HEARTBEAT_NS);
        if (had_failed != (kubelet.err.status != ST_OK)) {
            (void)fprintf(stderr, "%s\n", had_failed ? "requests succeed again" : kubelet.err.text);
        }
        clock_sleep_ns(ROUND_NS);
    }
    strbuf_destroy(&kubelet.body);
    return err_no_memory(err);
}
