/*
 * removal_log.h - since when an origin has lacked each message that its mirror still has, and which of
 * those messages are to be erased.
 *
 * Servers do not record when a message was removed, so the time is that of the first comparison that showed
 * it. Every approximation here makes that time later, so that nothing is erased too soon.
 *
 * Thread  any. No I/O and no clock.
 */
#ifndef FARSHORE_ACTIONS_REMOVAL_LOG_H
#define FARSHORE_ACTIONS_REMOVAL_LOG_H

#include "farshore/actions/copy_scan.h"
#include "farshore/core/util/json_out.h"

struct removal {
    uint64_t first, last;
    int64_t at_ns; /* UTC */
};

/* Zero-initialise. The rows ascend. */
struct removal_log {
    struct removal *rows;
    size_t count, capacity;
    uint64_t
        known_seq; /* the last update has confirmed the rows up to here; only those are erased */
};

/*
 * Take the result of a comparison, which is complete up to known_seq. New sequences get the time now_ns.
 *
 * is_ordered  the mirror can lose a message only together with all removed ones before it.
 * Returns     false without memory; the log is then empty.
 */
bool removal_log_update(struct removal_log *log, const struct seq_set *removed, uint64_t known_seq,
                        bool is_ordered, int64_t now_ns);

/*
 * Round the times up, by at most a sixteenth of their age and about an hour, so that neighbours merge. A quota
 * from before this may select less.
 */
void removal_log_shorten(struct removal_log *log, int64_t now_ns);
void removal_log_end(struct removal_log *log);

/* Write the first `most` rows as a JSON array. */
void removal_log_put(const struct removal_log *log, size_t most, struct json_out *out,
                     const char *key);

/* Replace the rows by those of such an array, up to the first that is not valid. None is confirmed. */
void removal_log_read(struct removal_log *log, struct json_span rows);

/* ---- the choice ---- */

#define REMOVAL_LIMITS_MOST 8 /* the account, five servers, max_bytes and max_msgs */

/* A limit that a mirror counts against. Several mirrors may share one. */
struct removal_limit {
    int64_t *wanted; /* how much must still be freed, in the limit's unit */
    int64_t each;    /* how much one erased message frees; at least 1 */
};

/* Everything that was removed before until_ns, and `count` of the messages with exactly that time. */
struct removal_quota {
    int64_t until_ns; /* 0: nothing */
    uint64_t count;
};

struct removal_source {
    const struct removal_log *log;
    struct removal_limit limits[REMOVAL_LIMITS_MOST];
    size_t limit_count;
    /* The results: */
    struct removal_quota quota;
    const int64_t *cause; /* `wanted` of a limit for which it loses messages early; or NULL */
};

/*
 * Choose what was removed until due_ns, and beyond that the oldest removals of all sources, as far as a
 * limit wants them. It lowers each `wanted`. False without memory.
 */
bool removal_choose(struct removal_source *sources, size_t count, int64_t due_ns);

/* Append the quota's sequences. Returns where a purge must end: at the first removed one that stays, or
 * else after the last that is chosen. */
uint64_t removal_log_select(const struct removal_log *log, struct removal_quota quota,
                            struct seq_set *out);

#endif
