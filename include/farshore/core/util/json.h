/*
 * json.h - a pull reader over JSON text: no tree, no copies, no floats.
 *
 * For replies of any size: the reader walks the text once and hands out tokens that point into it.
 * Decode with json_decode.h, which is built on it; use the reader itself inside its callbacks.
 *
 * The first error sticks: every later call answers JSON_ERROR, keys end, reads return false.
 * Depth is bounded by JSON_DEPTH. Numbers are kept as text until asked for.
 */
#ifndef FARSHORE_CORE_JSON_H
#define FARSHORE_CORE_JSON_H

#include <stddef.h>
#include <stdint.h>

#define JSON_DEPTH 64

enum json_token {
    JSON_ERROR,
    JSON_END, /* of the text */
    JSON_OBJECT,
    JSON_OBJECT_END,
    JSON_ARRAY,
    JSON_ARRAY_END,
    JSON_KEY,
    JSON_STRING,
    JSON_NUMBER,
    JSON_TRUE,
    JSON_FALSE,
    JSON_NULL,
};

struct json_reader {
    const char *text;
    size_t length;
    size_t at;
    const char *token; /* the last string's or key's bytes without quotes, or the number's */
    size_t token_length;
    bool token_has_escape;
    bool has_failed;
    bool is_strict; /* set by json_decode_strict() */
    unsigned depth;
    uint64_t in_object; /* one bit a level */
    unsigned char expect;
};

void json_begin(struct json_reader *in, const char *text, size_t length);

/* The next token, whatever it is. */
enum json_token json_next(struct json_reader *in);

/* Inside an object: move to its next key; false at its end (consumed) or on an error. */
bool json_key(struct json_reader *in);

/* Inside an array: begin its next element, whose token is *token; false at its end or on an error.
 */
bool json_element(struct json_reader *in, enum json_token *token);

/* Inside an array: move to before its next element; false at its end (consumed) or on an error. */
bool json_has_element(struct json_reader *in);

/*
 * Is the current key (or string) this text? Escapes are decoded, whatever the length. Never compare raw
 * bytes: servers write & < > as \u0026 \u003c \u003e.
 */
bool json_key_is(const struct json_reader *in, const char *name);
bool json_token_equals(const struct json_reader *in, const char *text, size_t length);

/* Skip the value that follows a key, however deep. */
bool json_skip(struct json_reader *in);

/* Skip the rest of a value whose first token json_next() or json_element() returned. */
bool json_skip_rest(struct json_reader *in, enum json_token first);

/* Read the value that follows a key. A value of another type is skipped and returns false, leaving
 * *out and the reader intact, because servers change their formats. */
bool json_read_u64(struct json_reader *in, uint64_t *out);
bool json_read_i64(struct json_reader *in,
                   int64_t *out); /* a fraction is cut off, an exponent not */
bool json_read_bool(struct json_reader *in, bool *out);

/* Read a string, decoded and cleaned (base/text.h), truncated to fit. */
bool json_read_text(struct json_reader *in, char *out, size_t out_bytes);

/* The same, but a text that was cut ends in an ellipsis. out_bytes is at least 4. */
bool json_read_name(struct json_reader *in, char *out, size_t out_bytes);

/* An RFC 3339 time (0 when it is before 1970), or a Go duration, in nanoseconds. */
bool json_read_time(struct json_reader *in, int64_t *out_ns);
bool json_read_duration(struct json_reader *in, int64_t *out_ns);

/* Enter the object or array after a key. Any other value is skipped, and returns false. */
bool json_enter_object(struct json_reader *in);
bool json_enter_array(struct json_reader *in);

/* Skip the value that follows a key, and return its raw bytes. */
bool json_read_raw(struct json_reader *in, const char **bytes, size_t *count);

/* Decode and clean the current string token into out; returns its length as text_clean() does. */
size_t json_token_text(const struct json_reader *in, char *out, size_t out_bytes);

/* The same, cut as json_read_name() does. */
void json_token_name(const struct json_reader *in, char *out, size_t out_bytes);

/*
 * The same without cleaning, for bytes that are sent again. \u0000 and a lone surrogate become U+FFFD.
 * out holds token_length + 1 bytes. Returns the length.
 */
size_t json_token_exact(const struct json_reader *in, char *out);

/* The current number token as an integer. */
bool json_token_i64(const struct json_reader *in, int64_t *out);
bool json_token_u64(const struct json_reader *in, uint64_t *out);

#endif
