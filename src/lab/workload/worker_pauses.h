/*
 * worker_pauses.h - when a client last worked, and the pauses between its successes.
 *
 * Only pauses that no later one equals are stored, so the list goes from the longest to the
 * shortest, and the first that ends after a given time is the longest since that time.
 */
#ifndef FARSHORE_LAB_WORKER_PAUSES_H
#define FARSHORE_LAB_WORKER_PAUSES_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/util/json_out.h"

#define WORKER_PAUSES_MAX 6       /* the oldest is dropped first */
#define WORKER_PAUSE_LEAST_MS 500 /* a shorter delay is not a pause */

/* Times are milliseconds since 1970. A zeroed struct is a client that has never worked. */
struct worker_pauses {
    int64_t last_ok_ms;
    size_t count;
    struct worker_pause {
        int64_t end_ms;    /* the first success after the pause */
        int64_t length_ms; /* since the last success before it */
    } rows[WORKER_PAUSES_MAX];
};

/* Record a success of a client that normally has one every period_ms. */
void worker_pauses_add(struct worker_pauses *pauses, int64_t now_ms, int64_t period_ms);

/* Write one element of the worker's `clients` (worker.h). */
void worker_pauses_put(struct json_out *out, const char *kind, const char *name,
                       const struct worker_pauses *pauses);

#endif
