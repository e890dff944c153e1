/*
 * observer_repair.h - let an observer repair the copies at copies.repair_interval. Thread: the loop's.
 */
#ifndef FARSHORE_CONSOLE_OBSERVER_REPAIR_H
#define FARSHORE_CONSOLE_OBSERVER_REPAIR_H

#include <pthread.h>

#include <ev.h>

#include "failover/run/repair_job.h"
#include "session/session.h"

/* Zero-initialise. */
struct observer_repair {
    struct ev_loop *loop;
    struct session *session;
    const struct config *config;
    ev_timer timer;
    int64_t due_mono_ns;
    pthread_t thread;
    bool is_running;
    atomic_bool is_stopping, has_ended;
    struct repair_job job;           /* the thread's, while it runs */
    char logged[2 * ERR_TEXT_BYTES]; /* the last problem, which is not logged again */
};

/* It does nothing without the opt-in. */
void observer_repair_open(struct observer_repair *self, struct ev_loop *loop,
                          struct session *session, const struct config *config);

/* Kills a repair in progress. Call it before session_close(); also fine if it was never opened. */
void observer_repair_close(struct observer_repair *self);

#endif
