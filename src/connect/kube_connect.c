/*
 * kube_connect.c - opens the Kubernetes client of a region, as the configuration describes it.
 */
#include "kube_connect.h"

#include <stdio.h>
#include <string.h>

#include "config/config_kube.h"
#include "config/secret.h"
#include "farshore/base/file.h"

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

enum fs_status kube_connect(struct kube_client **out, const struct config *config,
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
