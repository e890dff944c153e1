/*
 * wildcard.h - tokens and wildcards of NATS subjects, which are given with their lengths.
 */
#ifndef FARSHORE_CORE_UTIL_WILDCARD_H
#define FARSHORE_CORE_UTIL_WILDCARD_H

#include <stddef.h>

/* The length of the first token. */
size_t subject_token_length(const char *text, size_t count);

bool subject_is_wildcard(const char *token, size_t length);

/* Can one subject match both patterns? */
bool subjects_overlap(const char *a, size_t a_count, const char *b, size_t b_count);

#endif
