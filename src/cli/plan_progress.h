/*
 * plan_progress.h - say on standard error what a slow `farshore plan` is doing.
 */
#ifndef FARSHORE_CLI_PLAN_PROGRESS_H
#define FARSHORE_CLI_PLAN_PROGRESS_H

#include <pthread.h>

#include "farshore/actions/tail.h"

enum plan_phase {
    PHASE_OBSERVING,
    PHASE_WAITING, /* plan_wait.h prints its own reasons */
    PHASE_QUERYING,
    PHASE_COUNTING,
};

struct plan_progress {
    _Atomic enum plan_phase phase;
    _Atomic int64_t said_ns; /* monotonic: when a query last reported its own progress */
    struct tail_progress tails;
    int stop_fd;
    bool has_thread;
    pthread_t thread;
};

/* Start in PHASE_OBSERVING. Without a thread, nothing is printed. */
void plan_progress_start(struct plan_progress *progress);
/* A plan_listener's on_wait, whose context is the progress. */
void plan_progress_say(void *context, const char *text);
/* Call before the plan or an error is printed. Further calls do nothing. */
void plan_progress_stop(struct plan_progress *progress);

#endif
