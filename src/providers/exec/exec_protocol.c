/*
 * exec_protocol.c - see exec_protocol.h.
 *
 * Rules: a response is accepted whole or not at all. A record that it does not list is an error and
 *        not a missing record, because the program may have failed half way.
 * See:   tests/fuzz/fuzz_providers_exec.c; tests/integration/dns/provider_exec.py
 */
#include "exec_protocol.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_limit.h"
#include "providers/provider_impl.h"
#include "providers/set_draft.h"

#define VERSION 1
#define MAX_VALUES 100
#define MAX_DETAIL_BYTES 2048
#define DEFAULT_RETRY_S 1
#define MAX_RETRY_S 86400
#define NAME_BYTES 256

static const struct {
    const char *name, *meaning;
} results[] = {
    [EXEC_OK] = {"ok", ""},
    [EXEC_STALE] = {"stale", "the record does not have the expected values"},
    [EXEC_DENIED] = {"denied", "the credentials were rejected or lack a permission"},
    [EXEC_NOT_FOUND] = {"not_found", "the zone does not exist"},
    [EXEC_THROTTLED] = {"throttled", "the DNS service is rate limiting requests"},
    [EXEC_REFUSED] = {"refused", "the request was refused"},
    [EXEC_UNSUPPORTED] = {"unsupported", "the program does not support this request"},
    [EXEC_UNKNOWN] = {"unknown", "the program does not know the outcome"},
};

/* ---- requests ---- */

struct json_out exec_request_begin(struct strbuf *buf, const struct provider_options *options,
                                   const char *operation, int64_t timeout_ns)
{
    struct json_out out = json_out_object(buf);
    json_int(&out, "version", VERSION);
    json_text(&out, "operation", operation);
    json_text(&out, "provider", options->name);
    json_text_if_any(&out, "zone", options->zone);
    json_age(&out, "timeout_ms", timeout_ns);
    return out;
}

static void open_record(struct json_out *out, const struct record_set *set)
{
    json_open(out, NULL, '{');
    json_text(out, "name", set->name);
    json_text(out, "type", set->type);
}

