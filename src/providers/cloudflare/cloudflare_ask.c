/*
 * cloudflare_ask.c - requests to Cloudflare's API, and the zone that they are about.
 *
 * Rules: ids that an answer tells go into paths only when they are made of letters and digits.
 * See:   cloudflare_json.c
 */
#include <stdio.h>
#include <string.h>

#include "cloudflare.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "providers/provider_http.h"

#define PAGES_MOST 1000
#define LIMIT_MOST_S 3600

void cloudflare_put_url(const struct provider *provider, const char *path, struct strbuf *out)
{
    const char *root = provider->options.url != NULL ? provider->options.url : CLOUDFLARE_URL;
    size_t length = strlen(root);
    strbuf_put_bytes(out, root, length > 0 && root[length - 1] == '/' ? length - 1 : length);
    strbuf_put(out, path);
}

/* `Ratelimit: "default";r=0;t=30`: when more requests are taken, where retry-after does not say it. */
static void read_limit(const struct http_call_answer *answer, struct provider_reply *reply)
{
    size_t length = 0;
    size_t digits = 0;
    int64_t seconds = 0;
    const char *limit = http_call_header(answer, "ratelimit", &length);
    if (limit == NULL || http_call_header(answer, "retry-after", &digits) != NULL) {
        return;
    }
    const char *time = memmem(limit, length, ";t=", 3);
    if (time != NULL) {
        time += 3;
        size_t left = length - (size_t)(time - limit);
        for (digits = 0; digits < left && time[digits] >= '0' && time[digits] <= '9'; digits++) {
        }
        if (number_parse_i64(time, digits, &seconds) && seconds > 0 && seconds <= LIMIT_MOST_S) {
            reply->retry_ns = seconds * NS_PER_S;
        }
    }
}

/* What came, as a reading and as a change would take it. */
static enum fs_status judge(const struct provider *provider, const struct http_call_answer *answer,
                            struct cloudflare_envelope *envelope, struct provider_reply *reply,
                            struct err *err)
{
    const struct strbuf *body = &answer->body;
    size_t length = 0;
    if (answer->outcome != HTTP_ANSWERED) {
        provider_judge(answer, "", reply);
        return provider_read_status(provider, answer, "", err);
    }
    enum fs_status status = cloudflare_judge(answer->status, body->text, body->length, envelope);
    provider_judge(answer, envelope->why, reply);
    const char *ray = http_call_header(answer, "cf-ray", &length);
    if (ray != NULL) {
        (void)snprintf(reply->request, sizeof(reply->request), "%.*s", (int)length, ray);
    }
    if (status == ST_AGAIN) {
        read_limit(answer, reply);
    }
    if (status != ST_OK) {
        reply->outcome = status == ST_TIMEOUT ? PROVIDER_UNKNOWN : PROVIDER_REFUSED;
        (void)snprintf(reply->text, sizeof(reply->text), "HTTP %d: %s", answer->status,
                       envelope->why);
        return err_set(err, status, "provider %s: %s", provider->options.name, reply->text);
    }
    return ST_OK;
}

enum fs_status cloudflare_ask(struct provider *provider, const char *method, const char *path,
                              const char *body, struct strbuf *out, uint64_t *pages,
                              struct provider_reply *reply, struct err *err)
{
    static const struct http_header headers[] = {{"Content-Type", "application/json"}};
    struct http_call_answer answer = {0};
    struct cloudflare_envelope envelope = {0};
    struct strbuf url;
    strbuf_init(&url, alloc_heap());
    cloudflare_put_url(provider, path, &url);
    const struct provider_request request = {.method = method,
                                             .url = url.text,
                                             .body = body,
                                             .headers = headers,
                                             .header_count = 1,
                                             .key_header = "Authorization",
                                             .key_before = "Bearer "};
    enum fs_status status = url.has_failed ? err_set(err, ST_NO_MEMORY, "out of memory")
                                           : provider_request(provider, &request, &answer, err);
    if (status == ST_OK) {
        status = judge(provider, &answer, &envelope, reply, err);
    }
    if (status == ST_OK && out != NULL) {
        strbuf_reset(out);
        strbuf_put_bytes(out, envelope.result, envelope.result_bytes);
    }
    if (status == ST_OK && out != NULL && out->has_failed) {
        status = err_set(err, ST_NO_MEMORY, "out of memory");
    }
    if (pages != NULL) {
        *pages = envelope.pages;
    }
    http_call_end(&answer);
    strbuf_destroy(&url);
    return status;
}

