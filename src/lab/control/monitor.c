/*
 * monitor.c - the readiness checks of `lab up`, by HTTP to /varz and /jsz.
 *
 * Why:   a lab that is reported as usable too early makes every test flaky.
 * Rules: these calls block, so the supervisor must not make them.
 */
#include "monitor.h"

#include <stdio.h>

#include "farshore/base/duration.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/net/http_call.h"

#define REQUEST_MS 1000
#define BODY_BYTES_MAX ((size_t)64 << 20)

bool monitor_get(int port, const char *path, int timeout_ms, struct strbuf *out)
{
    char url[1024];
    AUTO(http_call_end) struct http_call_answer answer = {0};
    const struct http_call_request request = {.method = "GET",
                                              .url = url,
                                              .timeout_ns = timeout_ms * NS_PER_MS,
                                              .most_bytes = BODY_BYTES_MAX};

    (void)snprintf(url, sizeof(url), "http://127.0.0.1:%d%s", port, path);
    bool is_ok = http_call(&request, &answer, NULL) == ST_OK && answer.outcome == HTTP_ANSWERED &&
                 answer.status == 200;
    strbuf_reset(out);
    strbuf_put_bytes(out, answer.body.text, is_ok ? answer.body.length : 0);
    return is_ok && !out->has_failed;
}

/* The response, which points into body; a missing value on failure. */
static struct json_span get_json(const struct lab_layout *layout, int node, const char *path,
                                 struct strbuf *body)
{
    return monitor_get(layout_node_port(layout, node, LAB_PORT_MONITOR), path, REQUEST_MS, body)
               ? json_span_buf(body)
               : json_span_text(NULL);
}

int monitor_listening(const struct lab_layout *layout)
{
    int count = 0;

    TEXT_BUF(body);
    for (int i = 0; i < layout->node_count; i++) {
        count +=
            monitor_get(layout_node_port(layout, i, LAB_PORT_MONITOR), "/varz", REQUEST_MS, &body)
                ? 1
                : 0;
    }
    return count;
}

/* Read the meta group as this node reports it. False unless the node is the leader. */
static bool meta_of(const struct lab_layout *layout, int node, int *size, int *current)
{
    TEXT_BUF(body);
    struct json_span meta = json_get(get_json(layout, node, "/jsz", &body), "meta_cluster");
    bool is_leader = json_is_text(meta, "leader", layout->nodes[node].name);
    *size = (int)json_u64(meta, "cluster_size");
    *current = 1;
    for (struct json_list replicas = json_list(meta, "replicas"); json_list_object(&replicas);) {
        *current += json_is_true(replicas.item, "current") ? 1 : 0;
    }
    return is_leader;
}

/* The servers of a node's meta group: those of its domain, or all. */
static struct lab_region find_meta_group(const struct lab_layout *layout, int node)
{
    return layout_jetstreams(layout) > 1 ? layout->regions[layout->nodes[node].region]
                                         : (struct lab_region){.node_count = layout->node_count};
}

static bool has_meta(const struct lab_layout *layout, const struct lab_region *group, char *missing,
                     size_t missing_bytes)
{
    for (int i = group->first_node; i < group->first_node + group->node_count; i++) {
        int size = 0;
        int current = 0;
        if (meta_of(layout, i, &size, &current)) {
            (void)snprintf(missing, missing_bytes,
                           "meta leader %s sees %d of %d peers current, %d expected",
                           layout->nodes[i].name, current, size, group->node_count);
            return size == group->node_count && current == size;
        }
    }
    (void)snprintf(missing, missing_bytes, "no server%s%s is the JetStream meta leader",
                   group->name[0] != '\0' ? " of " : "", group->name);
    return false;
}

bool monitor_has_meta(const struct lab_layout *layout, char *missing, size_t missing_bytes)
{
    for (int node = 0; node < layout->node_count;) {
        const struct lab_region group = find_meta_group(layout, node);
        if (!has_meta(layout, &group, missing, missing_bytes)) {
            return false;
        }
        node += group.node_count;
    }
    return true;
}

