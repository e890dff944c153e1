/*
 * discovery_kube.c - verifies kubeconfig contexts, and suggests the namespaces to watch.
 *
 * Rules: a cluster that does not answer is only a warning, because `config init` also runs during an
 *        outage. Only the metadata of workloads is requested.
 * See:   docs/tasks/kubernetes.md "Set-up"; tests/integration/kubernetes/set_up.py
 */
#include "farshore/discovery/discovery_kube.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/config/config_schema.h"
#include "farshore/config/secret.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/discovery/discovery.h"
#include "farshore/net/kube.h"

#define TIMEOUT_NS (10 * NS_PER_S) /* an exec plugin runs within it */
#define MAX_NAMESPACES 32
#define MAX_PAGES 100
#define NAMESPACE_BYTES 64

struct scan {
    const struct discovery_kube_options *options;
    struct strbuf *report;
    struct strbuf kubeconfig;                         /* absolute paths; empty: the default */
    char namespaces[MAX_NAMESPACES][NAMESPACE_BYTES]; /* sorted */
    size_t namespace_count;
    bool has_more_namespaces;
    struct kube_client *clients[CONFIG_MAX_REGIONS]; /* by the index of the region */
};

/* ---- options ---- */

/* The NAME of the first REGION=NAME with this region; NULL if there is none. */
static const char *context_of(const struct option_list *list, const char *region, size_t length)
{
    for (size_t i = 0; i < list->count; i++) {
        if (strncmp(list->rows[i], region, length) == 0 && list->rows[i][length] == '=') {
            return list->rows[i] + length + 1;
        }
    }
    return NULL;
}

static enum fs_status check_list(const struct discovery_kube_options *options,
                                 const struct option_list *list, const char *option,
                                 struct err *err)
{
    for (size_t i = 0; i < list->count; i++) {
        const char *text = list->rows[i];
        size_t length = strcspn(text, "=");
        if (length == 0 || text[length] == '\0' || text[length + 1] == '\0' ||
            config_value_problem(KIND_TEXT, text, strlen(text)) != NULL) {
            return err_set(err, ST_INVALID,
                           "%s needs REGION=NAME; \"kubectl config get-contexts\" lists the names",
                           option);
        }
        if (context_of(list, text, length) != text + length + 1) {
            return err_set(err, ST_INVALID, "%s is given twice for %.*s", option, (int)length,
                           text);
        }
        if (context_of(&options->contexts, text, length) == NULL) {
            return err_set(err, ST_INVALID, "%s needs --kube-context for %.*s too", option,
                           (int)length, text);
        }
    }
    return ST_OK;
}

enum fs_status discovery_kube_check_options(const struct discovery_kube_options *options,
                                            struct err *err)
{
    if (options->kubeconfig != NULL && options->contexts.count == 0) {
        return err_set(err, ST_INVALID, "--kubeconfig needs --kube-context");
    }
    TRY(check_list(options, &options->contexts, "--kube-context", err));
    return check_list(options, &options->operate_contexts, "--kube-operate-context", err);
}

static enum fs_status check_regions(const struct option_list *contexts, const struct config *config,
                                    struct err *err)
{
    const struct config_region *regions = config->regions.rows;
    for (size_t i = 0; i < contexts->count; i++) {
        const struct option_list one = {.rows = {contexts->rows[i]}, .count = 1};
        char names[256] = "";
        bool is_known = false;
        for (size_t k = 0; k < config->regions.count; k++) {
            size_t length = strlen(names);
            is_known =
                is_known || context_of(&one, regions[k].name, strlen(regions[k].name)) != NULL;
            (void)snprintf(names + length, sizeof(names) - length, "%s%s", k > 0 ? ", " : "",
                           regions[k].name);
        }
        if (!is_known) {
            return err_set(err, ST_NOT_FOUND,
                           "--kube-context: no region is named %.*s; the regions are %s",
                           (int)strcspn(one.rows[0], "="), one.rows[0], names);
        }
    }
    return ST_OK;
}

/* $KUBECONFIG is written into the file, so that a service or another shell reads the same files. */
static enum fs_status find_kubeconfig(struct scan *scan, struct err *err)
{
    char folder[FILE_PATH_BYTES] = "";
    struct strbuf *out = &scan->kubeconfig;
    const char *paths =
        scan->options->kubeconfig != NULL ? scan->options->kubeconfig : getenv("KUBECONFIG");
    for (const char *at = paths != NULL ? paths : ""; *(at += strspn(at, ":")) != '\0';) {
        size_t length = strcspn(at, ":");
        bool is_relative = at[0] != '/';
        if (is_relative && getcwd(folder, sizeof(folder)) == NULL) {
            return err_set(err, ST_IO, "cannot find the current directory");
        }
        strbuf_printf(out, "%s%s%s%.*s", out->length > 0 ? ":" : "", is_relative ? folder : "",
                      is_relative ? "/" : "", (int)length, at);
        at += length;
    }
    const char *problem =
        out->length > 0 ? config_value_problem(KIND_PATH, out->text, out->length) : NULL;
    return problem == NULL
               ? ST_OK
               : err_set(err, ST_INVALID, "cannot use the kubeconfig's path: %s; pass --kubeconfig",
                         problem);
}

