/*
 * kube_exchange.c - builds the HTTP request, and turns its result into a kube_response.
 *
 * Rules: one deadline covers the wait for credentials and both attempts. A request is repeated only
 *        after HTTP 401, which the server returns before it looks at the request.
 */
#include "kube_exchange.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/wall_clock.h"
#include "farshore/core/util/json_decode.h"

#define MAX_RETRY_AFTER_S 3600

void kube_exchange_begin(struct kube_exchange *exchange, struct kube_client *client,
                         const struct kube_request *request, struct kube_response *response)
{
    *exchange = (struct kube_exchange){.client = client,
                                       .request = *request,
                                       .response = response,
                                       .mono_begin_ns = clock_mono_ns()};
    kube_response_end(response);
    kube_credentials_init(&exchange->credentials);
    strbuf_init(&exchange->url, alloc_heap());
    strbuf_put(&exchange->url, client->endpoint.base_url);
    strbuf_put(&exchange->url, request->path);
}

void kube_exchange_end(struct kube_exchange *exchange)
{
    kube_credentials_destroy(&exchange->credentials);
    strbuf_destroy(&exchange->url);
}

static void append_message(struct kube_response *response, const char *separator, const char *text)
{
    size_t length = strlen(response->message);
    text_copy(response->message + length, sizeof(response->message) - length, separator);
    length = strlen(response->message);
    text_copy(response->message + length, sizeof(response->message) - length, text);
}

/* After HTTP 401 the response remains that rejection, with the reason why there was no retry. */
void kube_exchange_fail(struct kube_exchange *exchange, enum kube_failure failure,
                        const char *message)
{
    struct kube_response *response = exchange->response;
    append_message(response, exchange->is_retry ? "; " : "", message);
    response->failure = exchange->is_retry ? KUBE_FAILURE_NONE : failure;
    response->elapsed_ns = clock_mono_ns() - exchange->mono_begin_ns;
}

/* ---- the request ---- */

static size_t fill_headers(struct kube_exchange *exchange)
{
    const struct kube_request *request = &exchange->request;
    const struct kubeconfig *config = &exchange->client->config;
    const struct kube_endpoint *endpoint = &exchange->client->endpoint;
    const struct strbuf *authorization = &exchange->credentials.authorization;
    const struct http_header rows[] = {
        {"Host", endpoint->has_server_name ? endpoint->authority : NULL},
        {"Accept", request->accept != NULL ? request->accept : "application/json"},
        {"Content-Type", request->method == KUBE_PATCH  ? "application/merge-patch+json"
                         : request->method == KUBE_POST ? "application/json"
                                                        : NULL},
        {"Authorization", authorization->length > 0 ? authorization->text : NULL},
        {"Impersonate-User", config->as_user},
        {"Impersonate-Uid", config->as_uid},
    };
    size_t count = 0;
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        if (rows[i].value != NULL) {
            exchange->headers[count++] = rows[i];
        }
    }
    for (const char *const *group = config->as_groups; *group != NULL; group++) {
        exchange->headers[count++] = (struct http_header){"Impersonate-Group", *group};
    }
    return count;
}

static struct http_call_request build_request(struct kube_exchange *exchange, int64_t timeout_ns)
{
    static const char *const methods[] = {
        [KUBE_GET] = "GET", [KUBE_POST] = "POST", [KUBE_PATCH] = "PATCH"};
    const struct kube_request *request = &exchange->request;
    const struct kube_client *client = exchange->client;
    const char *body = request->method != KUBE_GET ? request->body : NULL;
    return (struct http_call_request){
        .method = methods[request->method],
        .url = exchange->url.text,
        .pin = client->endpoint.has_server_name ? client->endpoint.host : NULL,
        .headers = exchange->headers,
        .header_count = fill_headers(exchange),
        .body = body,
        .body_bytes = body != NULL ? strlen(body) : 0,
        .timeout_ns = timeout_ns,
        .most_bytes = request->max_bytes > 0 ? request->max_bytes : KUBE_DEFAULT_MAX_BYTES,
        .proxy = text_unless_empty(client->endpoint.proxy),
        .tls = {.ca = text_unless_empty(client->ca.text),
                .cert = text_unless_empty(exchange->credentials.cert.text),
                .key = text_unless_empty(exchange->credentials.key.text),
                .is_unverified = client->config.is_insecure},
        .accepts_gzip = !client->config.disables_compression,
        .is_stopping = request->is_stopping,
    };
}

enum kube_next kube_exchange_prepare(struct kube_exchange *exchange, struct http_call_request *out)
{
    const struct kube_request *request = &exchange->request;
    struct err err = {0};
    if (request->is_stopping != NULL && atomic_load(request->is_stopping)) {
        kube_exchange_fail(exchange, KUBE_FAILURE_OTHER, "stopped");
        return KUBE_NEXT_DONE;
    }
    if (exchange->url.has_failed || request->path[0] != '/') {
        kube_exchange_fail(exchange, KUBE_FAILURE_OTHER, "cannot build the request's URL");
        return KUBE_NEXT_DONE;
    }
    /* Rounded, so that a timeout's message names the configured duration. */
    int64_t spent_ns = clock_mono_ns() - exchange->mono_begin_ns;
    int64_t left_ns = request->timeout_ns - spent_ns + spent_ns % KUBE_CREDENTIALS_POLL_NS;
    enum fs_status status = kube_auth_get(exchange->client->auth, clock_boot_ns(),
                                          &exchange->credentials, &exchange->generation, &err);
    if (status == ST_OK && left_ns > 0) {
        *out = build_request(exchange, left_ns);
        return KUBE_NEXT_SEND;
    }
    if (status == ST_AGAIN && left_ns > 0) {
        return KUBE_NEXT_WAIT;
    }
    if (status == ST_OK) {
        kube_exchange_fail(exchange, KUBE_FAILURE_OTHER, "timed out before the request was sent");
    } else {
        const char *waiting = exchange->client->config.exec.argv[0] != NULL
                                  ? "timed out waiting for the kubeconfig's exec plugin"
                                  : "timed out reading the credential files";
        kube_exchange_fail(exchange, KUBE_FAILURE_CREDENTIALS,
                           status == ST_AGAIN ? waiting : err.text);
    }
    return KUBE_NEXT_DONE;
}

