/*
 * route53_ask.c - one signed request to Route 53, and its response.
 *
 * Rules: the error for a wrong signature repeats the session token, so its message is never shown.
 * See:   aws_request.c; tests/doubles/route53.py
 */
#include "route53.h"

#include <stdio.h>
#include <string.h>

#include "aws_credentials.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "providers/provider_http.h"

#define RETRY_NS (2 * NS_PER_S)
#define ENDPOINT_VARIABLE "AWS_ENDPOINT_URL_ROUTE_53"

static const char *host_of(const char *url)
{
    const char *host = strstr(url, "://");
    return host != NULL ? host + 3 : "";
}

/* excluded: the characters that may not follow the scheme. */
static bool is_url_without(const char *url, const char *excluded)
{
    const char *host = host_of(url);
    return (strncmp(url, "https://", 8) == 0 || strncmp(url, "http://", 7) == 0) &&
           strcspn(host, "/") > 0 && strpbrk(host, excluded) == NULL;
}

bool route53_is_url(const char *url)
{
    return url == NULL || is_url_without(url, "/?#@ ");
}

enum fs_status route53_set_defaults(struct provider_options *options, struct err *err)
{
    const char *variable = options->url == NULL ? aws_endpoint_variable(ENDPOINT_VARIABLE) : NULL;
    if (variable != NULL) {
        options->url = aws_env(variable);
        if (!is_url_without(options->url, "?#@% ") ||
            !text_is_clean(options->url, strlen(options->url))) {
            return err_set(err, ST_INVALID, "provider %s: %s is not of the form https://HOST",
                           options->name, variable);
        }
    }
    return aws_set_defaults(options, err);
}

static const char *url_of(const struct provider *provider)
{
    const struct provider_options *options = &provider->options;
    return options->url != NULL ? options->url : aws_partition_of(options)->route53_url;
}

void route53_put_url(const struct provider *provider, const char *path, struct strbuf *out)
{
    const char *url = url_of(provider);
    size_t length = strlen(url);
    strbuf_put_bytes(out, url, url[length - 1] == '/' ? length - 1 : length);
    strbuf_put_parts(out, (const char *const[]){ROUTE53_VERSION, path, NULL});
}

/* ---- the request ---- */

static enum fs_status send_request(struct provider *provider,
                                   const struct route53_request *question,
                                   struct http_call_answer *http, struct err *err)
{
    TEXT_BUF(url);
    route53_put_url(provider, question->path, &url);
    const struct aws_request request = {.service = "route53",
                                        .region =
                                            aws_partition_of(&provider->options)->route53_region,
                                        .method = question->method,
                                        .url = url.text,
                                        .query = question->query,
                                        .query_count = question->query_count,
                                        .content_type = "text/xml",
                                        .body = question->body,
                                        .is_read = strcmp(question->method, "GET") == 0};
    TRY(strbuf_check(&url, err));
    return aws_send(provider, &request, http, err);
}

/* ---- the response ---- */

static void explain(const struct route53_answer *answer, char *out, size_t bytes)
{
    const char *message = answer->message;
    if (strstr(answer->code, "Signature") != NULL) {
        message = strstr(message, "scoped to a valid region") != NULL
                      ? "the request was signed for another AWS partition; set `aws_region`"
                      : "the secret does not belong to the key, or this machine's clock is wrong";
    }
    (void)snprintf(out, bytes, "%s%s%s", answer->code, message[0] != '\0' ? ": " : "", message);
}

static bool is_throttled(const char *code)
{
    return strcmp(code, "Throttling") == 0 || strcmp(code, "ThrottlingException") == 0 ||
           strcmp(code, "PriorRequestNotComplete") == 0;
}

static enum fs_status evaluate_response(const struct provider *provider,
                                        const struct http_call_answer *http,
                                        struct route53_answer *answer, struct provider_reply *reply,
                                        struct err *err)
{
    char why[sizeof(answer->code) + sizeof(answer->message) + 2];
    struct err cause = {0};
    size_t length = 0;
    enum fs_status read = route53_read_answer(http->body.text, http->body.length, answer, &cause);
    explain(answer, why, sizeof(why));
    provider_set_outcome(http, why, reply);
    const char *request = http_call_header(http, "x-amzn-requestid", &length);
    if (request != NULL) {
        (void)text_clean(reply->request, sizeof(reply->request), request, length);
    }
    if (reply->outcome == PROVIDER_OK && read != ST_OK) {
        reply->outcome = PROVIDER_UNKNOWN;
        (void)snprintf(reply->text, sizeof(reply->text), "%s", cause.text);
        return err_set(err, ST_TIMEOUT, "provider %s: %s", provider->options.name, cause.text);
    }
    if (reply->outcome == PROVIDER_REFUSED && is_throttled(answer->code)) {
        reply->retry_ns = RETRY_NS;
    }
    return provider_read_status(provider, http, why, err);
}

/* A variable that was set for another service, such as S3, is easily overlooked. */
static void name_variable(const struct provider *provider, struct err *err)
{
    const char *variable = aws_endpoint_variable(ENDPOINT_VARIABLE);
    if (err != NULL && variable != NULL && text_equal(aws_env(variable), provider->options.url)) {
        const struct err cause = *err;
        err_reset(err);
        (void)err_set(err, cause.status, "%s (the endpoint is from %s)", cause.text, variable);
    }
}

enum fs_status route53_send(struct provider *provider, const struct route53_request *question,
                            struct route53_answer *answer, struct provider_reply *reply,
                            struct err *err)
{
    AUTO(http_call_end) struct http_call_answer http = {.status = 0};
    *answer = (struct route53_answer){.code = ""};
    strbuf_init(&answer->sets, alloc_heap());
    *reply = (struct provider_reply){.outcome = PROVIDER_REFUSED, .is_unsent = true};
    TRY(send_request(provider, question, &http, err));
    enum fs_status status = evaluate_response(provider, &http, answer, reply, err);
    provider->retry_ns = reply->retry_ns;
    if (status != ST_OK) {
        name_variable(provider, err);
    }
    return status;
}
