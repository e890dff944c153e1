/*
 * json_out.c - a small writer of JSON that puts the commas.
 */
#include "farshore/core/json_out.h"

#include "farshore/base/duration.h"

/* The comma, and the key with its colon. */
static void name(struct json_out *out, const char *key)
{
    if (out->needs_comma) {
        strbuf_put_char(out->buf, ',');
    }
    out->needs_comma = true;
    if (key != NULL) {
        strbuf_put_json(out->buf, key);
        strbuf_put_char(out->buf, ':');
    }
}

void json_open(struct json_out *out, const char *key, char bracket)
{
    name(out, key);
    strbuf_put_char(out->buf, bracket);
    out->needs_comma = false;
}

void json_close(struct json_out *out, char bracket)
{
    strbuf_put_char(out->buf, bracket);
    out->needs_comma = true;
}

void json_text(struct json_out *out, const char *key, const char *text)
{
    name(out, key);
    strbuf_put_json(out->buf, text);
}

void json_raw(struct json_out *out, const char *key, const char *json)
{
    name(out, key);
    strbuf_put(out->buf, json);
}

void json_int(struct json_out *out, const char *key, int64_t value)
{
    name(out, key);
    strbuf_put_i64(out->buf, value);
}

void json_int_or_null(struct json_out *out, const char *key, bool is_known, int64_t value)
{
    name(out, key);
    if (is_known) {
        strbuf_put_i64(out->buf, value);
    } else {
        strbuf_put(out->buf, "null");
    }
}

void json_age(struct json_out *out, const char *key, int64_t age_ns)
{
    json_int_or_null(out, key, age_ns >= 0, age_ns / NS_PER_MS);
}

void json_value(struct json_out *out, const char *key, struct value value)
{
    json_int_or_null(out, key, value.trust != TRUST_UNKNOWN, value.number);
}

void json_value_ms(struct json_out *out, const char *key, struct value value)
{
    json_int_or_null(out, key, value.trust != TRUST_UNKNOWN, value.number / NS_PER_MS);
}

void json_bool(struct json_out *out, const char *key, bool value)
{
    name(out, key);
    strbuf_put(out->buf, value ? "true" : "false");
}

void json_tri(struct json_out *out, const char *key, enum tri value)
{
    name(out, key);
    strbuf_put(out->buf, value == TRI_YES ? "true" : value == TRI_NO ? "false" : "null");
}

void json_time(struct json_out *out, const char *key, int64_t at_ns)
{
    char text[DURATION_TEXT_BYTES];
    if (at_ns <= 0) {
        json_text(out, key, NULL);
        return;
    }
    time_print_iso(text, at_ns);
    json_text(out, key, text);
}
