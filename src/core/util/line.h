/*
 * line.h - build a line of text without printf; truncation never splits a character.
 */
#ifndef FARSHORE_CORE_LINE_H
#define FARSHORE_CORE_LINE_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"

static inline void line_set(char *out, size_t out_bytes, const char *text)
{
    text_copy(out, out_bytes, text);
}

static inline void line_add(char *out, size_t out_bytes, const char *text)
{
    size_t length = strlen(out);
    text_copy(out + length, out_bytes - length, text);
}

/* 1,204 */
static inline void line_count(char *out, size_t out_bytes, int64_t count)
{
    char digits[NUMBER_TEXT_BYTES];
    number_print_grouped(digits, count);
    line_add(out, out_bytes, digits);
}

static inline void line_add_parts(char *out, size_t out_bytes, const char *const *parts)
{
    for (; *parts != NULL; parts++) {
        line_add(out, out_bytes, *parts);
    }
}
#define LINE_ADD(out, out_bytes, ...) line_add_parts((out), (out_bytes), TEXT_PARTS(__VA_ARGS__))

#endif
