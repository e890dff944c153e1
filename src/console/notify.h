/*
 * notify.h - report readiness and liveness to a service manager (the sd_notify protocol).
 *
 * Does nothing if $NOTIFY_SOCKET is not set. Call it on the event loop's thread.
 */
#ifndef FARSHORE_CONSOLE_NOTIFY_H
#define FARSHORE_CONSOLE_NOTIFY_H

#include <ev.h>

struct notify {
    struct ev_loop *loop;
    ev_timer watchdog;
};

/* Send "READY=1", and then "WATCHDOG=1" twice in each $WATCHDOG_USEC interval. */
void notify_begin(struct notify *notify, struct ev_loop *loop);

/* Send "STOPPING=1". Does nothing if notify_begin() was not called. */
void notify_end(struct notify *notify);

#endif
