/*
 * json.c - a pull reader over JSON text.
 *
 * Why:   replies of 10,000 streams are megabytes; a tree of them costs 40 ms and 36 MB, a walk a
 *        few ms and nothing. Sequences and nanoseconds must not pass through a double.
 * How:   one state says what may come next; strings and numbers are spans of the text until asked
 *        for.
 * Rules: the first error sticks. A caller that moves to a key must consume its value.
 * See:   tests/unit/core/json/test_json.c; tests/fuzz/fuzz_core_json.c
 */
#include "farshore/core/util/json.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "json_impl.h"

enum expect {
    EXPECT_VALUE,
    EXPECT_FIRST_KEY,     /* or the end of an empty object */
    EXPECT_KEY,           /* after a comma */
    EXPECT_FIRST_ELEMENT, /* or the end of an empty array */
    EXPECT_AFTER,         /* a comma, the end of the container or of the text */
};

void json_begin(struct json_reader *in, const char *text, size_t length)
{
    memset(in, 0, sizeof(*in));
    in->text = text;
    in->length = length;
    in->expect = EXPECT_VALUE;
}

static enum json_token fail(struct json_reader *in)
{
    in->has_failed = true;
    return JSON_ERROR;
}

static void skip_blanks(struct json_reader *in)
{
    while (in->at < in->length) {
        char c = in->text[in->at];
        if (c > ' ' || (c != ' ' && c != '\n' && c != '\r' && c != '\t')) {
            return;
        }
        in->at++;
    }
}

/* The high bit of the lowest byte that equals c, and maybe those of higher bytes; 0 if none does. */
static uint64_t mark_byte(uint64_t word, unsigned char c)
{
    const uint64_t ones = UINT64_C(0x0101010101010101);
    word ^= ones * c;
    return (word - ones) & ~word & ones << 7;
}

/* The position of the next quote or backslash, eight bytes at a time; at least `length` if there is none. */
static size_t find_quote_or_backslash(const char *text, size_t at, size_t length)
{
    for (; at + sizeof(uint64_t) <= length; at += sizeof(uint64_t)) {
        uint64_t word = 0;
        memcpy(&word, text + at, sizeof(word));
#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
        word = __builtin_bswap64(word);
#endif
        uint64_t marks = mark_byte(word, '"') | mark_byte(word, '\\');
        if (marks != 0) {
            return at + (size_t)__builtin_ctzll(marks) / 8;
        }
    }
    while (at < length && text[at] != '"' && text[at] != '\\') {
        at++;
    }
    return at;
}

