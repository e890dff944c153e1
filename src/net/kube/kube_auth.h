/*
 * kube_auth.h - the cached credentials of a client, refreshed on a thread.
 *
 * Thread  any; no function but kube_auth_close() waits.
 */
#ifndef FARSHORE_NET_KUBE_AUTH_H
#define FARSHORE_NET_KUBE_AUTH_H

#include "kube_credentials.h"

struct kube_auth;

/* Reads the user's files, but runs no plugin. config and ca must outlive the result. */
enum fs_status kube_auth_open(struct kube_auth **out, const struct kubeconfig *config,
                              const char *ca, struct err *err);

/* Kills a running plugin. NULL is fine. */
void kube_auth_close(struct kube_auth *auth);

/*
 * Copy the credentials, and start a refresh if one is due.
 *
 * now_ns      clock_boot_ns(), so that a token also ages while the machine sleeps.
 * generation  receives the number of these credentials, for kube_auth_reject().
 * Returns     ST_OK; ST_AGAIN while there are no usable ones and a refresh is running; else an error.
 */
enum fs_status kube_auth_get(struct kube_auth *auth, int64_t now_ns, struct kube_credentials *out,
                             uint64_t *generation, struct err *err);

/* Report HTTP 401. Returns whether kube_auth_get() may now give other credentials. */
bool kube_auth_reject(struct kube_auth *auth, int64_t now_ns, uint64_t generation);

/* Why the last refresh failed; its status is ST_OK if it succeeded. */
struct err kube_auth_last_error(struct kube_auth *auth);

#endif