static bool lists_replica(struct json_span meta, const char *name)
{
    for (struct json_list replicas = json_list(meta, "replicas"); json_list_object(&replicas);) {
        if (json_is_text(replicas.item, "name", name)) {
            return true;
        }
    }
    return false;
}

int monitor_find_unlisted(const struct lab_layout *layout)
{
    int unlisted = -1;

    TEXT_BUF(body);
    for (int leader = 0; leader < layout->node_count && unlisted < 0; leader++) {
        struct json_span meta = json_get(get_json(layout, leader, "/jsz", &body), "meta_cluster");
        bool is_leader = json_is_text(meta, "leader", layout->nodes[leader].name);
        const struct lab_region group = find_meta_group(layout, leader);
        int end = group.first_node + group.node_count;
        for (int i = group.first_node; is_leader && i < end && unlisted < 0; i++) {
            unlisted = i == leader || lists_replica(meta, layout->nodes[i].name) ? -1 : i;
        }
    }
    return unlisted;
}

int monitor_find_unlinked(const struct lab_layout *layout)
{
    int unlinked = -1;

    TEXT_BUF(body);
    for (int i = 0; i < layout->node_count && unlinked < 0; i++) {
        if (layout->nodes[i].region != layout_hub(layout) &&
            json_u64(get_json(layout, i, "/leafz", &body), "leafnodes") <
                (uint64_t)layout_account_count(layout)) {
            unlinked = i;
        }
    }
    return unlinked;
}

/* Messages of a stream as one node sees it; -1 when the node has no replica of it. */
static int64_t messages_of(struct json_span jsz, const char *stream)
{
    int64_t messages = -1;

    for (struct json_list accounts = json_list(jsz, "account_details");
         json_list_object(&accounts);) {
        for (struct json_list streams = json_list(accounts.item, "stream_detail");
             json_list_object(&streams);) {
            if (json_is_text(streams.item, "name", stream) &&
                json_get_i64(streams.item, "state.messages", &messages)) {
                return messages;
            }
        }
    }
    return -1;
}

static bool has_mirrors(const struct lab_layout *layout, int number, bool is_message_wanted,
                        char *missing, size_t missing_bytes)
{
    const struct lab_account *account = &lab_accounts[number];
    const struct lab_region *region = &layout->regions[1];
    char mirrors[LAB_ORIGINS_MAX][64];
    int64_t most[LAB_ORIGINS_MAX];
    size_t count = account->origin_count;
    char path[LAB_KEY_BYTES + 32];

    (void)snprintf(path, sizeof(path), "/jsz?acc=%s&streams=true",
                   layout_account_key(layout, number));
    for (size_t i = 0; i < count; i++) {
        (void)snprintf(mirrors[i], sizeof(mirrors[i]), "%s%s", account->origins[i].stream,
                       layout_jetstreams(layout) > 1 ? "" : "_MIRROR");
        most[i] = -1;
    }
    for (int n = 0; n < region->node_count; n++) {
        TEXT_BUF(body);
        struct json_span json = get_json(layout, region->first_node + n, path, &body);
        for (size_t i = 0; i < count; i++) {
            int64_t messages = messages_of(json, mirrors[i]);
            most[i] = messages > most[i] ? messages : most[i];
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (most[i] < (is_message_wanted ? 1 : 0)) {
            (void)snprintf(missing, missing_bytes, "mirror %s/%s in %s %s", account->name,
                           mirrors[i], region->name,
                           most[i] < 0 ? "does not exist" : "holds no message");
            return false;
        }
    }
    return true;
}

bool monitor_has_mirrors(const struct lab_layout *layout, bool is_message_wanted, char *missing,
                         size_t missing_bytes)
{
    for (int i = 0; i < layout_account_count(layout); i++) {
        if (!has_mirrors(layout, i, is_message_wanted, missing, missing_bytes)) {
            return false;
        }
    }
    return true;
}
