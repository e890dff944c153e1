/*
 * upkeep.h - changes to mirrors on ordinary days, which need no plan: `farshore orphans` and `requeue`.
 *
 * Each changes the servers only under the lock, and with a journal.
 *
 * Thread  any but the event loop's.
 * Source  docs/tasks/repair.md "Deleted and recreated streams";
 *         docs/variants/special-streams.md "Jobs that a mirror took"
 */
#ifndef FARSHORE_ACTIONS_UPKEEP_H
#define FARSHORE_ACTIONS_UPKEEP_H

#include "farshore/actions/api.h"

/* Also the exit codes of the commands. Of several results the highest counts. */
enum upkeep_result {
    UPKEEP_DONE,
    UPKEEP_PENDING, /* there is work, which was not confirmed or did not fit into this turn */
    UPKEEP_FAILED,
    UPKEEP_UNKNOWN,
};

struct upkeep {
    struct api *api;             /* the root handle */
    const struct permit *permit; /* NULL: only report what would be done */
    const char *lock_region;
    const char *regions[2];   /* one for each JetStream; the second is NULL in a super-cluster */
    const char *runs_folder;  /* for the journal */
    struct journal_head head; /* run, verb, operator_ and host are required */
    struct strbuf *out;       /* gets the report */
};

struct orphans_options {
    int64_t keep_ns;
    const char *snapshots_folder; /* NULL: this machine has no lasting disk */
    const char *const
        *archives; /* ACCOUNT/MIRROR, as for coverage_accepts(): these stay as they are */
    size_t archive_count;
};

/*
 * One turn on farshore's mirrors and tail mirrors of deleted and recreated streams (core/formats/orphan.h).
 * It holds the lock for about LOCK_BRIEF_NS, and not during a snapshot. Each line of the report begins
 * with "done", "due", "failed", "unknown" or "kept".
 */
enum upkeep_result upkeep_orphans(const struct upkeep *upkeep,
                                  const struct orphans_options *options);

struct requeue_options {
    const char *account, *queue;
    uint64_t from_seq;
    const char *subject; /* a filter: these jobs count whenever they were published; NULL none */
    const char *floors;  /* which jobs are finished (core/formats/queue_floors.h); NULL unknown */
};

/* Publish the jobs that only a work queue's mirror has to the queue again. err explains a failure. */
enum upkeep_result upkeep_requeue(const struct upkeep *upkeep,
                                  const struct requeue_options *options, struct err *err);

#endif
