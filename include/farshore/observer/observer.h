/*
 * observer.h - what `farshore observe` does beyond watching: its jobs, and /metrics.
 *
 * The caller owns the loop and the session. Thread: the loop's.
 */
#ifndef FARSHORE_OBSERVER_OBSERVER_H
#define FARSHORE_OBSERVER_OBSERVER_H

#include "farshore/net/listen_address.h"
#include "farshore/session/session.h"

struct observer;

struct observer_options {
    struct ev_loop *loop;
    const struct config *config;         /* must outlive the observer */
    const struct listen_address *listen; /* for /metrics and /healthz; NULL: nowhere */
    int64_t check_interval_ns;           /* between two readiness checks; 0: it runs none */
};

/*
 * Take the port. Call it before session_open(), so that a port in use leaves no recording.
 *
 * Returns ST_NO_MEMORY, or what http_server_open() does. On failure there is nothing to free.
 */
enum fs_status observer_open(const struct observer_options *options, struct observer **out,
                             struct err *err);

/* Open the jobs. Call it before session_start(), and observer_stop_jobs() also after a failure. */
enum fs_status observer_start_jobs(struct observer *self, struct session *session, struct err *err);

/* Where /metrics is served, with the port that was chosen; NULL nowhere. Accepts NULL. */
const struct listen_address *observer_address(const struct observer *self);

/*
 * End the jobs, after the loop has ended and before session_close(). It kills a repair or `farshore orphans`
 * in progress, and waits for the mirrors that are being created. The jobs may still log. Accepts NULL.
 */
void observer_stop_jobs(struct observer *self);

/* Call it after session_close(), because a job may listen to the session's bus. Accepts NULL. */
void observer_close(struct observer *self);

#endif
