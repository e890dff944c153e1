/*
 * setting_compare.c - read a server's settings from its reply, and compare one by its rule.
 *
 * Facts: servers leave out most fields that are 0, false or empty. They list imports and exports in any
 *        order, and add the imports of the system account's services and the mappings of their JetStream
 *        domain by themselves.
 * See:   include/farshore/core/formats/setting_compare.h; tests/unit/core/formats/test_setting_rules.c
 */
#include "farshore/core/formats/setting_compare.h"

#include <string.h>

#include "core/util/printed.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_out.h"

#define ENTRY_BYTES 768
#define SHOWN_BYTES 96

bool setting_is_compared(const struct setting_rule *rule)
{
    return rule->match >= SETTING_AT_LEAST;
}

/* ---- reading ---- */

/* What identifies an import, an export, a signing key, an operator or a leaf node remote. */
static void name_entry(struct json_span entry, char out[ENTRY_BYTES])
{
    static const char *const members[] = {"type", "subject", "account",      "local_subject",
                                          "key",  "sub",     "local_account"};
    out[0] = '\0';
    (void)json_get_text(entry, "", out, ENTRY_BYTES);
    for (size_t i = 0; i < ARRAY_COUNT(members); i++) {
        size_t length = strlen(out), gap = length > 0 ? 1 : 0;
        if (length + 2 < ENTRY_BYTES && json_type(entry, members[i]) == JSON_STRING) {
            out[length] = ' ';
            (void)json_get_text(entry, members[i], out + length + gap, ENTRY_BYTES - length - gap);
        }
    }
}

/* Each JetStream domain can have its own system account. Every account imports USER.INFO from it. */
static const char *find_system_account(struct json_span imports, const char *assumed,
                                       char out[ENTRY_BYTES])
{
    for (struct json_list list = json_list(imports, ""); json_list_next(&list);) {
        if (json_is_text(list.item, "local_subject", SYS_USER_INFO) &&
            json_get_text(list.item, "account", out, ENTRY_BYTES)) {
            return out;
        }
    }
    return assumed;
}

static void put_entries(struct json_span value, const char *system_account, struct json_out *out)
{
    char name[ENTRY_BYTES], key[ENTRY_BYTES];
    const char *own_system = find_system_account(value, system_account, key);
    struct json_reader in = json_reader(value);
    for (bool is_object = json_enter_object(&in); is_object && json_key(&in);) {
        (void)json_token_text(&in, name, sizeof(name));
        if (js_subject_after(name, JS_PREFIX) == NULL) {
            json_text(out, NULL, name);
        }
        (void)json_skip(&in);
    }
    for (struct json_list list = json_list(value, ""); json_list_next(&list);) {
        if (own_system == NULL || !json_is_text(list.item, "account", own_system)) {
            name_entry(list.item, name);
            json_text(out, NULL, name);
        }
    }
}

/* Of the fields that other checks judge, they read only numbers from here. */
static bool is_read(const struct setting *at, struct json_span reply)
{
    const struct setting_rule *rule = at->rule;
    enum json_token type = json_type(reply, at->field);
    return (rule->within == NULL || json_has(reply, rule->within)) &&
           (setting_is_compared(rule) ||
            (rule->match == SETTING_ELSEWHERE && (type == JSON_NUMBER || type == JSON_ERROR)));
}

void setting_put_values(enum setting_source source, struct json_span reply,
                        const char *system_account, struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    for (struct setting at = setting_first(source); at.field != NULL; setting_next(&at)) {
        if (!is_read(&at, reply)) {
            continue;
        }
        struct json_span value = json_get(reply, at.field);
        if (at.rule->match == SETTING_COVERS) {
            json_open(&json, at.field, '[');
            put_entries(value, system_account, &json);
            json_close(&json, ']');
        } else if (json_is_valid(value)) {
            json_put_compact(json_out_key(&json, at.field), value);
        } else {
            json_text(&json, at.field, NULL);
        }
    }
    json_close(&json, '}');
}

/* ---- comparing ---- */

static bool is_equal(struct json_span a, struct json_span b)
{
    return a.length == b.length && (a.length == 0 || memcmp(a.text, b.text, a.length) == 0);
}

bool setting_is_on(struct json_span value)
{
    static const char *const off[] = {"",   "null", "false",    "0",        "\"\"",
                                      "[]", "{}",   "\"none\"", "\"file\"", "\"default\""};
    for (size_t i = 0; i < ARRAY_COUNT(off); i++) {
        if (is_equal(value, json_span_text(off[i]))) {
            return false;
        }
    }
    return true;
}

