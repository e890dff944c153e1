/*
 * plan_repair.h - the request and the facts of `repair`, which makes copies follow their origins.
 */
#ifndef FARSHORE_CORE_PLAN_REPAIR_H
#define FARSHORE_CORE_PLAN_REPAIR_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/views/priority.h"

#define PLAN_ERASES_MOST "erases_most"   /* REPAIR: the most messages that one copy may lose */
#define PLAN_ROLLBACK_SEQ "rollback_seq" /* REPAIR: this and the next are a struct copy_rollback */
#define PLAN_ROLLBACK_AT "rollback_at_ns"

/* A rollback that the samples of an origin suggest. Only its messages can refute that. */
struct copy_rollback {
    uint64_t seq;  /* the mirror's last one then; 0 none */
    int64_t at_ns; /* UTC */
};
#define PLAN_NOTHING_TO_REPAIR "nothing to repair" /* begins the `lack` if no copy differs */

struct repair_request {
    struct stream_priority archives; /* copies.archives */
    bool has_limit;                  /* --max-erase */
    int64_t limit;
};

/* How one mirror and its origin's tail mirror differ from that origin. */
struct plan_copy {
    const char *account, *mirror;
    const char *tail;                   /* NULL if no tail mirror follows the origin */
    const char *settings, *differences; /* copy_compare_settings(); NULL if they are equal */
    bool keeps_more;                    /* those settings can delete messages */
    uint64_t messages;                  /* in the mirror */
    uint64_t excess, tail_excess;       /* that the origin has removed */
    const char *obstacle;               /* why nothing may be erased, as a clause; or NULL */
    bool is_trusted;                    /* despite an obstacle, limits may be raised */
};

/* A stream whose config has overrides (overrides.h). */
struct plan_overridden {
    const char *account, *stream;
    const char *obsolete; /* lists those that have done their job; NULL if none has */
};

struct plan_copies {
    bool is_asked;
    const struct plan_copy *rows; /* sorted by account and mirror */
    size_t count;
    const struct plan_overridden *overridden; /* only those whose leaders responded */
    size_t overridden_count;
};

struct plan_repair {
    int64_t erased; /* messages of origins that the plan erases from their copies */
    int64_t limit;  /* the most that a run may erase; the phrase has it */
};

#endif
