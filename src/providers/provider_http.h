/*
 * provider_http.h - what drivers of HTTP APIs have in common.
 */
#ifndef FARSHORE_PROVIDERS_PROVIDER_HTTP_H
#define FARSHORE_PROVIDERS_PROVIDER_HTTP_H

#include "farshore/net/http_call.h"
#include "provider_impl.h"

struct provider_request {
    const char *method, *url;
    const char *body; /* NULL none; strlen() bytes */
    const struct http_header *headers;
    size_t header_count;
    /* The header for the provider's `key`, and its prefix: "X-API-Key" and "", or "Authorization"
     * and "Bearer ". NULL if `headers` has the credentials. */
    const char *key_header, *key_before;
    int64_t timeout_ns; /* 0: 10 s */
};

/* Wait for the pause, fetch the key, and send once. ST_OK: see the answer; otherwise nothing was
 * sent. Always call http_call_end(). */
enum fs_status provider_request(struct provider *provider, const struct provider_request *request,
                                struct http_call_answer *answer, struct err *err);

/* The status of a read: ST_OK for a complete 2xx, ST_REFUSED for 401 and 403, ST_NOT_FOUND for 404,
 * else ST_TIMEOUT. `why` is the provider's error text, or "". */
enum fs_status provider_read_status(const struct provider *provider,
                                    const struct http_call_answer *answer, const char *why,
                                    struct err *err);

/* Set outcome, is_unsent, retry_ns and text from the response to a change. 2xx is OK and 4xx
 * REFUSED. 5xx or an incomplete response is UNKNOWN, unless nothing was sent. */
void provider_set_outcome(const struct http_call_answer *answer, const char *why,
                          struct provider_reply *reply);

/* Append untrusted JSON with all non-ASCII escaped, so that it is equivalent but safe to show. */
void provider_put_json(struct strbuf *out, const char *json, size_t length);

#endif
