/*
 * job_copier_impl.h - what the files of the copier share.
 *
 * job_copier.c takes the rounds and adds jobs, and job_pruner.c removes them.
 */
#ifndef FARSHORE_ACTIONS_JOB_COPIER_IMPL_H
#define FARSHORE_ACTIONS_JOB_COPIER_IMPL_H

#include "actions/streams/job_pages.h"
#include "farshore/actions/job_copier.h"
#include "farshore/core/formats/stream_info.h"

/* Each part of a large job lists that job. */
struct held_page {
    struct page_id id;
    size_t bytes, count;
    uint64_t *seqs; /* ascending */
};

struct job_copier {
    const struct copier_round *round;
    struct job_pages pages;
    bool is_open;           /* `held` is what the pages have, unless another process has written */
    struct held_page *held; /* in their order */
    size_t held_count, held_capacity;
    struct strbuf newest;    /* the text of the last page while new jobs may join it; else empty */
    int64_t copy_created_ns; /* a later copy of that name begins again */
    uint64_t cursor;         /* the pages have every unfinished job up to this one */
    uint64_t window;         /* sequences in the next read */
    uint64_t probed;         /* see probe_jobs() */
    struct stream_state seen,
        pruned; /* the queue at the last round, and when nothing was left to remove */
    int64_t prune_due_ns, budget_due_ns, batch_due_ns;
    int64_t account_free_bytes; /* for one replica; -1 without a limit */
};

/* STREAM.INFO of the queue. ST_END if it is not the one that the copy has followed. */
enum fs_status copier_query_queue(struct job_copier *copier, const char *body,
                                  struct api_reply *reply, struct stream_info *out,
                                  struct err *err);

/* Note the jobs in this text of a page. */
enum fs_status copier_index_page(struct held_page *page, struct json_span text, struct err *err);

/* Remove the jobs after the cursor, which a failed round or the copy's predecessor has left. */
enum fs_status copier_trim(struct job_copier *copier, struct err *err);

/* Remove the jobs that the queue no longer has. *is_complete: no other is left. */
enum fs_status copier_prune(struct job_copier *copier, const struct stream_info *queue,
                            bool *is_complete, struct err *err);

#endif
