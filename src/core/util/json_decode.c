/*
 * json_decode.c - path lookup and table-driven decoding on the pull reader.
 *
 * How:   a table is searched row by row; tables are short, and the first byte settles most rows.
 * Rules: every value is consumed exactly once, whatever its type and whatever a callback does.
 *        Recursion is as deep as the tables, not as the input.
 * See:   tests/unit/core/util/test_json_decode.c; tests/fuzz/fuzz_core_json_decode.c
 */
#include "farshore/core/util/json_decode.h"

#include <string.h>

#include "json_impl.h"

/* ---- spans ---- */

struct json_span json_span(const char *text, size_t length)
{
    return (struct json_span){text, length};
}

struct json_span json_span_text(const char *text)
{
    return json_span(text, text != NULL ? strlen(text) : 0);
}

struct json_span json_span_buf(const struct strbuf *buf)
{
    return json_span(buf->text, buf->length);
}

struct json_span json_read_span(struct json_reader *in)
{
    struct json_span value = {NULL, 0};
    (void)json_read_raw(in, &value.text, &value.length);
    return value;
}

struct json_reader json_reader(struct json_span value)
{
    struct json_reader in;
    json_begin(&in, value.text, value.length);
    return in;
}

bool json_is_valid(struct json_span value)
{
    struct json_reader in = json_reader(value);
    return json_skip(&in) && json_next(&in) == JSON_END;
}

/* ---- lookup ---- */

static struct json_span find_member(struct json_span object, const char *name, size_t length)
{
    struct json_reader in = json_reader(object);
    bool is_found = json_next(&in) == JSON_OBJECT && json_find_key(&in, name, length);
    return is_found ? json_read_span(&in) : json_span(NULL, 0);
}

struct json_span json_member(struct json_span object, const char *name)
{
    return find_member(object, name, strlen(name));
}

struct json_span json_get(struct json_span from, const char *path)
{
    while (*path != '\0') {
        size_t length = strcspn(path, ".");
        from = find_member(from, path, length);
        path += path[length] == '.' ? length + 1 : length;
    }
    return from;
}

bool json_has(struct json_span from, const char *path)
{
    return json_get(from, path).length > 0;
}

enum json_token json_type(struct json_span from, const char *path)
{
    struct json_reader in = json_reader(json_get(from, path));
    return json_next(&in);
}

bool json_is_true(struct json_span from, const char *path)
{
    return json_type(from, path) == JSON_TRUE;
}

bool json_is_text(struct json_span from, const char *path, const char *text)
{
    struct json_reader in = json_reader(json_get(from, path));
    return json_next(&in) == JSON_STRING && json_key_is(&in, text);
}

bool json_get_u64(struct json_span from, const char *path, uint64_t *out)
{
    struct json_reader in = json_reader(json_get(from, path));
    return json_read_u64(&in, out);
}

bool json_get_i64(struct json_span from, const char *path, int64_t *out)
{
    struct json_reader in = json_reader(json_get(from, path));
    return json_read_i64(&in, out);
}

bool json_get_time(struct json_span from, const char *path, int64_t *out_ns)
{
    struct json_reader in = json_reader(json_get(from, path));
    return json_read_time(&in, out_ns);
}

bool json_get_text(struct json_span from, const char *path, char *out, size_t out_bytes)
{
    struct json_reader in = json_reader(json_get(from, path));
    return json_next(&in) == JSON_STRING && json_token_text(&in, out, out_bytes) < out_bytes;
}

uint64_t json_u64(struct json_span from, const char *path)
{
    uint64_t number = 0;
    (void)json_get_u64(from, path, &number);
    return number;
}

struct json_list json_list(struct json_span from, const char *path)
{
    struct json_list list = {.in = json_reader(json_get(from, path))};
    list.in.has_failed = json_next(&list.in) != JSON_ARRAY;
    return list;
}

bool json_list_next(struct json_list *list)
{
    bool has_more = list->in.depth > 0 && json_has_element(&list->in);
    list->item = has_more ? json_read_span(&list->in) : json_span(NULL, 0);
    return list->item.length > 0;
}

static bool next_beginning_with(struct json_list *list, char first)
{
    while (json_list_next(list)) {
        if (list->item.text[0] == first) {
            return true;
        }
    }
    return false;
}

