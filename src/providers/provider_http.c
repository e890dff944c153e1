/*
 * provider_http.c - one request to an HTTP API, and the meaning of its status.
 *
 * Rules: the key is fetched for each request, wiped before the response is parsed, and never in an
 *        error. It is cached between compare and write, as a slow command would widen that race.
 *        Reads are retried after the errors that the SDKs of AWS and Cloudflare retry; writes never are.
 * See:   provider_http.h; tests/unit/providers/test_provider_http.c
 */
#include "provider_http.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/net/http_retry.h"

#define TIMEOUT_NS (10 * NS_PER_S)
#define ANSWERS_MOST_BYTES ((size_t)64 << 20) /* a whole zone, in however many pages */
#define HEADERS_MOST 16
#define RETRY_NS (5 * NS_PER_S) /* without a Retry-After header */
#define RETRY_MOST_S 3600
#define TIMEOUTS_MOST 2 /* of one request, since each takes seconds */

/* ---- retries ---- */

bool provider_is_transient(const struct http_call_answer *answer,
                           const struct provider_retry *retry)
{
    int status = answer->status;
    if (answer->outcome != HTTP_ANSWERED) {
        return answer->outcome != HTTP_TLS && answer->outcome != HTTP_FAILED;
    }
    for (const char *const *code = retry->codes; status == 400 && code != NULL && *code != NULL;
         code++) {
        if (strstr(answer->body.text, *code) != NULL) {
            return true;
        }
    }
    return status == 408 || (status >= 500 && status != 501) ||
           (status == 429 && retry->includes_429);
}

static int64_t requested_wait_ns(const struct http_call_answer *answer)
{
    size_t length = 0;
    const char *value = http_call_header(answer, "retry-after", &length);
    return value != NULL ? http_retry_after_ns(value, length, clock_wall_ns()) : 0;
}

enum fs_status provider_call(const struct provider *provider, struct http_call_request request,
                             const struct provider_retry *retry, struct http_call_answer *answer,
                             unsigned *attempts, struct err *err)
{
    int64_t timeout_ns = request.timeout_ns;
    unsigned timeouts = 0;
    request.is_stopping = provider->options.is_stopping;
    for (*attempts = 1;; ++*attempts) {
        int64_t begin_ns = clock_mono_ns();
        request.timeout_ns = provider_left_ns(provider, timeout_ns);
        TRY(http_call(&request, answer, err));
        timeouts += clock_mono_ns() - begin_ns > timeout_ns / 2 ? 1 : 0;
        bool may_retry =
            retry->is_allowed && provider_is_transient(answer, retry) && timeouts != TIMEOUTS_MOST;
        if (!may_retry || !provider_await_retry(provider, *attempts, requested_wait_ns(answer))) {
            return ST_OK;
        }
    }
}

enum fs_status provider_fail_transient(const char *who, unsigned attempts, const char *text,
                                       struct err *err)
{
    return attempts > 1 ? err_set(err, ST_TIMEOUT, "%s failed %u times: %s", who, attempts, text)
                        : err_set(err, ST_TIMEOUT, "%s failed: %s", who, text);
}

/* ---- requests to a provider's API ---- */

static enum fs_status send_request(struct provider *provider,
                                   const struct provider_request *request, const struct strbuf *key,
                                   struct http_call_answer *answer, struct err *err)
{
    struct http_header headers[HEADERS_MOST];
    size_t count = 0;
    while (count < request->header_count && count < HEADERS_MOST - 1) {
        headers[count] = request->headers[count];
        count++;
    }
    if (request->key_header != NULL) {
        headers[count++] = (struct http_header){request->key_header, key->text};
    }
    bool is_read = request->body == NULL; /* a change's response gets the full limit */
    struct http_call_request out = {
        .method = request->method,
        .url = request->url,
        .ca_file = provider->options.ca_file,
        .uses_proxy = true,
        .headers = headers,
        .header_count = count,
        .body = request->body,
        .body_bytes = request->body != NULL ? strlen(request->body) : 0,
        .timeout_ns = request->timeout_ns > 0 ? request->timeout_ns : TIMEOUT_NS,
        .most_bytes = ANSWERS_MOST_BYTES - (is_read ? provider->taken_bytes : 0),
    };
    const struct provider_retry retry = {.is_allowed = strcmp(request->method, "GET") == 0 &&
                                                       !request->is_optional,
                                         .codes = request->transient_codes};
    enum fs_status status = provider_call(provider, out, &retry, answer, &provider->attempts, err);
    if (answer->is_too_large) { /* most_bytes is only what earlier pages left of the limit */
        (void)snprintf(answer->reason, sizeof(answer->reason),
                       "the response is larger than the limit of %zu MiB for all pages together",
                       ANSWERS_MOST_BYTES >> 20);
    }
    TRY(status);
    provider->taken_bytes += is_read ? answer->body.length : 0;
    return ST_OK;
}

static enum fs_status fetch_key(struct provider *provider, struct strbuf *out, struct err *err)
{
    if (provider->keeps_key && provider->key.length > 0) {
        strbuf_put(out, provider->key.text);
        return ST_OK;
    }
    TRY(provider_fetch(provider, &provider->options.key, "key", out, err));
    if (provider->keeps_key) {
        strbuf_put(&provider->key, out->text);
    }
    return ST_OK;
}

