/*
 * lock_value.h - the value of the key `lock` in the bucket FARSHORE_LOCK: which run holds the lock.
 *
 * Pure; the text is untrusted. Source: docs/GUARDS.md
 */
#ifndef FARSHORE_CORE_LOCK_VALUE_H
#define FARSHORE_CORE_LOCK_VALUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LOCK_WORD_BYTES 64

struct lock_value {
    bool is_held; /* not released */
    char operator_[LOCK_WORD_BYTES], host[LOCK_WORD_BYTES], run[LOCK_WORD_BYTES];
    char holding[LOCK_WORD_BYTES]; /* random id of this acquisition */
    uint64_t epoch;                /* 0 none */
    int64_t at_ns; /* of the last heartbeat, UTC, by the holder's clock; 0 unknown */
};

/* Unreadable members stay empty. A deleted key has no text, and reads as not held. */
void lock_value_read(const char *text, size_t length, struct lock_value *out);

#endif