enum fs_status cloudflare_list(struct provider *provider, const char *path, struct strbuf *out,
                               struct provider_reply *reply, struct err *err)
{
    struct strbuf page;
    struct strbuf where;
    uint64_t pages = 1;
    enum fs_status status = ST_OK;
    strbuf_init(&page, alloc_heap());
    strbuf_init(&where, alloc_heap());
    strbuf_reset(out);
    strbuf_put_char(out, '[');
    for (uint64_t i = 1; i <= pages && i <= PAGES_MOST && status == ST_OK; i++) {
        strbuf_reset(&where);
        strbuf_put(&where, path);
        if (i > 1) {
            strbuf_put(&where, strchr(path, '?') != NULL ? "&page=" : "?page=");
            strbuf_put_u64(&where, i);
        }
        status = cloudflare_ask(provider, "GET", where.text, NULL, &page, &pages, reply, err);
        if (status == ST_OK && !cloudflare_join(out, page.text, page.length)) {
            status = err_set(err, ST_TIMEOUT, "provider %s: the response is not a list",
                             provider->options.name);
        }
    }
    strbuf_put_char(out, ']');
    strbuf_destroy(&page);
    strbuf_destroy(&where);
    return status;
}

bool cloudflare_has_zone_id(const char *zone)
{
    return strlen(zone) == 32 && strspn(zone, "0123456789abcdef") == 32;
}

static bool take_id(struct json_span object, char *out)
{
    return json_get_text(object, "id", out, CLOUDFLARE_ID_BYTES) && cloudflare_is_id(out);
}

/* The zone's object, alone or in the list that a name gives. One that has moved to another account is there, too. */
static bool take_zone(const struct strbuf *answer, struct cloudflare_zone *out)
{
    struct json_span zone = json_span_buf(answer);
    bool is_active = false;
    for (struct json_list list = json_list(zone, ""); !is_active && json_list_object(&list);) {
        is_active = json_is_text(list.item, "status", "active");
        if (is_active || zone.text == answer->text) {
            zone = list.item;
        }
    }
    (void)take_id(json_get(zone, "account"), out->account);
    return take_id(zone, out->id);
}

enum fs_status cloudflare_find_zone(struct provider *provider, bool is_account_needed,
                                    struct cloudflare_zone *out, struct provider_reply *reply,
                                    struct err *err)
{
    const char *zone = provider->options.zone;
    bool is_id = cloudflare_has_zone_id(zone);
    char path[300];
    struct strbuf answer;
    *out = (struct cloudflare_zone){0};
    if (is_id && !is_account_needed) {
        text_copy(out->id, sizeof(out->id), zone);
        return ST_OK;
    }
    size_t length = strlen(zone);
    length -= zone[length - 1] == '.';
    (void)snprintf(path, sizeof(path), is_id ? "/zones/%.*s" : "/zones?name=%.*s", (int)length,
                   zone);
    strbuf_init(&answer, alloc_heap());
    enum fs_status status = cloudflare_ask(provider, "GET", path, NULL, &answer, NULL, reply, err);
    if (status == ST_OK && !take_zone(&answer, out)) {
        status = err_set(err, ST_NOT_FOUND, "provider %s: the token has no access to a zone %s",
                         provider->options.name, zone);
    }
    strbuf_destroy(&answer);
    return status;
}
