/*
 * addon_secrets_command.c - `farshore lab secrets`: show and rotate the versions of the sample secrets.
 *
 * This is the only code in farshore that reads a Secret, and it reads only the lab's own samples.
 */
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "addon_secrets.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/small_json.h"

#define NAMESPACE_API LAB_SECRETS_API "/namespaces/" LAB_KUBE_NAMESPACE
#define STORE_PATH NAMESPACE_API "/secretstores/" LAB_SECRETS_STORE
#define REFRESH_TIMEOUT_MS 60000
#define VALUE_BYTES 64
#define NO_REGION (-1) /* is refreshed */

/* A version of 0 is unknown. */
struct secret_versions {
    uint64_t source; /* in the region's store */
    uint64_t held;   /* the oldest in its Secrets */
};

static uint64_t version_of(const char *value)
{
    static const char prefix[] = "version-";
    size_t skipped = sizeof(prefix) - 1;
    uint64_t version = 0;

    bool is_version = strncmp(value, prefix, skipped) == 0 &&
                      number_parse_u64(value + skipped, strlen(value + skipped), &version);
    return is_version ? version : 0;
}

static uint64_t read_source(const struct lab_kube_site *site)
{
    char value[VALUE_BYTES] = "";

    TEXT_BUF(store);
    (void)lab_kube_request(site, KUBE_GET, STORE_PATH, NULL, &store, NULL);
    struct json_list data = json_list(json_span_buf(&store), "spec.provider.fake.data");
    if (json_list_object(&data)) {
        (void)json_get_text(data.item, "value", value, sizeof(value));
    }
    return version_of(value);
}

static uint64_t read_held(const struct lab_kube_site *site)
{
    uint64_t oldest = UINT64_MAX;

    for (int i = 0; i < LAB_SECRETS_COUNT && oldest > 0; i++) {
        char path[128];
        char encoded[VALUE_BYTES] = "";
        unsigned char value[VALUE_BYTES] = "";
        (void)snprintf(path, sizeof(path), "/api/v1/namespaces/" LAB_KUBE_NAMESPACE "/secrets/%s",
                       lab_secrets_name(i));
        TEXT_BUF(secret);
        (void)lab_kube_request(site, KUBE_GET, path, NULL, &secret, NULL);
        (void)json_get_text(json_span_buf(&secret), "data.password", encoded, sizeof(encoded));
        int length = EVP_DecodeBlock(value, (const unsigned char *)encoded, (int)strlen(encoded));
        uint64_t version = length > 0 ? version_of((const char *)value) : 0;
        oldest = version < oldest ? version : oldest;
    }
    return oldest;
}

/* The operator may refresh from its cached copy of the store, so the request is repeated. */
static enum fs_status refresh_region(const struct lab_kube_site *site, uint64_t version,
                                     struct err *err)
{
    int64_t deadline_ms = clock_mono_ms() + REFRESH_TIMEOUT_MS;
    enum fs_status status = ST_OK;

    while (status == ST_OK && read_held(site) != version) {
        if (clock_mono_ms() > deadline_ms) {
            return err_set(err, ST_TIMEOUT,
                           "the stores are rotated, but %s has not refreshed its secrets within %d "
                           "s; see `farshore lab status`",
                           site->region_name, REFRESH_TIMEOUT_MS / 1000);
        }
        for (int i = 0; i < LAB_SECRETS_COUNT && status == ST_OK; i++) {
            char path[128];
            char now[NUMBER_TEXT_BYTES];
            (void)snprintf(path, sizeof(path), NAMESPACE_API "/externalsecrets/%s",
                           lab_secrets_name(i));
            number_print_i64(now, clock_wall_ns());
            const char *patch = JSON_BODY(
                JSON_NESTED("metadata", JSON_NESTED("annotations", JSON_TEXT("force-sync", now))));
            status = lab_kube_request(site, KUBE_PATCH, path, patch, NULL, err);
        }
        (void)sleep(1);
    }
    return status;
}

