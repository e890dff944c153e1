/*
 * addon_secrets_stand_in.c - a small controller in place of External Secrets, for labs without a Go build.
 *
 * It handles `spec.data` of ExternalSecrets whose SecretStore has the `fake` provider. Like the real
 * operator, it refreshes one when its spec, labels or annotations change and when its interval has
 * passed, but not when its store changes.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "addon_operator.h"
#include "addon_secrets.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/core/util/small_json.h"

#define POLL_US 500000
#define PATH_BYTES 768
#define NAME_BYTES 256

struct external_secret {
    struct json_span object;
    char namespace[NAME_BYTES];
    char name[NAME_BYTES];
    char target[NAME_BYTES];
    char version[48]; /* what status.syncedResourceVersion is after a refresh */
};

enum fs_status lab_secrets_install_stand_in(const struct lab_kube_site *site, struct err *err)
{
    static const char *const kinds[][2] = {{"ExternalSecret", "externalsecrets"},
                                           {"SecretStore", "secretstores"}};
    struct strbuf yaml;

    strbuf_init(&yaml, alloc_heap());
    for (size_t i = 0; i < ARRAY_COUNT(kinds); i++) {
        strbuf_printf(&yaml,
                      "---\n"
                      "apiVersion: apiextensions.k8s.io/v1\n"
                      "kind: CustomResourceDefinition\n"
                      "metadata: {name: %s.external-secrets.io}\n"
                      "spec:\n"
                      "  group: external-secrets.io\n"
                      "  scope: Namespaced\n"
                      "  names: {kind: %s, plural: %s}\n"
                      "  versions:\n"
                      "  - {name: v1, served: true, storage: true, subresources: {status: {}},\n"
                      "     schema: {openAPIV3Schema: {type: object, "
                      "x-kubernetes-preserve-unknown-fields: true}}}\n",
                      kinds[i][1], kinds[i][0], kinds[i][1]);
    }
    TRY(lab_operator_apply(site, &yaml, err));
    return lab_operator_wait_for_crds(site, err);
}

static void describe_secret(struct json_span object, struct external_secret *out)
{
    struct json_span annotations = json_get(object, "metadata.annotations");
    struct json_span labels = json_get(object, "metadata.labels");
    uint64_t hash = hash_bytes(HASH_SEED, annotations.text, annotations.length);

    *out = (struct external_secret){.object = object};
    (void)json_get_text(object, "metadata.namespace", out->namespace, sizeof(out->namespace));
    (void)json_get_text(object, "metadata.name", out->name, sizeof(out->name));
    memcpy(out->target, out->name, sizeof(out->target));
    (void)json_get_text(object, "spec.target.name", out->target, sizeof(out->target));
    (void)snprintf(out->version, sizeof(out->version), "%" PRIu64 "-%016" PRIx64,
                   json_u64(object, "metadata.generation"),
                   hash_bytes(hash, labels.text, labels.length));
}

static bool is_ready(struct json_span object)
{
    struct json_list conditions = json_list(object, "status.conditions");
    return json_list_object(&conditions) && json_is_text(conditions.item, "status", "True");
}

static bool is_due(const struct external_secret *secret)
{
    char interval[DURATION_TEXT_BYTES] = "1h";
    int64_t interval_ns = 0;
    int64_t refreshed_ns = 0;

    (void)json_get_text(secret->object, "spec.refreshInterval", interval, sizeof(interval));
    (void)duration_parse(interval, strlen(interval), &interval_ns);
    (void)json_get_time(secret->object, "status.refreshTime", &refreshed_ns);
    return !is_ready(secret->object) ||
           !json_is_text(secret->object, "status.syncedResourceVersion", secret->version) ||
           (interval_ns > 0 && clock_wall_ns() - refreshed_ns >= interval_ns);
}

/* Append `"secretKey":"value"` for one entry of spec.data. False if the store lacks its key. */
static bool put_value(struct strbuf *out, struct json_span entry, struct json_span store)
{
    struct json_span secret_key = json_get(entry, "secretKey");
    char key[NAME_BYTES] = "";

    (void)json_get_text(entry, "remoteRef.key", key, sizeof(key));
    for (struct json_list data = json_list(store, "spec.provider.fake.data");
         json_list_object(&data);) {
        struct json_span value = json_get(data.item, "value");
        if (json_is_text(data.item, "key", key) && secret_key.length > 0 && value.length > 0) {
            strbuf_put_bytes(out, secret_key.text, secret_key.length);
            strbuf_put_char(out, ':');
            strbuf_put_bytes(out, value.text, value.length);
            return true;
        }
    }
    return false;
}

