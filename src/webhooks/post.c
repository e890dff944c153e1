/*
 * post.c - fetch a webhook's secrets, send one request, and classify the result.
 *
 * The URL is a secret, and a response may echo the request. So a result quotes neither a message of
 * libcurl that names the host, nor a response body other than one of Slack's error codes.
 */
#include "farshore/webhooks/post.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/config/secret.h"
#include "farshore/net/http_call.h"
#include "farshore/net/http_retry.h"
#include "farshore/net/url.h"
#include "payload.h"

#define PAGERDUTY_URL "https://events.pagerduty.com/v2/enqueue"
#define RESPONSE_BYTES ((size_t)65536)
#define HOST_PREFIX_BYTES 8 /* a message may have been cut inside the host name */

struct secrets {
    char *url, *routing_key;
    char *values[CONFIG_MAX_WEBHOOK_HEADERS];
};

struct post_target post_target_of(const struct config *config, const struct config_webhook *webhook)
{
    struct post_target target = {.webhook = webhook,
                                 .config_path = config->path,
                                 .origin = {config->name, "unknown"},
                                 .deployment_id = payload_deployment_id(config),
                                 .cancel_fd = -1};
    char host[NOTICE_NAME_BYTES] = "";
    if (gethostname(host, sizeof(host) - 1) == 0 && host[0] != '\0') {
        (void)text_clean(target.origin.host, sizeof(target.origin.host), host, strlen(host));
    }
    return target;
}

static enum fs_status fetch(const struct post_target *target, const struct config_secret *secret,
                            const char *what, char **text, struct err *err)
{
    struct err why = {0};
    enum fs_status status =
        secret_fetch(secret, target->config_path, target->cancel_fd, text, &why);
    if (status != ST_OK) {
        return err_set(err, status, "cannot read %s: %s", what, why.text);
    }
    if (*text != NULL && !text_is_clean(*text, strlen(*text))) {
        return err_set(err, ST_INVALID, "%s must be one line of printable text", what);
    }
    return ST_OK;
}

static enum fs_status fetch_all(const struct post_target *target, struct secrets *out,
                                struct err *err)
{
    const struct config_webhook *webhook = target->webhook;
    const struct config_webhook_header *headers = webhook->headers.rows;
    TRY(fetch(target, &webhook->url, "the URL", &out->url, err));
    if (out->url != NULL && !url_is_web(out->url)) {
        return err_set(err, ST_INVALID, "the URL must be " URL_WEB_FORM);
    }
    TRY(fetch(target, &webhook->routing_key, "the routing key", &out->routing_key, err));
    for (size_t i = 0; i < webhook->headers.count; i++) {
        TRY(fetch(target, &headers[i].value, "a header's value", &out->values[i], err));
    }
    return ST_OK;
}

static void forget_all(struct secrets *secrets)
{
    secret_forget(secrets->url);
    secret_forget(secrets->routing_key);
    for (size_t i = 0; i < CONFIG_MAX_WEBHOOK_HEADERS; i++) {
        secret_forget(secrets->values[i]);
    }
}

/* Only TLS errors and unforeseen ones are in libcurl's words. Those about a proxy are net/http's own. */
static const char *safe_reason(const struct http_call_answer *answer, const char *url)
{
    char prefix[HOST_PREFIX_BYTES + 1];
    const char *host = strstr(url, "://") + 3;
    host += host[0] == '[' ? 1 : 0;
    (void)snprintf(prefix, sizeof(prefix), "%.*s", (int)strcspn(host, ":]/?#"), host);
    bool names_host = strcasestr(answer->reason, prefix) != NULL;
    if (answer->outcome == HTTP_TLS && strstr(answer->reason, "subject name") != NULL) {
        return "the certificate is for another host name";
    }
    if (answer->outcome == HTTP_TLS && names_host) {
        return "the TLS handshake failed";
    }
    bool is_about_proxy = strncmp(answer->reason, "proxy ", 6) == 0 ||
                          strstr(answer->reason, "(HTTPS_PROXY is") != NULL;
    return answer->outcome == HTTP_FAILED && names_host && !is_about_proxy ? "the request failed"
                                                                           : answer->reason;
}