static enum fs_status rotate_stores(const struct lab_kube_site *sites,
                                    struct secret_versions *versions, int refreshed,
                                    struct err *err)
{
    uint64_t next = 0;
    if (refreshed != NO_REGION && versions[refreshed].source == 0) {
        return err_set(err, ST_IO, "cannot read the secret store of %s; see `farshore lab status`",
                       sites[refreshed].region_name);
    }
    for (int region = 0; region < LAB_ENDPOINTS; region++) {
        next = versions[region].source >= next ? versions[region].source + 1 : next;
    }
    if (next == 1) {
        return err_set(err, ST_IO, "cannot read any secret store; see `farshore lab status`");
    }
    TEXT_BUF(patch);
    struct json_out json = json_out_object(&patch);
    lab_secrets_put_store_spec(json_out_key(&json, "spec"), next);
    json_close(&json, '}');
    for (int region = 0; region < LAB_ENDPOINTS; region++) {
        if (versions[region].source > 0) {
            TRY(lab_kube_request(&sites[region], KUBE_PATCH, STORE_PATH, patch.text, NULL, err));
            versions[region].source = next;
        }
    }
    return refreshed != NO_REGION ? refresh_region(&sites[refreshed], next, err) : ST_OK;
}

static void print_versions(const struct lab_kube_site *site, struct secret_versions versions,
                           bool is_json)
{
    const char *controller = lab_secrets_has_stand_in(site) ? "stand-in" : "external-secrets";
    const char *unknown = is_json ? "null" : "unknown";
    char source_text[NUMBER_TEXT_BYTES], held_text[NUMBER_TEXT_BYTES];

    number_print_u64(source_text, versions.source);
    number_print_u64(held_text, versions.held);
    const char *source = versions.source > 0 ? source_text : unknown;
    const char *held = versions.held > 0 ? held_text : unknown;
    if (is_json) {
        const char *row =
            JSON_BODY(JSON_TEXT("region", site->region_name), JSON_TEXT("controller", controller),
                      JSON_RAW("source", source), JSON_RAW("held", held));
        (void)fputs(site->region == 0 ? "{\"regions\":[" : ",", stdout);
        (void)printf("%s%s", row, site->region == LAB_ENDPOINTS - 1 ? "]}\n" : "");
        return;
    }
    bool is_stale = versions.held > 0 && versions.held < versions.source;
    (void)printf("%s: source version %s, held version %s%s (%s)\n", site->region_name, source, held,
                 is_stale ? ", STALE" : "", controller);
}

enum fs_status lab_secrets_command(const struct lab_layout *layout, const char *rotate,
                                   bool is_json, struct err *err)
{
    struct lab_kube_site sites[LAB_ENDPOINTS] = {0};
    struct secret_versions versions[LAB_ENDPOINTS] = {0};
    bool has_region = rotate != NULL && strcmp(rotate, "stores") != 0;
    int refreshed = has_region ? layout_find_region(layout, rotate) : NO_REGION;
    enum fs_status status = ST_OK;

    if (!layout->has_addon[LAB_ADDON_SECRETS]) {
        return err_set(err, ST_UNSUPPORTED,
                       "this lab has no secrets; start one with `farshore lab up --secrets`");
    }
    if (has_region && (refreshed < 0 || refreshed >= LAB_ENDPOINTS)) {
        return err_set(err, ST_INVALID, "--rotate: expected rg1, rg2 or stores, not \"%.32s\"",
                       rotate);
    }
    for (int region = 0; region < LAB_ENDPOINTS && status == ST_OK; region++) {
        status = lab_kube_site_open(&sites[region], layout, region, err);
        versions[region].source = status == ST_OK ? read_source(&sites[region]) : 0;
    }
    if (status == ST_OK && rotate != NULL) {
        status = rotate_stores(sites, versions, refreshed, err);
    }
    for (int region = 0; region < LAB_ENDPOINTS; region++) {
        if (status == ST_OK) {
            versions[region].held = versions[region].source > 0 ? read_held(&sites[region]) : 0;
            print_versions(&sites[region], versions[region], is_json);
        }
        lab_kube_site_close(&sites[region]);
    }
    return status;
}
