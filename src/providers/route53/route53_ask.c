/*
 * route53_ask.c - one signed request to Route 53, and what its answer says.
 *
 * Rules: key and secret are fetched for each request, and wiped before its answer is looked at. An answer to a wrong
 *        signature repeats what was signed, session token and all: its words go nowhere.
 *        AWS takes signatures for five minutes. Where our clock is off, its own is taken from the refusal.
 * See:   sigv4.c; tests/doubles/route53.py
 */
#include "route53.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "providers/provider_http.h"

#define URL "https://route53.amazonaws.com"
#define OFF_NS (60 * NS_PER_S) /* a clock that differs by less is not why */
#define RETRY_NS (2 * NS_PER_S)

struct login {
    struct strbuf key_id, secret;
    const char *token; /* in secret; NULL none */
};

static const char *host_of(const char *url)
{
    const char *host = strstr(url, "://");
    return host != NULL ? host + 3 : "";
}

bool route53_is_url(const char *url)
{
    if (url == NULL) {
        return true;
    }
    const char *host = host_of(url);
    return (strncmp(url, "https://", 8) == 0 || strncmp(url, "http://", 7) == 0) &&
           host[0] != '\0' && host[strcspn(host, "/?#@ ")] == '\0';
}

static const char *url_of(const struct provider *provider)
{
    return provider->options.url != NULL ? provider->options.url : URL;
}

void route53_put_url(const struct provider *provider, const char *path, struct strbuf *out)
{
    strbuf_put_parts(out, (const char *const[]){url_of(provider), ROUTE53_VERSION, path, NULL});
}

/* ---- asking ---- */

/* End a text at its line's end, and give the next line; NULL: there is none. */
static const char *cut_line(char *text)
{
    size_t length = strcspn(text, "\r\n");
    char *next = text + length + strspn(text + length, "\r\n");
    text[length] = '\0';
    next[strcspn(next, "\r\n")] = '\0';
    return next[0] != '\0' ? next : NULL;
}

static enum fs_status fetch_login(const struct provider *provider, struct login *login,
                                  struct err *err)
{
    const struct provider_options *options = &provider->options;
    enum fs_status key = provider_fetch(provider, &options->key, "key", &login->key_id, err);
    enum fs_status secret =
        provider_fetch(provider, &options->secret, "secret", &login->secret, err);
    if (key != ST_OK || secret != ST_OK) {
        return key != ST_OK ? key : secret;
    }
    (void)cut_line(login->key_id.text);
    login->token = cut_line(login->secret.text);
    return ST_OK;
}

/* Sign and send. */
static enum fs_status send_signed(struct provider *provider, const struct login *login,
                                  const struct route53_question *question, const char *url,
                                  const char *path, struct http_call_answer *http, struct err *err)
{
    char time[SIGV4_TIME_BYTES];
    struct strbuf authorization;
    sigv4_print_time(time, clock_wall_ns() + provider->clock_off_ns);
    const struct sigv4_pair signed_headers[] = {{"host", host_of(url_of(provider))},
                                                {"x-amz-date", time},
                                                {"x-amz-security-token", login->token}};
    const struct sigv4_signer signer = {.region = "us-east-1",
                                        .service = "route53",
                                        .key_id = login->key_id.text,
                                        .secret = login->secret.text,
                                        .time = time};
    const struct sigv4_request request = {
        .method = question->method,
        .path = path,
        .query = question->query,
        .query_count = question->query_count,
        .headers = signed_headers,
        .header_count = login->token != NULL ? 3 : 2,
        .body = question->body,
        .body_bytes = question->body != NULL ? strlen(question->body) : 0,
    };
    strbuf_init(&authorization, alloc_heap());
    enum fs_status status = sigv4_sign(&signer, &request, &authorization, err);
    if (status == ST_OK) {
        struct http_header headers[] = {{"Host", signed_headers[0].value},
                                        {"X-Amz-Date", time},
                                        {"Authorization", authorization.text},
                                        {"Content-Type", "text/xml"},
                                        {"X-Amz-Security-Token", login->token}};
        const struct provider_request out = {.method = question->method,
                                             .url = url,
                                             .body = question->body,
                                             .headers = headers,
                                             .header_count = login->token != NULL ? 5 : 4};
        status = provider_request(provider, &out, http, err);
    }
    strbuf_destroy(&authorization);
    return status;
}

