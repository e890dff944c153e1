/*
 * lock_value.h - the value of the key `lock` in the bucket FARSHORE_LOCK: which run holds the lock.
 *
 * Pure; the text is untrusted. Source: docs/reference/guards.md
 */
#ifndef FARSHORE_CORE_LOCK_VALUE_H
#define FARSHORE_CORE_LOCK_VALUE_H

#include <stddef.h>
#include <stdint.h>

#define LOCK_WORD_BYTES 64

#define LOCK_SPLIT_BYTES 512
#define LOCK_SPLIT_GUARD "G65" /* its waiver acknowledges what lock_marks_split() reports */

/* Across JetStream domains: the runs that held this region's lock, but not the other's. Each holder
 * carries the mark forward, until a run holds both locks. */
struct lock_mark {
    uint64_t count;                                                               /* 0 none */
    char run[LOCK_WORD_BYTES], operator_[LOCK_WORD_BYTES], host[LOCK_WORD_BYTES]; /* the last one */
};

struct lock_value {
    bool is_held;     /* not released */
    bool is_regional; /* the bucket only shows the holder of the regions' lock streams */
    char operator_[LOCK_WORD_BYTES], host[LOCK_WORD_BYTES], run[LOCK_WORD_BYTES];
    char holding[LOCK_WORD_BYTES]; /* random id of this acquisition */
    uint64_t epoch;                /* 0 none */
    int64_t at_ns; /* of the last heartbeat, UTC, by the holder's clock; 0 unknown */
    struct lock_mark mark;
};

/* Unreadable members stay empty. A deleted key has no text, and reads as not held. */
void lock_value_read(const char *text, size_t length, struct lock_value *out);

/*
 * The observer's setup begins nothing new after LOCK_BRIEF_NS, so other runs wait for its lock instead of
 * refusing. Its run id has this verb.
 */
#define LOCK_BRIEF_VERB "setup-auto"
#define LOCK_BRIEF_NS (5 * INT64_C(1000000000))

/* run may be NULL. */
bool lock_run_is_brief(const char *run);

/* Add a run, unless it is the last one already. */
void lock_mark_add(struct lock_mark *mark, const char *run, const char *operator_,
                   const char *host);

/* True if two regions' marks show runs that did not know of each other; out then names them, else it is "". */
bool lock_marks_split(const struct lock_mark *marks, const char *const *regions, size_t count,
                      char out[LOCK_SPLIT_BYTES]);

#endif
