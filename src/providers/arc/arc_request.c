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
#include "farshore/core/json_limit.h"
#include "providers/provider_http.h"
#include "providers/route53/aws.h"

#define READ_NS (3 * NS_PER_S)
#define UNAVAILABLE_MOST 2
#define RETRY_NS (2 * NS_PER_S) /* when a throttled response names no time */

/* One request's result. */
struct exchange {
    struct arc_response response;
    struct provider_reply reply; /* its text names the endpoint */
    bool is_refused_login;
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

static void evaluate_response(const struct provider *provider, const struct http_call_answer *http,
                              struct exchange *out)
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
    if (reply->outcome != PROVIDER_OK) {
        text_copy(text, sizeof(text), reply->text);
        (void)snprintf(reply->text, sizeof(reply->text), "%.32s: %.400s",
                       current_endpoint(provider)->aws_region, text);
    }
}

/* To the current endpoint. read_ns: the time limit of a read; 0 for an update. Unless ST_OK, nothing was sent. */
static enum fs_status post(struct provider *provider, const char *body, int64_t read_ns,
                           struct exchange *out, struct err *err)
{
    struct http_call_answer http = {.status = 0};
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
    enum fs_status status = aws_send(provider, &request, &http, err);
    if (status == ST_OK) {
        evaluate_response(provider, &http, out);
    }
    http_call_end(&http);
    return status;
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
                       "%.32s: the cluster does not have the routing control of %.64s; check its "
                       "`arn`",
                       current_endpoint(provider)->aws_region, control->region);
    } else if (out->reply.outcome == PROVIDER_OK && !is_valid) {
        out->reply.outcome = PROVIDER_UNKNOWN;
        (void)snprintf(out->reply.text, sizeof(out->reply.text),
                       "%.32s: the response has no state for the routing control of %.64s",
                       current_endpoint(provider)->aws_region, control->region);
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

enum fs_status arc_read_states(struct provider *provider, uint32_t *out, struct err *err)
{
    const struct arc_setup *setup = provider->options.arc;
    struct exchange exchange = {0};
    struct exchange worst = {0}; /* a refusal is more informative than an outage */
    int64_t retry_ns = 0;
    size_t failed = 0;
    for (; failed < setup->endpoint_count && clock_mono_ns() < provider->mono_end_ns; failed++) {
        int64_t read_ns = share_ns(provider, failed);
        bool is_read = true;
        *out = 0;
        for (size_t i = 0; is_read && i < setup->control_count; i++) {
            enum fs_status status = read_control(provider, i, read_ns, out, &exchange, err);
            if (status != ST_OK) {
                return status;
            }
            is_read = exchange.reply.outcome == PROVIDER_OK;
        }
        if (is_read) {
            return ST_OK;
        }
        worst = status_of(&worst) == ST_TIMEOUT ? exchange : worst;
        retry_ns = exchange.reply.retry_ns > 0 ? exchange.reply.retry_ns : retry_ns;
        next_endpoint(provider);
    }
    provider->retry_ns = status_of(&worst) == ST_TIMEOUT ? retry_ns : 0;
    return err_set(err, status_of(&worst), "provider %s: %zu of %zu cluster endpoints failed; %s",
                   provider->options.name, failed, setup->endpoint_count,
                   failed > 0 ? worst.reply.text : "the request timed out");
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
            (void)err_set(err, ST_TIMEOUT, "%s", status == ST_OK ? exchange.reply.text : why.text);
        }
        next_endpoint(provider);
    }
    provider->retry_ns = 0;
    return answering;
}

/* ---- updating ---- */

enum fs_status arc_update(struct provider *provider, const char *body, struct provider_reply *reply,
                          bool *is_unavailable, struct err *err)
{
    struct exchange exchange;
    enum fs_status status = post(provider, body, 0, &exchange, err);
    *reply = exchange.reply;
    *is_unavailable = reply->outcome == PROVIDER_REFUSED &&
                      (reply->is_unsent || reply->retry_ns > 0 ||
                       has_code(&exchange, "EndpointTemporarilyUnavailableException"));
    if (status == ST_OK && (*is_unavailable || reply->outcome == PROVIDER_UNKNOWN)) {
        next_endpoint(provider);
    }
    return status;
}
