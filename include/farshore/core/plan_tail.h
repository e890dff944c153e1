/*
 * plan_tail.h - what a fenced stream has that its successor may lack: counts of both, by subject.
 *
 * Asked of the servers when a plan is shown; no plan depends on it.
 */
#ifndef FARSHORE_CORE_PLAN_TAIL_H
#define FARSHORE_CORE_PLAN_TAIL_H

#include <stddef.h>
#include <stdint.h>

#define PLAN_TAIL_SUBJECTS 1024 /* by name; the messages of others are counted together */

struct plan_tail_subject {
    char *subject;
    uint64_t messages, there; /* of the stream's tail; that the successor has */
};

struct plan_tail {
    const char *account, *account_key, *stream, *successor;
    const char *name; /* as in the step's id: with the account where a plan has several */
    char why[200];    /* why nothing is known; "" it is */
    uint64_t messages, there, missing;
    uint64_t old;       /* left out: their subjects have newer ones there, and keep the newest */
    uint64_t by_server; /* left out, and not in messages: the old region's server wrote them */
    uint64_t others;    /* messages of subjects that are not listed */
    struct plan_tail_subject *subjects; /* the most messages first */
    size_t subject_count;
};

#endif
