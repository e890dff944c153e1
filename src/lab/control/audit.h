/*
 * audit.h - `lab audit`: check that each acknowledged message is stored exactly once.
 */
#ifndef FARSHORE_LAB_AUDIT_H
#define FARSHORE_LAB_AUDIT_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_out.h"
#include "lab/env/accounts.h"
#include "lab/workload/worker_ledger.h"

#define AUDIT_RUNS 32
#define AUDIT_RANGES 16

/* The messages of one worker process (worker_ledger.h), and how often the audit found each. */
struct audit_run {
    char name[64]; /* the RUN in its Nats-Msg-Ids, "RUN-n" */
    int64_t began_ms;
    size_t count;
    struct worker_ledger_entry *entries;
    uint8_t *seen; /* saturates at 255 */
};

/* Missing messages of one origin, whose acks had consecutive sequences or all had the sequence 0. */
struct audit_range {
    size_t origin;
    uint64_t first_seq, last_seq, count;
    int64_t acked_ms; /* of the first */
};

/* The newest ranges, newest first. */
struct audit_ranges {
    struct audit_range rows[AUDIT_RANGES];
    size_t count;
};

struct audit_sum {
    uint64_t acked;
    uint64_t missing;           /* acknowledged, but in no stream with its subject */
    int64_t oldest_missing_ms;  /* when the first of those was acknowledged; 0: none */
    uint64_t twice;             /* stored more than once */
    uint64_t twice_unexplained; /* of those: not resent after a timeout */
    struct audit_ranges ranges; /* of one account; audit_merge() leaves them out */
};

struct audit_jobs {
    uint64_t acked;    /* by the queue, to their publisher: finished + waiting + lost */
    uint64_t finished; /* by the worker */
    uint64_t waiting;  /* stored above the consumer's ack floor */
    uint64_t lost;
    uint64_t repeated; /* finished more than once, which at-least-once delivery allows */
    struct audit_ranges lost_ranges;
};

struct audit_bucket {
    uint64_t entries;                    /* keys or objects with an acknowledged put */
    uint64_t lost;                       /* of those: missing, damaged, or older than that put */
    uint64_t stale_reads, corrupt_reads; /* that the worker has seen since the lab started */
};

struct audit_apps {
    bool is_present; /* the lab has --keep-names */
    struct audit_jobs jobs;
    struct audit_bucket kv, objects;
};

/* Read the runs in dir; a missing dir has none. An unreadable run is an error, because its losses
 * would go unnoticed. Call audit_runs_free() also after an error. */
enum fs_status audit_runs_read(const char *dir, struct audit_run runs[AUDIT_RUNS], size_t *count,
                               struct err *err);
void audit_runs_free(struct audit_run *runs, size_t count);

/* Count a stored message with this Nats-Msg-Id. Ids of other runs are ignored. */
void audit_see(struct audit_run *runs, size_t count, const char *id);

void audit_add_up(const struct audit_run *runs, size_t count, struct audit_sum *out);

/* Write the member "missing_ranges" of an open object. */
void audit_put_ranges(struct json_out *out, const struct audit_ranges *ranges,
                      const struct lab_account *account);

/* Add the sum of one account to that of the lab. */
void audit_merge(struct audit_sum *total, const struct audit_sum *part);

/* Audit the lab in dir; json receives the object of docs/tasks/lab.md. With in_mirrors, search the
 * mirrors in rg2 instead of the streams that have the subjects. */
enum fs_status audit_lab(const char *dir, bool in_mirrors, struct audit_sum *sum,
                         struct audit_apps *apps, struct strbuf *json, struct err *err);

/* Print the sum as text. */
void audit_print(const struct audit_sum *sum);

#endif
