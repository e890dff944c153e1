/*
 * kube_connect.c - opens the Kubernetes client of a region, as the configuration describes it.
 */
#include "kube_connect.h"

#include <stdio.h>
#include <string.h>

#include "config/config_kube.h"
#include "config/secret.h"
#include "farshore/base/clock.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/core/step_kind.h"

#define UID_BYTES 64

/* Each path of the list starts from the configuration's directory, or from ~/. */
static bool put_paths(struct strbuf *out, const char *paths, const char *config_path)
{
    for (const char *at = paths + strspn(paths, ":"); *at != '\0'; at += strspn(at, ":")) {
        char given[FILE_PATH_BYTES];
        char path[FILE_PATH_BYTES];
        size_t length = strcspn(at, ":");
        (void)snprintf(given, sizeof(given), "%.*s", (int)length, at);
        if (!secret_path(given, config_path, path, sizeof(path))) {
            return false;
        }
        strbuf_printf(out, "%s%s", out->length > 0 ? ":" : "", path);
        at += length;
    }
    return !out->has_failed;
}

static enum fs_status open_context(struct kube_client **out, const struct config *config,
                                   const char *region, enum kube_identity identity, struct err *err)
{
    const struct config_kube_cluster *cluster = config_kube_cluster(config, region);
    if (cluster == NULL) {
        return err_set(err, ST_NOT_FOUND, "kubernetes.clusters has no entry for this region");
    }
    const char *key = identity == KUBE_IDENTITY_VIEW ? "context" : "operate_context";
    const char *context =
        identity == KUBE_IDENTITY_VIEW ? cluster->context : cluster->operate_context;
    if (context == NULL) {
        return err_set(err, ST_NOT_FOUND,
                       "this region has no %s in kubernetes.clusters; \"farshore config rbac\" "
                       "prints the permissions that it needs",
                       key);
    }
    const char *given = config_kube_kubeconfig(config, cluster);
    struct err cause = {0};
    struct strbuf paths;
    strbuf_init(&paths, alloc_heap());
    secret_forbid_core();
    enum fs_status status = given == NULL || put_paths(&paths, given, config->path)
                                ? kube_open(out, given != NULL ? paths.text : NULL, context, &cause)
                                : err_set(&cause, ST_INVALID, "the kubeconfig's path is too long");
    strbuf_destroy(&paths);
    return status == ST_OK ? ST_OK : err_set(err, status, "kubernetes %s: %s", key, cause.text);
}

/* The other region whose read-only context has the client's URL; NULL none. */
static const char *find_other_region(const struct config *config, const char *region,
                                     const struct kube_client *client)
{
    const struct config_kube_cluster *rows = config->kubernetes.clusters.rows;
    const char *found = NULL;
    for (size_t i = 0; i < config->kubernetes.clusters.count && found == NULL; i++) {
        struct kube_client *other = NULL;
        struct err unused = {0};
        if (!text_equal(rows[i].region, region) &&
            open_context(&other, config, rows[i].region, KUBE_IDENTITY_VIEW, &unused) == ST_OK &&
            text_equal(kube_server(other), kube_server(client))) {
            found = rows[i].region;
        }
        kube_close(other);
    }
    return found;
}

enum fs_status kube_check_distinct(const struct config *config, const char *region, struct err *err)
{
    struct kube_client *view = NULL;
    struct err unused = {0};
    const char *other = open_context(&view, config, region, KUBE_IDENTITY_VIEW, &unused) == ST_OK
                            ? find_other_region(config, region, view)
                            : NULL;
    bool is_first = other != NULL && strcmp(region, other) < 0;
    enum fs_status status =
        other == NULL
            ? ST_OK
            : err_set(err, ST_REFUSED,
                      "the contexts of %.40s and %.40s have the same API server, %.100s; "
                      "each region needs its own cluster",
                      is_first ? region : other, is_first ? other : region, kube_server(view));
    kube_close(view);
    return status;
}

