/*
 * sleep_watch.c - growth of the time that the machine was suspended.
 *
 * See: base/clock.h; tests/unit/session/bus/test_sleep_watch.c
 */
#include "sleep_watch.h"

#include "farshore/base/duration.h"

#define NOISE_NS (20 * NS_PER_MS)

int64_t sleep_watch_look(struct sleep_watch *watch, int64_t suspended_ns)
{
    int64_t grown_ns = watch->has_looked ? suspended_ns - watch->before_ns : 0;
    watch->has_looked = true;
    watch->before_ns = suspended_ns;
    return grown_ns > NOISE_NS ? grown_ns : 0;
}
