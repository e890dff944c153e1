/*
 * json_text.c - the texts of JSON: escapes decoded, controls made visible.
 *
 * Rules: what comes out is clean (base/text.h), whatever the escapes spell; a lone surrogate is
 * shown as its bytes. A text is decoded one character at a time, so no buffer depends on its
 * length.
 */
#include <string.h>

#include "farshore/base/hex.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json.h"

/* Four hex digits at bytes; -1 when they are not. */
static int32_t hex4(const char *bytes, size_t count)
{
    uint64_t value = 0;
    return count >= 4 && hex_parse(bytes, 4, &value) ? (int32_t)value : -1;
}

/* UTF-8 of a code point; lone surrogates come out as three bytes that text_clean() shows as \xNN.
 */
static size_t encode_utf8(char *out, uint32_t codepoint)
{
    if (codepoint < 0x80) {
        out[0] = (char)codepoint;
        return 1;
    }
    if (codepoint < 0x800) {
        out[0] = (char)(0xc0 | codepoint >> 6);
        out[1] = (char)(0x80 | (codepoint & 0x3f));
        return 2;
    }
    if (codepoint < 0x10000) {
        out[0] = (char)(0xe0 | codepoint >> 12);
        out[1] = (char)(0x80 | (codepoint >> 6 & 0x3f));
        out[2] = (char)(0x80 | (codepoint & 0x3f));
        return 3;
    }
    out[0] = (char)(0xf0 | codepoint >> 18);
    out[1] = (char)(0x80 | (codepoint >> 12 & 0x3f));
    out[2] = (char)(0x80 | (codepoint >> 6 & 0x3f));
    out[3] = (char)(0x80 | (codepoint & 0x3f));
    return 4;
}

/* Decode the XXXX of \uXXXX, with its low surrogate if one follows. Returns bytes used. */
static size_t decode_u_escape(const char *bytes, size_t count, uint32_t *codepoint)
{
    int32_t unit = hex4(bytes, count);
    if (unit < 0) {
        *codepoint = 'u';
        return 0;
    }
    *codepoint = (uint32_t)unit;
    if (unit >= 0xd800 && unit < 0xdc00 && count >= 10 && bytes[4] == '\\' && bytes[5] == 'u') {
        int32_t low = hex4(bytes + 6, count - 6);
        if (low >= 0xdc00 && low < 0xe000) {
            *codepoint = 0x10000 + ((uint32_t)(unit - 0xd800) << 10) + (uint32_t)(low - 0xdc00);
            return 10;
        }
    }
    return 4;
}

/* Decode the escape that follows a backslash. Returns bytes used. */
static size_t decode_escape(const char *bytes, size_t count, uint32_t *codepoint)
{
    static const char plain[] = "\"\\/bfnrt";
    static const char values[] = "\"\\/\b\f\n\r\t";
    if (count == 0) {
        *codepoint = '\\';
        return 0;
    }
    if (bytes[0] == 'u') {
        return 1 + decode_u_escape(bytes + 1, count - 1, codepoint);
    }
    if (bytes[0] == 'U' && count >= 9) {
        /* Not JSON: servers quote the stream name of an ack with Go's %q. */
        int32_t high = hex4(bytes + 1, 4);
        int32_t low = hex4(bytes + 5, 4);
        if (high >= 1 && high <= 0x10 && low >= 0) {
            *codepoint = (uint32_t)high << 16 | (uint32_t)low;
            return 9;
        }
    }
    const char *found = memchr(plain, bytes[0], sizeof(plain) - 1);
    *codepoint = found != NULL ? (unsigned char)values[found - plain] : (unsigned char)bytes[0];
    return 1;
}

/* One character of the token as bytes in unit[]; returns how many bytes of the token it took. */
static size_t take_unit(const char *bytes, size_t count, char unit[4], size_t *unit_length)
{
    uint32_t codepoint = 0;
    if (bytes[0] == '\\') {
        size_t used = 1 + decode_escape(bytes + 1, count - 1, &codepoint);
        *unit_length = encode_utf8(unit, codepoint);
        return used;
    }
    size_t length = text_decode(bytes, count, &codepoint);
    if (length == 0) {
        length = 1;
    }
    memcpy(unit, bytes, length);
    *unit_length = length;
    return length;
}

