/*
 * kube_connect.c - opens the Kubernetes client of a region, as the configuration describes it.
 */
#include "farshore/connect/kube_connect.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/config/config_kube.h"
#include "farshore/config/secret.h"
#include "farshore/core/plan/step_kind.h"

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
    TEXT_BUF(paths);
    secret_forbid_core();
    enum fs_status status = given == NULL || put_paths(&paths, given, config->path)
                                ? kube_open(out, given != NULL ? paths.text : NULL, context, &cause)
                                : err_set(&cause, ST_INVALID, "the kubeconfig's path is too long");
    return status == ST_OK ? ST_OK : err_set(err, status, "kubernetes %s: %s", key, cause.text);
}

/* The read-only client of the next other region, from *index on, that has this client's URL; NULL none. */
static struct kube_client *open_neighbour(const struct config *config, const char *region,
                                          const struct kube_client *client, size_t *index,
                                          const char **name)
{
    const struct config_kube_cluster *rows = config->kubernetes.clusters.rows;
    while (*index < config->kubernetes.clusters.count) {
        struct kube_client *other = NULL;
        struct err unused = {0};
        *name = rows[(*index)++].region;
        if (!text_equal(*name, region) &&
            open_context(&other, config, *name, KUBE_IDENTITY_VIEW, &unused) == ST_OK &&
            kube_overlap(other, client) != KUBE_SHARES_NOTHING) {
            return other;
        }
        kube_close(other);
    }
    return NULL;
}

/* The UID of an object, or of the first one of a list; "" if there is none. False if that is unknown. */
static bool read_uid(struct kube_client *client, const char *path, int64_t until_ns,
                     char uid[UID_BYTES])
{
    AUTO(kube_response_end) struct kube_response response = {0};
    const struct kube_request request = {.path = path, .timeout_ns = until_ns - clock_mono_ns()};
    bool is_list = strchr(path, '?') != NULL;
    bool is_known = false;
    uid[0] = '\0';
    if (request.timeout_ns > 0 && kube_call(client, &request, &response) == KUBE_OK) {
        struct json_span body = json_span_buf(&response.body);
        struct json_list items = json_list(body, "items");
        is_known = (is_list && !json_list_object(&items))
                       ? !items.in.has_failed
                       : json_get_text(is_list ? items.item : body, "metadata.uid", uid, UID_BYTES);
    }
    is_known = is_known || (!is_list && response.status == 404);
    return is_known;
}

/* The read-only role may list nodes. The namespace is for two clusters that have none. */
static enum tri is_one_cluster(struct kube_client *a, struct kube_client *b, int64_t until_ns)
{
    static const char *const paths[] = {"/api/v1/nodes?limit=1", "/api/v1/namespaces/kube-system"};
    if (kube_overlap(a, b) == KUBE_SHARES_ALL) {
        return TRI_YES;
    }
    for (size_t i = 0; i < ARRAY_COUNT(paths); i++) {
        char first[UID_BYTES], second[UID_BYTES];
        if (read_uid(a, paths[i], until_ns, first) && read_uid(b, paths[i], until_ns, second) &&
            (first[0] != '\0' || second[0] != '\0')) {
            return strcmp(first, second) == 0 ? TRI_YES : TRI_NO;
        }
    }
    return TRI_UNKNOWN;
}

static enum fs_status report_shared(enum fs_status status, const char *region, const char *other,
                                    const struct kube_client *client, const char *rest,
                                    struct err *err)
{
    bool is_first = strcmp(region, other) < 0;
    return err_set(err, status,
                   "the contexts of %.40s and %.40s have the same API server, %.100s%s",
                   is_first ? region : other, is_first ? other : region, kube_server(client), rest);
}

