/*
 * kube_pods.c - find a workload's pods, and say why one of them is not Ready.
 *
 * Rules: only a pod's name and status are read. Its spec may hold secrets in environment variables.
 * See:   kube_goal.h; tests/unit/actions/steps/kubernetes/test_kube_goal.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/actions/kube_goal.h"
#include "farshore/base/text.h"
#include "farshore/net/kube.h"

#define LABEL_BYTES 320 /* a prefix of 253 bytes, a slash, and a name of 63 */

struct selector {
    struct strbuf *out;
    size_t count;
};

static void put_label(struct json_reader *in, void *target)
{
    struct selector *selector = target;
    char key[LABEL_BYTES] = "", value[LABEL_BYTES] = "";
    (void)json_token_text(in, key, sizeof(key));
    (void)json_get_text(json_read_span(in), "", value, sizeof(value));
    strbuf_put(selector->out, selector->count++ > 0 ? "%2C" : "");
    kube_put_escaped(selector->out, key);
    strbuf_put(selector->out, "%3D");
    kube_put_escaped(selector->out, value);
}

bool kube_pods_put_path(const struct kube_step *step, struct json_span workload, struct strbuf *out)
{
    static const struct json_field fields[] = {{"matchLabels", JSON_AS_MAP(put_label)}, {0}};
    struct selector selector = {.out = out};
    strbuf_printf(out, "/api/v1/namespaces/%s/pods?limit=100&labelSelector=", step->namespace);
    return json_decode(json_get(workload, "spec.selector"), fields, &selector) &&
           selector.count > 0 && !out->has_failed;
}

/* from is a container state or a pod condition. */
static void put_reason(struct json_span from, struct strbuf *out)
{
    char reason[64] = "no reason given", message[KUBE_CAUSE_BYTES] = "";
    (void)json_get_text(from, "reason", reason, sizeof(reason));
    (void)json_get_text(from, "message", message, sizeof(message));
    strbuf_printf(out, "%s%s%s", reason, message[0] != '\0' ? ": " : "", message);
}

static bool explain_containers(struct json_span pod, const char *path, struct strbuf *out)
{
    for (struct json_list list = json_list(pod, path); json_list_object(&list);) {
        char name[64] = "";
        if (json_is_true(list.item, "ready")) {
            continue;
        }
        (void)json_get_text(list.item, "name", name, sizeof(name));
        strbuf_printf(out, "container %s ", name);
        if (json_has(list.item, "state.waiting")) {
            strbuf_put(out, "is waiting: ");
            put_reason(json_get(list.item, "state.waiting"), out);
        } else if (json_has(list.item, "state.terminated")) {
            /* Its message is whatever the program wrote last, so it is not shown. */
            strbuf_printf(out, "exited with code %llu",
                          (unsigned long long)json_u64(list.item, "state.terminated.exitCode"));
        } else {
            strbuf_put(out, "is running, but not ready");
        }
        return true;
    }
    return false;
}

static void explain_pod(struct json_span pod, struct strbuf *out)
{
    char name[96] = "", phase[32] = "unknown";
    struct json_span scheduled = kube_find_condition(pod, "PodScheduled");
    (void)json_get_text(pod, "metadata.name", name, sizeof(name));
    (void)json_get_text(pod, "status.phase", phase, sizeof(phase));
    strbuf_printf(out, "pod %s: ", name);
    if (json_is_text(scheduled, "status", "False")) {
        put_reason(scheduled, out);
    } else if (!explain_containers(pod, "status.initContainerStatuses", out) &&
               !explain_containers(pod, "status.containerStatuses", out)) {
        strbuf_printf(out, "its phase is %s", phase);
    }
}

void kube_pods_explain(struct json_span list, char out[KUBE_CAUSE_BYTES])
{
    TEXT_BUF(text);
    for (struct json_list pods = json_list(list, "items");
         text.length == 0 && json_list_object(&pods);) {
        bool is_over = json_has(pods.item, "metadata.deletionTimestamp") ||
                       json_is_text(pods.item, "status.phase", "Failed") ||
                       json_is_text(pods.item, "status.phase", "Succeeded");
        if (!is_over && !json_is_text(kube_find_condition(pods.item, "Ready"), "status", "True")) {
            explain_pod(pods.item, &text);
        }
    }
    text_copy(out, KUBE_CAUSE_BYTES, text.text);
}
