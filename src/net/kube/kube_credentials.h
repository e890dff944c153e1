/*
 * kube_credentials.h - the token and client certificate of a kubeconfig user, and how to obtain them.
 */
#ifndef FARSHORE_NET_KUBE_CREDENTIALS_H
#define FARSHORE_NET_KUBE_CREDENTIALS_H

#include <stdatomic.h>
#include <stdint.h>

#include "kubeconfig.h"

/* The buffers are wiped when they are freed. Times are UTC; 0 none. */
struct kube_credentials {
    struct strbuf authorization; /* the header's value; empty none */
    struct strbuf cert, key;     /* PEM; empty none */
    int64_t expires_at_ns;       /* as the plugin reported it */
    int64_t cert_expires_at_ns;
};

void kube_credentials_init(struct kube_credentials *credentials);
void kube_credentials_destroy(struct kube_credentials *credentials);

/* Replace out's content. False: out of memory. */
bool kube_credentials_copy(struct kube_credentials *out, const struct kube_credentials *from);

/* Read the CA into an empty buffer, which stays empty if the cluster has none. */
enum fs_status kube_credentials_read_ca(struct strbuf *out, const struct kubeconfig *config,
                                        struct err *err);

/* The credentials of a user without a plugin, from the kubeconfig and the files that it names. */
enum fs_status kube_credentials_read(struct kube_credentials *out, const struct kubeconfig *config,
                                     struct err *err);

/* Run the user's exec plugin, for 30 s at most. ca is the cluster's, or "". Not on the loop. */
enum fs_status kube_credentials_exec(struct kube_credentials *out, const struct kubeconfig *config,
                                     const char *ca, const atomic_bool *is_stopping,
                                     struct err *err);

/* Parse a plugin's output, an ExecCredential. Returns ST_OK, ST_INVALID or ST_NO_MEMORY. */
enum fs_status kube_credentials_parse(struct kube_credentials *out, const char *text, size_t length,
                                      const char *api_version, struct err *err);

#endif
