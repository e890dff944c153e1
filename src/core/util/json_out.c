/*
 * json_out.c - write JSON into a strbuf.
 *
 * See: tests/unit/core/util/test_json_out.c
 */
#include "farshore/core/util/json_out.h"

#include <inttypes.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

struct json_out json_out(struct strbuf *buf)
{
    return (struct json_out){.buf = buf};
}

struct json_out json_out_object(struct strbuf *buf)
{
    strbuf_put_char(buf, '{');
    return json_out(buf);
}

struct strbuf *json_out_key(struct json_out *out, const char *key)
{
    if (out->needs_comma) {
        strbuf_put_char(out->buf, ',');
    }
    out->needs_comma = true;
    if (key != NULL) {
        strbuf_put_json(out->buf, key);
        strbuf_put_char(out->buf, ':');
    }
    return out->buf;
}

void json_open(struct json_out *out, const char *key, char bracket)
{
    strbuf_put_char(json_out_key(out, key), bracket);
    out->needs_comma = false;
}

void json_close(struct json_out *out, char bracket)
{
    strbuf_put_char(out->buf, bracket);
    out->needs_comma = true;
}

void json_text(struct json_out *out, const char *key, const char *text)
{
    strbuf_put_json(json_out_key(out, key), text);
}

void json_text_if_any(struct json_out *out, const char *key, const char *text)
{
    if (text != NULL && text[0] != '\0') {
        json_text(out, key, text);
    }
}

void json_raw(struct json_out *out, const char *key, const char *json)
{
    strbuf_put(json_out_key(out, key), json);
}

void json_raw_span(struct json_out *out, const char *key, struct json_span json)
{
    strbuf_put_bytes(json_out_key(out, key), json.text, json.length);
}

void json_int(struct json_out *out, const char *key, int64_t value)
{
    strbuf_put_i64(json_out_key(out, key), value);
}

void json_uint(struct json_out *out, const char *key, uint64_t value)
{
    strbuf_put_u64(json_out_key(out, key), value);
}

void json_int_or_null(struct json_out *out, const char *key, bool is_known, int64_t value)
{
    if (is_known) {
        json_int(out, key, value);
    } else {
        json_raw(out, key, "null");
    }
}

void json_bool(struct json_out *out, const char *key, bool value)
{
    json_raw(out, key, value ? "true" : "false");
}

void json_age(struct json_out *out, const char *key, int64_t age_ns)
{
    json_int_or_null(out, key, age_ns >= 0, age_ns / NS_PER_MS);
}

void json_time(struct json_out *out, const char *key, int64_t at_ns)
{
    char text[DURATION_TEXT_BYTES];
    time_print_iso(text, at_ns);
    json_text(out, key, at_ns > 0 ? text : NULL);
}

/* Append one character of a string, and return its length. An invalid byte is copied. */
static size_t put_character(struct strbuf *out, const char *text, size_t count)
{
    uint32_t point = 0;
    size_t length = text_decode(text, count, &point);
    if (length == 0 || text_is_clean(text, length)) {
        length = length > 0 ? length : 1;
        strbuf_put_bytes(out, text, length);
    } else if (point > 0xffff) {
        strbuf_printf(out, "\\u%04" PRIx32, 0xd800 + ((point - 0x10000) >> 10));
        strbuf_printf(out, "\\u%04" PRIx32, 0xdc00 + (point & 0x3ff));
    } else {
        strbuf_printf(out, "\\u%04" PRIx32, point);
    }
    return length;
}

void json_put_compact(struct strbuf *out, struct json_span json)
{
    bool is_in_string = false, is_escaped = false;
    for (size_t i = 0; i < json.length;) {
        char c = json.text[i];
        bool is_space = !is_in_string && (c == ' ' || c == '\t' || c == '\n' || c == '\r');
        i += is_space ? 1 : put_character(out, json.text + i, json.length - i);
        is_in_string = is_in_string != (c == '"' && !is_escaped);
        is_escaped = is_in_string && c == '\\' && !is_escaped;
    }
}
