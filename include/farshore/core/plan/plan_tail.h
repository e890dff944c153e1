/*
 * plan_tail.h - count by subject the messages of a fenced stream that its successor may lack.
 *
 * The counts are queried only for display. They do not affect the plan.
 */
#ifndef FARSHORE_CORE_PLAN_TAIL_H
#define FARSHORE_CORE_PLAN_TAIL_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/plan/plan_recovery.h"

#define PLAN_TAIL_SUBJECTS 1024 /* subjects listed by name; the rest are summed */

struct plan_tail_subject {
    char *subject;
    uint64_t messages, there; /* messages in the tail, and how many the successor has */
    uint64_t conflicting;
};

struct plan_tail {
    const char *account, *account_key, *stream, *successor;
    const char *name; /* as in step ids: "STREAM" or "ACCOUNT/STREAM" */
    char why[200];    /* why the counts are unknown; "" if they are known */
    uint64_t messages, there, missing;
    uint64_t old; /* skipped: the successor has newer ones, and keeps only the last per subject */
    uint64_t expired;   /* skipped: past their max_age or TTL, counted from the original time */
    uint64_t by_server; /* skipped, and not in `messages`: written by the old region's server */
    uint64_t finished;  /* skipped, and not in `messages`: jobs that the old region acknowledged */
    uint64_t repeats;   /* at most so many of `missing` were finished by a consumer */
    uint64_t in_doubt;  /* of `missing`: the successor may have a retry of them that was not read */
    uint64_t conflicting; /* not copied: their conditions have failed, or an earlier message's */
    uint64_t others;      /* messages of subjects that are not listed */
    struct plan_tail_subject *subjects; /* sorted by message count, descending */
    size_t subject_count;
    bool is_import;    /* the messages come from files */
    bool is_unfetched; /* watchers have them: `messages` is their number, and none was compared */
    bool is_refused;   /* the stream refused them before, and `recovery` says nothing */
    bool is_continued; /* the next tail is of the same stream, and has the final `recovery` */
    bool lacks_conditions; /* a tail mirror has the missing messages, without their conditions */
    struct plan_recovery recovery;
};

#endif