bool json_list_object(struct json_list *list)
{
    return next_beginning_with(list, '{');
}

bool json_list_string(struct json_list *list)
{
    return next_beginning_with(list, '"');
}

/* ---- tables ---- */

/* The row of the current key, or the last row. */
static const struct json_field *find_field(const struct json_reader *in,
                                           const struct json_field *field)
{
    /* The token of an empty key is its closing quote, which no row begins with. */
    char first = in->token[0];
    while (field->key != NULL || field->fields != NULL) {
        if (field->key == NULL) {
            field = field->fields;
        } else if ((field->key[0] == first || in->token_has_escape) &&
                   json_key_is(in, field->key)) {
            break;
        } else {
            field++;
        }
    }
    return field;
}

static void call(struct json_reader *in, const struct json_field *field, void *target)
{
    size_t before = in->at;
    field->read(in, target);
    if (in->at == before) {
        (void)json_skip(in);
    }
}

static bool read_each(struct json_reader *in, const struct json_field *field, void *target)
{
    bool is_array = json_enter_array(in);
    while (is_array && json_has_element(in)) {
        call(in, field, target);
    }
    return is_array;
}

static bool read_map(struct json_reader *in, const struct json_field *field, void *target)
{
    bool is_object = json_enter_object(in);
    while (is_object && json_key(in)) {
        call(in, field, target);
    }
    return is_object;
}

static bool read_count(struct json_reader *in, int64_t *count)
{
    if (!json_enter_array(in)) {
        return false;
    }
    for (*count = 0; json_has_element(in); ++*count) {
        (void)json_skip(in);
    }
    return true;
}

static bool read_span(struct json_reader *in, struct json_span *out)
{
    return json_read_raw(in, &out->text, &out->length);
}

/* Returns whether the value has the row's type. */
static bool read_field(struct json_reader *in, const struct json_field *field, void *member)
{
    switch (field->kind) {
    case JSON_FIELD_IGNORED:
        return json_skip(in);
    case JSON_FIELD_BOOL:
        return json_read_bool(in, member);
    case JSON_FIELD_I64:
        return json_read_i64(in, member);
    case JSON_FIELD_U64:
        return json_read_u64(in, member);
    case JSON_FIELD_TEXT:
        return json_read_text(in, member, field->bytes);
    case JSON_FIELD_NAME:
        return json_read_name(in, member, field->bytes);
    case JSON_FIELD_TIME:
        return json_read_time(in, member);
    case JSON_FIELD_DURATION:
        return json_read_duration(in, member);
    case JSON_FIELD_SPAN:
        return read_span(in, member);
    case JSON_FIELD_COUNT:
        return read_count(in, member);
    case JSON_FIELD_OBJECT:
        return json_read_object(in, field->fields, member);
    case JSON_FIELD_EACH:
        return read_each(in, field, member);
    case JSON_FIELD_MAP:
        return read_map(in, field, member);
    case JSON_FIELD_CALL:
        call(in, field, member);
        return true;
    }
    return false;
}

bool json_read_members(struct json_reader *in, const struct json_field *fields, void *target)
{
    char *base = target;
    while (json_key(in)) {
        const struct json_field *field = find_field(in, fields);
        if (!read_field(in, field, base + field->offset)) {
            in->has_failed = in->has_failed || in->is_strict;
        } else if (field->seen > 0) {
            *(bool *)(base + field->seen - 1) = true;
        }
    }
    return !in->has_failed;
}

bool json_read_object(struct json_reader *in, const struct json_field *fields, void *target)
{
    return json_enter_object(in) && json_read_members(in, fields, target);
}

bool json_decode(struct json_span object, const struct json_field *fields, void *target)
{
    struct json_reader in = json_reader(object);
    return json_read_object(&in, fields, target);
}

bool json_decode_strict(struct json_span object, const struct json_field *fields, void *target)
{
    struct json_reader in = json_reader(object);
    in.is_strict = true;
    return json_read_object(&in, fields, target);
}

bool json_lists_text(struct json_span from, const char *path, const char *text)
{
    for (struct json_list list = json_list(from, path); json_list_string(&list);) {
        if (json_is_text(list.item, "", text)) {
            return true;
        }
    }
    return false;
}
