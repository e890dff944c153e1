/*
 * job_audit.h - whether a job has left its work queue around a release without a worker's acknowledgement.
 *
 * The audit is given each acknowledgement that the workers send. In each round it compares them with the
 * sequences that the queue still has, and then lists the consumers. A job that is gone without one is
 * *missing*. If no consumer has been deleted, its owner or a limit has removed it. Else it counts as taken.
 *
 * Whatever the audit has not received can only make it find a job too many.
 * Times named `mono_` are the caller's.
 */
#ifndef FARSHORE_CORE_JOB_AUDIT_H
#define FARSHORE_CORE_JOB_AUDIT_H

#include "farshore/core/formats/stream_info.h"

enum audit_step {
    AUDIT_IDLE,
    AUDIT_INFO,    /* the queue's STREAM.INFO */
    AUDIT_DETAILS, /* the same with deleted_details */
    AUDIT_LIST,    /* its CONSUMER.LIST */
};

struct job_audit {
    struct strbuf fates; /* a byte for each job from base_seq on */
    uint64_t base_seq;   /* earlier jobs are accounted for */
    uint64_t first_seq;  /* of the queue */
    uint64_t gaps;       /* removed jobs after that one */
    bool is_incomplete;  /* they were too many to compare */
    bool are_gaps_noted; /* none is new since the last list of them */
    size_t max_payload;  /* of the server; the caller keeps it current. 0: unknown */
    int64_t created_ns;  /* of the queue; 0 before the first reply */
    int64_t newest_ns;   /* the creation of the newest worker; -1 before the first list */
    enum audit_step step;
    uint32_t turn; /* a reply to a request of an earlier turn is ignored */
    int64_t due_mono_ns, round_mono_ns;
    bool is_baseline; /* this round is the first, and has begun before any release */
    bool is_wanted;   /* another round */
    bool is_suspect;  /* a missing job would count as taken */
    int64_t suspect_mono_ns;
};

void job_audit_init(struct job_audit *audit, const struct fs_alloc *alloc);
void job_audit_destroy(struct job_audit *audit);

/* A client has sent this payload to the ack subject of a job. */
void job_audit_note_ack(struct job_audit *audit, uint64_t seq, const char *payload, size_t bytes);

/* Has a worker finished the job, and may the queue still have it? */
bool job_audit_is_lingering(const struct job_audit *audit, uint64_t seq);

/* Until now, a job may have been without a consumer that needs it. */
void job_audit_suspect(struct job_audit *audit, int64_t mono_ns);

/* The request to send now, with audit->turn. It is repeated until it has a reply. */
enum audit_step job_audit_next(struct job_audit *audit, int64_t mono_ns);

void job_audit_note_info(struct job_audit *audit, uint32_t turn, const struct stream_info *info,
                         int64_t mono_ns);

/*
 * Ends the round. True if a job counts as taken; each is reported once.
 *
 * is_covered  each subject has a worker. An armed hold is no excuse, because its replicas may lag.
 */
bool job_audit_note_list(struct job_audit *audit, uint32_t turn, int64_t newest_ns, bool is_covered,
                         int64_t mono_ns);

/* Before job_audit_note_list(): the workers' lowest ack floor. The first round takes the jobs up to it as
 * finished, because their acknowledgements came before the observer subscribed. */
void job_audit_note_floor(struct job_audit *audit, uint32_t turn, uint64_t floor_seq);

#endif
