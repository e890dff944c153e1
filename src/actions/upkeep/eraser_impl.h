/*
 * eraser_impl.h - the parts of the eraser: eraser.c takes turns, eraser_limits.c finds what must be freed,
 * eraser_send.c erases, and eraser_records.c has the journal and the stored times.
 */
#ifndef FARSHORE_ACTIONS_ERASER_IMPL_H
#define FARSHORE_ACTIONS_ERASER_IMPL_H

#include "actions/steps/mirrors/removed.h"
#include "farshore/actions/eraser.h"
#include "farshore/core/formats/stream_info.h"
#include "removal_log.h"
#include "single_removals.h"

#define ERASER_TOGETHER 16 /* requests that share a round trip */

/* What the eraser remembers of a mirror. Times are monotonic, except created_ns. */
struct watched {
    struct eraser_mirror mirror;
    uint64_t hash; /* of its account's key and its name */
    int64_t created_ns;
    struct removal_log log;
    struct single_removals singles;
    bool is_listed; /* in this turn */
    int64_t listed_ns;
    /* The last comparison. It keeps its replies and its result only during the turn that made it. */
    struct removed removed;
    struct removed_memory gaps;
    bool is_compared, is_fresh;
    uint64_t compared_digest;
    int64_t compared_ns, rests_until_ns;
    int64_t removed_count;
    int64_t average_bytes, prefix_count; /* of the removed messages; how many precede all others */
    char *info;                          /* the mirror's STREAM.INFO, without its gaps */
    /* This turn's work. */
    struct removal_quota quota;
    char cause[ERR_TEXT_BYTES]; /* the limit that is near; "" if only the time has passed */
    struct seq_set chosen;
    bool are_singles_chosen; /* instead of the quota */
    uint64_t overwrites;     /* how many of those are overwritten */
    uint64_t stays_seq, erased;
    struct err problem;
    /* For the limits and the log. */
    int64_t freed_bytes, freed_ns;
    uint64_t unreported;
    int64_t next_report_ns[2]; /* after copies.keep_deleted; sooner */
    unsigned failures;         /* in a row */
    uint64_t reported_problem;
};

struct eraser {
    const struct eraser_turn *turn;
    struct watched **rows;
    size_t count;
    bool is_near; /* an account or a server is getting full */
    struct overwrite_budget budget;
    int64_t ended_ns;
    bool is_loaded;
    int64_t next_save_ns;
    uint64_t saved_hash;
    struct journal *journal;
    size_t journal_entries;
};

/* Find or add the row. NULL without memory. */
struct watched *eraser_find(struct eraser *eraser, const char *account_key, const char *name);

/* ---- eraser_limits.c ---- */

/* Read the limits, and set the quota and the cause of each of these mirrors. */
void eraser_choose(struct eraser *eraser, struct watched **rows, size_t count);

/* ---- eraser_send.c ---- */

/* Erase row->chosen, or as much as a few seconds allow. It sets row->erased. ST_REFUSED: denied. */
enum fs_status eraser_send(const struct eraser_turn *turn, struct watched *row, struct err *err);

/* ---- eraser_records.c ---- */

/* Journal the sequences that are chosen; nothing may be sent unless that is ST_OK. Then, the result. */
enum fs_status eraser_journal_choice(struct eraser *eraser, const struct watched *row,
                                     struct err *err);
void eraser_journal_result(struct eraser *eraser, const struct watched *row);
void eraser_end_journal(struct eraser *eraser);

/* The times of the removals are in the state bucket, so that any observer continues with them. */
void eraser_load(struct eraser *eraser);
void eraser_save(struct eraser *eraser);

#endif