void exec_request_put_records(struct json_out *out, const struct record_set *wanted, size_t count)
{
    json_open(out, "records", '[');
    for (size_t i = 0; i < count; i++) {
        open_record(out, &wanted[i]);
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_state(struct json_out *out, const char *key, const struct record_set *set)
{
    struct json_span detail = json_get(json_span_text(set->detail), "detail");
    json_open(out, key, '{');
    json_int(out, "ttl_s", set->ttl_s);
    json_open(out, "values", '[');
    for (size_t i = 0; i < set->value_count; i++) {
        json_text(out, NULL, set->values[i]);
    }
    json_close(out, ']');
    if (detail.text != NULL) {
        json_raw_span(out, "detail", detail);
    }
    json_close(out, '}');
}

void exec_request_put_changes(struct json_out *out, const struct record_change *changes,
                              size_t count)
{
    json_open(out, "changes", '[');
    for (size_t i = 0; i < count; i++) {
        open_record(out, &changes[i].after);
        put_state(out, "before", &changes[i].before);
        put_state(out, "after", &changes[i].after);
        json_close(out, '}');
    }
    json_close(out, ']');
}

/* ---- responses ---- */

static const struct json_field response_fields[] = {
    {"message", JSON_AS_NAME(struct exec_response, message)},
    {"request_id", JSON_AS_NAME(struct exec_response, request_id)},
    {"records", JSON_AS_SPAN(struct exec_response, records)},
    {"text", JSON_AS_SPAN(struct exec_response, text)},
    {0},
};

static int64_t retry_ns_of(struct json_span output)
{
    int64_t retry_s = 0;
    if (!json_get_i64(output, "retry_s", &retry_s) || retry_s < 1) {
        retry_s = DEFAULT_RETRY_S;
    }
    return (retry_s < MAX_RETRY_S ? retry_s : MAX_RETRY_S) * NS_PER_S;
}

enum fs_status exec_response_parse(struct json_span output, struct exec_response *out,
                                   struct err *err)
{
    *out = (struct exec_response){.result = EXEC_UNKNOWN};
    if (!json_is_valid(output) || !json_decode(output, response_fields, out)) {
        return err_set(err, ST_INVALID, "%s",
                       json_is_too_deep(output) ? "the JSON is " JSON_TOO_DEEP
                                                : "expected one JSON object and nothing else");
    }
    if (json_u64(output, "version") != VERSION) {
        return err_set(err, ST_INVALID, "expected \"version\": %d", VERSION);
    }
    for (size_t i = 0; i < ARRAY_COUNT(results); i++) {
        if (json_is_text(output, "result", results[i].name)) {
            out->result = (enum exec_result)i;
            out->retry_ns = out->result == EXEC_THROTTLED ? retry_ns_of(output) : 0;
            if (out->message[0] == '\0') {
                text_copy(out->message, sizeof(out->message), results[i].meaning);
            }
            return ST_OK;
        }
    }
    return err_set(err, ST_INVALID,
                   "expected a \"result\" of ok, stale, denied, not_found, throttled, refused, "
                   "unsupported or unknown");
}

/* The functions that take a part of a record return NULL, or what was expected instead. */
static const char *take_values(struct json_span record, const char *type, struct set_draft *draft,
                               size_t index, size_t *count)
{
    char value[NAME_BYTES];
    bool is_valid = json_type(record, "values") == JSON_ARRAY;
    TEXT_BUF(scratch);
    for (struct json_list list = json_list(record, "values"); is_valid && json_list_next(&list);) {
        is_valid = ++*count <= MAX_VALUES && json_get_text(list.item, "", value, sizeof(value)) &&
                   provider_put_value(&scratch, type, value, strlen(value));
        if (is_valid) {
            draft_put(draft, index, value, strlen(value));
        }
    }
    return is_valid ? NULL : "\"values\" with at most 100 strings that are valid for the type";
}

/* The detail goes back to the program, so it is rejected where cleaning would change it. */
static const char *take_detail(struct json_span record, struct strbuf *out)
{
    char exact[2 * MAX_DETAIL_BYTES + 1];
    struct json_reader in = json_reader(json_get(record, "detail"));
    enum json_token token = json_next(&in);
    if (!json_has(record, "detail") || token == JSON_NULL) {
        return NULL;
    }
    bool fits = token == JSON_STRING && in.token_length < sizeof(exact);
    size_t length = fits ? json_token_exact(&in, exact) : 0;
    if (!fits || length > MAX_DETAIL_BYTES || !text_is_clean(exact, length)) {
        return "a \"detail\" that is a printable string of at most 2048 bytes";
    }
    exact[length] = '\0';
    struct json_out object = json_out_object(out);
    json_text(&object, "detail", exact);
    json_close(&object, '}');
    return NULL;
}

static const char *take_record(struct json_span record, const char *type, struct set_draft *draft,
                               size_t index)
{
    struct record_set about = {0};
    size_t count = 0;
    const char *expected = take_values(record, type, draft, index, &count);
    if (expected != NULL || count == 0) {
        return expected;
    }
    if (!json_get_i64(record, "ttl_s", &about.ttl_s) || about.ttl_s < 0 ||
        about.ttl_s > INT32_MAX) {
        return "a \"ttl_s\" from 0 to 2147483647";
    }
    TEXT_BUF(detail);
    expected = take_detail(record, &detail);
    about.detail = detail.length > 0 ? detail.text : NULL;
    draft_describe(draft, index, &about);
    draft->has_failed = draft->has_failed || detail.has_failed;
    return expected;
}

static size_t find_wanted(const struct set_draft *draft, struct json_span record)
{
    char name[NAME_BYTES];
    char type[16];
    return json_get_text(record, "name", name, sizeof(name)) &&
                   json_get_text(record, "type", type, sizeof(type))
               ? draft_find(draft, name, type)
               : DRAFT_NONE;
}

enum fs_status exec_response_sets(const struct exec_response *response,
                                  const struct record_set *wanted, size_t count,
                                  struct provider_sets *out, struct err *err)
{
    static const char once[] = "exactly one entry in \"records\"";
    struct set_draft draft;
    const char *expected = NULL;
    size_t at = 0;
    AUTO_FREE bool *is_listed = calloc(count + 1, sizeof(*is_listed));
    draft_begin(&draft, wanted, count);
    if (is_listed == NULL || draft.has_failed) {
        draft_drop(&draft);
        return err_no_memory(err);
    }
    for (struct json_list list = json_list(response->records, "");
         expected == NULL && json_list_object(&list);) {
        at = find_wanted(&draft, list.item);
        if (at != DRAFT_NONE) {
            expected = is_listed[at] ? once : take_record(list.item, wanted[at].type, &draft, at);
            is_listed[at] = true;
        }
    }
    for (size_t i = 0; expected == NULL && i < count; i++) {
        at = i;
        expected = is_listed[i] ? NULL : once;
    }
    if (expected != NULL) {
        draft_drop(&draft);
        return err_set(err, ST_INVALID, "%s %s: expected %s", wanted[at].name, wanted[at].type,
                       expected);
    }
    return draft_end(&draft, out, err);
}

enum fs_status exec_response_text(const struct exec_response *response, struct strbuf *out,
                                  struct err *err)
{
    struct json_reader in = json_reader(response->text);
    if (json_next(&in) != JSON_STRING || in.token_length == 0) {
        return err_set(err, ST_INVALID, "expected the zone in \"text\"");
    }
    AUTO_FREE char *exact = calloc(in.token_length + 1, 1);
    if (exact == NULL) {
        return err_no_memory(err);
    }
    size_t length = json_token_exact(&in, exact);
    for (size_t at = 0; at < length;) {
        size_t count = strcspn(exact + at, "\n\t");
        if (strbuf_reserve(out, 4 * count + 1)) { /* a byte becomes \xNN at worst */
            out->length += text_clean(out->text + out->length, 4 * count + 1, exact + at, count);
        }
        at += count;
        strbuf_put_char(out, exact[at++] == '\t' ? '\t' : '\n');
    }
    return strbuf_check(out, err);
}
