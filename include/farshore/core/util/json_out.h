/*
 * json_out.h - write JSON into a strbuf, with the commas, quotes and escapes.
 *
 *   struct json_out out = json_out(&buf);
 *   json_open(&out, NULL, '{');
 *   json_text(&out, "stream", name);
 *   json_uint(&out, "seq", seq);
 *   json_close(&out, '}');
 *
 * Members appear in the order of the calls. A NULL key writes a bare value: the whole document, or
 * an element of an array. Check buf->has_failed once, at the end.
 * Thread: any. Memory: the strbuf's.
 */
#ifndef FARSHORE_CORE_JSON_OUT_H
#define FARSHORE_CORE_JSON_OUT_H

#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_decode.h"

struct json_out {
    struct strbuf *buf;
    bool needs_comma; /* set it to continue an object that already has members */
};

/* A writer that appends to buf. */
struct json_out json_out(struct strbuf *buf);

/* The same with the document's object already open; end it with json_close(out, '}'). */
struct json_out json_out_object(struct strbuf *buf);

/* bracket is '{' or '[', and '}' or ']'. */
void json_open(struct json_out *out, const char *key, char bracket);
void json_close(struct json_out *out, char bracket);

/* Write only the comma and the key; the caller appends one value to the strbuf that is returned. */
struct strbuf *json_out_key(struct json_out *out, const char *key);

/* NULL is written as null. */
void json_text(struct json_out *out, const char *key, const char *text);

/* Leave the member out when the text is NULL or empty. */
void json_text_if_any(struct json_out *out, const char *key, const char *text);

/* A value that is JSON already, byte for byte. */
void json_raw(struct json_out *out, const char *key, const char *json);
void json_raw_span(struct json_out *out, const char *key, struct json_span json);

void json_int(struct json_out *out, const char *key, int64_t value);
void json_uint(struct json_out *out, const char *key, uint64_t value);
void json_int_or_null(struct json_out *out, const char *key, bool is_known, int64_t value);
void json_bool(struct json_out *out, const char *key, bool value);

/* A length of time in milliseconds, cut and not rounded; null below 0. */
void json_age(struct json_out *out, const char *key, int64_t age_ns);

/* A point in time in ISO 8601; null at 0 and before. */
void json_time(struct json_out *out, const char *key, int64_t at_ns);

/* Append valid JSON without white space between its tokens, and with invisible characters as \u escapes. */
void json_put_compact(struct strbuf *out, struct json_span json);

#endif
