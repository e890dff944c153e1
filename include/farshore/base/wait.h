/*
 * wait.h - the one way to retry, to poll and to read back, for code that may block.
 *
 * A wait is a deadline with pauses. Its times are a row of wait_times.h:
 *
 *     struct wait wait = wait_begin(WAIT_RECONFIGURING);
 *     do {
 *         status = send(...);
 *     } while (is_busy(reply) && wait_retry(&wait));
 *
 * A wait only keeps the time. The caller decides what may be sent again: a change whose outcome is
 * unknown is read back, never repeated.
 *
 * Thread  any but the event loop's. One thread uses a wait at a time.
 */
#ifndef FARSHORE_BASE_WAIT_H
#define FARSHORE_BASE_WAIT_H

#include <stdatomic.h>
#include <stdint.h>

#include "farshore/base/wait_times.h"

/* The caller may change `time` and is_stopping during the wait, and reads the rest. */
struct wait {
    struct wait_time time;
    const atomic_bool *is_stopping; /* the wait is over once this is true; may be NULL */
    int64_t begun_ns;               /* monotonic; the limit counts from here */
    unsigned pauses;                /* so far */
    bool has_tried;                 /* wait_next() has been called */
};

struct wait wait_begin(struct wait_time time);

/* With this limit in place of the row's. 0 or less allows one attempt. */
struct wait wait_begin_for(struct wait_time time, int64_t limit_ns);

/* is_stopping may be NULL. It is checked between pauses, and does not shorten one. */
struct wait wait_begin_stoppable(struct wait_time time, const atomic_bool *is_stopping);

/* Count the limit from now, as after progress. */
void wait_restart(struct wait *wait);

/* Since the beginning or the last restart. */
int64_t wait_elapsed_ns(const struct wait *wait);

/* True at the limit, after the last of a row's attempts, or on a stop request. */
bool wait_is_over(const struct wait *wait);

/* After a failed attempt: false if the wait is over, else pause and return true. The last attempt may
 * thus begin one pause after the limit. */
bool wait_retry(struct wait *wait);

/* The head of a loop over attempts: true at once for the first one, then as wait_retry(). */
bool wait_next(struct wait *wait);

/* Pause in any case, and then return false if the wait is over. For loops that begin no attempt after
 * the limit. */
bool wait_pause(struct wait *wait);

/* Take the next pause with this length instead of time.pause_ns, which grows as usual. */
void wait_pause_for(struct wait *wait, int64_t pause_ns);

/* Sleep for a DELAY_ of wait_times.h, or for a computed time; not at all for 0 or less. Every pause
 * passes through here. A signal that the thread handles shortens the sleep, and ends no wait. */
void wait_sleep(int64_t duration_ns);

#endif
