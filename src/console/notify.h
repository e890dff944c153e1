/*
 * notify.h - tells a service manager that we run, and that we still do (sd_notify's protocol).
 *
 * Does nothing where $NOTIFY_SOCKET is not set. Thread: the loop's.
 */
#ifndef FARSHORE_CONSOLE_NOTIFY_H
#define FARSHORE_CONSOLE_NOTIFY_H

#include <ev.h>

struct notify {
    struct ev_loop *loop;
    ev_timer watchdog;
};

/* "READY=1"; then, as often as $WATCHDOG_USEC wants, that the loop is alive. */
void notify_begin(struct notify *notify, struct ev_loop *loop);

/* "STOPPING=1". Fine also when it never began. */
void notify_end(struct notify *notify);

#endif
