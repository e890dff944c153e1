/*
 * provider_http.h - what drivers of HTTP APIs have in common.
 */
#ifndef FARSHORE_PROVIDERS_PROVIDER_HTTP_H
#define FARSHORE_PROVIDERS_PROVIDER_HTTP_H

#include "farshore/net/http_call.h"
#include "provider_impl.h"

/* Whether, and after which errors, a request is sent again. */
struct provider_retry {
    bool is_allowed; /* only if the request changes nothing */
    /* Transient errors that come with status 400, as texts of the body; ends with NULL. Or NULL. */
    const char *const *codes;
    bool includes_429; /* else the caller waits for a rate limit */
};

/* No connection, no complete response, status 408 or 5xx except 501, or what `retry` adds. */
bool provider_is_transient(const struct http_call_answer *answer,
                           const struct provider_retry *retry);

/* http_call() within the provider's deadline, and again after a transient failure. The answer is the last attempt's. */
enum fs_status provider_call(const struct provider *provider, struct http_call_request request,
                             const struct provider_retry *retry, struct http_call_answer *answer,
                             unsigned *attempts, struct err *err);

/* Set ST_TIMEOUT and "WHO failed 5 times: TEXT". */
enum fs_status provider_fail_transient(const char *who, unsigned attempts, const char *text,
                                       struct err *err);

struct provider_request {
    const char *method, *url;
    const char *body; /* NULL none; strlen() bytes */
    const struct http_header *headers;
    size_t header_count;
    /* The header for the provider's `key`, and its prefix: "X-API-Key" and "", or "Authorization"
     * and "Bearer ". NULL if `headers` has the credentials. */
    const char *key_header, *key_before;
    int64_t timeout_ns;                 /* of one attempt; 0: 10 s */
    bool is_optional;                   /* a GET that is not worth a retry */
    const char *const *transient_codes; /* as provider_retry.codes */
};

/* Wait for the pause, fetch the key, and send. Only a GET is retried. ST_OK: see the answer;
 * otherwise nothing was sent. Always call http_call_end(). */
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

/* The same, on one line. */
void provider_put_json_line(struct strbuf *out, const char *json, size_t length);

#endif
