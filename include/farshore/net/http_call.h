/*
 * http_call.h - one blocking HTTP(S) request, for callers that change something.
 *
 * Certificates are verified unless the request turns that off, no redirect is followed, and a proxy
 * is used only on request. Nothing is sent twice: a request without a complete response may have
 * been applied, and only reading back can show that.
 *
 * Thread: any but the loop's; http_start_get() is the same request for the loop.
 */
#ifndef FARSHORE_NET_HTTP_CALL_H
#define FARSHORE_NET_HTTP_CALL_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/net/http.h"

struct http_header {
    const char *name, *value;
};

/* TLS settings from memory. Each text is PEM, or NULL for none. */
struct http_tls {
    const char *ca;         /* the only CAs to trust */
    const char *cert, *key; /* of the client */
    bool is_unverified;     /* accept any certificate from the server */
};

struct http_call_request {
    const char *method;                /* "GET", "PATCH" … */
    const char *url;                   /* without user info */
    const char *pin;                   /* connect here instead of resolving the name; may be NULL */
    const char *ca_file;               /* PEM with the CAs to trust; NULL the system's */
    const struct http_header *headers; /* secrets among them are wiped with the call */
    size_t header_count;
    const char *body; /* NULL none */
    size_t body_bytes;
    int64_t timeout_ns; /* of the whole call */
    size_t most_bytes;  /* of the answer's body; more is HTTP_FAILED */
    /* An https URL is tunnelled through $https_proxy or $HTTPS_PROXY, unless $no_proxy or $NO_PROXY exempts its host. */
    bool uses_proxy;
    const char *proxy; /* this proxy's URL, whatever the environment has; NULL none */
    struct http_tls tls;
    bool accepts_gzip;              /* most_bytes then limits the decompressed body */
    bool has_secret_answer;         /* the answer's body is wiped when it is freed */
    const atomic_bool *is_stopping; /* set: give up at once; or NULL */
};

/* Zero-initialised before its first use. http_call_end() frees. */
struct http_call_answer {
    enum http_outcome outcome;
    bool is_unsent;    /* nothing of the request can have reached the peer */
    bool is_too_large; /* the body exceeded most_bytes */
    int status;        /* HTTP; 0 none */
    int64_t elapsed_ns;
    char reason[HTTP_REASON_BYTES]; /* clean text if it is not answered; else "" */
    struct strbuf body;             /* as it came */
    struct strbuf headers;          /* "name: value" lines as they came, names in lower case */
};

/* ST_OK: see the answer. ST_INVALID (a malformed URL) or ST_NO_MEMORY: nothing was sent. */
enum fs_status http_call(const struct http_call_request *request, struct http_call_answer *answer,
                         struct err *err);
void http_call_end(struct http_call_answer *answer);

/* Like `done` of struct http_request; it may take the answer's buffers and leave empty ones. */
typedef void http_get_done(void *context, struct http_call_answer *answer);

/*
 * Start a GET on the loop, as http_start() does. The request need not outlive this function, and
 * its is_stopping is not used. The connection stays open for later calls of this
 * function, and libcurl repeats the request if a reused connection turns out to be closed.
 */
enum fs_status http_start_get(struct http_client *client, const struct http_call_request *request,
                              http_get_done *done, void *context, struct http_call **out,
                              struct err *err);

/* A header's value and length, by its lower-case name; NULL if absent. Points into the answer. */
const char *http_call_header(const struct http_call_answer *answer, const char *name,
                             size_t *length);

#endif
