/*
 * clock.h - the clocks: monotonic to measure, wall to label, and how long the machine slept.
 *
 * Thread: any.
 */
#ifndef FARSHORE_BASE_CLOCK_H
#define FARSHORE_BASE_CLOCK_H

#include <stdint.h>
#include <time.h>

/* Nanoseconds since some point in the past; never goes back, stands still during suspend. */
int64_t clock_mono_ns(void);
int64_t clock_mono_ms(void);

/* The CPU time that the calling thread has used. Pace repeated work by it: by the other clocks, a
 * process that was stopped during the work would wait for a multiple of that pause. */
int64_t clock_cpu_ns(void);

/* The monotonic time ns from now, as a deadline for timed waits and joins. */
struct timespec clock_after_ns(int64_t ns);

/* Nanoseconds that the machine was suspended since it started; exact to some microseconds. */
int64_t clock_suspended_ns(void);

/* Like clock_mono_ns(), but includes time in suspend: for deadlines shared with other hosts. */
static inline int64_t clock_boot_ns(void)
{
    return clock_mono_ns() + clock_suspended_ns();
}

/* Nanoseconds since 1970, UTC, by the NATS servers once one has replied (wall_clock.h); may jump. */
int64_t clock_wall_ns(void);

/* Block the calling thread. Returns false if a signal ended the sleep early. */
bool clock_sleep_ns(int64_t duration_ns);

#endif