/* ---- the response ---- */

void kube_response_decode(struct kube_response *response, const char *retry_after, size_t length)
{
    struct json_span body = json_span_buf(&response->body);
    char detail[KUBE_MESSAGE_BYTES] = "";
    uint64_t seconds = 0;
    if (response->status >= 200 && response->status < 300) {
        response->outcome = KUBE_OK;
        return;
    }
    response->outcome =
        response->status >= 300 && response->status < 500 ? KUBE_REJECTED : KUBE_SERVER_ERROR;
    if (json_is_text(body, "kind", "Status")) {
        (void)json_get_text(body, "reason", response->reason, sizeof(response->reason));
        (void)json_get_text(body, "message", detail, sizeof(detail));
        seconds = json_u64(body, "details.retryAfterSeconds");
    }
    uint64_t header_seconds = 0;
    if (retry_after != NULL && number_parse_u64(retry_after, length, &header_seconds)) {
        seconds = header_seconds;
    }
    response->retry_after_ns =
        (int64_t)(seconds < MAX_RETRY_AFTER_S ? seconds : MAX_RETRY_AFTER_S) * NS_PER_S;
    (void)snprintf(response->message, sizeof(response->message), "HTTP %d", response->status);
    if (detail[0] != '\0') {
        append_message(response, ": ", detail);
    } else if (response->status / 100 == 3) {
        append_message(response, ": ", "a redirect, which is not followed; check the server's URL");
    }
}

/* A gateway in front of the API server may quote the token that it rejects. */
static void hide_token(struct kube_response *response, const struct strbuf *authorization)
{
    const char *space = strchr(authorization->text, ' ');
    if (space != NULL && strlen(space + 1) >= 12 && response->outcome != KUBE_OK &&
        strstr(response->body.text, space + 1) != NULL) {
        (void)snprintf(response->message, sizeof(response->message),
                       "HTTP %d (the message is not shown, because it contains the token)",
                       response->status);
        response->reason[0] = '\0';
    }
}

static enum kube_failure failure_of(const struct http_call_answer *answer, bool has_proxy)
{
    bool is_proxy_failure = has_proxy && answer->is_unsent; /* no evidence about the server */
    switch (answer->outcome) {
    case HTTP_REFUSED:
        return is_proxy_failure ? KUBE_FAILURE_OTHER : KUBE_FAILURE_REFUSED;
    case HTTP_RESET:
        return is_proxy_failure ? KUBE_FAILURE_OTHER : KUBE_FAILURE_RESET;
    case HTTP_UNRESOLVED:
        return is_proxy_failure ? KUBE_FAILURE_OTHER : KUBE_FAILURE_UNRESOLVED;
    case HTTP_TIMEOUT:
        return KUBE_FAILURE_TIMEOUT;
    case HTTP_TLS:
        return KUBE_FAILURE_TLS;
    case HTTP_ANSWERED:
    case HTTP_CONNECTED:
    case HTTP_FAILED:
        break;
    }
    return answer->is_too_large ? KUBE_FAILURE_TOO_LARGE : KUBE_FAILURE_OTHER;
}

static void explain_unauthorized(struct kube_exchange *exchange)
{
    struct err refresh = kube_auth_last_error(exchange->client->auth);
    int64_t cert_end_ns = exchange->credentials.cert_expires_at_ns;
    if (refresh.status != ST_OK) {
        append_message(exchange->response, "; cannot refresh the credentials: ", refresh.text);
    } else if (cert_end_ns != 0 && cert_end_ns < wall_clock_local_ns()) {
        char time[DURATION_TEXT_BYTES];
        (void)time_print_iso(time, cert_end_ns);
        append_message(exchange->response, "; the client certificate expired at ", time);
    }
}

bool kube_exchange_receive(struct kube_exchange *exchange, struct http_call_answer *answer)
{
    struct kube_response *response = exchange->response;
    kube_response_end(response);
    response->elapsed_ns = clock_mono_ns() - exchange->mono_begin_ns;
    if (answer->outcome != HTTP_ANSWERED) {
        response->outcome = answer->is_unsent ? KUBE_NOT_SENT : KUBE_NO_RESPONSE;
        response->failure = failure_of(answer, exchange->client->endpoint.proxy[0] != '\0');
        text_copy(response->message, sizeof(response->message), answer->reason);
        return false;
    }
    size_t length = 0;
    const char *retry_after = http_call_header(answer, "retry-after", &length);
    response->status = answer->status;
    response->body = answer->body;
    strbuf_init(&answer->body, alloc_heap());
    kube_response_decode(response, retry_after, length);
    hide_token(response, &exchange->credentials.authorization);
    if (response->status != 401) {
        return false;
    }
    if (!exchange->is_retry &&
        kube_auth_reject(exchange->client->auth, clock_boot_ns(), exchange->generation)) {
        exchange->is_retry = true;
        return true;
    }
    explain_unauthorized(exchange);
    return false;
}

void kube_response_end(struct kube_response *response)
{
    strbuf_destroy(&response->body);
    *response = (struct kube_response){.outcome = KUBE_NOT_SENT};
    strbuf_init(&response->body, alloc_heap());
}
