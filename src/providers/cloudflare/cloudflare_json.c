/*
 * cloudflare_json.c - what Cloudflare's answers say.
 *
 * Why:   HTTP's status alone tells little: a refusal may come with 200, and the reason stands in `errors`, often only in
 *        the `error_chain` of one of them.
 * Rules: only what is surely a refusal is called one. A fault over there, or a page of some gateway, tells nothing of
 *        whether a change was made.
 * See:   tests/fuzz/fuzz_providers_cloudflare.c
 */
#include "cloudflare_json.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "farshore/core/json.h"
#include "providers/provider_http.h"

/* What an operator can do something about, in our words. */
static const struct {
    uint64_t code;
    const char *text;
} sentences[] = {
    {971, "too many requests"},
    {6111, "the token has not the form of an API token"},
    {7003, "there is no such zone, or the token may not see it"},
    {9021, "it does not take this TTL"},
    {9109, "it does not know the token"},
    {10000, "the token may not do this"},
    {10429, "too many requests"},
    {81044, "the record is gone"},
    {81053, "the name has records of another type"},
    {81058, "there is such a record already"},
};

struct reason {
    uint64_t code;
    char text[200];
};

/* The first object of an array; false when it has none. */
static bool first_of(const char *array, size_t bytes, const char **object, size_t *object_bytes)
{
    struct json_reader in;
    json_begin(&in, array, bytes);
    return json_next(&in) == JSON_ARRAY && json_object_element(&in, object, object_bytes);
}

/* The innermost cause of the first error: the outer ones say "DNS Validation Error". */
static void find_reason(const char *errors, size_t bytes, struct reason *out)
{
    const char *error = NULL;
    const char *value = NULL;
    size_t error_bytes = 0;
    size_t length = 0;
    if (!first_of(errors, bytes, &error, &error_bytes)) {
        return;
    }
    if (edit_find(error, error_bytes, "error_chain", &value, &length)) {
        (void)first_of(value, length, &error, &error_bytes);
    }
    out->code = json_member_u64(error, error_bytes, "code");
    if (edit_find(error, error_bytes, "message", &value, &length)) {
        (void)json_value_text(value, length, out->text, sizeof(out->text));
    }
    for (size_t i = 0; i < sizeof(sentences) / sizeof(sentences[0]); i++) {
        if (sentences[i].code == out->code) {
            text_copy(out->text, sizeof(out->text), sentences[i].text);
        }
    }
}

static uint64_t pages_of(const char *text, size_t bytes)
{
    const char *info = NULL;
    size_t info_bytes = 0;
    return edit_find(text, bytes, "result_info", &info, &info_bytes)
               ? json_member_u64(info, info_bytes, "total_pages")
               : 0;
}

static bool is_whole(const char *text, size_t bytes)
{
    struct json_reader in;
    json_begin(&in, text, bytes);
    return json_skip_rest(&in, json_next(&in)) && json_next(&in) == JSON_END;
}

