/*
 * powerdns_zone.c - the JSON of PowerDNS's API, read and written.
 *
 * Rules: a set is replaced whole, so whatever is not told again is lost: records that are disabled, which no answer
 *        shows, and comments of others.
 * See:   powerdns_zone.h; tests/unit/providers/powerdns/test_powerdns_zone.c, tests/fuzz/fuzz_providers_powerdns.c
 */
#include "powerdns_zone.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/json.h"
#include "providers/provider_http.h"

#define NAME_BYTES 1100
#define VALUE_BYTES 2048

/* Some bytes of the text, as they stand there. */
struct slice {
    const char *text;
    size_t length;
};

struct rrset {
    char name[NAME_BYTES], type[16];
    int64_t ttl_s;
    struct slice records, comments;
};

static void read_slice(struct json_reader *in, struct slice *out)
{
    (void)json_read_raw(in, &out->text, &out->length);
}

/* ---- reading ---- */

static void read_rrset(const char *json, size_t length, struct rrset *out)
{
    struct json_reader in;
    *out = (struct rrset){.ttl_s = 0};
    json_begin(&in, json, length);
    (void)json_next(&in);
    while (json_key(&in)) {
        if (json_key_is(&in, "name")) {
            (void)json_read_text(&in, out->name, sizeof(out->name));
        } else if (json_key_is(&in, "type")) {
            (void)json_read_text(&in, out->type, sizeof(out->type));
        } else if (json_key_is(&in, "ttl")) {
            (void)json_read_i64(&in, &out->ttl_s);
        } else if (json_key_is(&in, "records")) {
            read_slice(&in, &out->records);
        } else if (json_key_is(&in, "comments")) {
            read_slice(&in, &out->comments);
        } else {
            (void)json_skip(&in);
        }
    }
}

/* Each object of a list. */
static bool next_object(struct json_reader *in, struct slice *out)
{
    return json_object_element(in, &out->text, &out->length);
}

static bool begin_list(struct json_reader *in, struct slice list)
{
    json_begin(in, list.text != NULL ? list.text : "", list.length);
    return json_next(in) == JSON_ARRAY;
}

static void read_record(struct slice object, char *value, bool *is_disabled)
{
    struct json_reader in;
    value[0] = '\0';
    *is_disabled = false;
    json_begin(&in, object.text, object.length);
    (void)json_next(&in);
    while (json_key(&in)) {
        if (json_key_is(&in, "content")) {
            (void)json_read_text(&in, value, VALUE_BYTES);
        } else if (json_key_is(&in, "disabled")) {
            (void)json_read_bool(&in, is_disabled);
        } else {
            (void)json_skip(&in);
        }
    }
}

/* Live values into the draft; the others into detail. */
static void take_records(const struct rrset *rrset, struct set_draft *draft, size_t set,
                         struct strbuf *detail)
{
    struct json_reader in;
    struct slice object;
    char value[VALUE_BYTES];
    bool is_disabled = false;
    bool is_first = true;
    strbuf_put(detail, "{\"disabled\":[");
    if (begin_list(&in, rrset->records)) {
        while (next_object(&in, &object)) {
            read_record(object, value, &is_disabled);
            if (!is_disabled) {
                draft_put(draft, set, value, strlen(value));
                continue;
            }
            strbuf_put(detail, is_first ? "" : ",");
            strbuf_put_json(detail, value);
            is_first = false;
        }
    }
    strbuf_put(detail, "]");
}

static bool is_ours(struct slice object, char *content, size_t content_bytes)
{
    struct json_reader in;
    char account[64] = "";
    content[0] = '\0';
    json_begin(&in, object.text, object.length);
    (void)json_next(&in);
    while (json_key(&in)) {
        if (json_key_is(&in, "account")) {
            (void)json_read_text(&in, account, sizeof(account));
        } else if (json_key_is(&in, "content")) {
            (void)json_read_text(&in, content, content_bytes);
        } else {
            (void)json_skip(&in);
        }
    }
    return strcmp(account, POWERDNS_ACCOUNT) == 0;
}

/* Ours is the note; those of others go into detail. */
static void take_comments(const struct rrset *rrset, char *note, size_t note_bytes,
                          struct strbuf *detail)
{
    struct json_reader in;
    struct slice object;
    char content[ERR_TEXT_BYTES];
    bool is_first = true;
    note[0] = '\0';
    strbuf_put(detail, ",\"comments\":[");
    if (begin_list(&in, rrset->comments)) {
        while (next_object(&in, &object)) {
            if (is_ours(object, content, sizeof(content))) {
                text_copy(note, note_bytes, content);
                continue;
            }
            strbuf_put(detail, is_first ? "" : ",");
            provider_put_json(detail, object.text, object.length);
            is_first = false;
        }
    }
    strbuf_put(detail, "]}");
}

