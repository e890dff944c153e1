/*
 * plan_naming.h - what a failover means for the applications that name a stream.
 *
 * A promoted mirror has the wrong name. A plan either gives the stream its name back ("reclaims" it),
 * or says what stays down. All zero in plans that neither fail over nor reclaim.
 *
 * Source  docs/OPERATIONS.md "Keeping stream names"
 */
#ifndef FARSHORE_CORE_PLAN_NAMING_H
#define FARSHORE_CORE_PLAN_NAMING_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/core/names.h"

/* A dead origin's tail mirror (tail_mirror.h), as it was seen last. */
enum plan_tail_state {
    PLAN_TAIL_MISSING,
    PLAN_TAIL_UNKNOWN, /* it exists, and was never sampled */
    PLAN_TAIL_LAGGING,
    PLAN_TAIL_SMALL, /* it has dropped messages that the mirror may lack */
    PLAN_TAIL_FOLLOWING,
    PLAN_TAIL_GAPS, /* the mirror lacks messages before its last one, which no tail mirror restores */
};
extern const struct name_table names_plan_tail_state;

struct plan_naming {
    bool is_reclaimed;    /* the plan deletes the origin, and gives its name to a new stream */
    bool is_left;         /* a bucket that is neither fenced nor promoted */
    const char *obstacle; /* why it cannot keep its name, though that was asked for; NULL none */

    /* If it is not reclaimed; NULL nothing. */
    const char *stays_down;  /* the clients that do not work after the run */
    const char *differences; /* of the promoted stream's retention and limits from the origin's */

    /* If it is reclaimed. */
    enum plan_tail_state tail;
    /* Of the messages that only the origin has, at most; -1 unknown. */
    int64_t recoverable, unrecoverable;
    const char *ahead; /* another copy that may have more than the promoted one; NULL none */
    int64_t older;     /* messages of the mirror that the origin had already dropped, at most */
    bool is_in_memory;
    int64_t replicas;
    int64_t bytes, max_bytes; /* of one replica of the new stream; max_bytes 0: no limit */
};

#endif
