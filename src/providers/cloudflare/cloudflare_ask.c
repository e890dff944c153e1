/*
 * cloudflare_ask.c - requests to Cloudflare's API, and the lookup of the zone.
 *
 * Rules: an id from a response goes into a path only if it passes cloudflare_is_id().
 * See:   cloudflare_json.c
 */
#include <stdio.h>
#include <string.h>

#include "cloudflare.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "providers/provider_http.h"

#define PAGES_MOST 1000
#define LIMIT_MOST_S 3600

/* A user has 1200 requests in 5 minutes, dashboard included, and is then blocked for 5. These allow 700. */
#define QUOTA_BURST 100
#define QUOTA_REQUEST_NS (500 * NS_PER_MS)

static void charge_quota(struct provider *provider)
{
    int64_t now_ns = clock_mono_ns();
    int64_t from_ns = provider->mono_quota_ns > now_ns ? provider->mono_quota_ns : now_ns;
    provider->mono_quota_ns = from_ns + QUOTA_REQUEST_NS;
}

void cloudflare_await_quota(struct provider *provider)
{
    int64_t free_ns = provider->mono_quota_ns - QUOTA_BURST * QUOTA_REQUEST_NS;
    if (free_ns > provider->mono_next_ns) {
        provider->mono_next_ns = free_ns; /* provider_pause() waits for it */
    }
}

void cloudflare_put_url(const struct provider *provider, const char *path, struct strbuf *out)
{
    const char *root = provider->options.url != NULL ? provider->options.url : CLOUDFLARE_URL;
    size_t length = strlen(root);
    strbuf_put_bytes(out, root, length > 0 && root[length - 1] == '/' ? length - 1 : length);
    strbuf_put(out, path);
}

/* Without Retry-After, take the wait from a header such as `Ratelimit: "default";r=0;t=30`. */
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

/* Evaluate a response both as a read (the status) and as a change (the reply). */
static enum fs_status evaluate_response(const struct provider *provider,
                                        const struct http_call_answer *answer,
                                        struct cloudflare_envelope *envelope,
                                        struct provider_reply *reply, struct err *err)
{
    const struct strbuf *body = &answer->body;
    size_t length = 0;
    if (answer->outcome != HTTP_ANSWERED) {
        provider_set_outcome(answer, "", reply);
        return provider_read_status(provider, answer, "", err);
    }
    enum fs_status status =
        cloudflare_parse_envelope(answer->status, body->text, body->length, envelope);
    provider_set_outcome(answer, envelope->why, reply);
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
        return answer->status >= 500
                   ? provider_read_status(provider, answer, envelope->why, err)
                   : err_set(err, status, "provider %s: %s", provider->options.name, reply->text);
    }
    return ST_OK;
}

enum fs_status cloudflare_send(struct provider *provider, const char *method, const char *path,
                               const char *body, struct strbuf *out, struct cloudflare_info *info,
                               struct provider_reply *reply, struct err *err)
{
    static const struct http_header headers[] = {{"Content-Type", "application/json"}};
    AUTO(http_call_end) struct http_call_answer answer = {0};
    struct cloudflare_envelope envelope = {0};
    TEXT_BUF(url);
    cloudflare_put_url(provider, path, &url);
    const struct provider_request request = {.method = method,
                                             .url = url.text,
                                             .body = body,
                                             .headers = headers,
                                             .header_count = 1,
                                             .key_header = "Authorization",
                                             .key_before = "Bearer "};
    enum fs_status status =
        url.has_failed ? err_no_memory(err) : provider_request(provider, &request, &answer, err);
    if (status == ST_OK) {
        charge_quota(provider);
        status = evaluate_response(provider, &answer, &envelope, reply, err);
        provider->retry_ns = reply->retry_ns;
    }
    if (status == ST_OK && out != NULL) {
        strbuf_reset(out);
        strbuf_put_bytes(out, envelope.result, envelope.result_bytes);
    }
    if (status == ST_OK && out != NULL && out->has_failed) {
        status = err_no_memory(err);
    }
    if (info != NULL) {
        *info = (struct cloudflare_info){.pages = envelope.pages, .code = envelope.code};
    }
    return status;
}