static void take_rrset(const struct rrset *rrset, struct set_draft *draft)
{
    size_t set = draft_find(draft, rrset->name, rrset->type);
    if (set == DRAFT_NONE) {
        return;
    }
    char note[ERR_TEXT_BYTES];
    struct strbuf detail;
    strbuf_init(&detail, alloc_heap());
    take_records(rrset, draft, set, &detail);
    take_comments(rrset, note, sizeof(note), &detail);
    draft->has_failed = draft->has_failed || detail.has_failed;
    draft_tell(draft, set,
               &(struct record_set){.ttl_s = rrset->ttl_s,
                                    .note = note[0] != '\0' ? note : NULL,
                                    .detail = detail.text});
    strbuf_destroy(&detail);
}

bool powerdns_zone_read(const char *json, size_t length, struct powerdns_zone *out,
                        struct set_draft *draft)
{
    struct json_reader in;
    struct slice object;
    struct rrset rrset;
    uint64_t serial = 0;
    *out = (struct powerdns_zone){.serial = 0};
    json_begin(&in, json, length);
    if (json_next(&in) != JSON_OBJECT) {
        return false;
    }
    while (json_key(&in)) {
        if (json_key_is(&in, "kind")) {
            (void)json_read_text(&in, out->kind, sizeof(out->kind));
        } else if (json_key_is(&in, "soa_edit_api")) {
            (void)json_read_text(&in, out->soa_edit, sizeof(out->soa_edit));
        } else if (json_key_is(&in, "serial")) {
            (void)json_read_u64(&in, &serial);
        } else if (draft != NULL && json_key_is(&in, "rrsets")) {
            bool is_list = json_enter_array(&in);
            while (is_list && next_object(&in, &object)) {
                read_rrset(object.text, object.length, &rrset);
                take_rrset(&rrset, draft);
            }
        } else {
            (void)json_skip(&in);
        }
    }
    out->serial = (uint32_t)serial;
    return !in.has_failed && out->kind[0] != '\0';
}

/* ---- writing ---- */

static void put_record(struct strbuf *out, bool *is_first, const char *value, bool is_disabled)
{
    strbuf_put(out, *is_first ? "{\"content\":" : ",{\"content\":");
    strbuf_put_json(out, value);
    strbuf_put(out, is_disabled ? ",\"disabled\":true}" : ",\"disabled\":false}");
    *is_first = false;
}

static void put_kept(struct strbuf *out, bool *is_first, struct slice comments)
{
    struct json_reader in;
    struct slice object;
    if (begin_list(&in, comments)) {
        while (next_object(&in, &object)) {
            strbuf_put(out, *is_first ? "" : ",");
            strbuf_put_bytes(out, object.text, object.length);
            *is_first = false;
        }
    }
}

void powerdns_put_set(struct strbuf *out, const struct record_set *set, const char *detail,
                      const char *note)
{
    struct json_reader in;
    struct slice disabled = {.text = NULL};
    struct slice comments = {.text = NULL};
    char value[VALUE_BYTES];
    bool is_first = true;
    json_begin(&in, detail != NULL ? detail : "{}", detail != NULL ? strlen(detail) : 2);
    (void)json_next(&in);
    while (json_key(&in)) {
        struct slice other;
        read_slice(&in, json_key_is(&in, "disabled")   ? &disabled
                        : json_key_is(&in, "comments") ? &comments
                                                       : &other);
    }
    strbuf_put(out, "{\"name\":");
    strbuf_put_json(out, set->name);
    strbuf_put(out, ",\"type\":");
    strbuf_put_json(out, set->type);
    strbuf_put(out, ",\"ttl\":");
    strbuf_put_i64(out, set->ttl_s);
    strbuf_put(out, ",\"changetype\":\"REPLACE\",\"records\":[");
    for (size_t i = 0; i < set->value_count; i++) {
        put_record(out, &is_first, set->values[i], false);
    }
    if (begin_list(&in, disabled)) {
        while (json_text_element(&in)) {
            (void)json_token_text(&in, value, sizeof(value));
            put_record(out, &is_first, value, true);
        }
    }
    strbuf_put(out, "],\"comments\":[");
    is_first = true;
    put_kept(out, &is_first, comments);
    if (note[0] != '\0') {
        strbuf_put(out, is_first ? "{\"content\":" : ",{\"content\":");
        strbuf_put_json(out, note);
        strbuf_put(out, ",\"account\":\"" POWERDNS_ACCOUNT "\"}");
    }
    strbuf_put(out, "]}");
}

/* 422 has {"error":"…"}, the others plain text. */
void powerdns_error_text(const char *body, size_t length, char *out, size_t out_bytes)
{
    struct json_reader in;
    out[0] = '\0';
    json_begin(&in, body, length);
    if (json_next(&in) == JSON_OBJECT) {
        while (json_key(&in)) {
            if (json_key_is(&in, "error")) {
                (void)json_read_text(&in, out, out_bytes);
            } else {
                (void)json_skip(&in);
            }
        }
    }
    if (out[0] == '\0') {
        const char *end = memchr(body, '\n', length);
        (void)text_clean(out, out_bytes, body, end != NULL ? (size_t)(end - body) : length);
    }
}
