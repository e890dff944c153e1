/*
 * site.h - the Kubernetes cluster of one region of a lab: its files, and requests as its administrator.
 *
 * Thread: the main thread. Requests block.
 */
#ifndef FARSHORE_LAB_KUBE_SITE_H
#define FARSHORE_LAB_KUBE_SITE_H

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/net/kube.h"
#include "lab/env/layout.h"

#define LAB_KUBE_FOLDER "kubernetes"     /* below the lab's directory; `lab down` removes it */
#define LAB_KUBE_KUBECONFIG "kubeconfig" /* below the lab's directory: the one for people */
#define LAB_KUBE_NAMESPACE "shop"        /* of the sample workloads */
#define LAB_KUBE_PATH_BYTES (LAB_PATH_BYTES + 64)

struct lab_kube_site {
    const struct lab_layout *layout;
    int region; /* 0 is the primary, 1 the standby */
    const char *region_name;
    char shared_dir[LAB_KUBE_PATH_BYTES]; /* DIR/kubernetes, for what both regions use */
    char dir[LAB_KUBE_PATH_BYTES];        /* DIR/kubernetes/REGION */
    char kubeconfig[LAB_KUBE_PATH_BYTES]; /* the administrator's; it bypasses the WAN proxy */
    struct kube_client *admin;            /* NULL until lab_kube_site_open() */
};

/* Fill in the names only. */
void lab_kube_site_init(struct lab_kube_site *site, const struct lab_layout *layout, int region);

/* The same with a client, once the lab's files are written. Close it also after a failure. */
enum fs_status lab_kube_site_open(struct lab_kube_site *site, const struct lab_layout *layout,
                                  int region, struct err *err);
void lab_kube_site_close(struct lab_kube_site *site);

/*
 * Send one request. response may be NULL; otherwise the body is appended to it.
 *
 * Returns ST_OK for HTTP 2xx; ST_NOT_FOUND for 404; ST_AGAIN for 409; else ST_IO.
 */
enum fs_status lab_kube_request(const struct lab_kube_site *site, enum kube_method method,
                                const char *path, const char *body, struct strbuf *response,
                                struct err *err);

/* Run kubectl with arguments that end with NULL (at most 16). input may be NULL. */
enum fs_status lab_kube_kubectl(const struct lab_kube_site *site, const char *const *arguments,
                                const char *input, struct err *err);

/* `kubectl apply --server-side` of YAML documents. */
enum fs_status lab_kube_apply(const struct lab_kube_site *site, const char *yaml, struct err *err);

#endif
