/*
 * plan_naming.h - how a failover affects applications that refer to a stream by name.
 *
 * A promoted mirror does not have its origin's name. A plan either restores ("reclaims") the name,
 * or lists the clients that stop working. The struct is all zero in plans that neither fail over
 * nor reclaim.
 *
 * See:   docs/guide/fail-over.md "Keeping stream names"
 */
#ifndef FARSHORE_CORE_PLAN_NAMING_H
#define FARSHORE_CORE_PLAN_NAMING_H

#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/health/fate.h"

/* What saves a dead origin's unreplicated messages: gates, else its tail mirror (tail_mirror.h). */
enum plan_tail_state {
    PLAN_TAIL_MISSING,
    PLAN_TAIL_UNKNOWN, /* it exists, and was never sampled */
    PLAN_TAIL_LAGGING,
    PLAN_TAIL_SMALL, /* it has dropped messages that the mirror may lack */
    PLAN_TAIL_FOLLOWING,
    PLAN_TAIL_GAPS, /* the mirror lacks messages before its last one, which no tail mirror restores */
    PLAN_TAIL_GATE, /* gates will set its files aside, whether or not it has a tail mirror */
};
extern const struct name_table names_plan_tail_state;

/* The sequences that a failover leaves unused, because the origin may have used them. */
struct plan_gap {
    int64_t sequences;
    const char *risk; /* why sequences may be used again, as a sentence; or NULL */
    bool has_readers; /* that keep their own position, such as ordered consumers */
};

/* Of one replica, if the new stream takes over its mirror's reservation (reduced_mirror.h); else all zero. */
struct plan_inheritance {
    int64_t bytes, replicas; /* that the mirror reserves now, and on how many servers */
    int64_t mirror_bytes;    /* the max_bytes with which it is recreated */
    bool is_recorded;        /* the move record has that */
};

struct plan_naming {
    struct plan_gap gap;
    bool is_reclaimed;         /* the plan deletes the origin, and gives its name to a new stream */
    enum empty_choice emptied; /* that new stream gets no messages, and no mirror is promoted */
    bool is_left;              /* a bucket that is neither fenced nor promoted */
    const char *obstacle;      /* why the name cannot be kept as requested, or NULL */

    bool has_name; /* the stream that finally accepts the writes has the origin's name */

    /* Set only across domains, where no origin is deleted. */
    bool is_copied; /* for its name, the mirror is first copied; it needs `replicas` and `bytes` */
    bool is_unopened; /* an earlier run ended the mirroring, and may not have set the subjects */

    /* Set only if the name is not reclaimed; each may be NULL. */
    const char *stays_down; /* the clients that do not work after the run */
    /* retention and limits that differ from the origin's */
    const char *differences;

    /* Set only if the name is reclaimed. */
    int64_t account_consumers, ttl_s; /* as in struct consumer_target */
    enum plan_tail_state tail;
    bool has_tail_mirror;
    /* Upper bounds for the messages that only the origin has; -1 if unknown. */
    int64_t recoverable, unrecoverable;
    /* The origin responds, so the run copies them before its delete. The bounds above then apply
     * only if its region dies again. Not set if the mirror has skipped messages. */
    bool is_reconciled;
    bool is_drained;    /* an evacuation waits until the mirror has all of the origin's messages */
    bool has_skipped;   /* the mirror lacks messages before its last one */
    const char *copies; /* the origin's other copies, as JSON for the move record; NULL if none */
    const char *ahead;  /* how one of them is harmed although the run repairs them, or NULL */
    int64_t older; /* upper bound for messages that the mirror has and the origin had dropped */
    bool leaves_given_up; /* the queue may have given-up jobs that only a reconcile brings back */
    bool is_in_memory;
    int64_t replicas;
    int64_t bytes, max_bytes; /* of one replica of the new stream; max_bytes 0: no limit */
    struct plan_inheritance inheritance;
};

/* True if the plan creates the stream again under its name, which takes a second copy in the standby. */
static inline bool plan_naming_recreates(const struct plan_naming *naming)
{
    return naming->is_reclaimed || naming->is_copied;
}

/* The upper bound for the messages that the run deletes for good; -1 if unknown. */
static inline int64_t plan_naming_lost(const struct plan_naming *naming)
{
    return naming->is_reconciled ? 0 : naming->unrecoverable;
}

#endif
