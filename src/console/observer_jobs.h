/*
 * observer_jobs.h - an observer's unattended work: copies.auto_mirror, copies.keep_deleted and copies.repair_interval.
 *
 * Thread: the loop's.
 */
#ifndef FARSHORE_CONSOLE_OBSERVER_JOBS_H
#define FARSHORE_CONSOLE_OBSERVER_JOBS_H

#include <pthread.h>

#include <ev.h>

#include "farshore/failover/repair_job.h"
#include "farshore/session/session.h"
#include "observer_erase.h"
#include "observer_mirror.h"
#include "observer_orphans.h"

/* Zero-initialise. */
struct observer_jobs {
    struct ev_loop *loop;
    struct session *session;
    const struct config *config;
    ev_timer timer;
    struct observer_erase *erase;
    pthread_t thread;
    const struct observer_job *running; /* its part of the members below is the thread's */
    atomic_bool is_stopping, has_ended;
    struct observer_mirror mirror;
    struct observer_orphans orphans;
    struct {
        int64_t due_mono_ns;
        size_t count; /* of those that the last job has deleted */
        struct err err;
    } snapshots;
    bool is_link_due; /* new mirrors have subjects for which the link is not verified */
    struct repair_job repair;
    int64_t repair_due_mono_ns;
    char repair_logged[2 * ERR_TEXT_BYTES]; /* the last problem, which is not logged again */
};

/* Without an operator's login, it only erases removed messages. */
void observer_jobs_open(struct observer_jobs *self, struct ev_loop *loop, struct session *session,
                        const struct config *config);

/*
 * Kills a repair or `farshore orphans` in progress, and waits for the mirrors that are being created. Call it before
 * session_close(); also fine if it was never opened.
 */
void observer_jobs_close(struct observer_jobs *self);

#endif
