/*
 * audit.h - `lab audit`: does each acknowledged message stand where it belongs, once?
 */
#ifndef FARSHORE_LAB_AUDIT_H
#define FARSHORE_LAB_AUDIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

#define AUDIT_RUNS 32

/* One life of the worker: each of its messages, as worker_ledger.h kept it, and how often it was seen. */
struct audit_run {
    char name[64]; /* before the '-' and the number of its Nats-Msg-Ids */
    int64_t began_ms;
    size_t count;
    uint32_t *entries;
    uint8_t *seen; /* stops at 255 */
};

struct audit_sum {
    uint64_t acked;
    uint64_t missing;          /* acknowledged, and in no stream that takes its subject */
    int64_t oldest_missing_ms; /* when the first of them was acknowledged; 0: none is missing */
    uint64_t twice;            /* there more than once */
    uint64_t
        twice_unexplained; /* of those: no send went without an answer, so nobody sent it again */
};

struct audit_jobs {
    uint64_t acked;    /* by the queue, to their publisher: finished + waiting + lost */
    uint64_t finished; /* by the worker */
    uint64_t waiting;  /* stored above the consumer's ack floor */
    uint64_t lost;
    uint64_t repeated; /* finished more than once, which at-least-once delivery allows */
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

/*
 * The runs whose files lie in dir; none where there is no dir. Give them to audit_runs_free(), also
 * behind an error: one that cannot be read is one, for its messages would not be missed.
 */
enum fs_status audit_runs_read(const char *dir, struct audit_run runs[AUDIT_RUNS], size_t *count,
                               struct err *err);
void audit_runs_free(struct audit_run *runs, size_t count);

/* A message with this Nats-Msg-Id was found. What is not of these runs is passed over. */
void audit_see(struct audit_run *runs, size_t count, const char *id);

void audit_add_up(const struct audit_run *runs, size_t count, struct audit_sum *out);

/* Add the sum of one account to that of the lab. */
void audit_merge(struct audit_sum *total, const struct audit_sum *part);

/*
 * Ask the lab in dir; json receives docs/LAB.md's object. With in_mirrors, the messages are looked for
 * in the mirrors in rg2 instead of the streams that have their subjects.
 */
enum fs_status audit_lab(const char *dir, bool in_mirrors, struct audit_sum *sum,
                         struct audit_apps *apps, struct strbuf *json, struct err *err);

/* What people read of it. */
void audit_print(const struct audit_sum *sum);

#endif