/* Read the string whose opening quote is at in->at, and advance past its closing quote. */
static bool take_string(struct json_reader *in)
{
    size_t start = in->at + 1;
    in->token_has_escape = false;
    for (size_t i = start;; i += 2) {
        i = find_quote_or_backslash(in->text, i, in->length);
        if (i >= in->length) {
            return false;
        }
        if (in->text[i] == '"') {
            in->token = in->text + start;
            in->token_length = i - start;
            in->at = i + 1;
            return true;
        }
        in->token_has_escape = true;
    }
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static size_t skip_digits(const struct json_reader *in, size_t at)
{
    while (at < in->length && is_digit(in->text[at])) {
        at++;
    }
    return at;
}

/* RFC 8259 section 6: -?int frac? exp? */
static bool take_number(struct json_reader *in)
{
    size_t at = in->at;
    if (in->text[at] == '-') {
        at++;
    }
    size_t digits = at;
    at = skip_digits(in, at);
    if (at == digits || (in->text[digits] == '0' && at - digits > 1)) {
        return false;
    }
    if (at < in->length && in->text[at] == '.') {
        size_t fraction = ++at;
        at = skip_digits(in, at);
        if (at == fraction) {
            return false;
        }
    }
    if (at < in->length && (in->text[at] == 'e' || in->text[at] == 'E')) {
        at++;
        if (at < in->length && (in->text[at] == '+' || in->text[at] == '-')) {
            at++;
        }
        size_t exponent = at;
        at = skip_digits(in, at);
        if (at == exponent) {
            return false;
        }
    }
    in->token = in->text + in->at;
    in->token_length = at - in->at;
    in->at = at;
    return true;
}

static enum json_token take_word(struct json_reader *in, const char *word, enum json_token token)
{
    size_t length = strlen(word);
    if (in->length - in->at < length || memcmp(in->text + in->at, word, length) != 0) {
        return fail(in);
    }
    in->at += length;
    in->expect = EXPECT_AFTER;
    return token;
}

static enum json_token open_container(struct json_reader *in, bool is_object)
{
    if (in->depth == JSON_DEPTH) {
        return fail(in);
    }
    uint64_t bit = UINT64_C(1) << in->depth;
    in->in_object = is_object ? in->in_object | bit : in->in_object & ~bit;
    in->depth++;
    in->at++;
    in->expect = is_object ? EXPECT_FIRST_KEY : EXPECT_FIRST_ELEMENT;
    return is_object ? JSON_OBJECT : JSON_ARRAY;
}

static bool is_in_object(const struct json_reader *in)
{
    return in->depth > 0 && (in->in_object >> (in->depth - 1) & 1) != 0;
}

static enum json_token close_container(struct json_reader *in, bool is_object)
{
    if (in->depth == 0 || is_in_object(in) != is_object) {
        return fail(in);
    }
    in->depth--;
    in->at++;
    in->expect = EXPECT_AFTER;
    return is_object ? JSON_OBJECT_END : JSON_ARRAY_END;
}

static enum json_token take_value(struct json_reader *in)
{
    switch (in->text[in->at]) {
    case '{':
        return open_container(in, true);
    case '[':
        return open_container(in, false);
    case '"':
        if (!take_string(in)) {
            return fail(in);
        }
        in->expect = EXPECT_AFTER;
        return JSON_STRING;
    case 't':
        return take_word(in, "true", JSON_TRUE);
    case 'f':
        return take_word(in, "false", JSON_FALSE);
    case 'n':
        return take_word(in, "null", JSON_NULL);
    default:
        if (!take_number(in)) {
            return fail(in);
        }
        in->expect = EXPECT_AFTER;
        return JSON_NUMBER;
    }
}

static enum json_token take_key(struct json_reader *in)
{
    if (in->text[in->at] != '"' || !take_string(in)) {
        return fail(in);
    }
    skip_blanks(in);
    if (in->at >= in->length || in->text[in->at] != ':') {
        return fail(in);
    }
    in->at++;
    in->expect = EXPECT_VALUE;
    return JSON_KEY;
}

/* After a value: false unless the comma before another member or element follows. */
static bool take_comma(struct json_reader *in)
{
    if (in->at >= in->length || in->text[in->at] != ',' || in->depth == 0) {
        return false;
    }
    in->at++;
    in->expect = is_in_object(in) ? EXPECT_KEY : EXPECT_VALUE;
    return true;
}

/* Most of the time of decoding is spent here, so the three callers each get it in one piece. */
static enum json_token take_token(struct json_reader *in)
{
    if (in->has_failed) {
        return JSON_ERROR;
    }
    skip_blanks(in);
    if (in->expect == EXPECT_AFTER && take_comma(in)) {
        skip_blanks(in);
    }
    if (in->at >= in->length) {
        return in->expect == EXPECT_AFTER && in->depth == 0 ? JSON_END : fail(in);
    }
    char c = in->text[in->at];
    switch ((enum expect)in->expect) {
    case EXPECT_FIRST_KEY:
    case EXPECT_KEY:
        return c == '}' && in->expect == EXPECT_FIRST_KEY ? close_container(in, true)
                                                          : take_key(in);
    case EXPECT_FIRST_ELEMENT:
    case EXPECT_VALUE:
        return c == ']' && in->expect == EXPECT_FIRST_ELEMENT ? close_container(in, false)
                                                              : take_value(in);
    case EXPECT_AFTER:
        return c == '}' || c == ']' ? close_container(in, c == '}') : fail(in);
    }
    return fail(in);
}

__attribute__((flatten)) enum json_token json_next(struct json_reader *in)
{
    return take_token(in);
}

__attribute__((flatten)) bool json_key(struct json_reader *in)
{
    enum json_token token = take_token(in);
    if (token != JSON_KEY && token != JSON_OBJECT_END) {
        fail(in);
    }
    return token == JSON_KEY;
}

bool json_element(struct json_reader *in, enum json_token *token)
{
    *token = json_next(in);
    return *token != JSON_ARRAY_END && *token != JSON_ERROR && *token != JSON_END;
}

bool json_has_element(struct json_reader *in)
{
    skip_blanks(in);
    char next = in->at < in->length ? in->text[in->at] : ']';
    if (in->expect == EXPECT_AFTER && next == ',') {
        in->at++;
        in->expect = EXPECT_VALUE;
    } else if (in->expect != EXPECT_FIRST_ELEMENT || next == ']') {
        in->has_failed = json_next(in) != JSON_ARRAY_END;
        return false;
    }
    return !in->has_failed;
}

/* It works on a copy, which the compiler keeps in registers. */
__attribute__((flatten, noinline)) static void skip_container(struct json_reader *in)
{
    struct json_reader copy = *in;
    while (copy.depth >= in->depth && take_token(&copy) != JSON_ERROR) {
    }
    *in = copy;
}

/* As in skip_container(), the copy's address must not leave the function. */
__attribute__((flatten)) bool json_find_key(struct json_reader *in, const char *name, size_t length)
{
    struct json_reader copy = *in;
    const size_t depth = in->depth;
    while (copy.depth >= depth) {
        enum json_token token = take_token(&copy);
        if (token == JSON_ERROR || token == JSON_END) {
            return false;
        }
        bool is_member = token == JSON_KEY && copy.depth == depth;
        if (is_member && (copy.token_length == length || copy.token_has_escape)) {
            *in = copy;
            if (json_token_equals(in, name, length)) {
                return true;
            }
        }
    }
    return false;
}

bool json_skip_rest(struct json_reader *in, enum json_token first)
{
    if ((first == JSON_OBJECT || first == JSON_ARRAY) && in->depth > 0) {
        skip_container(in);
    }
    return !in->has_failed;
}

bool json_skip(struct json_reader *in)
{
    return json_skip_rest(in, json_next(in));
}

/* ---- values ---- */

bool json_token_u64(const struct json_reader *in, uint64_t *out)
{
    return number_parse_u64(in->token, in->token_length, out);
}

bool json_token_i64(const struct json_reader *in, int64_t *out)
{
    const char *dot = memchr(in->token, '.', in->token_length);
    size_t length = dot != NULL ? (size_t)(dot - in->token) : in->token_length;
    if (dot != NULL && (memchr(dot, 'e', in->token_length - length) != NULL ||
                        memchr(dot, 'E', in->token_length - length) != NULL)) {
        return false;
    }
    return number_parse_i64(in->token, length, out);
}

bool json_read_u64(struct json_reader *in, uint64_t *out)
{
    enum json_token token = json_next(in);
    return json_skip_rest(in, token) && token == JSON_NUMBER && json_token_u64(in, out);
}

bool json_read_i64(struct json_reader *in, int64_t *out)
{
    enum json_token token = json_next(in);
    return json_skip_rest(in, token) && token == JSON_NUMBER && json_token_i64(in, out);
}

bool json_read_bool(struct json_reader *in, bool *out)
{
    enum json_token token = json_next(in);
    if (!json_skip_rest(in, token) || (token != JSON_TRUE && token != JSON_FALSE)) {
        return false;
    }
    *out = token == JSON_TRUE;
    return true;
}

bool json_read_text(struct json_reader *in, char *out, size_t out_bytes)
{
    enum json_token token = json_next(in);
    if (!json_skip_rest(in, token) || token != JSON_STRING) {
        return false;
    }
    json_token_text(in, out, out_bytes);
    return true;
}

bool json_read_name(struct json_reader *in, char *out, size_t out_bytes)
{
    enum json_token token = json_next(in);
    if (!json_skip_rest(in, token) || token != JSON_STRING) {
        return false;
    }
    json_token_name(in, out, out_bytes);
    return true;
}

bool json_read_time(struct json_reader *in, int64_t *out_ns)
{
    char text[64];
    int64_t ns = 0;
    if (!json_read_text(in, text, sizeof(text)) || !time_parse_rfc3339(text, strlen(text), &ns)) {
        return false;
    }
    *out_ns = ns < 0 ? 0 : ns;
    return true;
}

bool json_read_duration(struct json_reader *in, int64_t *out_ns)
{
    char text[64];
    return json_read_text(in, text, sizeof(text)) && duration_parse(text, strlen(text), out_ns);
}

bool json_enter_object(struct json_reader *in)
{
    enum json_token token = json_next(in);
    if (token == JSON_OBJECT) {
        return true;
    }
    json_skip_rest(in, token);
    return false;
}

bool json_enter_array(struct json_reader *in)
{
    enum json_token token = json_next(in);
    if (token == JSON_ARRAY) {
        return true;
    }
    json_skip_rest(in, token);
    return false;
}

bool json_read_raw(struct json_reader *in, const char **bytes, size_t *count)
{
    skip_blanks(in);
    size_t start = in->at;
    if (!json_skip(in)) {
        return false;
    }
    *bytes = in->text + start;
    *count = in->at - start;
    return true;
}
