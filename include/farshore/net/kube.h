/*
 * kube.h - a client of one Kubernetes API server, with the identity of one kubeconfig context.
 *
 * This header has the blocking calls; kube_async.h has GET requests on the event loop. Every request
 * has a deadline and a size limit. No token or key appears in any text that is returned.
 *
 * Thread  a client may be shared by threads. kube_call() blocks, so never call it on the loop.
 */
#ifndef FARSHORE_NET_KUBE_H
#define FARSHORE_NET_KUBE_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

#define KUBE_DEFAULT_MAX_BYTES ((size_t)16 << 20)
#define KUBE_REASON_BYTES 48
#define KUBE_MESSAGE_BYTES 384

struct kube_client;

enum kube_method {
    KUBE_GET,
    KUBE_POST,  /* application/json */
    KUBE_PATCH, /* application/merge-patch+json */
};

enum kube_outcome {
    KUBE_NOT_SENT,     /* no byte of the request left this process: nothing was changed */
    KUBE_NO_RESPONSE,  /* sent, without a complete response: a write may have been applied */
    KUBE_SERVER_ERROR, /* HTTP 5xx: a write may have been applied */
    KUBE_REJECTED,     /* HTTP 3xx or 4xx: nothing was changed */
    KUBE_OK,           /* HTTP 2xx */
};

/* Why the outcome is KUBE_NOT_SENT or KUBE_NO_RESPONSE. */
enum kube_failure {
    KUBE_FAILURE_NONE,
    KUBE_FAILURE_CREDENTIALS, /* the exec plugin or a file failed, not the server */
    KUBE_FAILURE_UNRESOLVED,
    KUBE_FAILURE_REFUSED,
    KUBE_FAILURE_TLS,
    KUBE_FAILURE_RESET,
    KUBE_FAILURE_TIMEOUT,
    KUBE_FAILURE_TOO_LARGE, /* the body exceeded max_bytes */
    KUBE_FAILURE_OTHER,     /* also: stopped, out of memory */
};

struct kube_request {
    enum kube_method method;
    const char *path;               /* with its query: "/api/v1/nodes?limit=500" */
    const char *body;               /* JSON, for POST and PATCH */
    const char *accept;             /* NULL: application/json */
    int64_t timeout_ns;             /* of the whole request, with the wait for credentials */
    size_t max_bytes;               /* of the decompressed body; 0: KUBE_DEFAULT_MAX_BYTES */
    const atomic_bool *is_stopping; /* kube_call() gives up once it is true; may be NULL */
};

struct kube_response {
    enum kube_outcome outcome;
    enum kube_failure failure;
    int status;                     /* HTTP; 0 without a complete response */
    char reason[KUBE_REASON_BYTES]; /* of a Status body: "Conflict", "AlreadyExists"; else "" */
    /* Clean text for people, "" for KUBE_OK: "connection refused", "HTTP 403: nodes is forbidden…". */
    char message[KUBE_MESSAGE_BYTES];
    int64_t retry_after_ns; /* from Retry-After or the Status body; 0 none. The caller retries. */
    int64_t elapsed_ns;
    struct strbuf body; /* as received, not cleaned; NUL-terminated */
};

/*
 * Read a context as kubectl does. This reads files; it runs no plugin and opens no connection.
 *
 * kubeconfig  a path, or several with colons between them; NULL: $KUBECONFIG, else ~/.kube/config.
 * context     NULL: the current-context.
 * Returns     ST_OK, ST_NOT_FOUND, ST_INVALID, ST_UNSUPPORTED, ST_IO or ST_NO_MEMORY.
 */
enum fs_status kube_open(struct kube_client **out, const char *kubeconfig, const char *context,
                         struct err *err);

/* Wipe the credentials and free the client. No call may be under way. NULL is fine. */
void kube_close(struct kube_client *client);
DEFINE_AUTO(kube_close, struct kube_client *)

/* Clean texts that live as long as the client. */
const char *kube_server(const struct kube_client *client); /* "https://host:port" */
const char *kube_context(const struct kube_client *client);

/*
 * What two contexts have in common; each includes those before it. Only KUBE_SHARES_ALL proves that they are
 * one cluster: a proxy such as Teleport serves many under one URL, and selects one by the credentials.
 */
enum kube_overlap {
    KUBE_SHARES_NOTHING,
    KUBE_SHARES_URL,
    KUBE_SHARES_ROUTE, /* tls-server-name and proxy-url */
    KUBE_SHARES_ALL,   /* the credentials, or the exec plugin with its arguments and variables */
};

enum kube_overlap kube_overlap(const struct kube_client *a, const struct kube_client *b);

/* What the user must be shown about this context, such as insecure-skip-tls-verify; else NULL. */
const char *kube_warning(const struct kube_client *client);

/*
 * Send one request on a new connection and wait for the response. It is sent a second time only
 * after HTTP 401, with refreshed credentials.
 *
 * response  zero-initialised or used before; kube_response_end() frees it.
 * Returns   response->outcome.
 */
enum kube_outcome kube_call(struct kube_client *client, const struct kube_request *request,
                            struct kube_response *response);
void kube_response_end(struct kube_response *response);

/* Append text with percent-encoding, for a path segment or a query value such as `continue`. */
void kube_put_escaped(struct strbuf *out, const char *text);

#endif
