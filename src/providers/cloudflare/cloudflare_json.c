/*
 * cloudflare_json.c - parse Cloudflare's responses.
 *
 * Why:   the HTTP status is not enough: a refusal may come with 200, and its reason is in `errors`,
 *        often only in an `error_chain`.
 * Rules: only a definite refusal counts as one. A server error or a gateway's page leaves it
 *        unknown whether a change was applied.
 * See:   tests/fuzz/fuzz_providers_cloudflare.c
 */
#include "cloudflare_json.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_limit.h"
#include "providers/provider_http.h"

/* Our own texts for the errors that an operator can act on. */
static const struct {
    uint64_t code;
    const char *text;
    const char *message; /* must also match, if a code has several meanings; else NULL */
} known_errors[] = {
    {971, "too many requests", NULL},
    {6111, "the token is not in the format of an API token", NULL},
    {7003, "the zone does not exist, or the token has no access to it", NULL},
    {9021, "Cloudflare rejects this TTL", NULL},
    {9109, "Cloudflare does not recognise the token", "Invalid access token"},
    {CLOUDFLARE_FORBIDDEN, "the token lacks the permission", NULL},
    {10429, "too many requests", NULL},
    {CLOUDFLARE_NO_RECORD, "the record no longer exists", NULL},
    {81053, "the name has records of another type", NULL},
    {81058, "the record already exists", NULL},
};

struct reason {
    uint64_t code;
    char text[200];
};

/* The innermost cause of the first error: the outer ones say "DNS Validation Error". */
static void find_reason(struct json_span answer, struct reason *out)
{
    struct json_list errors = json_list(answer, "errors");
    (void)json_list_object(&errors);
    struct json_list chain = json_list(errors.item, "error_chain");
    struct json_span error = json_list_object(&chain) ? chain.item : errors.item;
    out->code = json_u64(error, "code");
    (void)json_get_text(error, "message", out->text, sizeof(out->text));
    for (size_t i = 0; i < ARRAY_COUNT(known_errors); i++) {
        const char *message = known_errors[i].message;
        if (known_errors[i].code == out->code &&
            (message == NULL || text_equal(message, out->text))) {
            text_copy(out->text, sizeof(out->text), known_errors[i].text);
        }
    }
    if (strstr(out->text, "access token from location") != NULL) {
        size_t length = strlen(out->text);
        text_copy(out->text + length, sizeof(out->text) - length,
                  "; add this address to the token's client IP filter");
    }
}

enum fs_status cloudflare_parse_envelope(int status, const char *text, size_t bytes,
                                         struct cloudflare_envelope *out)
{
    struct reason reason = {0};
    struct json_span answer = json_span(text, bytes);
    *out = (struct cloudflare_envelope){0};
    if (!json_is_valid(answer) || !json_has(answer, "success")) {
        text_copy(out->why, sizeof(out->why),
                  json_is_too_deep(answer) ? "the response is " JSON_TOO_DEEP
                                           : "the response is not from the Cloudflare API");
        return status == 429 ? ST_AGAIN : ST_TIMEOUT;
    }
    bool is_success = json_is_true(answer, "success");
    if (is_success && status / 100 == 2) {
        struct json_span result = json_get(answer, "result");
        out->result = result.text;
        out->result_bytes = result.length;
        out->pages = json_u64(answer, "result_info.total_pages");
        return ST_OK;
    }
    find_reason(answer, &reason);
    out->code = reason.code;
    (void)snprintf(out->why, sizeof(out->why), "%s (code %" PRIu64 ")",
                   reason.text[0] != '\0' ? reason.text : "no reason given", reason.code);
    if (status == 429) {
        return ST_AGAIN;
    }
    if (status >= 500 || is_success) {
        return ST_TIMEOUT;
    }
    return status == 404 || reason.code == 7003 ? ST_NOT_FOUND : ST_REFUSED;
}

bool cloudflare_is_id(const char *text)
{
    static const char letters[] =
        "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_-";
    return text[0] != '\0' && text[strspn(text, letters)] == '\0';
}

/* False if a required member is missing. */
static bool read_record(struct json_span raw, struct cloudflare_record *out)
{
    static const struct json_field fields[] = {
        {"id", JSON_AS_TEXT(struct cloudflare_record, id)},
        {"name", JSON_AS_TEXT(struct cloudflare_record, name)},
        {"type", JSON_AS_TEXT(struct cloudflare_record, type)},
        {"content", JSON_AS_TEXT(struct cloudflare_record, content)},
        {"modified_on", JSON_AS_TEXT(struct cloudflare_record, modified)},
        {"ttl", JSON_AS_I64(struct cloudflare_record, ttl_s)},
        {"proxied", JSON_AS_BOOL(struct cloudflare_record, is_proxied)},
        {0},
    };
    *out = (struct cloudflare_record){.raw = raw};
    return json_decode(raw, fields, out) && cloudflare_is_id(out->id) &&
           strlen(out->id) < sizeof(out->id) - 1 && out->name[0] != '\0' && out->type[0] != '\0' &&
           out->content[0] != '\0' && out->ttl_s > 0;
}

bool cloudflare_join(struct strbuf *out, const char *array, size_t bytes)
{
    struct json_list list = json_list(json_span(array, bytes), "");
    while (json_list_object(&list)) {
        if (out->length > 0 && out->text[out->length - 1] == '}') {
            strbuf_put(out, ",\n");
        }
        strbuf_put_bytes(out, list.item.text, list.item.length);
    }
    return !list.in.has_failed;
}

/* Cloudflare's names have no final dot; ours are in lower case. */
static bool has_name(const struct cloudflare_record *record, const char *name)
{
    size_t length = strlen(record->name);
    return length + 1 == strlen(name) && strncasecmp(record->name, name, length) == 0;
}

static bool is_of(const struct cloudflare_record *record, const struct record_set *set)
{
    return strcmp(record->type, set->type) == 0 && has_name(record, set->name);
}

bool cloudflare_is_name_proxied(struct json_span array, const char *name)
{
    struct cloudflare_record record;
    for (struct json_list list = json_list(array, ""); json_list_object(&list);) {
        if (read_record(list.item, &record) && record.is_proxied && has_name(&record, name)) {
            return true;
        }
    }
    return false;
}

size_t cloudflare_records(struct json_span array, const struct record_set *set,
                          struct cloudflare_record *out, size_t room)
{
    size_t count = 0;
    struct cloudflare_record record;
    struct json_list list = json_list(array, "");
    while (json_list_object(&list)) {
        bool is_record = read_record(list.item, &record);
        if (!is_of(&record, set)) {
            continue;
        }
        if (!is_record || count == room) {
            return SIZE_MAX;
        }
        out[count++] = record;
    }
    return list.in.has_failed ? SIZE_MAX : count;
}

void cloudflare_put_members(struct json_out *out, struct json_span object, const char *const *names)
{
    for (; *names != NULL; names++) {
        struct json_span value = json_member(object, *names);
        if (value.length > 0) {
            provider_put_json_line(json_out_key(out, *names), value.text, value.length);
        }
    }
}