enum fs_status kube_check_distinct(const struct config *config, const char *region,
                                   struct kube_client *view, int64_t until_ns, const char **other,
                                   struct err *err)
{
    enum fs_status status = ST_OK;
    struct kube_client *neighbour = NULL;
    const char *name = NULL, *found = NULL;
    for (size_t i = 0; status != ST_REFUSED &&
                       (neighbour = open_neighbour(config, region, view, &i, &name)) != NULL;) {
        enum tri is_same = is_one_cluster(view, neighbour, until_ns);
        kube_close(neighbour);
        if (is_same != TRI_NO) {
            status = is_same == TRI_YES ? ST_REFUSED : ST_AGAIN;
            found = name;
        }
    }
    if (found == NULL) {
        return ST_OK;
    }
    if (other != NULL) {
        *other = found;
    }
    return report_shared(status, region, found, view,
                         status == ST_REFUSED
                             ? "; each region needs its own cluster"
                             : "; that is right only for a proxy such as Teleport, and \"farshore "
                               "check\" compares the clusters",
                         err);
}

/* Refuse what the kubeconfig alone shows to be wrong. view may be NULL. */
static enum fs_status check_operator(const struct config *config, const char *region,
                                     struct kube_client *view, const struct kube_client *client,
                                     struct err *err)
{
    struct err why = {0};
    if (view != NULL && kube_check_distinct(config, region, view, 0, NULL, &why) == ST_REFUSED) {
        return err_set(err, ST_REFUSED, "%s", why.text);
    }
    enum fs_status status = ST_OK;
    struct kube_client *neighbour = NULL;
    const char *name = NULL;
    for (size_t i = 0; status == ST_OK &&
                       (neighbour = open_neighbour(config, region, client, &i, &name)) != NULL;) {
        if (view == NULL || kube_overlap(view, client) == KUBE_SHARES_NOTHING) {
            status = err_set(err, ST_REFUSED,
                             "the operate_context of %.40s has the API server %.100s, which is the "
                             "cluster of %.40s",
                             region, kube_server(client), name);
        } else if (kube_overlap(neighbour, client) == KUBE_SHARES_ALL) {
            status =
                report_shared(ST_REFUSED, region, name, client,
                              ", and an operate_context has the other region's credentials", err);
        }
        kube_close(neighbour);
    }
    return status;
}