/* JSZ reports -1 as the largest unsigned number. */
int64_t setting_limit(const struct setting_rule *rule, struct json_span value)
{
    int64_t number = 0;
    if (setting_is_on(value)) {
        return json_get_i64(value, "", &number) && number > 0 ? number : SETTING_UNLIMITED;
    }
    return rule->unset == SETTING_UNSET_IS_ZERO ? 0
           : rule->unset > 0                    ? rule->unset
                                                : SETTING_UNLIMITED;
}

/* The first entry of `wanted` that `list` lacks; a missing value if it has all. */
static struct json_span find_lacking(struct json_span list, struct json_span wanted)
{
    for (struct json_list each = json_list(wanted, ""); json_list_next(&each);) {
        bool is_there = false;
        for (struct json_list own = json_list(list, ""); !is_there && json_list_next(&own);) {
            is_there = is_equal(own.item, each.item);
        }
        if (!is_there) {
            return each.item;
        }
    }
    return (struct json_span){0};
}

static bool has_expired(struct json_span value, int64_t now_ns)
{
    int64_t until_ns = 0;
    return json_get_time(value, "", &until_ns) && until_ns > 0 && until_ns < now_ns;
}

bool setting_suffices(const struct setting_rule *rule, struct json_span standby,
                      struct json_span primary, int64_t now_ns)
{
    switch (rule->match) {
    case SETTING_AT_LEAST:
        return setting_limit(rule, standby) >= setting_limit(rule, primary);
    case SETTING_SAME:
        return is_equal(standby, primary) || (!setting_is_on(standby) && !setting_is_on(primary));
    case SETTING_NEEDED:
        return setting_is_on(standby) || !setting_is_on(primary);
    case SETTING_NOT_ADDED:
        return !setting_is_on(standby) || setting_is_on(primary);
    case SETTING_COVERS:
        return find_lacking(standby, primary).length == 0;
    case SETTING_UNEXPIRED:
        return !has_expired(standby, now_ns) || has_expired(primary, now_ns);
    case SETTING_ANY:
    case SETTING_CARRIED:
    case SETTING_ELSEWHERE:
    case SETTING_UNREPORTED:
        break;
    }
    return true;
}

/* ---- describing ---- */

static void put_number(const struct setting_rule *rule, int64_t number, struct strbuf *out)
{
    struct ready_number room;
    if (rule->unit == SETTING_NANOSECONDS) {
        (void)duration_print_exact(room.text, number);
    } else {
        (void)(rule->unit == SETTING_BYTES ? ready_print_bytes : ready_print)(&room, number);
    }
    strbuf_put(out, number == SETTING_UNLIMITED ? "unlimited" : room.text);
}

static void put_value(const struct setting_rule *rule, struct json_span value, struct strbuf *out)
{
    char text[SHOWN_BYTES] = "";
    int64_t number = 0;
    enum json_token type = json_type(value, "");
    if (rule->match == SETTING_AT_LEAST) {
        put_number(rule, setting_limit(rule, value), out);
    } else if (rule->unit != SETTING_PLAIN && json_get_i64(value, "", &number)) {
        put_number(rule, number, out);
    } else if (type == JSON_ERROR || type == JSON_NULL) {
        strbuf_put(out, "not set");
    } else if (type == JSON_STRING) {
        (void)json_get_text(value, "", text, sizeof(text));
        strbuf_put(out, text);
    } else {
        bool is_cut = text_clean(text, sizeof(text), value.text, value.length) >= sizeof(text);
        STRBUF_PUT(out, text, is_cut ? "..." : "");
    }
}

void setting_put_difference(const struct setting *setting, struct json_span standby,
                            const char *standby_place, struct json_span primary,
                            const char *primary_place, struct strbuf *out)
{
    char entry[ENTRY_BYTES] = "";
    if (setting->rule->match == SETTING_COVERS) {
        (void)json_get_text(find_lacking(standby, primary), "", entry, sizeof(entry));
        STRBUF_PUT(out, setting->field, " has \"", entry, "\" ", primary_place, ", but not ",
                   standby_place);
        return;
    }
    STRBUF_PUT(out, setting->field, " is ");
    put_value(setting->rule, standby, out);
    STRBUF_PUT(out, " ", standby_place, ", and ");
    put_value(setting->rule, primary, out);
    STRBUF_PUT(out, " ", primary_place);
}