static enum fs_status ask_once(struct provider *provider, const struct route53_question *question,
                               struct http_call_answer *http, struct err *err)
{
    struct strbuf path;
    struct strbuf url;
    struct login login = {.token = NULL};
    strbuf_init(&path, alloc_heap());
    strbuf_init(&url, alloc_heap());
    strbuf_put_parts(&path, (const char *const[]){ROUTE53_VERSION, question->path, NULL});
    route53_put_url(provider, question->path, &url);
    strbuf_put(&url, question->query_count > 0 ? "?" : "");
    sigv4_put_query(&url, question->query, question->query_count);
    enum fs_status status = path.has_failed || url.has_failed
                                ? err_set(err, ST_NO_MEMORY, "out of memory")
                                : fetch_login(provider, &login, err);
    if (status == ST_OK) {
        status = send_signed(provider, &login, question, url.text, path.text, http, err);
    }
    strbuf_destroy(&login.key_id);
    strbuf_destroy(&login.secret);
    strbuf_destroy(&path);
    strbuf_destroy(&url);
    return status;
}

/* Was it refused for our clock? Then AWS's is known from now on. */
static bool is_clock_off(struct provider *provider, const struct http_call_answer *http)
{
    size_t length = 0;
    int64_t at_ns = 0;
    const char *date = http->status == 403 ? http_call_header(http, "date", &length) : NULL;
    if (date == NULL || !sigv4_read_date(date, length, &at_ns)) {
        return false;
    }
    int64_t off_ns = at_ns - clock_wall_ns();
    bool is_off = llabs(off_ns - provider->clock_off_ns) > OFF_NS;
    provider->clock_off_ns = is_off ? off_ns : provider->clock_off_ns;
    return is_off;
}

/* ---- what it says ---- */

static void explain(const struct route53_answer *answer, char *out, size_t bytes)
{
    bool is_signature = strstr(answer->code, "Signature") != NULL;
    const char *message =
        is_signature ? "the secret does not belong to the key, or this machine's clock is wrong"
                     : answer->message;
    (void)snprintf(out, bytes, "%s%s%s", answer->code, message[0] != '\0' ? ": " : "", message);
}

static bool is_to_wait(const char *code)
{
    return strcmp(code, "Throttling") == 0 || strcmp(code, "ThrottlingException") == 0 ||
           strcmp(code, "PriorRequestNotComplete") == 0;
}

static enum fs_status judge(const struct provider *provider, const struct http_call_answer *http,
                            struct route53_answer *answer, struct provider_reply *reply,
                            struct err *err)
{
    char why[sizeof(answer->code) + sizeof(answer->message) + 2];
    struct err no = {0};
    size_t length = 0;
    enum fs_status read = route53_read_answer(http->body.text, http->body.length, answer, &no);
    explain(answer, why, sizeof(why));
    provider_judge(http, why, reply);
    const char *request = http_call_header(http, "x-amzn-requestid", &length);
    if (request != NULL) {
        (void)text_clean(reply->request, sizeof(reply->request), request, length);
    }
    if (reply->outcome == PROVIDER_OK && read != ST_OK) {
        reply->outcome = PROVIDER_UNKNOWN;
        (void)snprintf(reply->text, sizeof(reply->text), "%s", no.text);
        return err_set(err, ST_TIMEOUT, "provider %s: %s", provider->options.name, no.text);
    }
    if (reply->outcome == PROVIDER_REFUSED && is_to_wait(answer->code)) {
        reply->retry_ns = RETRY_NS;
    }
    return provider_read_status(provider, http, why, err);
}

enum fs_status route53_ask(struct provider *provider, const struct route53_question *question,
                           struct route53_answer *answer, struct provider_reply *reply,
                           struct err *err)
{
    struct http_call_answer http = {.status = 0};
    *answer = (struct route53_answer){.code = ""};
    strbuf_init(&answer->sets, alloc_heap());
    *reply = (struct provider_reply){.outcome = PROVIDER_REFUSED, .is_unsent = true};
    enum fs_status status = ask_once(provider, question, &http, err);
    if (status == ST_OK && is_clock_off(provider, &http) && strcmp(question->method, "GET") == 0) {
        status = ask_once(provider, question, &http, err);
    }
    if (status == ST_OK) {
        status = judge(provider, &http, answer, reply, err);
        provider->retry_ns = reply->retry_ns;
    }
    http_call_end(&http);
    return status;
}