enum fs_status kube_connect(struct kube_client **out, const struct config *config,
                            const char *region, enum kube_identity identity, struct err *err)
{
    struct kube_client *client = NULL;
    enum fs_status status = open_context(&client, config, region, identity, err);
    if (status == ST_OK && identity == KUBE_IDENTITY_OPERATOR) {
        status = kube_check_distinct(config, region, err);
        const char *other = status == ST_OK ? find_other_region(config, region, client) : NULL;
        if (other != NULL) {
            status = err_set(err, ST_REFUSED,
                             "the operate_context of %.40s has the API server %.100s, which is the "
                             "cluster of %.40s",
                             region, kube_server(client), other);
        }
    }
    if (status != ST_OK) {
        kube_close(client);
        return status;
    }
    *out = client;
    return ST_OK;
}

void kube_evidence_add(struct kube_evidence *evidence, const struct plan_step *step,
                       const char *region)
{
    if (evidence->count < KUBE_EVIDENCE_MOST && step_kind_has(step->kind, STEP_IN_KUBERNETES) &&
        step->kind != DO_KUBE_RESTORE && text_equal(step->region, region)) {
        evidence->steps[evidence->count++] = step;
    }
}

/* The read-only role may list objects but not get them. Returns the HTTP status, or 0. */
static int read_uid(struct kube_client *client, const struct kube_step *step, bool by_list,
                    int64_t until_ns, char uid[UID_BYTES])
{
    struct kube_response response = {0};
    struct strbuf path;
    strbuf_init(&path, alloc_heap());
    strbuf_printf(&path, "/apis/%s/namespaces/%s/%s%s%s", step->api, step->namespace,
                  step->resource, by_list ? "?fieldSelector=metadata.name%3D" : "/", step->name);
    const struct kube_request request = {.path = path.text,
                                         .timeout_ns = until_ns - clock_mono_ns()};
    if (request.timeout_ns > 0 && !path.has_failed &&
        kube_call(client, &request, &response) == KUBE_OK) {
        struct json_span body = json_span_buf(&response.body);
        struct json_list items = json_list(body, "items");
        if (!by_list || json_list_object(&items)) {
            (void)json_get_text(by_list ? items.item : body, "metadata.uid", uid, UID_BYTES);
        }
    }
    int status = response.status;
    kube_response_end(&response);
    strbuf_destroy(&path);
    return status;
}

/* ST_AGAIN leaves err as it is. */
static enum fs_status compare_object(struct kube_client *view, struct kube_client *operator_client,
                                     const struct plan_step *of, int64_t until_ns, struct err *err)
{
    struct kube_step step;
    char seen[UID_BYTES] = "", own[UID_BYTES] = "";
    if (!kube_step_read(of, &step) || read_uid(view, &step, true, until_ns, seen) != 200 ||
        seen[0] == '\0') {
        return ST_AGAIN;
    }
    bool is_absent = read_uid(operator_client, &step, false, until_ns, own) == 404;
    if (!is_absent && (own[0] == '\0' || strcmp(own, seen) == 0)) {
        return own[0] != '\0' ? ST_OK : ST_AGAIN;
    }
    return err_set(err, ST_REFUSED,
                   "the operate_context of %.40s reaches another cluster than its context: "
                   "%.63s/%.80s %s there",
                   of->region, step.namespace, step.name,
                   is_absent ? "does not exist" : "has another UID");
}

enum fs_status kube_check_same(const struct config *config, const char *region,
                               struct kube_client *operator_client,
                               const struct kube_evidence *evidence, int64_t until_ns,
                               struct err *err)
{
    struct kube_client *view = NULL;
    struct err unused = {0};
    bool has_view = open_context(&view, config, region, KUBE_IDENTITY_VIEW, &unused) == ST_OK;
    enum fs_status status =
        has_view && text_equal(kube_server(view), kube_server(operator_client)) ? ST_OK : ST_AGAIN;
    for (size_t i = 0; has_view && i < evidence->count && status == ST_AGAIN; i++) {
        status = compare_object(view, operator_client, evidence->steps[i], until_ns, err);
    }
    kube_close(view);
    return status != ST_AGAIN
               ? status
               : err_set(err, ST_AGAIN,
                         "the context and the operate_context of %.40s have different URLs, and no "
                         "UID was read in time to show that they are one cluster",
                         region);
}
