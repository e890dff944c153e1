/*
 * kube_reply.c - decodes the API server's replies: lists, watches, discovery and health.
 *
 * An object that is missing from a complete list counts as deleted. So a reply is complete only if it
 * is well-formed to its last byte and has `items`: a proxy's error page must not empty a cluster.
 */
#include "kube_reply.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"

#define FAILED_CHECK "[-]"
#define CHECK_NAME_BYTES 64

void kube_reply_begin(struct kube_reply *reply, enum kube_kind kind, bool is_watch,
                      struct json_span body)
{
    *reply = (struct kube_reply){.kind = kind, .is_watch = is_watch, .body = body};
}

/* ---- lists ---- */

struct list_parts {
    struct json_span metadata, items;
};

static const struct json_field list_fields[] = {
    {"metadata", JSON_AS_SPAN(struct list_parts, metadata)},
    {"items", JSON_AS_SPAN(struct list_parts, items)},
    {0},
};

static bool open_list(struct kube_reply *reply)
{
    struct list_parts parts = {0};
    struct json_reader in = json_reader(reply->body);
    if (!json_read_object(&in, list_fields, &parts) || json_next(&in) != JSON_END) {
        return false;
    }
    if (!json_get_text(parts.metadata, "resourceVersion", reply->version, sizeof(reply->version))) {
        reply->version[0] = '\0';
    }
    if (json_type(parts.metadata, "continue") == JSON_STRING &&
        !json_get_text(parts.metadata, "continue", reply->next_page, sizeof(reply->next_page))) {
        return false;
    }
    reply->items = json_reader(parts.items);
    if (json_next(&reply->items) == JSON_NULL) { /* Go writes an empty slice as null */
        reply->items = json_reader(json_span_text("[]"));
        (void)json_next(&reply->items);
        return true;
    }
    return parts.items.length > 0 && parts.items.text[0] == '[';
}

static enum kube_item next_in_list(struct kube_reply *reply, struct kube_object *out)
{
    if (reply->items.text == NULL && !open_list(reply)) {
        return KUBE_ITEM_MALFORMED;
    }
    if (!json_has_element(&reply->items)) {
        return reply->items.has_failed ? KUBE_ITEM_MALFORMED : KUBE_ITEM_END;
    }
    return kube_object_read(&reply->items, reply->kind, out) ? KUBE_ITEM_OBJECT : KUBE_ITEM_SKIPPED;
}

/* ---- watches: one JSON object on each line ---- */

struct watch_line {
    char type[16];
    enum kube_kind kind;
    struct kube_object *object;
    bool is_valid;
};

static void read_watched_object(struct json_reader *in, void *target)
{
    struct watch_line *line = target;
    line->is_valid = kube_object_read(in, line->kind, line->object);
}

static const struct json_field watch_fields[] = {
    {"type", JSON_AS_TEXT(struct watch_line, type)},
    {"object", JSON_AS_CALL(read_watched_object)},
    {0},
};

static enum kube_item next_in_watch(struct kube_reply *reply, struct kube_object *out)
{
    if (reply->at == reply->body.length) {
        return KUBE_ITEM_END;
    }
    const char *text = reply->body.text + reply->at;
    const char *end = memchr(text, '\n', reply->body.length - reply->at);
    if (end == NULL) {
        return KUBE_ITEM_MALFORMED;
    }
    struct watch_line line = {.kind = reply->kind, .object = out};
    reply->at += (size_t)(end - text) + 1;
    out->version[0] = '\0';
    if (!json_decode(json_span(text, (size_t)(end - text)), watch_fields, &line) ||
        out->version[0] == '\0') {
        return KUBE_ITEM_MALFORMED;
    }
    if (strcmp(line.type, "BOOKMARK") == 0) {
        return KUBE_ITEM_BOOKMARK;
    }
    if (line.is_valid && strcmp(line.type, "DELETED") == 0) {
        return KUBE_ITEM_DELETED;
    }
    bool is_present = strcmp(line.type, "ADDED") == 0 || strcmp(line.type, "MODIFIED") == 0;
    return line.is_valid && is_present ? KUBE_ITEM_OBJECT : KUBE_ITEM_MALFORMED;
}

enum kube_item kube_reply_next(struct kube_reply *reply, struct kube_object *out)
{
    return reply->is_watch ? next_in_watch(reply, out) : next_in_list(reply, out);
}

