/*
 * arc_request.c - requests to the endpoints of an ARC cluster.
 *
 * Why:   AWS keeps three of a cluster's five endpoints available, and takes the others out of service in turn.
 * Rules: the endpoint that answered last is asked first. A read gives each endpoint only a share of its time, so that two silent
 *        ones leave enough for a third.
 * See:   tests/integration/dns/provider_arc.py
 */
#include "arc.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_limit.h"
#include "providers/provider_http.h"
#include "providers/route53/aws.h"

#define READ_NS (3 * NS_PER_S)
#define ROUNDS_NS (10 * NS_PER_S) /* no further round of all endpoints begins later */
#define UNAVAILABLE_MOST 2
#define RETRY_NS (2 * NS_PER_S) /* when a throttled response names no time */

/* One request's result. */
struct exchange {
    struct arc_response response;
    struct provider_reply reply;
    bool is_refused_login;
    bool is_transient;
};

static const struct arc_endpoint *current_endpoint(const struct provider *provider)
{
    return &provider->options.arc->endpoints[provider->endpoint];
}

static void next_endpoint(struct provider *provider)
{
    provider->endpoint = (provider->endpoint + 1) % provider->options.arc->endpoint_count;
}

static bool has_code(const struct exchange *exchange, const char *code)
{
    return strcmp(exchange->response.code, code) == 0;
}

static void evaluate_response(const struct http_call_answer *http, struct exchange *out)
{
    struct provider_reply *reply = &out->reply;
    char text[ERR_TEXT_BYTES];
    size_t length = 0;
    arc_parse_response(json_span_buf(&http->body), &out->response);
    arc_explain(&out->response, text, sizeof(text));
    provider_set_outcome(http, text, reply);
    const char *request = http_call_header(http, "x-amzn-requestid", &length);
    if (request != NULL) {
        (void)text_clean(reply->request, sizeof(reply->request), request, length);
    }
    if (reply->outcome == PROVIDER_OK && http->body.length > 0 && !out->response.is_object) {
        reply->outcome = PROVIDER_UNKNOWN;
        text_copy(reply->text, sizeof(reply->text),
                  json_is_too_deep(json_span_buf(&http->body)) ? "the response is " JSON_TOO_DEEP
                                                               : "the response is not JSON");
    } else if (has_code(out, "EndpointTemporarilyUnavailableException")) {
        reply->outcome = PROVIDER_REFUSED;
    } else if (has_code(out, "ThrottlingException")) {
        reply->retry_ns = out->response.retry_s > 0 ? out->response.retry_s * NS_PER_S : RETRY_NS;
    }
    out->is_refused_login =
        http->status == 401 || http->status == 403 ||
        strstr(out->response.code, "Signature") != NULL || has_code(out, "AccessDeniedException") ||
        has_code(out, "UnrecognizedClientException") || has_code(out, "ExpiredTokenException");
    out->is_transient = provider_is_transient(http, &(struct provider_retry){.codes = NULL});
}

/* Note the current endpoint's failure, and go on to the next one. */
static void skip_endpoint(struct provider *provider, const struct exchange *exchange,
                          struct arc_errors *errors)
{
    const struct provider_reply *reply = &exchange->reply;
    arc_errors_add(errors, current_endpoint(provider)->aws_region, reply->text,
                   reply->outcome == PROVIDER_REFUSED && !reply->is_unsent &&
                       !exchange->is_transient && reply->retry_ns == 0);
    next_endpoint(provider);
}

/* To the current endpoint. read_ns: the time limit of a read; 0 for an update. Unless ST_OK, nothing was sent. */
static enum fs_status post(struct provider *provider, const char *body, int64_t read_ns,
                           struct exchange *out, struct err *err)
{
    AUTO(http_call_end) struct http_call_answer http = {.status = 0};
    const struct aws_request request = {.service = "route53-recovery-cluster",
                                        .region = current_endpoint(provider)->aws_region,
                                        .method = "POST",
                                        .url = current_endpoint(provider)->url,
                                        .content_type = "application/x-amz-json-1.0",
                                        .target = read_ns > 0 ? ARC_TARGET "GetRoutingControlState"
                                                              : ARC_TARGET ARC_UPDATE,
                                        .body = body,
                                        .timeout_ns = read_ns,
                                        .is_read = read_ns > 0};
    *out = (struct exchange){.reply = {.outcome = PROVIDER_REFUSED, .is_unsent = true}};
    TRY(aws_send(provider, &request, &http, err));
    evaluate_response(&http, out);
    return ST_OK;
}

/* ---- reading ---- */

