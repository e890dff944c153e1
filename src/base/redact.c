/*
 * redact.c - quote what a credential helper or token service printed, without its secrets.
 *
 * How:   secret bytes are overwritten with zero in a copy, and each run of zeros is printed as ***.
 *        The text is cut afterwards, so that no cut hides a secret from the rules.
 * See:   tests/unit/base/test_redact.c
 */
#include "farshore/base/redact.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "farshore/base/strbuf.h"
#include "farshore/base/text.h"

#define KNOWN_LEAST 6
#define KEY_LEAST 16         /* with a digit */
#define KEY_LETTERS_LEAST 32 /* without one, in mixed case */

static bool is_word_byte(char c)
{
    return isalnum((unsigned char)c) || c == '/' || c == '+' || c == '_' || c == '-';
}

/* A path in lower case is no key, even with digits. */
static bool looks_like_key(const char *word, size_t length)
{
    bool has_digit = false;
    bool has_upper = false;
    bool has_lower = false;
    for (size_t i = 0; i < length; i++) {
        has_digit = has_digit || isdigit((unsigned char)word[i]);
        has_upper = has_upper || isupper((unsigned char)word[i]);
        has_lower = has_lower || islower((unsigned char)word[i]);
    }
    return (has_digit && length >= KEY_LEAST && (has_upper || word[0] != '/')) ||
           (has_upper && has_lower && length >= KEY_LETTERS_LEAST);
}

static bool is_known(const char *word, size_t length, const char *const *known)
{
    for (; length >= KNOWN_LEAST && *known != NULL; known++) {
        if (memmem(*known, strlen(*known), word, length) != NULL) {
            return true;
        }
    }
    return false;
}

static void mask_words(char *copy, const char *text, size_t length, const char *const *known)
{
    for (size_t at = 0; at < length; at++) {
        size_t begin = at;
        while (at < length && is_word_byte(text[at])) {
            at++;
        }
        if (looks_like_key(text + begin, at - begin) || is_known(text + begin, at - begin, known)) {
            memset(copy + begin, 0, at - begin);
        }
    }
}

static void mask_user_info(char *copy, const char *text, size_t length)
{
    size_t begin = 0; /* after "://" in this word; 0 none */
    for (size_t at = 0; at < length; at++) {
        if (isspace((unsigned char)text[at])) {
            begin = 0;
        } else if (begin == 0 && at >= 2 && memcmp(text + at - 2, "://", 3) == 0) {
            begin = at + 1;
        } else if (begin != 0 && text[at] == '@') {
            memset(copy + begin, 0, at - begin);
        }
    }
}

/* The secret part of "NAME=value"; its length is 0 if there is none. */
static const char *secret_of(const char *variable, size_t *length)
{
    static const char *const marks[] = {"SECRET", "TOKEN", "PASS", "KEY"};
    size_t name_length = strcspn(variable, "=");
    const char *value = variable + name_length + (variable[name_length] == '=');
    const char *at = strrchr(value, '@');
    *length = 0;
    if (at != NULL && name_length >= 5 && strncasecmp(value - 6, "proxy", 5) == 0) {
        *length = (size_t)(at - value);
    }
    for (size_t i = 0; i < ARRAY_COUNT(marks); i++) {
        if (memmem(variable, name_length, marks[i], strlen(marks[i])) != NULL) {
            *length = strlen(value);
        }
    }
    return value;
}

static void mask_variables(char *copy, const char *text, size_t length)
{
    for (char **variable = environ; variable != NULL && *variable != NULL; variable++) {
        size_t count = 0;
        const char *secret = secret_of(*variable, &count);
        for (size_t at = 0; count >= KNOWN_LEAST && at + count <= length; at++) {
            if (memcmp(text + at, secret, count) == 0) {
                memset(copy + at, 0, count);
            }
        }
    }
}

static void put_line(struct strbuf *line, const struct strbuf *masked)
{
    bool needs_space = false;
    for (size_t i = 0; i < masked->length; i++) {
        char c = masked->text[i];
        if (isspace((unsigned char)c)) {
            needs_space = line->length > 0;
            continue;
        }
        strbuf_put(line, needs_space ? " " : "");
        needs_space = false;
        if (c != '\0') {
            strbuf_put_char(line, c);
        } else if (i == 0 || masked->text[i - 1] != '\0') {
            strbuf_put(line, "***");
        }
    }
}

void redact_text(char out[REDACT_BYTES], const char *text, size_t length, const char *const *known)
{
    SECRET_BUF(masked);
    SECRET_BUF(line);
    strbuf_put_bytes(&masked, text, length);
    if (!masked.has_failed && length > 0) {
        mask_words(masked.text, text, length, known);
        mask_user_info(masked.text, text, length);
        mask_variables(masked.text, text, length);
        put_line(&line, &masked);
    }
    if (text_clean(out, REDACT_BYTES, line.text, line.length) >= REDACT_BYTES) {
        size_t at = line.length > REDACT_BYTES ? line.length - REDACT_BYTES : 0;
        memcpy(out, "...", 4);
        while (((unsigned char)line.text[at] & 0xc0) == 0x80 ||
               text_clean(out + 3, REDACT_BYTES - 3, line.text + at, line.length - at) >=
                   REDACT_BYTES - 3) {
            at++;
        }
    }
}
