/*
 * sleep_watch.h - measure how long the machine was suspended between two checks.
 *
 * Monotonic time stops during a suspend, so ages and timers do not show that earlier data is stale.
 */
#ifndef FARSHORE_SESSION_SLEEP_WATCH_H
#define FARSHORE_SESSION_SLEEP_WATCH_H

#include <stdint.h>

struct sleep_watch {
    bool has_looked;
    int64_t before_ns;
};

/* Returns how much suspended_ns, a value of clock_suspended_ns(), has grown since the last call.
 * Returns 0 on the first call, and for the jitter of reading two clocks. */
int64_t sleep_watch_look(struct sleep_watch *watch, int64_t suspended_ns);

#endif
