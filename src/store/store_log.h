/*
 * store_log.h - replay the part of a stream's Raft log that its message blocks do not reflect.
 */
#ifndef FARSHORE_STORE_STORE_LOG_H
#define FARSHORE_STORE_STORE_LOG_H

#include "store_block.h"
#include "store_deleted.h"
#include "store_raft.h"

struct store_log {
    /* The caller sets these, from the blocks and the config. */
    uint64_t last_seq;   /* of any record; a replay advances it */
    uint64_t anchor_seq; /* the newest message or tombstone */
    int64_t anchor_ns;
    bool is_before_2_12; /* known to be */
    bool refuses_when_full;
    struct store_deleted *deleted;
    struct strbuf *purges;               /* for store_log_is_purged() */
    struct store_visitor visitor;        /* gets the messages, with their subjects as published */
    const struct store_summary *summary; /* gets the progress; may be NULL */

    /* store_log_survey() sets these. */
    uint64_t anchor_position; /* how many messages of the log end with the anchor; 0 not found */
    uint64_t anchor_refused;
    uint64_t term; /* of the log's last entry */

    /* The state of one pass. */
    uint64_t position;
    uint64_t refused; /* proposals that got no sequence: the server's "CLFS" */
    bool has_stopped;
    struct strbuf inflated, batch_id, batch;
    uint64_t batch_count;
};

/* Find the anchor in the log, and collect the log's deletions and purges. */
enum fs_status store_log_survey(struct store_log *log, const char *folder, const char *group,
                                const char *key, struct err *err);

/* After the survey: visit the messages after last_seq, with the sequences that they would have got. */
enum fs_status store_log_replay(struct store_log *log, const char *folder, const char *group,
                                const char *key, struct err *err);

/* Does a purge with a filter in the log remove this message? */
bool store_log_is_purged(const struct strbuf *purges, uint64_t seq, const char *subject);

#endif