/* ---- namespaces ---- */

static bool is_platform_namespace(const char *name)
{
    static const char *const patterns[] = {
        "kube-*",        "*-system",      "openshift*",        "gke-*",        "amazon-*",
        "velero",        "argocd",        "external-secrets",  "external-dns", "cert-manager",
        "ingress-nginx", "istio-ingress", "karpenter",         "monitoring",   "tigera-operator",
        "nats",          "farshore",      "local-path-storage"};
    for (size_t i = 0; i < ARRAY_COUNT(patterns); i++) {
        if (fnmatch(patterns[i], name, 0) == 0) {
            return true;
        }
    }
    return false;
}

static void add_namespace(struct scan *scan, const char *name)
{
    size_t at = 0;
    while (at < scan->namespace_count && strcmp(scan->namespaces[at], name) < 0) {
        at++;
    }
    if ((at < scan->namespace_count && strcmp(scan->namespaces[at], name) == 0) ||
        config_value_problem(KIND_NAMESPACE, name, strlen(name)) != NULL ||
        is_platform_namespace(name)) {
        return;
    }
    if (scan->namespace_count == MAX_NAMESPACES) {
        scan->has_more_namespaces = true;
        return;
    }
    memmove(scan->namespaces + at + 1, scan->namespaces + at,
            (scan->namespace_count++ - at) * NAMESPACE_BYTES);
    text_copy(scan->namespaces[at], NAMESPACE_BYTES, name);
}

static bool scan_workloads(struct scan *scan, struct kube_client *client, const char *resource,
                           struct kube_response *response)
{
    char next[2048] = "";
    TEXT_BUF(path);
    for (int page = 0; page == 0 || (page < MAX_PAGES && next[0] != '\0'); page++) {
        strbuf_reset(&path);
        strbuf_printf(&path, "/apis/apps/v1/%s?limit=500&continue=", resource);
        kube_put_escaped(&path, next);
        const struct kube_request request = {
            .path = path.text,
            .accept = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1",
            .timeout_ns = TIMEOUT_NS};
        next[0] = '\0';
        if (kube_call(client, &request, response) != KUBE_OK) {
            break;
        }
        struct json_span body = json_span_buf(&response->body);
        (void)json_get_text(body, "metadata.continue", next, sizeof(next));
        for (struct json_list items = json_list(body, "items"); json_list_object(&items);) {
            char name[NAMESPACE_BYTES];
            if (json_get_text(items.item, "metadata.namespace", name, sizeof(name))) {
                add_namespace(scan, name);
            }
        }
    }
    return response->outcome == KUBE_OK;
}

/* ---- contexts ---- */

/* /api, unlike /version, needs valid credentials. */
static bool verify(struct scan *scan, struct kube_client *client, const char *region,
                   const char *key)
{
    const struct kube_request request = {.path = "/api", .timeout_ns = TIMEOUT_NS};
    AUTO(kube_response_end) struct kube_response response = {0};
    bool is_verified = kube_call(client, &request, &response) == KUBE_OK;
    strbuf_printf(scan->report, "  %s: %s %s at %s: %s%s\n", region, key, kube_context(client),
                  kube_server(client),
                  is_verified ? "verified" : "NOT VERIFIED: ", response.message);
    if (kube_warning(client) != NULL) {
        strbuf_printf(scan->report, "  %s: warning: %s\n", region, kube_warning(client));
    }
    return is_verified;
}

static enum fs_status open_context(const struct scan *scan, const char *region, const char *context,
                                   struct kube_client **out, struct err *err)
{
    struct err cause = {0};
    const char *paths = scan->kubeconfig.length > 0 ? scan->kubeconfig.text : NULL;
    enum fs_status status = kube_open(out, paths, context, &cause);
    return status == ST_OK ? ST_OK : err_set(err, status, "region %s: %s", region, cause.text);
}

