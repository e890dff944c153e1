/*
 * wildcard.c - tokens and wildcards of NATS subjects.
 */
#include "wildcard.h"

#include <string.h>

size_t subject_token_length(const char *text, size_t count)
{
    size_t length = 0;
    while (length < count && text[length] != '.') {
        length++;
    }
    return length;
}

bool subject_is_wildcard(const char *token, size_t length)
{
    return length == 1 && (token[0] == '*' || token[0] == '>');
}

bool subjects_overlap(const char *a, size_t a_count, const char *b, size_t b_count)
{
    for (;;) {
        size_t a_length = subject_token_length(a, a_count);
        size_t b_length = subject_token_length(b, b_count);
        if ((a_length == 1 && a[0] == '>') || (b_length == 1 && b[0] == '>')) {
            return true;
        }
        bool is_same = a_length == b_length && memcmp(a, b, a_length) == 0;
        if (!is_same && !subject_is_wildcard(a, a_length) && !subject_is_wildcard(b, b_length)) {
            return false;
        }
        if (a_length == a_count || b_length == b_count) {
            return a_length == a_count && b_length == b_count;
        }
        a += a_length + 1;
        a_count -= a_length + 1;
        b += b_length + 1;
        b_count -= b_length + 1;
    }
}