/* ---- discovery ---- */

static unsigned served_versions(struct json_span group, const struct kube_resource *resource)
{
    unsigned served = 0;
    for (struct json_list list = json_list(group, "versions"); json_list_object(&list);) {
        for (unsigned i = 0; i < KUBE_API_VERSIONS && resource->versions[i] != NULL; i++) {
            served |= json_is_text(list.item, "version", resource->versions[i]) ? 1U << i : 0;
        }
    }
    return served;
}

bool kube_decode_groups(struct json_span body, unsigned served[KUBE_KINDS])
{
    memset(served, 0, KUBE_KINDS * sizeof(served[0]));
    struct json_list groups = json_list(body, "groups");
    while (json_list_object(&groups)) {
        struct json_span name = json_get(groups.item, "name");
        for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
            const struct kube_resource *resource = kube_resource(kind);
            if (resource->is_custom && json_is_text(name, "", resource->group)) {
                served[kind] |= served_versions(groups.item, resource);
            }
        }
    }
    return !groups.in.has_failed;
}

void kube_decode_resources(struct json_span body, const char *group, unsigned served[KUBE_KINDS])
{
    if (!json_is_valid(body) || json_type(body, "resources") != JSON_ARRAY) {
        return;
    }
    for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
        bool is_served = !text_equal(kube_resource(kind)->group, group);
        for (struct json_list list = json_list(body, "resources");
             !is_served && json_list_object(&list);) {
            is_served = json_is_text(list.item, "name", kube_resource(kind)->plural);
        }
        served[kind] = is_served ? served[kind] : 0;
    }
}

/* ---- health ---- */

/* Turn the lines "[-]etcd failed: reason withheld" into "failed checks: etcd". False if there is none. */
static bool name_failed_checks(const struct strbuf *body, char detail[KUBE_MESSAGE_BYTES])
{
    size_t length = 0;
    for (const char *at = strstr(body->text, FAILED_CHECK); at != NULL;
         at = strstr(at, FAILED_CHECK)) {
        char name[CHECK_NAME_BYTES];
        at += strlen(FAILED_CHECK);
        size_t name_length = strcspn(at, " \n");
        (void)text_clean(name, sizeof(name), at, name_length);
        at += name_length;
        if (length + sizeof(name) + strlen(", ") > KUBE_MESSAGE_BYTES) {
            break;
        }
        length += (size_t)snprintf(detail + length, KUBE_MESSAGE_BYTES - length, "%s%s",
                                   length == 0 ? "failed checks: " : ", ", name);
    }
    return length > 0;
}

static enum kube_api_state state_without_response(enum kube_failure failure)
{
    switch (failure) {
    case KUBE_FAILURE_REFUSED:
    case KUBE_FAILURE_RESET:
    case KUBE_FAILURE_TIMEOUT:
        return KUBE_API_UNREACHABLE;
    case KUBE_FAILURE_NONE:
    case KUBE_FAILURE_CREDENTIALS:
    case KUBE_FAILURE_UNRESOLVED:
    case KUBE_FAILURE_TLS:
    case KUBE_FAILURE_TOO_LARGE:
    case KUBE_FAILURE_OTHER:
        break;
    }
    return KUBE_API_ERROR;
}

enum kube_api_state kube_decode_health(const struct kube_response *response,
                                       char detail[KUBE_MESSAGE_BYTES])
{
    text_copy(detail, KUBE_MESSAGE_BYTES, response->message);
    switch (response->outcome) {
    case KUBE_OK:
        if (strcmp(response->body.text, "ok") == 0 || strcmp(response->body.text, "ok\n") == 0) {
            return KUBE_API_OK;
        }
        text_copy(detail, KUBE_MESSAGE_BYTES,
                  "/readyz did not return \"ok\": check the server's URL in the kubeconfig");
        return KUBE_API_ERROR;
    case KUBE_SERVER_ERROR:
        (void)name_failed_checks(&response->body, detail);
        return KUBE_API_NOT_READY;
    case KUBE_REJECTED:
        /* A redirect, a 404 or a rate limit is no evidence that the cluster is failing. */
        return response->status == 401 || response->status == 403 ? KUBE_API_UNAUTHORIZED
                                                                  : KUBE_API_ERROR;
    case KUBE_NOT_SENT:
    case KUBE_NO_RESPONSE:
        break;
    }
    return state_without_response(response->failure);
}
