/*
 * kube_watchdog.h - what a run must still do in Kubernetes after it has ended.
 *
 * It gives autoscalers their own limits back once the users have arrived. And when a cluster returns
 * that the run could not reach, it pauses the controllers there that would undo the run.
 *
 * Thread  the caller's, which blocks.
 * Source  docs/tasks/kubernetes.md "The Kubernetes watchdog"
 */
#ifndef FARSHORE_FAILOVER_KUBE_WATCHDOG_H
#define FARSHORE_FAILOVER_KUBE_WATCHDOG_H

#include "farshore/actions/journal_state.h"
#include "farshore/config/config_types.h"

/* `farshore keep` runs it for the id of a run with this ending. */
#define KUBE_WATCHDOG_SUFFIX ".kubernetes"
/* The only step of its journal. */
#define KUBE_WATCHDOG_STEP "watchdog"

bool kube_watchdog_is_needed(const struct config *config, const struct journal_state *run);

struct kube_watchdog_options {
    const struct config *config;
    struct journal *journal; /* its own, which gets each request before it is sent */
    /* The run as it is now, valid until the next call: it may be resumed or aborted meanwhile. */
    const struct journal_state *(*read_run)(void *context);
    bool (*is_over)(void *context);
    void (*report)(void *context, const char *line);
    void *context;
};

/* Returns true when nothing is left to do, and false once is_over() is true. */
bool kube_watchdog_work(const struct kube_watchdog_options *options);

#endif