enum fs_status cloudflare_list(struct provider *provider, const char *path, struct strbuf *out,
                               struct provider_reply *reply, struct err *err)
{
    struct cloudflare_info info = {.pages = 1};
    TEXT_BUF(page);
    TEXT_BUF(where);
    strbuf_reset(out);
    strbuf_put_char(out, '[');
    for (uint64_t i = 1; i <= info.pages && i <= PAGES_MOST; i++) {
        strbuf_reset(&where);
        strbuf_put(&where, path);
        if (i > 1) {
            strbuf_put(&where, strchr(path, '?') != NULL ? "&page=" : "?page=");
            strbuf_put_u64(&where, i);
        }
        TRY(cloudflare_send(provider, "GET", where.text, NULL, &page, &info, reply, err));
        if (!cloudflare_join(out, page.text, page.length)) {
            return err_set(err, ST_TIMEOUT, "provider %s: the response is not a list",
                           provider->options.name);
        }
        provider_note_progress(provider);
    }
    strbuf_put_char(out, ']');
    return ST_OK;
}

bool cloudflare_has_zone_id(const char *zone)
{
    return strlen(zone) == 32 && strspn(zone, "0123456789abcdef") == 32;
}

static bool take_id(struct json_span object, char *out)
{
    return json_get_text(object, "id", out, CLOUDFLARE_ID_BYTES) && cloudflare_is_id(out);
}

/* Read the zone's object, or the active one in a list, which may include zones that have moved. */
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
    (void)json_get_text(zone, "name", out->name, sizeof(out->name));
    return take_id(zone, out->id);
}

enum fs_status cloudflare_find_zone(struct provider *provider, bool is_account_needed,
                                    struct cloudflare_zone *out, struct provider_reply *reply,
                                    struct err *err)
{
    const char *zone = provider->options.zone;
    bool is_id = cloudflare_has_zone_id(zone);
    char path[300];
    if (is_id && !is_account_needed) {
        text_copy(out->id, sizeof(out->id), zone);
        return ST_OK;
    }
    size_t length = strlen(zone);
    length -= zone[length - 1] == '.';
    (void)snprintf(path, sizeof(path), is_id ? "/zones/%.*s" : "/zones?name=%.*s", (int)length,
                   zone);
    TEXT_BUF(answer);
    TRY(cloudflare_send(provider, "GET", path, NULL, &answer, NULL, reply, err));
    if (!take_zone(&answer, out)) {
        return err_set(err, ST_NOT_FOUND, "provider %s: the token has no access to a zone %s",
                       provider->options.name, zone);
    }
    return ST_OK;
}

enum fs_status cloudflare_read_flattening(struct provider *provider, struct cloudflare_zone *zone,
                                          struct err *err)
{
    char path[128];
    struct provider_reply reply = {.text = ""};
    struct err why = {0};
    enum fs_status status =
        zone->name[0] != '\0' ? ST_OK : cloudflare_find_zone(provider, true, zone, &reply, &why);
    zone->is_flattening_hidden = status != ST_OK;
    TEXT_BUF(settings);
    if (status != ST_AGAIN) {
        err_reset(&why);
        (void)snprintf(path, sizeof(path), "/zones/%s/dns_settings", zone->id);
        status = cloudflare_send(provider, "GET", path, NULL, &settings, NULL, &reply, &why);
    }
    zone->flattens_all = json_is_true(json_span_buf(&settings), "flatten_all_cnames");
    zone->is_flattening_hidden = zone->is_flattening_hidden || status != ST_OK;
    return status == ST_AGAIN ? err_set(err, status, "%s", why.text) : ST_OK;
}

/* What comes before the zone's name in a name, as a length: 0 for the apex, SIZE_MAX outside the zone. */
static size_t prefix_length(const struct cloudflare_zone *zone, const char *name)
{
    size_t own = strlen(zone->name);
    size_t length = strlen(name);
    length -= length > 0 && name[length - 1] == '.';
    bool is_inside = own > 0 && length >= own &&
                     strncasecmp(name + length - own, zone->name, own) == 0 &&
                     (length == own || name[length - own - 1] == '.');
    return is_inside ? length - own : SIZE_MAX;
}

bool cloudflare_zone_flattens(const struct cloudflare_zone *zone, const char *name,
                              const char *target)
{
    return zone->flattens_all || prefix_length(zone, name) == 0 ||
           prefix_length(zone, target) != SIZE_MAX;
}
