/*
 * kubeconfig.h - one context of a list of kubeconfig files, with its cluster and its user.
 *
 * Only that context is retained. A text that is not given, or is empty, is NULL. Texts are not cleaned.
 */
#ifndef FARSHORE_NET_KUBECONFIG_H
#define FARSHORE_NET_KUBECONFIG_H

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

#define KUBECONFIG_MAX_FILES 256
#define KUBECONFIG_MAX_ARGUMENTS 64 /* also of env */
#define KUBECONFIG_MAX_GROUPS 16
#define KUBECONFIG_NAME_BYTES 160

/* PEM text, inline or in a file; at most one of the two. */
struct kubeconfig_pem {
    const char *text, *path;
};

struct kubeconfig_exec {
    const char *argv[KUBECONFIG_MAX_ARGUMENTS + 2]; /* NULL-terminated; empty without a plugin */
    const char *env[KUBECONFIG_MAX_ARGUMENTS + 1];  /* NAME=VALUE; NULL-terminated */
    const char *api_version, *install_hint;
    const char *cluster_config; /* JSON: the cluster's extension for the plugin */
    bool provides_cluster_info;
};

struct kubeconfig_text;

struct kubeconfig {
    char context[KUBECONFIG_NAME_BYTES]; /* clean */
    const char *server, *tls_server_name, *proxy_url;
    struct kubeconfig_pem ca, cert, key;
    bool is_insecure, disables_compression;
    const char *token, *token_path, *username, *password;
    const char *as_user, *as_uid, *as_groups[KUBECONFIG_MAX_GROUPS + 1];
    struct kubeconfig_exec exec;
    struct kubeconfig_text *texts; /* the memory of all the texts */
};

struct kubeconfig_file {
    const char *path;   /* relative paths in the file start from its directory */
    struct strbuf json; /* from kube_yaml_to_json() */
};

/*
 * Select a context (NULL: the current-context). The first file that defines a name wins. Reads no file.
 *
 * out      give it to kubeconfig_destroy() in any case.
 * Returns  ST_OK, ST_NOT_FOUND, ST_INVALID, ST_UNSUPPORTED or ST_NO_MEMORY. err holds no secret.
 */
enum fs_status kubeconfig_select(struct kubeconfig *out, const struct kubeconfig_file *files,
                                 size_t count, const char *context, struct err *err);

/* The same from disk; paths is the `kubeconfig` argument of kube_open(). Also ST_IO. */
enum fs_status kubeconfig_load(struct kubeconfig *out, const char *paths, const char *context,
                               struct err *err);

/* Wipe and free. */
void kubeconfig_destroy(struct kubeconfig *config);

#endif
