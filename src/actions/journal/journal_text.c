/*
 * journal_text.c - texts of a journal: requests exactly as they left, all others clean.
 *
 * Why:   json_token_text() cleans what it reads, for it is made for people; a request that is read
 *        back to be compared or sent again must be the same bytes.
 * Rules: \u0000 cannot stand in a C text: U+FFFD takes its place.
 * See:   src/base/strbuf.c, strbuf_put_json(): what is undone here
 */
#include "journal_text.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"

struct block {
    struct block *next;
    char text[];
};

static char *block_new(size_t bytes, void **blocks)
{
    struct block *block = malloc(sizeof(*block) + bytes);
    if (block == NULL) {
        return NULL;
    }
    block->next = *blocks;
    *blocks = block;
    return block->text;
}

void journal_texts_free(void *blocks)
{
    for (struct block *block = blocks; block != NULL;) {
        struct block *next = block->next;
        free(block);
        block = next;
    }
}

const char *journal_keep(const char *text, size_t length, void **blocks)
{
    char *copy = block_new(length + 1, blocks);
    if (copy != NULL) {
        memcpy(copy, text, length);
        copy[length] = '\0';
    }
    return copy;
}

static uint32_t hex4(const char *digits)
{
    uint32_t value = 0;
    for (size_t i = 0; i < 4; i++) {
        unsigned char c = (unsigned char)digits[i];
        value = value * 16 + (c <= '9' ? c - 0x30U : (c | 0x20U) - 0x61U + 10U);
    }
    return value;
}

static size_t put_codepoint(char *out, uint32_t code)
{
    if (code < 0x80) {
        out[0] = (char)code;
        return 1;
    }
    if (code < 0x800) {
        out[0] = (char)(0xc0 | code >> 6);
        out[1] = (char)(0x80 | (code & 0x3f));
        return 2;
    }
    if (code < 0x10000) {
        out[0] = (char)(0xe0 | code >> 12);
        out[1] = (char)(0x80 | (code >> 6 & 0x3f));
        out[2] = (char)(0x80 | (code & 0x3f));
        return 3;
    }
    out[0] = (char)(0xf0 | code >> 18);
    out[1] = (char)(0x80 | (code >> 12 & 0x3f));
    out[2] = (char)(0x80 | (code >> 6 & 0x3f));
    out[3] = (char)(0x80 | (code & 0x3f));
    return 4;
}

/* \uXXXX, with its second half where there is one. text stands behind the backslash. */
static uint32_t read_unicode(const char *text, size_t left, size_t *used)
{
    uint32_t code = hex4(text + 1);
    *used = 5;
    if (code >= 0xd800 && code < 0xdc00 && left >= 11 && text[5] == '\\' && text[6] == 'u') {
        uint32_t low = hex4(text + 7);
        if (low >= 0xdc00 && low < 0xe000) {
            *used = 11;
            return 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
        }
    }
    return code == 0 || (code >= 0xd800 && code < 0xe000) ? 0xfffd : code;
}

/* The reader has checked the escapes. No text grows by this: \uXXXX are 6 bytes for at most 3. */
static size_t unescape(char *out, const char *text, size_t count)
{
    static const char letters[] = "bfnrt", meant[] = "\b\f\n\r\t";
    size_t length = 0;
    for (size_t i = 0; i < count; i++) {
        if (text[i] != '\\' || i + 1 == count) {
            out[length++] = text[i];
            continue;
        }
        i++;
        const char *letter = memchr(letters, text[i], sizeof(letters) - 1);
        if (text[i] == 'u' && count - i >= 5) {
            size_t used = 0;
            length += put_codepoint(out + length, read_unicode(text + i, count - i, &used));
            i += used - 1;
        } else {
            out[length++] = letter != NULL ? meant[letter - letters] : text[i];
        }
    }
    out[length] = '\0';
    return length;
}

const char *journal_token(struct json_reader *in, bool is_raw, void **blocks)
{
    char *text = block_new(in->token_length + 1, blocks);
    if (text == NULL) {
        in->has_failed = true;
        return NULL;
    }
    size_t length = unescape(text, in->token, in->token_length);
    if (is_raw || text_is_clean(text, length)) {
        return text;
    }
    size_t room = 4 * length + 1; /* \xNN a byte */
    char *clean = block_new(room, blocks);
    if (clean == NULL) {
        in->has_failed = true;
        return NULL;
    }
    (void)text_clean(clean, room, text, length);
    return clean;
}

const char *journal_text(struct json_reader *in, bool is_raw, void **blocks)
{
    enum json_token token = json_next(in);
    if (token != JSON_STRING) {
        (void)json_skip_rest(in, token);
        return NULL;
    }
    return journal_token(in, is_raw, blocks);
}