/* Slack answers with a code such as "channel_is_archived". */
static bool is_slack_code(const char *body, const char *url)
{
    size_t length = strspn(body, "abcdefghijklmnopqrstuvwxyz_");
    return length <= 48 && body[length] == '\0' && strchr(body, '_') != NULL &&
           strstr(url, body) == NULL;
}

static void classify(const struct post_target *target, const char *url,
                     const struct http_call_answer *answer, struct post_result *out)
{
    int status = answer->status;
    size_t length = 0;
    if (status < 200) {
        (void)snprintf(out->text, sizeof(out->text), "%s%s",
                       answer->outcome == HTTP_TLS ? "TLS: " : "", safe_reason(answer, url));
        return;
    }
    /* The status counts even if the rest of the response did not arrive. */
    bool is_temporary = status >= 500 || status == 408 || status == 425 || status == 429;
    out->outcome = status < 300 ? POST_DELIVERED : is_temporary ? POST_FAILED : POST_REJECTED;
    const char *retry_after = http_call_header(answer, "retry-after", &length);
    out->retry_after_ns =
        retry_after != NULL ? http_retry_after_ns(retry_after, length, clock_wall_ns()) : 0;
    bool has_code = target->webhook->type == WEBHOOK_SLACK && is_slack_code(answer->body.text, url);
    const char *note = status / 100 == 3 ? "redirects are not followed"
                       : has_code        ? answer->body.text
                                         : "";
    (void)snprintf(out->text, sizeof(out->text), "HTTP %d%s%.48s", status,
                   note[0] != '\0' ? ": " : "", note);
}

static enum fs_status send_body(const struct post_target *target, const struct secrets *secrets,
                                const struct strbuf *body, struct post_result *out, struct err *err)
{
    const struct config_webhook *webhook = target->webhook;
    const struct config_webhook_header *configured = webhook->headers.rows;
    struct http_header headers[CONFIG_MAX_WEBHOOK_HEADERS + 1] = {
        {"Content-Type", "application/json"}};
    char ca_file[FILE_PATH_BYTES];
    for (size_t i = 0; i < webhook->headers.count; i++) {
        headers[i + 1] = (struct http_header){configured[i].name, secrets->values[i]};
    }
    if (webhook->ca_file != NULL &&
        !secret_path(webhook->ca_file, target->config_path, ca_file, sizeof(ca_file))) {
        return err_set(err, ST_INVALID, "the path of ca_file is too long");
    }
    const struct http_call_request request = {.method = "POST",
                                              .url = secrets->url != NULL ? secrets->url
                                                                          : PAGERDUTY_URL,
                                              .ca_file = webhook->ca_file != NULL ? ca_file : NULL,
                                              .headers = headers,
                                              .header_count = webhook->headers.count + 1,
                                              .body = body->text,
                                              .body_bytes = body->length,
                                              .timeout_ns = webhook->timeout_ns,
                                              .most_bytes = RESPONSE_BYTES,
                                              .uses_proxy = true,
                                              .has_secret_answer = true,
                                              .is_stopping = target->is_stopping};
    AUTO(http_call_end) struct http_call_answer answer = {0};
    TRY(http_call(&request, &answer, err));
    classify(target, request.url, &answer, out);
    return ST_OK;
}

void post_notice(const struct post_target *target, const struct notice *notice,
                 struct post_result *out)
{
    struct secrets secrets = {0};
    struct err err = {0};
    struct strbuf body;
    *out = (struct post_result){.outcome = POST_FAILED};
    strbuf_init(&body, alloc_wiped());
    enum fs_status status = fetch_all(target, &secrets, &err);
    if (status == ST_OK) {
        payload_print((enum webhook_type)target->webhook->type, &target->origin,
                      target->deployment_id, notice, secrets.routing_key, &body);
        status =
            body.has_failed ? err_no_memory(&err) : send_body(target, &secrets, &body, out, &err);
    }
    if (status != ST_OK) {
        (void)text_clean(out->text, sizeof(out->text), err.text, strlen(err.text));
    }
    strbuf_destroy(&body);
    forget_all(&secrets);
}
