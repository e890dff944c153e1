/*
 * single_removals.h - the few messages that someone has deleted from the middle of an origin, such as a
 * password, and which its mirror does not keep for copies.keep_deleted.
 *
 * No server says why a message is gone. A larger removal may be a lost file or a mistyped limit, and so may
 * any that a restart has brought to light. The mirror then has the last copy.
 *
 * Thread  any. No I/O and no clock. Times are UTC.
 */
#ifndef FARSHORE_ACTIONS_SINGLE_REMOVALS_H
#define FARSHORE_ACTIONS_SINGLE_REMOVALS_H

#include "removal_log.h"

constexpr size_t SINGLE_REMOVALS_MOST = 16; /* of one origin, in a minute */

/* Zero-initialise. */
struct single_removals {
    struct single_removal {
        uint64_t seq; /* 0 unless it is still to be erased */
        int64_t at_ns;
    } latest[SINGLE_REMOVALS_MOST + 1]; /* a ring; the oldest is at `next` */
    size_t next;
    bool is_doubted; /* the next comparison may show what a restart has lost */
};

/* A server of the origin has restarted. What is known, and what the next comparison finds, is kept. */
void single_removals_doubt(struct single_removals *self);

/* After removal_log_update() at now_ns. first_seq is that of the origin, which has a message. */
void single_removals_note(struct single_removals *self, const struct removal_log *log,
                          uint64_t first_seq, int64_t now_ns);

/* Is one old enough that a restart, or the rest of a larger removal, would have shown by now? */
bool single_removals_are_due(const struct single_removals *self, int64_t now_ns);

/* Append those that are due. One that `removed` lacks is forgotten: it is erased, or is back. */
void single_removals_select(struct single_removals *self, const struct seq_set *removed,
                            int64_t now_ns, struct seq_set *out);

/* Overwriting rewrites a block of up to 8 MB on each replica, so all mirrors share an hourly budget. */
struct overwrite_budget {
    uint64_t used;
    int64_t since_ns;
};

/* Returns how many of the wanted messages may be overwritten. */
uint64_t overwrite_budget_take(struct overwrite_budget *budget, uint64_t wanted, int64_t now_ns);

#endif
