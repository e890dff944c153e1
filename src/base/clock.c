/*
 * clock.c - the clocks of the operating system in nanoseconds.
 *
 * Why:   every age is measured on the monotonic clock, every label is wall time.
 * How:   clock_gettime(2), which the vDSO answers without a system call.
 * Rules: core never calls this; time reaches it in events.
 * See:   include/farshore/core/events/event.h
 */
#include "farshore/base/clock.h"

#include <time.h>

#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "farshore/base/wall_clock.h"

static int64_t read_clock(clockid_t clock)
{
    struct timespec now = {0};
    (void)clock_gettime(clock, &now);
    return (int64_t)now.tv_sec * NS_PER_S + (int64_t)now.tv_nsec;
}

int64_t clock_mono_ns(void)
{
    return read_clock(CLOCK_MONOTONIC);
}

int64_t clock_mono_ms(void)
{
    return clock_mono_ns() / NS_PER_MS;
}

int64_t clock_cpu_ns(void)
{
    return read_clock(CLOCK_THREAD_CPUTIME_ID);
}

struct timespec clock_after_ns(int64_t ns)
{
    int64_t until_ns = clock_mono_ns() + ns;
    return (struct timespec){.tv_sec = until_ns / NS_PER_S, .tv_nsec = until_ns % NS_PER_S};
}

/* Preemption between the two reads inflates the difference, so take the smallest of three. */
int64_t clock_suspended_ns(void)
{
    int64_t least_ns = INT64_MAX;
    for (int i = 0; i < 3; i++) {
        int64_t mono_ns = read_clock(CLOCK_MONOTONIC);
        int64_t suspended_ns = system_boot_clock_ns() - mono_ns;
        least_ns = suspended_ns < least_ns ? suspended_ns : least_ns;
    }
    return least_ns;
}

int64_t wall_clock_local_ns(void)
{
    return read_clock(CLOCK_REALTIME);
}

bool clock_sleep_ns(int64_t duration_ns)
{
    const struct timespec pause = {(time_t)(duration_ns / NS_PER_S),
                                   (long)(duration_ns % NS_PER_S)};
    return nanosleep(&pause, NULL) == 0;
}