/* How many bytes from `at` on are printable ASCII without an escape, and so clean as they are. */
static size_t count_plain(const struct json_reader *in, size_t at)
{
    size_t end = at;
    while (end < in->token_length && in->token[end] >= ' ' && in->token[end] <= '~' &&
           in->token[end] != '\\') {
        end++;
    }
    return end - at;
}

size_t json_token_text(const struct json_reader *in, char *out, size_t out_bytes)
{
    if (!in->token_has_escape) {
        return text_clean(out, out_bytes, in->token, in->token_length);
    }
    size_t total = 0;
    size_t used = 0;
    bool is_full = out_bytes == 0;
    for (size_t at = 0; at < in->token_length;) {
        size_t plain = count_plain(in, at);
        if (plain > 0) {
            size_t room = is_full ? 0 : out_bytes - 1 - used;
            size_t kept = plain < room ? plain : room;
            if (kept > 0) {
                memcpy(out + used, in->token + at, kept);
            }
            is_full = is_full || kept < plain;
            at += plain;
            used += kept;
            total += plain;
            continue;
        }
        char unit[4];
        char clean[20]; /* four bytes of four columns each */
        size_t unit_length = 0;
        at += take_unit(in->token + at, in->token_length - at, unit, &unit_length);
        size_t length = text_clean(clean, sizeof(clean), unit, unit_length);
        total += length;
        is_full = is_full || used + length >= out_bytes;
        if (!is_full) {
            memcpy(out + used, clean, length);
            used += length;
        }
    }
    if (out_bytes > 0) {
        out[used] = '\0';
    }
    return total;
}

size_t json_token_exact(const struct json_reader *in, char *out)
{
    size_t length = 0;
    for (size_t at = 0; at < in->token_length;) {
        uint32_t codepoint = 0;
        if (in->token[at] != '\\') {
            out[length++] = in->token[at++];
            continue;
        }
        size_t used = 1 + decode_escape(in->token + at + 1, in->token_length - at - 1, &codepoint);
        if (used == 2) { /* one letter: a byte as it is, so that the text cannot grow */
            out[length++] = (char)codepoint;
        } else {
            bool is_bad = codepoint == 0 || (codepoint >= 0xd800 && codepoint < 0xe000);
            length += encode_utf8(out + length, is_bad ? 0xfffd : codepoint);
        }
        at += used;
    }
    out[length] = '\0';
    return length;
}

void json_token_name(const struct json_reader *in, char *out, size_t out_bytes)
{
    static const char ellipsis[] = "\xe2\x80\xa6";
    if (json_token_text(in, out, out_bytes) < out_bytes) {
        return;
    }
    size_t kept = out_bytes - sizeof(ellipsis);
    while (kept > 0 && ((unsigned char)out[kept] & 0xc0) == 0x80) {
        kept--; /* never inside a sequence */
    }
    memcpy(out + kept, ellipsis, sizeof(ellipsis));
}

bool json_token_equals(const struct json_reader *in, const char *text, size_t length)
{
    if (!in->token_has_escape) {
        return length == in->token_length && memcmp(text, in->token, length) == 0;
    }
    size_t matched = 0;
    for (size_t at = 0; at < in->token_length;) {
        char unit[4];
        char clean[20];
        size_t unit_length = 0;
        at += take_unit(in->token + at, in->token_length - at, unit, &unit_length);
        size_t count = text_clean(clean, sizeof(clean), unit, unit_length);
        if (count > length - matched || memcmp(text + matched, clean, count) != 0) {
            return false;
        }
        matched += count;
    }
    return matched == length;
}

bool json_key_is(const struct json_reader *in, const char *name)
{
    if (in->token_has_escape) {
        return json_token_equals(in, name, strlen(name));
    }
    size_t same = 0;
    while (same < in->token_length && name[same] != '\0' && name[same] == in->token[same]) {
        same++;
    }
    return same == in->token_length && name[same] == '\0';
}
