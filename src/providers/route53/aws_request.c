/*
 * aws_request.c - one signed request to an AWS service.
 *
 * Rules: AWS accepts a signature for five minutes. If our clock is off, AWS's is taken from the
 *        refusal. The request's copy of the credentials is wiped before the response is parsed.
 * See:   sigv4.c; aws_credentials.c; tests/integration/dns/aws_credentials.py
 */
#include <stdlib.h>
#include <string.h>

#include "aws.h"
#include "aws_credentials.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/wall_clock.h"
#include "providers/provider_http.h"

#define CLOCK_OFF_NS (60 * NS_PER_S) /* a smaller difference causes no refusal */
#define HOST_BYTES 300
#define HEADERS_MOST 6

/* In the order that the signature needs; returns how many. */
static size_t list_headers(const struct aws_request *request, const char *host, const char *time,
                           const struct strbuf *token, struct sigv4_pair *out)
{
    const struct sigv4_pair all[] = {
        {"content-type", request->content_type},
        {"host", host},
        {"x-amz-date", time},
        {"x-amz-security-token", token->length > 0 ? token->text : NULL},
        {"x-amz-target", request->target}};
    size_t count = 0;
    for (size_t i = 0; i < ARRAY_COUNT(all); i++) {
        if (all[i].value != NULL) {
            out[count++] = all[i];
        }
    }
    return count;
}

static enum fs_status send_signed(struct provider *provider, const struct aws_request *request,
                                  const struct sigv4_request *signed_parts,
                                  const char *authorization, struct http_call_answer *answer,
                                  struct err *err)
{
    struct http_header headers[HEADERS_MOST] = {{"Authorization", authorization}};
    for (size_t i = 0; i < signed_parts->header_count; i++) {
        headers[i + 1] =
            (struct http_header){signed_parts->headers[i].name, signed_parts->headers[i].value};
    }
    TEXT_BUF(url);
    strbuf_put(&url, request->url);
    strbuf_put(&url, request->query_count > 0 ? "?" : "");
    sigv4_put_query(&url, request->query, request->query_count);
    static const char *const transient_codes[] = {"<Code>RequestTimeout", NULL};
    const struct provider_request out = {.method = request->method,
                                         .url = url.text,
                                         .body = request->body,
                                         .headers = headers,
                                         .header_count = signed_parts->header_count + 1,
                                         .timeout_ns = request->timeout_ns,
                                         .transient_codes = transient_codes};
    TRY(strbuf_check(&url, err));
    return provider_request(provider, &out, answer, err);
}

static enum fs_status sign_and_send(struct provider *provider, const struct aws_request *request,
                                    const struct provider_credentials *credentials,
                                    struct http_call_answer *answer, struct err *err)
{
    char time[SIGV4_TIME_BYTES];
    char host[HOST_BYTES] = "";
    struct sigv4_pair headers[HEADERS_MOST];
    const char *scheme_end = strstr(request->url, "://");
    size_t host_length = scheme_end != NULL ? strcspn(scheme_end + 3, "/") : 0;
    if (host_length == 0 || host_length >= sizeof(host)) {
        return err_set(err, ST_INVALID, "provider %s: the endpoint is not a URL with a host",
                       provider->options.name);
    }
    memcpy(host, scheme_end + 3, host_length);
    const char *path = scheme_end + 3 + host_length;
    sigv4_print_time(time, wall_clock_local_ns() + provider->clock_off_ns);
    const struct sigv4_signer signer = {.region = request->region,
                                        .service = request->service,
                                        .key_id = credentials->key_id.text,
                                        .secret = credentials->secret.text,
                                        .time = time};
    const struct sigv4_request parts = {
        .method = request->method,
        .path = path[0] != '\0' ? path : "/",
        .query = request->query,
        .query_count = request->query_count,
        .headers = headers,
        .header_count = list_headers(request, host, time, &credentials->token, headers),
        .body = request->body,
        .body_bytes = request->body != NULL ? strlen(request->body) : 0,
    };
    TEXT_BUF(authorization);
    TRY(sigv4_sign(&signer, &parts, &authorization, err));
    return send_signed(provider, request, &parts, authorization.text, answer, err);
}

static enum fs_status send_once(struct provider *provider, const struct aws_request *request,
                                struct http_call_answer *answer, struct err *err)
{
    AUTO(provider_credentials_wipe) struct provider_credentials credentials = {0};
    TRY(aws_credentials_get(provider, &credentials, err));
    return sign_and_send(provider, request, &credentials, answer, err);
}

/* The XML protocols refuse a login with 403, the JSON protocols with 400. */
static bool is_refused_with(const struct http_call_answer *answer, const char *code)
{
    return (answer->status == 400 || answer->status == 403) &&
           strstr(answer->body.text, code) != NULL;
}

/* Was it refused for our clock? Then AWS's is used from now on. */
static bool correct_clock(struct provider *provider, const struct http_call_answer *answer)
{
    size_t length = 0;
    int64_t at_ns = 0;
    const char *date = answer->status == 403 || is_refused_with(answer, "Signature")
                           ? http_call_header(answer, "date", &length)
                           : NULL;
    if (date == NULL || !sigv4_read_date(date, length, &at_ns)) {
        return false;
    }
    int64_t off_ns = at_ns - wall_clock_local_ns();
    bool is_off = llabs(off_ns - provider->clock_off_ns) > CLOCK_OFF_NS;
    provider->clock_off_ns = is_off ? off_ns : provider->clock_off_ns;
    return is_off;
}

/* Did AWS reject the cached credentials? Then the next request fetches new ones. */
static bool drop_rejected(struct provider *provider, const struct http_call_answer *answer)
{
    bool is_rejected = provider->credentials.key_id.length > 0 &&
                       (is_refused_with(answer, "ExpiredToken") ||
                        is_refused_with(answer, "InvalidClientTokenId") ||
                        is_refused_with(answer, "UnrecognizedClient"));
    if (is_rejected) {
        provider_credentials_wipe(&provider->credentials);
    }
    return is_rejected;
}

enum fs_status aws_send(struct provider *provider, const struct aws_request *request,
                        struct http_call_answer *answer, struct err *err)
{
    TRY(send_once(provider, request, answer, err));
    bool is_corrected = correct_clock(provider, answer);
    bool is_dropped = drop_rejected(provider, answer);
    return (is_corrected || is_dropped) && request->is_read
               ? send_once(provider, request, answer, err)
               : ST_OK;
}
