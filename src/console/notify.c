/*
 * notify.c - report readiness and liveness to a service manager.
 *
 * Why:   other processes rely on the observer's data, so a watchdog must restart it if it hangs.
 * See:   docs/guide/observer.md "The observer"
 */
#include "notify.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/number.h"
#include "farshore/base/service_manager.h"

static void on_watchdog(struct ev_loop *, ev_timer *, int)
{
    service_manager_notify("WATCHDOG=1");
}

void notify_begin(struct notify *notify, struct ev_loop *loop)
{
    const char *text = getenv("WATCHDOG_USEC");
    int64_t every_us = 0;
    notify->loop = loop;
    ev_timer_init(&notify->watchdog, on_watchdog, 0., 0.);
    if (text != NULL && number_parse_i64(text, strlen(text), &every_us) && every_us > 0) {
        double half_s = (double)every_us / 2e6;
        ev_timer_set(&notify->watchdog, half_s, half_s);
        ev_timer_start(loop, &notify->watchdog);
    }
    service_manager_notify("READY=1");
}

void notify_end(struct notify *notify)
{
    if (notify->loop != NULL) {
        ev_timer_stop(notify->loop, &notify->watchdog);
        service_manager_notify("STOPPING=1");
    }
}
