/*
 * redact.h - quote what a credential helper or token service printed, without its secrets.
 */
#ifndef FARSHORE_BASE_REDACT_H
#define FARSHORE_BASE_REDACT_H

#include <stddef.h>

#define REDACT_BYTES 256

/*
 * Write a text as one clean line. If it is too long, its end is kept, where programs state their error.
 * These become ***: the user info of a URL, the value of an environment variable that is named like a
 * secret, every word of 6 or more characters that occurs in `known`, and whatever looks like a key.
 *
 * known  NULL-terminated texts that may hold secrets.
 */
void redact_text(char out[REDACT_BYTES], const char *text, size_t length, const char *const *known);

#endif
