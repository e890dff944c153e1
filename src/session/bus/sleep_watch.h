/*
 * sleep_watch.h - how long the machine was suspended between two looks.
 *
 * Monotonic time stands still meanwhile, so that no age and no timer shows it; what was seen before
 * is old all the same.
 */
#ifndef FARSHORE_SESSION_SLEEP_WATCH_H
#define FARSHORE_SESSION_SLEEP_WATCH_H

#include <stdbool.h>
#include <stdint.h>

struct sleep_watch {
    bool has_looked;
    int64_t before_ns;
};

/*
 * Look.
 *
 * suspended_ns  of clock_suspended_ns().
 * Returns       how much it grew since the last look; 0 at the first one, and for what is only the
 *               time between reading two clocks.
 */
int64_t sleep_watch_look(struct sleep_watch *watch, int64_t suspended_ns);

#endif