/* Append the Secret. Returns ST_NOT_FOUND if the store or one of its keys is missing. */
static enum fs_status put_target(const struct lab_kube_site *site,
                                 const struct external_secret *secret, struct strbuf *out)
{
    char name[NAME_BYTES] = "";
    char path[PATH_BYTES];
    const char *comma = "";

    (void)json_get_text(secret->object, "spec.secretStoreRef.name", name, sizeof(name));
    (void)snprintf(path, sizeof(path), LAB_SECRETS_API "/namespaces/%s/secretstores/%s",
                   secret->namespace, name);
    TEXT_BUF(store);
    enum fs_status status = lab_kube_request(site, KUBE_GET, path, NULL, &store, NULL);
    strbuf_put(out, "{\"metadata\":{\"name\":");
    strbuf_put_json(out, secret->target);
    strbuf_put(out, "},\"stringData\":{");
    for (struct json_list data = json_list(secret->object, "spec.data");
         status == ST_OK && json_list_object(&data); comma = ",") {
        strbuf_put(out, comma);
        status = put_value(out, data.item, json_span_buf(&store)) ? ST_OK : ST_NOT_FOUND;
    }
    strbuf_put(out, "}}");
    return status;
}

static enum fs_status write_target(const struct lab_kube_site *site,
                                   const struct external_secret *secret)
{
    char path[PATH_BYTES];

    TEXT_BUF(body);
    TRY(put_target(site, secret, &body));
    (void)snprintf(path, sizeof(path), "/api/v1/namespaces/%s/secrets/%s", secret->namespace,
                   secret->target);
    enum fs_status status = lab_kube_request(site, KUBE_PATCH, path, body.text, NULL, NULL);
    if (status == ST_NOT_FOUND) {
        (void)snprintf(path, sizeof(path), "/api/v1/namespaces/%s/secrets", secret->namespace);
        status = lab_kube_request(site, KUBE_POST, path, body.text, NULL, NULL);
    }
    return status;
}

static void put_refreshed(struct strbuf *out, const struct external_secret *secret)
{
    time_t now = (time_t)(clock_wall_ns() / NS_PER_S);
    char stamp[32];
    struct tm parts;

    (void)strftime(stamp, sizeof(stamp), "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &parts));
    const struct json_item ready = JSON_NESTED(
        NULL, JSON_TEXT("type", "Ready"), JSON_TEXT("status", "True"),
        JSON_TEXT("reason", "SecretSynced"), JSON_TEXT("message", "synced by the lab's stand-in"));
    JSON_PUT(out, JSON_NESTED("status", JSON_TEXT("refreshTime", stamp),
                              JSON_TEXT("syncedResourceVersion", secret->version),
                              JSON_LIST("conditions", ready),
                              JSON_NESTED("binding", JSON_TEXT("name", secret->target))));
}

/* A failure is tried again in the next round. */
static void refresh_secret(const struct lab_kube_site *site, const struct external_secret *secret)
{
    char path[PATH_BYTES];

    TEXT_BUF(status);
    if (write_target(site, secret) == ST_OK) {
        put_refreshed(&status, secret);
    } else {
        strbuf_put(&status, "{\"status\":{\"conditions\":[{\"type\":\"Ready\",\"status\":\"False\","
                            "\"reason\":\"SecretSyncedError\",\"message\":\"cannot copy the keys "
                            "from the SecretStore\"}]}}");
    }
    (void)snprintf(path, sizeof(path), LAB_SECRETS_API "/namespaces/%s/externalsecrets/%s/status",
                   secret->namespace, secret->name);
    (void)lab_kube_request(site, KUBE_PATCH, path, status.text, NULL, NULL);
}

static void mark_stores_ready(const struct lab_kube_site *site, struct json_span stores)
{
    for (struct json_list items = json_list(stores, "items"); json_list_object(&items);) {
        struct external_secret store;
        char path[PATH_BYTES];
        if (is_ready(items.item) || !json_has(items.item, "spec.provider.fake")) {
            continue;
        }
        describe_secret(items.item, &store);
        (void)snprintf(path, sizeof(path), LAB_SECRETS_API "/namespaces/%s/secretstores/%s/status",
                       store.namespace, store.name);
        (void)lab_kube_request(site, KUBE_PATCH, path,
                               "{\"status\":{\"conditions\":[{\"type\":\"Ready\","
                               "\"status\":\"True\",\"reason\":\"Valid\"}]}}",
                               NULL, NULL);
    }
}

static void reconcile_secrets(const struct lab_kube_site *site)
{
    TEXT_BUF(secrets);
    TEXT_BUF(stores);
    (void)lab_kube_request(site, KUBE_GET, LAB_SECRETS_API "/externalsecrets", NULL, &secrets,
                           NULL);
    for (struct json_list items = json_list(json_span_buf(&secrets), "items");
         json_list_object(&items);) {
        struct external_secret secret;
        describe_secret(items.item, &secret);
        if (!is_due(&secret)) {
            continue;
        }
        if (stores.length == 0 && lab_kube_request(site, KUBE_GET, LAB_SECRETS_API "/secretstores",
                                                   NULL, &stores, NULL) == ST_OK) {
            mark_stores_ready(site, json_span_buf(&stores));
        }
        refresh_secret(site, &secret);
    }
}

enum fs_status lab_secrets_run_stand_in(const struct lab_kube_site *site, struct err *)
{
    for (;;) {
        reconcile_secrets(site);
        (void)usleep(POLL_US);
    }
}