static enum fs_status scan_region(struct scan *scan, const struct config_region *regions,
                                  size_t index, struct err *err)
{
    const char *region = regions[index].name;
    const char *context = context_of(&scan->options->contexts, region, strlen(region));
    const char *operate = context_of(&scan->options->operate_contexts, region, strlen(region));
    struct kube_client **view = &scan->clients[index];
    enum fs_status status =
        context != NULL ? open_context(scan, region, context, view, err) : ST_OK;
    if (*view == NULL) {
        return status;
    }
    for (size_t i = 0; i < index; i++) {
        if (scan->clients[i] != NULL && kube_overlap(scan->clients[i], *view) == KUBE_SHARES_ALL) {
            strbuf_printf(scan->report,
                          "  %s: warning: its context has the same API server as that of %s\n",
                          region, regions[i].name);
        }
    }
    struct kube_response response = {0};
    if (verify(scan, *view, region, "context") &&
        (!scan_workloads(scan, *view, "deployments", &response) ||
         !scan_workloads(scan, *view, "statefulsets", &response))) {
        strbuf_printf(scan->report, "  %s: cannot suggest namespaces: %s\n", region,
                      response.message);
    }
    kube_response_end(&response);
    AUTO(kube_close_at) struct kube_client *client = NULL;
    status = operate != NULL ? open_context(scan, region, operate, &client, err) : ST_OK;
    if (client != NULL) {
        (void)verify(scan, client, region, "operate_context");
        if (strcmp(kube_server(client), kube_server(*view)) != 0) {
            strbuf_printf(scan->report,
                          "  %s: warning: its two contexts have different API servers\n", region);
        }
    } else {
        strbuf_printf(scan->report,
                      "  %s: no --kube-operate-context: the cluster is only watched\n", region);
    }
    return status;
}

/* ---- the section ---- */

static void put_namespaces(const struct scan *scan, struct strbuf *yaml)
{
    strbuf_put(yaml,
               "  # The workloads of these namespaces are compared, and a failover scales them.\n"
               "  namespaces: [");
    strbuf_put(scan->report, scan->namespace_count > 0
                                 ? "  Suggested namespaces, whose workloads a failover scales:"
                                 : "  No namespace is suggested: fill in kubernetes.namespaces.");
    for (size_t i = 0; i < scan->namespace_count; i++) {
        strbuf_put(yaml, i > 0 ? ", " : "");
        discovery_put_quoted(yaml, scan->namespaces[i]);
        strbuf_printf(scan->report, "%s %s", i > 0 ? "," : "", scan->namespaces[i]);
    }
    strbuf_put(yaml, "]\n");
    strbuf_put(scan->report, scan->has_more_namespaces
                                 ? "\n  More namespaces have workloads: add those that fail over.\n"
                                 : "\n");
}

static void put_section(const struct scan *scan, const struct config *config, struct strbuf *yaml)
{
    const struct config_region *regions = config->regions.rows;
    strbuf_put(yaml,
               "\nkubernetes:  # `farshore config rbac` prints the permissions of both contexts\n");
    if (scan->kubeconfig.length > 0) {
        strbuf_put(yaml, "  kubeconfig: ");
        discovery_put_quoted(yaml, scan->kubeconfig.text);
        strbuf_put(yaml, "\n");
    }
    strbuf_put(yaml, "  clusters:\n");
    for (size_t i = 0; i < config->regions.count; i++) {
        const char *region = regions[i].name;
        const char *operate = context_of(&scan->options->operate_contexts, region, strlen(region));
        if (scan->clients[i] == NULL) {
            continue;
        }
        strbuf_put(yaml, "    - region: ");
        discovery_put_quoted(yaml, region);
        strbuf_put(yaml, "\n      context: ");
        discovery_put_quoted(yaml, context_of(&scan->options->contexts, region, strlen(region)));
        strbuf_put(yaml, "  # for watching; it should be read-only\n      ");
        strbuf_put(yaml, operate != NULL ? "operate_context: " : "# operate_context: ");
        discovery_put_quoted(yaml, operate != NULL ? operate : "NAME");
        strbuf_put(yaml, "  # for plans and runs\n");
    }
    put_namespaces(scan, yaml);
    strbuf_put(
        yaml,
        "  steps: [freeze, scale, secrets]  # of a failover; there are also restore and sync\n"
        "  # velero: {namespace: velero, objective: 25h}\n"
        "  # argocd: {namespace: argocd}\n");
}

enum fs_status discovery_kube_run(const struct discovery_kube_options *options,
                                  const struct config *config, struct strbuf *yaml,
                                  struct strbuf *report, struct err *err)
{
    struct scan scan = {.options = options, .report = report};
    if (options->contexts.count == 0) {
        return ST_OK;
    }
    secret_forbid_core();
    strbuf_init(&scan.kubeconfig, alloc_heap());
    strbuf_put(report, "Kubernetes:\n");
    enum fs_status status = check_regions(&options->contexts, config, err);
    if (status == ST_OK) {
        status = find_kubeconfig(&scan, err);
    }
    for (size_t i = 0; i < config->regions.count && status == ST_OK; i++) {
        status = scan_region(&scan, config->regions.rows, i, err);
    }
    if (status == ST_OK) {
        put_section(&scan, config, yaml);
    }
    for (size_t i = 0; i < config->regions.count; i++) {
        kube_close(scan.clients[i]);
    }
    strbuf_destroy(&scan.kubeconfig);
    return status;
}
