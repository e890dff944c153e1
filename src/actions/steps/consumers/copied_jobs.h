/*
 * copied_jobs.h - the jobs with which a queue is restored from the pages of its copy (core/formats/queue_copy.h).
 */
#ifndef FARSHORE_ACTIONS_COPIED_JOBS_H
#define FARSHORE_ACTIONS_COPIED_JOBS_H

#include "actions/steps/step.h"
#include "actions/streams/empty_snapshot.h"

#define COPIED_JOBS_LAST "last_restored_seq" /* a journaled value */

/* Zero it first. */
struct copied_jobs {
    struct strbuf lines;          /* one for each job, in their order */
    uint64_t first_seq, last_seq; /* 0 without jobs */
    uint64_t next_seq;            /* the first one of the promoted copy */
};

/* Read the pages of the step's `expect`. Returns ST_OK, or why they cannot be read. */
enum fs_status copied_jobs_read(struct step_ctx *ctx, struct copied_jobs *out, struct err *err);
void copied_jobs_end(struct copied_jobs *jobs);

/* Add the jobs that this recorded consumer has given up, below position->floor. */
void copied_jobs_find_given_up(const struct copied_jobs *jobs, struct json_span consumer,
                               struct snapshot_position *position);

/* Append them to an archive. Returns ST_OK, ST_CORRUPT or ST_NO_MEMORY. */
enum fs_status copied_jobs_put(const struct copied_jobs *jobs, struct strbuf *archive,
                               struct err *err);

#endif
