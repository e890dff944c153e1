/*
 * http_call.h - one HTTP(S) request that its thread waits for: for those who change something.
 *
 * Certificates are always verified, no redirect is followed, and a proxy is used only on request. Nothing is
 * ever sent twice: a request without its whole answer may have been made, and only reading settles it.
 *
 * Thread  any but the loop's.
 */
#ifndef FARSHORE_NET_HTTP_CALL_H
#define FARSHORE_NET_HTTP_CALL_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/net/http.h"

struct http_header {
    const char *name, *value;
};

struct http_call_request {
    const char *method;                /* "GET", "PATCH" … */
    const char *url;                   /* without user info */
    const char *pin;                   /* address that is asked in place of the name's; NULL none */
    const char *ca_file;               /* PEM with the CAs to trust; NULL the system's */
    const struct http_header *headers; /* secrets among them are wiped with the call */
    size_t header_count;
    const char *body; /* NULL none */
    size_t body_bytes;
    int64_t timeout_ns; /* over everything */
    size_t most_bytes;  /* of the answer's body; more is HTTP_FAILED */
    /* An https URL is tunnelled through $https_proxy or $HTTPS_PROXY, unless $no_proxy or $NO_PROXY exempts its host. */
    bool uses_proxy;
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
    char reason[HTTP_REASON_BYTES]; /* why it is not answered, in clean words; else "" */
    struct strbuf body;             /* as it came */
    struct strbuf headers;          /* "name: value" lines as they came, names in lower case */
};

/* ST_OK: answer tells what came. ST_INVALID for a URL that is none, ST_NO_MEMORY: nothing was sent. */
enum fs_status http_call(const struct http_call_request *request, struct http_call_answer *answer,
                         struct err *err);
void http_call_end(struct http_call_answer *answer);

/* The value of a header of the answer, given in lower case; NULL none. Lives as long as the answer; out receives its length. */
const char *http_call_header(const struct http_call_answer *answer, const char *name,
                             size_t *length);

#endif
