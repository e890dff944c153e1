/*
 * subject.c - parking subjects, and the subject that a write probe derives from a stream's subjects.
 *
 * Rules: a text that was cut or cleaned is not the subject any more, so it is never probed.
 * See:   include/farshore/core/health/view_subjects.h
 */
#include <string.h>

#include "farshore/core/health/view_subjects.h"
#include "line.h"

bool subject_is_reserving(const char *subject, size_t length)
{
    size_t token = sizeof(SUBJECT_RESERVING) - 1;
    for (size_t at = 0; at + token <= length; at++) {
        if (subject[at] == '_' && memcmp(subject + at, SUBJECT_RESERVING, token) == 0 &&
            (at == 0 || subject[at - 1] == '.') &&
            (at + token == length || subject[at + token] == '.')) {
            return true;
        }
    }
    return false;
}

bool subject_is_parking(const char *subject, size_t length)
{
    size_t prefix = sizeof(SUBJECT_PARKING) - 1;
    const char *end = memchr(subject, ' ', length);
    return (length >= prefix && memcmp(subject, SUBJECT_PARKING, prefix) == 0) ||
           subject_is_reserving(subject, end != NULL ? (size_t)(end - subject) : length);
}

const char *subject_parking_of(const char *stream, char out[SUBJECT_PARKING_BYTES])
{
    out[0] = '\0';
    LINE_ADD(out, SUBJECT_PARKING_BYTES, SUBJECT_PARKING, stream, ".>");
    return out;
}

bool subjects_are_fenced(const char *subjects)
{
    char unused[SUBJECT_BYTES];
    return subject_of_probe(subjects, unused) == SUBJECT_PARKED;
}

/* Printable ASCII without a backslash, which excludes cleaned and truncated texts. */
static bool is_plain(const char *token, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        unsigned char c = (unsigned char)token[i];
        if (c <= 0x20 || c >= 0x7f || c == '\\') {
            return false;
        }
    }
    return length > 0;
}

/* Publishing to a "$" subject would send an API request. */
static bool is_api(const char *subject, size_t length)
{
    return length > 0 && subject[0] == '$';
}

/* Copy a subject, with `literal` in place of each wildcard. */
static bool derive(const char *subject, size_t length, const char *literal, char out[SUBJECT_BYTES])
{
    size_t used = 0;
    size_t at = 0;
    while (at <= length) {
        const char *dot = memchr(subject + at, '.', length - at);
        size_t token_length = dot != NULL ? (size_t)(dot - subject) - at : length - at;
        const char *token = subject + at;
        at += token_length + 1;
        if (!is_plain(token, token_length)) {
            return false;
        }
        if (token_length == 1 && (token[0] == '*' || token[0] == '>')) {
            token = literal;
            token_length = strlen(literal);
        }
        if (used + token_length + 1 > SUBJECT_BYTES) {
            return false;
        }
        memcpy(out + used, token, token_length);
        used += token_length;
        out[used++] = '.';
    }
    out[used - 1] = '\0';
    return true;
}

bool subject_reserve(const char *subject, char out[SUBJECT_BYTES])
{
    return derive(subject, strlen(subject), SUBJECT_RESERVING, out) && strcmp(subject, out) != 0;
}

enum subject_lack subject_of_probe(const char *subjects, char out[SUBJECT_BYTES])
{
    enum subject_lack lack = SUBJECT_UNSEEN;
    const char *at = subjects;
    while (at != NULL && *at != '\0') {
        const char *end = strchr(at, ' ');
        size_t length = end != NULL ? (size_t)(end - at) : strlen(at);
        if (!subject_is_parking(at, length)) {
            return !is_api(at, length) && derive(at, length, SUBJECT_TOKEN, out) ? SUBJECT_KNOWN
                                                                                 : SUBJECT_UNFIT;
        }
        lack = SUBJECT_PARKED;
        at = end != NULL ? end + 1 : NULL;
    }
    return lack;
}
