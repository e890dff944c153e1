/*
 * kube_endpoint.h - where the requests of a context go: URL, TLS server name and proxy.
 */
#ifndef FARSHORE_NET_KUBE_ENDPOINT_H
#define FARSHORE_NET_KUBE_ENDPOINT_H

#include "kubeconfig.h"

#define KUBE_HOST_BYTES 256
#define KUBE_URL_BYTES 1024

struct kube_endpoint {
    char server[KUBE_URL_BYTES];         /* clean, without a trailing slash */
    char base_url[KUBE_URL_BYTES];       /* the same, with tls-server-name as its host */
    char host[KUBE_HOST_BYTES];          /* to connect to; IPv6 without brackets */
    char authority[KUBE_HOST_BYTES + 8]; /* for the Host header */
    bool has_server_name;
    char proxy[KUBE_URL_BYTES]; /* may hold a password; "" none */
};

/* Reads the proxy variables of the environment. Returns ST_OK or ST_INVALID. */
enum fs_status kube_endpoint_init(struct kube_endpoint *out, const struct kubeconfig *config,
                                  struct err *err);

/* Does kubectl bypass the environment's proxy for this host and port? no_proxy may be NULL. */
bool kube_endpoint_skips_proxy(const char *host, const char *port, const char *no_proxy);

#endif
