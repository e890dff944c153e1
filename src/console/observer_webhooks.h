/*
 * observer_webhooks.h - connect an observer's session to its webhooks. Thread: the loop's.
 */
#ifndef FARSHORE_CONSOLE_OBSERVER_WEBHOOKS_H
#define FARSHORE_CONSOLE_OBSERVER_WEBHOOKS_H

#include <ev.h>

#include "farshore/core/views/view.h"
#include "farshore/session/session.h"

/* Zero-initialise. It must outlive the session, whose bus it listens to. */
struct observer_webhooks {
    struct ev_loop *loop;
    struct session *session;
    struct webhooks *webhooks; /* NULL: none is configured */
    int64_t clear_ns;
    struct tracker *tracker;
    const struct observer_check *check; /* the caller sets it after opening */
    ev_timer timer;
    struct region_view regions[CONFIG_MAX_REGIONS]; /* refilled at each tick */
};

/* Call it before session_start(). It does nothing without a configured webhook. */
enum fs_status observer_webhooks_open(struct observer_webhooks *self, struct ev_loop *loop,
                                      struct session *session, const struct config *config,
                                      struct err *err);

/* Call it before session_close(); also fine if it was never opened. */
void observer_webhooks_close(struct observer_webhooks *self);

#endif
