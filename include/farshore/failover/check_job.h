/*
 * check_job.h - a readiness check beside a running session. Thread: the loop's, which it never blocks.
 */
#ifndef FARSHORE_FAILOVER_CHECK_JOB_H
#define FARSHORE_FAILOVER_CHECK_JOB_H

#include "farshore/failover/check_survey.h"
#include "farshore/net/worker.h"

struct check_job_options {
    const struct config *config;
    const struct model *model;
    struct loop_queue *loop_queue;
    bool
        is_scheduled; /* an observer's: it tests the operator's logins that it has. Else none is opened. */
    /* Takes over the report, which has no checks if the job failed. error is "" if there was none. */
    void (*done)(void *context, struct ready_report *report, const char *error);
    void *context;
};

/* Zero-initialise. All but is_running is private. */
struct check_job {
    bool is_running;
    struct check_job_options options;
    struct check_inputs inputs;
    const struct model *copy;
    struct ready_report report;
    struct err err;
    atomic_bool is_stopping;
    int cancel_fd;
    struct worker *worker;
};

/* The job must not be running. If it cannot start, done() is called at once. */
void check_job_start(struct check_job *job, const struct check_job_options *options);

/* After the loop has ended: cancel a running job and wait for it, without calling done(). */
void check_job_stop(struct check_job *job);

#endif
