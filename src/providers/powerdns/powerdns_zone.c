/*
 * powerdns_zone.c - read and write the JSON of PowerDNS's API.
 *
 * Rules: a set is replaced as a whole, so disabled records and others' comments must be sent again.
 * See:   powerdns_zone.h; tests/unit/providers/powerdns/test_powerdns_zone.c,
 *        tests/fuzz/fuzz_providers_powerdns.c
 */
#include "powerdns_zone.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/util/json_out.h"
#include "providers/provider_http.h"
#include "providers/provider_impl.h"

#define NAME_BYTES 1100
#define VALUE_BYTES 2048

/* ---- reading ---- */

struct rrset {
    char name[NAME_BYTES], type[16];
    int64_t ttl_s;
    struct json_span records, comments;
};

/* Live values into the draft; the others into detail. */
static void take_records(const struct rrset *rrset, struct set_draft *draft, size_t set,
                         struct json_out *detail)
{
    json_open(detail, "disabled", '[');
    for (struct json_list list = json_list(rrset->records, ""); json_list_object(&list);) {
        char value[VALUE_BYTES] = "";
        (void)json_get_text(list.item, "content", value, sizeof(value));
        if (json_is_true(list.item, "disabled")) {
            json_text(detail, NULL, value);
        } else {
            draft_put(draft, set, value, strlen(value));
        }
    }
    json_close(detail, ']');
}

/* Our comment becomes the note; other accounts' comments go into detail. */
static void take_comments(const struct rrset *rrset, char *note, size_t note_bytes,
                          struct json_out *detail)
{
    note[0] = '\0';
    json_open(detail, "comments", '[');
    for (struct json_list list = json_list(rrset->comments, ""); json_list_object(&list);) {
        if (json_is_text(list.item, "account", POWERDNS_ACCOUNT)) {
            note[0] = '\0';
            (void)json_get_text(list.item, "content", note, note_bytes);
        } else {
            provider_put_json_line(json_out_key(detail, NULL), list.item.text, list.item.length);
        }
    }
    json_close(detail, ']');
}

struct zone {
    struct powerdns_zone zone;
    uint64_t serial;
    struct set_draft *draft; /* may be NULL */
};

static void read_rrset(struct json_reader *in, void *target)
{
    static const struct json_field fields[] = {
        {"name", JSON_AS_TEXT(struct rrset, name)},
        {"type", JSON_AS_TEXT(struct rrset, type)},
        {"ttl", JSON_AS_I64(struct rrset, ttl_s)},
        {"records", JSON_AS_SPAN(struct rrset, records)},
        {"comments", JSON_AS_SPAN(struct rrset, comments)},
        {0},
    };
    struct set_draft *draft = ((struct zone *)target)->draft;
    struct rrset rrset = {0};
    if (draft == NULL || !json_read_object(in, fields, &rrset)) {
        return;
    }
    size_t set = draft_find(draft, rrset.name, rrset.type);
    if (set == DRAFT_NONE) {
        return;
    }
    char note[ERR_TEXT_BYTES];
    struct strbuf detail;
    strbuf_init(&detail, alloc_heap());
    struct json_out json = json_out_object(&detail);
    take_records(&rrset, draft, set, &json);
    take_comments(&rrset, note, sizeof(note), &json);
    json_close(&json, '}');
    draft->has_failed = draft->has_failed || detail.has_failed;
    draft_describe(draft, set,
                   &(struct record_set){.ttl_s = rrset.ttl_s,
                                        .note = note[0] != '\0' ? note : NULL,
                                        .detail = detail.text});
    strbuf_destroy(&detail);
}

bool powerdns_zone_read(const char *json, size_t length, struct powerdns_zone *out,
                        struct set_draft *draft)
{
    static const struct json_field fields[] = {
        {"kind", JSON_AS_TEXT(struct zone, zone.kind)},
        {"soa_edit_api", JSON_AS_TEXT(struct zone, zone.soa_edit)},
        {"serial", JSON_AS_U64(struct zone, serial)},
        {"rrsets", JSON_AS_EACH(read_rrset)},
        {0},
    };
    struct zone zone = {.draft = draft};
    bool is_whole = json_decode(json_span(json, length), fields, &zone);
    *out = zone.zone;
    out->serial = (uint32_t)zone.serial;
    return is_whole && out->kind[0] != '\0';
}

/* ---- writing ---- */

static void put_record(struct json_out *json, const char *value, bool is_disabled)
{
    json_open(json, NULL, '{');
    json_text(json, "content", value);
    json_bool(json, "disabled", is_disabled);
    json_close(json, '}');
}

/* PowerDNS refuses a value twice, also if one is disabled, and a second record in a CNAME set. */
static bool conflicts_with(const struct record_set *set, const char *disabled)
{
    TEXT_BUF(value);
    (void)provider_put_value(&value, set->type, disabled, strlen(disabled));
    bool is_it = strcmp(set->type, "CNAME") == 0;
    for (size_t i = 0; i < set->value_count; i++) {
        is_it = is_it || strcmp(set->values[i], value.text) == 0;
    }
    return is_it;
}

void powerdns_put_set(struct strbuf *out, const struct record_set *set, const char *detail,
                      const char *note)
{
    struct json_span stored = json_span_text(detail);
    struct json_out json = json_out_object(out);
    json_text(&json, "name", set->name);
    json_text(&json, "type", set->type);
    json_int(&json, "ttl", set->ttl_s);
    json_text(&json, "changetype", "REPLACE");
    json_open(&json, "records", '[');
    for (size_t i = 0; i < set->value_count; i++) {
        put_record(&json, set->values[i], false);
    }
    for (struct json_list list = json_list(stored, "disabled"); json_list_string(&list);) {
        char value[VALUE_BYTES];
        (void)json_get_text(list.item, "", value, sizeof(value));
        if (!conflicts_with(set, value)) {
            put_record(&json, value, true);
        }
    }
    json_close(&json, ']');
    if (note == NULL) {
        json_close(&json, '}');
        return;
    }
    json_open(&json, "comments", '[');
    for (struct json_list list = json_list(stored, "comments"); json_list_object(&list);) {
        json_raw_span(&json, NULL, list.item);
    }
    if (note[0] != '\0') {
        json_open(&json, NULL, '{');
        json_text(&json, "content", note);
        json_text(&json, "account", POWERDNS_ACCOUNT);
        json_close(&json, '}');
    }
    json_close(&json, ']');
    json_close(&json, '}');
}

/* 422 has {"error":"…"}, the others plain text. */
void powerdns_error_text(const char *body, size_t length, char *out, size_t out_bytes)
{
    out[0] = '\0';
    (void)json_get_text(json_span(body, length), "error", out, out_bytes);
    if (out[0] == '\0') {
        const char *end = memchr(body, '\n', length);
        (void)text_clean(out, out_bytes, body, end != NULL ? (size_t)(end - body) : length);
    }
}