enum fs_status kube_connect(struct kube_client **out, const struct config *config,
                            const char *region, enum kube_identity identity, struct err *err)
{
    AUTO(kube_close_at) struct kube_client *client = NULL;
    TRY(open_context(&client, config, region, identity, err));
    if (identity == KUBE_IDENTITY_OPERATOR) {
        AUTO(kube_close_at) struct kube_client *view = NULL;
        (void)open_context(&view, config, region, KUBE_IDENTITY_VIEW, &(struct err){0});
        TRY(check_operator(config, region, view, client, err));
    }
    *out = TAKE(client);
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

/* What a read-only identity and the operator's found of one object. */
struct comparison {
    enum {
        FOUND_UNKNOWN,
        FOUND_SAME,
        FOUND_OTHER_UID,
        FOUND_BY_VIEW,
        FOUND_BY_OPERATOR,
    } result;
    struct kube_step step;
};

/* The read-only role may list objects but not get them. */
static bool read_step_uid(struct kube_client *client, const struct kube_step *step, bool by_list,
                          int64_t until_ns, char uid[UID_BYTES])
{
    TEXT_BUF(path);
    strbuf_printf(&path, "/apis/%s/namespaces/%s/%s%s%s", step->api, step->namespace,
                  step->resource, by_list ? "?fieldSelector=metadata.name%3D" : "/", step->name);
    return !path.has_failed && read_uid(client, path.text, until_ns, uid);
}

/* An object that only the operator finds may just have been created, so the next one is tried too. */
static void compare_objects(struct kube_client *view, struct kube_client *operator_client,
                            const struct kube_evidence *evidence, int64_t until_ns,
                            struct comparison *out)
{
    out->result = FOUND_UNKNOWN;
    for (size_t i = 0; i < evidence->count; i++) {
        char seen[UID_BYTES], own[UID_BYTES];
        if (!kube_step_read(evidence->steps[i], &out->step) ||
            !read_step_uid(view, &out->step, true, until_ns, seen) ||
            !read_step_uid(operator_client, &out->step, false, until_ns, own)) {
            continue;
        }
        if (seen[0] != '\0') {
            out->result = own[0] == '\0'           ? FOUND_BY_VIEW
                          : strcmp(own, seen) == 0 ? FOUND_SAME
                                                   : FOUND_OTHER_UID;
            return;
        }
        out->result = own[0] != '\0' ? FOUND_BY_OPERATOR : out->result;
    }
}

/* Compare the operator's cluster with each other region that has its URL. ST_NOT_FOUND if none has. */
static enum fs_status check_neighbours(const struct config *config, const char *region,
                                       struct kube_client *operator_client,
                                       const struct kube_evidence *evidence, int64_t until_ns,
                                       struct err *err)
{
    struct kube_client *neighbour = NULL;
    const char *name = NULL, *unknown = NULL;
    bool has_any = false;
    for (size_t i = 0;
         (neighbour = open_neighbour(config, region, operator_client, &i, &name)) != NULL;) {
        struct comparison found;
        compare_objects(neighbour, operator_client, evidence, until_ns, &found);
        kube_close(neighbour);
        if (found.result == FOUND_SAME) {
            return err_set(err, ST_REFUSED,
                           "the operate_context of %.40s reaches the cluster of %.40s: %.63s/%.80s "
                           "has the same UID there",
                           region, name, found.step.namespace, found.step.name);
        }
        unknown = found.result == FOUND_UNKNOWN ? name : unknown;
        has_any = true;
    }
    if (unknown != NULL) {
        return err_set(err, ST_AGAIN,
                       "the contexts of %.40s and %.40s have one URL, and no UID was read in time "
                       "to show that they are two clusters",
                       region, unknown);
    }
    return has_any ? ST_OK : ST_NOT_FOUND;
}

static enum fs_status check_own(const char *region, struct kube_client *view,
                                struct kube_client *operator_client,
                                const struct kube_evidence *evidence, int64_t until_ns,
                                struct err *err)
{
    struct comparison found = {0};
    if (view != NULL) {
        compare_objects(view, operator_client, evidence, until_ns, &found);
    }
    if (found.result == FOUND_UNKNOWN || found.result == FOUND_BY_OPERATOR) {
        return err_set(err, ST_AGAIN,
                       "the context and the operate_context of %.40s may reach different clusters, "
                       "and no UID was read in time to show that they are one cluster",
                       region);
    }
    return found.result == FOUND_SAME
               ? ST_OK
               : err_set(err, ST_REFUSED,
                         "the operate_context of %.40s reaches another cluster than its context: "
                         "%.63s/%.80s %s there",
                         region, found.step.namespace, found.step.name,
                         found.result == FOUND_BY_VIEW ? "does not exist" : "has another UID");
}

enum fs_status kube_check_same(const struct config *config, const char *region,
                               struct kube_client *operator_client,
                               const struct kube_evidence *evidence, int64_t until_ns,
                               struct err *err)
{
    AUTO(kube_close_at) struct kube_client *view = NULL;
    struct err of_others = {0}, of_own = {0};
    /* Either cluster may be dead, and must leave time to ask the other. */
    int64_t half_ns = until_ns - (until_ns - clock_mono_ns()) / 2;
    enum fs_status others =
        check_neighbours(config, region, operator_client, evidence, half_ns, &of_others);
    (void)open_context(&view, config, region, KUBE_IDENTITY_VIEW, &(struct err){0});
    enum kube_overlap proof = others == ST_NOT_FOUND ? KUBE_SHARES_ROUTE : KUBE_SHARES_ALL;
    if (others != ST_REFUSED && (view == NULL || kube_overlap(view, operator_client) < proof)) {
        (void)check_own(region, view, operator_client, evidence, until_ns, &of_own);
    }
    const struct err *worst =
        of_own.status == ST_REFUSED || of_others.status == ST_OK ? &of_own : &of_others;
    return worst->status == ST_OK ? ST_OK : err_set(err, worst->status, "%s", worst->text);
}