static int64_t retry_of(const struct http_call_answer *answer);

enum fs_status provider_request(struct provider *provider, const struct provider_request *request,
                                struct http_call_answer *answer, struct err *err)
{
    SECRET_BUF(key);
    SECRET_BUF(value);
    enum fs_status status = provider_pause(provider, err);
    if (status == ST_OK && request->key_header != NULL) {
        status = fetch_key(provider, &key, err);
        const char *parts[] = {request->key_before, key.text, NULL};
        strbuf_put_parts(&value, parts);
    }
    if (status == ST_OK && value.has_failed) {
        status = err_no_memory(err);
    }
    if (status == ST_OK) {
        status = send_request(provider, request, &value, answer, err);
    }
    bool is_throttled =
        status == ST_OK && answer->outcome == HTTP_ANSWERED && answer->status == 429;
    provider->retry_ns = is_throttled ? retry_of(answer) : 0;
    return status;
}

/* Such as "HTTP 422: the provider's text", or "connection refused". */
static void describe_answer(const struct http_call_answer *answer, const char *why, char *out,
                            size_t bytes)
{
    char clean[ERR_TEXT_BYTES / 2];
    if (answer->outcome != HTTP_ANSWERED) {
        snprintf(out, bytes, "%s", answer->reason);
        return;
    }
    (void)text_clean(clean, sizeof(clean), why, strlen(why));
    snprintf(out, bytes, "HTTP %d%s%s", answer->status, clean[0] != '\0' ? ": " : "", clean);
}

enum fs_status provider_read_status(const struct provider *provider,
                                    const struct http_call_answer *answer, const char *why,
                                    struct err *err)
{
    char text[ERR_TEXT_BYTES / 2 + 32];
    enum fs_status status = ST_TIMEOUT;
    if (answer->outcome == HTTP_ANSWERED) {
        if (answer->status / 100 == 2) {
            return ST_OK;
        }
        if (answer->status == 401 || answer->status == 403) {
            status = ST_REFUSED;
        } else if (answer->status == 404) {
            status = ST_NOT_FOUND;
        }
    }
    describe_answer(answer, why, text, sizeof(text));
    if (answer->outcome == HTTP_ANSWERED && answer->status >= 500) {
        char who[ERR_TEXT_BYTES / 4];
        (void)snprintf(who, sizeof(who), "provider %.64s: the API", provider->options.name);
        return provider_fail_transient(who, provider->attempts, text, err);
    }
    return err_set(err, status, "provider %s: %s", provider->options.name, text);
}

/* Retry-After in seconds; a date counts as absent. */
static int64_t retry_of(const struct http_call_answer *answer)
{
    size_t length = 0;
    int64_t seconds = 0;
    const char *value = http_call_header(answer, "retry-after", &length);
    if (value == NULL || !number_parse_i64(value, length, &seconds) || seconds <= 0) {
        return RETRY_NS;
    }
    return (seconds < RETRY_MOST_S ? seconds : RETRY_MOST_S) * NS_PER_S;
}

void provider_set_outcome(const struct http_call_answer *answer, const char *why,
                          struct provider_reply *reply)
{
    bool is_answered = answer->outcome == HTTP_ANSWERED;
    reply->is_unsent = answer->is_unsent;
    reply->retry_ns = 0;
    describe_answer(answer, why, reply->text, sizeof(reply->text));
    if (!is_answered) {
        reply->outcome = answer->is_unsent ? PROVIDER_REFUSED : PROVIDER_UNKNOWN;
    } else if (answer->status / 100 == 2) {
        reply->outcome = PROVIDER_OK;
        reply->text[0] = '\0';
    } else {
        reply->outcome = answer->status >= 500 ? PROVIDER_UNKNOWN : PROVIDER_REFUSED;
    }
    if (is_answered && answer->status == 429) {
        reply->retry_ns = retry_of(answer);
    }
}

/* JSON is ASCII outside of its strings, and within them \uXXXX can encode any character. */
void provider_put_json(struct strbuf *out, const char *json, size_t length)
{
    for (size_t i = 0; i < length;) {
        uint32_t point = 0;
        size_t bytes = text_decode(json + i, length - i, &point);
        if (bytes == 1 && ((point >= 0x20 && point < 0x7f) || point == '\n')) {
            strbuf_put_char(out, json[i]);
        } else if (bytes == 1 && (point == '\t' || point == '\r')) {
            strbuf_put_char(out, ' ');
        } else if (bytes == 0 || point < 0x10000) {
            strbuf_printf(out, "\\u%04x", bytes == 0 ? 0xfffd : (unsigned)point);
        } else {
            unsigned above = (unsigned)point - 0x10000;
            strbuf_printf(out, "\\u%04x\\u%04x", 0xd800 + (above >> 10), 0xdc00 + (above & 0x3ff));
        }
        i += bytes > 0 ? bytes : 1;
    }
}

/* A line feed can only be whitespace between the values. */
void provider_put_json_line(struct strbuf *out, const char *json, size_t length)
{
    size_t begin = out->length;
    provider_put_json(out, json, length);
    for (size_t i = begin; i < out->length; i++) {
        out->text[i] = out->text[i] == '\n' ? ' ' : out->text[i];
    }
}