/* As post(). The outcome is OK only with this control's state, which is then added to states. */
static enum fs_status read_control(struct provider *provider, size_t index, int64_t read_ns,
                                   uint32_t *states, struct exchange *out, struct err *err)
{
    const struct arc_control *control = &provider->options.arc->controls[index];
    char body[ARC_ARN_BYTES + 32];
    (void)snprintf(body, sizeof(body), "{\"RoutingControlArn\":\"%s\"}", control->arn);
    enum fs_status status = post(provider, body, read_ns, out, err);
    bool is_on = strcmp(out->response.state, "On") == 0;
    bool is_valid = strcmp(out->response.arn, control->arn) == 0 &&
                    (is_on || strcmp(out->response.state, "Off") == 0);
    if (has_code(out, "ResourceNotFoundException")) {
        (void)snprintf(out->reply.text, sizeof(out->reply.text),
                       "the cluster does not have the routing control of %.64s; check its `arn`",
                       control->region);
    } else if (out->reply.outcome == PROVIDER_OK && !is_valid) {
        out->reply.outcome = PROVIDER_UNKNOWN;
        (void)snprintf(out->reply.text, sizeof(out->reply.text),
                       "the response has no state for the routing control of %.64s",
                       control->region);
    }
    *states |= out->reply.outcome == PROVIDER_OK && is_on ? UINT32_C(1) << index : 0;
    return status;
}

/* The time limit of a request, given how many endpoints have failed. */
static int64_t share_ns(const struct provider *provider, size_t failed)
{
    size_t untried = provider->options.arc->endpoint_count - failed;
    size_t shares = failed < UNAVAILABLE_MOST ? UNAVAILABLE_MOST + 1 - failed : 1;
    int64_t part_ns =
        provider_left_ns(provider, INT64_MAX) / (int64_t)(shares < untried ? shares : untried);
    return part_ns < READ_NS ? part_ns : READ_NS;
}

static enum fs_status status_of(const struct exchange *exchange)
{
    return exchange->is_refused_login                        ? ST_REFUSED
           : has_code(exchange, "ResourceNotFoundException") ? ST_NOT_FOUND
                                                             : ST_TIMEOUT;
}

/* Try each endpoint once. is_transient: after a failure, another round may succeed. */
static enum fs_status read_round(struct provider *provider, uint32_t *out, bool *is_transient,
                                 struct err *err)
{
    const struct arc_setup *setup = provider->options.arc;
    struct exchange exchange = {0};
    struct arc_errors errors = {.count = 0};
    enum fs_status worst = ST_TIMEOUT; /* a refusal is more informative than an outage */
    int64_t retry_ns = 0;
    bool has_transient = false;
    char text[ERR_TEXT_BYTES];
    *is_transient = false;
    while (errors.count < setup->endpoint_count && clock_mono_ns() < provider->mono_end_ns) {
        int64_t read_ns = share_ns(provider, errors.count);
        bool is_read = true;
        *out = 0;
        for (size_t i = 0; is_read && i < setup->control_count; i++) {
            TRY(read_control(provider, i, read_ns, out, &exchange, err));
            is_read = exchange.reply.outcome == PROVIDER_OK;
        }
        if (is_read) {
            return ST_OK;
        }
        worst = worst == ST_TIMEOUT ? status_of(&exchange) : worst;
        retry_ns = exchange.reply.retry_ns > 0 ? exchange.reply.retry_ns : retry_ns;
        has_transient = has_transient || exchange.is_transient;
        skip_endpoint(provider, &exchange, &errors);
    }
    provider->retry_ns = worst == ST_TIMEOUT ? retry_ns : 0;
    *is_transient = has_transient && provider->retry_ns == 0;
    arc_errors_print(&errors, "", text);
    return err_set(err, worst, "provider %s: %zu of %zu cluster endpoints failed; %s",
                   provider->options.name, errors.count, setup->endpoint_count,
                   errors.count > 0 ? text : "the request timed out");
}

enum fs_status arc_read_states(struct provider *provider, uint32_t *out, struct err *err)
{
    int64_t last_ns = clock_mono_ns() + ROUNDS_NS;
    struct err first = {0}; /* a later round may be cut short by the deadline */
    bool is_transient = false;
    enum fs_status status = read_round(provider, out, &is_transient, &first);
    for (unsigned rounds = 1;
         is_transient && clock_mono_ns() < last_ns && provider_await_retry(provider, rounds, 0);
         rounds++) {
        if (read_round(provider, out, &is_transient, NULL) == ST_OK) {
            return ST_OK;
        }
    }
    return status == ST_OK ? ST_OK : err_set(err, status, "%s", first.text);
}

size_t arc_count_endpoints(struct provider *provider, struct err *err)
{
    size_t answering = 0;
    for (size_t i = 0; i < provider->options.arc->endpoint_count; i++) {
        struct exchange exchange;
        struct err why = {0};
        uint32_t states = 0;
        enum fs_status status = read_control(provider, 0, READ_NS, &states, &exchange, &why);
        if (exchange.reply.outcome == PROVIDER_OK) {
            answering++;
        } else if (answering == i) {
            (void)err_set(err, ST_TIMEOUT, "%s: %s", current_endpoint(provider)->aws_region,
                          status == ST_OK ? exchange.reply.text : why.text);
        }
        next_endpoint(provider);
    }
    provider->retry_ns = 0;
    return answering;
}

/* ---- updating ---- */

enum fs_status arc_update(struct provider *provider, const char *body, struct provider_reply *reply,
                          struct arc_errors *errors, struct err *err)
{
    struct exchange exchange;
    enum fs_status status = post(provider, body, 0, &exchange, err);
    *reply = exchange.reply;
    TRY(status);
    if (reply->outcome != PROVIDER_OK) {
        skip_endpoint(provider, &exchange, errors);
    }
    return ST_OK;
}
