/*
 * queue_hold.h - the consumer that keeps a mirrored work queue's jobs while no worker's consumer does.
 *
 * A queue removes a job at an acknowledgement after which no consumer needs it. Without a consumer for
 * the workers, that is the mirror's. The *hold* is a consumer that is never read. *Parked* beyond the
 * queue's end, it needs no job. *Armed* at sequence 1, it needs them all.
 *
 * The observer arms it while a worker's consumer is missing. Its parked position also records when that
 * ended, and whether a job was taken first (health/job_audit.h), so that every process can read it.
 *
 * Source  docs/variants/special-streams.md "A release that recreates a consumer"
 */
#ifndef FARSHORE_CORE_QUEUE_HOLD_H
#define FARSHORE_CORE_QUEUE_HOLD_H

#include "farshore/core/util/json_decode.h"

#define QUEUE_HOLD "FARSHORE_HOLD"
#define QUEUE_HOLD_ARMED_SEQ 1

/* Is the consumer with this name a hold or a window (queue_window.h)? */
bool queue_is_own_consumer(const char *name);

/* Append the body that creates the hold. It is armed until a reset parks it. */
void queue_put_hold_request(const char *queue, struct strbuf *out);

struct hold_position {
    bool is_armed;
    bool may_have_missed; /* a job was taken, or that cannot be ruled out */
    bool is_unaudited;    /* the audit of the last release has not ended */
    int64_t parked_ns;    /* UTC, in whole milliseconds; 0 if it was never armed */
};

/* The sequence of the CONSUMER.RESET that gives the hold this position. */
uint64_t queue_hold_seq(struct hold_position position);
struct hold_position queue_hold_position(uint64_t ack_floor);

#endif