enum fs_status cloudflare_judge(int status, const char *text, size_t bytes,
                                struct cloudflare_envelope *out)
{
    struct reason reason = {0};
    const char *word = NULL;
    size_t length = 0;
    *out = (struct cloudflare_envelope){0};
    if (!is_whole(text, bytes) || !edit_find(text, bytes, "success", &word, &length)) {
        text_copy(out->why, sizeof(out->why), "no answer of its API");
        return status == 429 ? ST_AGAIN : ST_TIMEOUT;
    }
    bool is_success = length == 4 && memcmp(word, "true", 4) == 0;
    if (is_success && status / 100 == 2) {
        (void)edit_find(text, bytes, "result", &out->result, &out->result_bytes);
        out->pages = pages_of(text, bytes);
        return ST_OK;
    }
    if (edit_find(text, bytes, "errors", &word, &length)) {
        find_reason(word, length, &reason);
    }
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

bool cloudflare_record_read(const char *raw, size_t raw_bytes, struct cloudflare_record *out)
{
    struct json_reader in;
    *out = (struct cloudflare_record){.raw = raw, .raw_bytes = raw_bytes};
    json_begin(&in, raw, raw_bytes);
    if (json_next(&in) != JSON_OBJECT) {
        return false;
    }
    while (json_key(&in)) {
        if (json_key_is(&in, "id")) {
            json_read_text(&in, out->id, sizeof(out->id));
        } else if (json_key_is(&in, "name")) {
            json_read_text(&in, out->name, sizeof(out->name));
        } else if (json_key_is(&in, "type")) {
            json_read_text(&in, out->type, sizeof(out->type));
        } else if (json_key_is(&in, "content")) {
            json_read_text(&in, out->content, sizeof(out->content));
        } else if (json_key_is(&in, "modified_on")) {
            json_read_text(&in, out->modified, sizeof(out->modified));
        } else if (json_key_is(&in, "ttl")) {
            json_read_i64(&in, &out->ttl_s);
        } else if (json_key_is(&in, "proxied")) {
            json_read_bool(&in, &out->is_proxied);
        } else {
            json_skip(&in);
        }
    }
    return !in.has_failed && cloudflare_is_id(out->id) && strlen(out->id) < sizeof(out->id) - 1 &&
           out->name[0] != '\0' && out->type[0] != '\0' && out->content[0] != '\0' &&
           out->ttl_s > 0;
}

bool cloudflare_join(struct strbuf *out, const char *array, size_t bytes)
{
    struct json_reader in;
    const char *raw = NULL;
    size_t raw_bytes = 0;
    json_begin(&in, array, bytes);
    if (json_next(&in) != JSON_ARRAY) {
        return false;
    }
    while (json_object_element(&in, &raw, &raw_bytes)) {
        if (out->length > 0 && out->text[out->length - 1] == '}') {
            strbuf_put(out, ",\n");
        }
        strbuf_put_bytes(out, raw, raw_bytes);
    }
    return !in.has_failed;
}

/* Names over there have no last dot; ours are in lower case. */
static bool is_of(const struct cloudflare_record *record, const struct record_set *set)
{
    size_t length = strlen(record->name);
    return strcmp(record->type, set->type) == 0 && length + 1 == strlen(set->name) &&
           strncasecmp(record->name, set->name, length) == 0;
}

size_t cloudflare_records(const char *array, size_t bytes, const struct record_set *set,
                          struct cloudflare_record *out, size_t room)
{
    struct json_reader in;
    const char *raw = NULL;
    size_t raw_bytes = 0;
    size_t count = 0;
    struct cloudflare_record record;
    json_begin(&in, array, bytes);
    if (json_next(&in) != JSON_ARRAY) {
        return SIZE_MAX;
    }
    while (json_object_element(&in, &raw, &raw_bytes)) {
        bool is_record = cloudflare_record_read(raw, raw_bytes, &record);
        if (!is_of(&record, set)) {
            continue;
        }
        if (!is_record || count == room) {
            return SIZE_MAX;
        }
        out[count++] = record;
    }
    return in.has_failed ? SIZE_MAX : count;
}

/* On one line: a line's end is white space between values, and has no place within them. */
static void put_line(struct strbuf *out, const char *json, size_t length)
{
    size_t begin = out->length;
    provider_put_json(out, json, length);
    for (size_t i = begin; i < out->length; i++) {
        out->text[i] = out->text[i] == '\n' ? ' ' : out->text[i];
    }
}

void cloudflare_put_members(struct strbuf *out, const char *raw, size_t raw_bytes,
                            const char *const *names)
{
    const char *value = NULL;
    size_t length = 0;
    const char *before = "\"";
    for (size_t i = 0; names[i] != NULL; i++) {
        if (edit_find(raw, raw_bytes, names[i], &value, &length)) {
            strbuf_put_parts(out, (const char *const[]){before, names[i], "\":", NULL});
            put_line(out, value, length);
            before = ",\"";
        }
    }
}
