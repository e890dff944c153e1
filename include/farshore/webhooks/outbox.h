/*
 * outbox.h - one webhook's bounded queue, in order, with its retry schedule and its counters.
 *
 * It does no I/O and reads no clock. Thread: one at a time. It starts zeroed.
 */
#ifndef FARSHORE_WEBHOOKS_OUTBOX_H
#define FARSHORE_WEBHOOKS_OUTBOX_H

#include <stddef.h>

#include "farshore/webhooks/post.h"

#define OUTBOX_CAPACITY 128
#define OUTBOX_FIRST_BACKOFF_NS INT64_C(1000000000)
#define OUTBOX_LONGEST_BACKOFF_NS (60 * INT64_C(1000000000))
#define OUTBOX_FAILING_NS (60 * INT64_C(1000000000))
#define OUTBOX_EXPIRY_NS (3600 * INT64_C(1000000000))

struct outbox_status {
    uint64_t delivered, rejected; /* notices */
    uint64_t dropped;             /* notices: the queue was full, or they expired */
    uint64_t failures;            /* attempts that did not deliver, rejected ones included */
    size_t queued;
    int64_t
        failing_mono_ns; /* of the first attempt since the last delivery, unless `last` is one */
    bool has_result;     /* an attempt has ended */
    struct post_result last; /* of the last attempt */
};

struct outbox_entry {
    struct notice notice;
    int64_t queued_mono_ns;
};

struct outbox {
    struct outbox_entry entries[OUTBOX_CAPACITY]; /* the first one is being delivered */
    struct outbox_status status;
    int64_t due_mono_ns; /* of the next attempt */
    int64_t backoff_ns;
    bool has_warning_keys; /* critical notices and the others are separate incidents */
};

/*
 * A full queue drops its oldest notice that a later one about the same incident has outdated. Without
 * one, it drops the oldest of the resolved or else the least severe, and a problem's before any other kind's.
 * The first notice stays, because it may be in flight.
 */
void outbox_add(struct outbox *outbox, const struct notice *notice, int64_t mono_ns);

/*
 * Record an attempt with the first notice. After a failure it stays, unless it has expired and is outdated.
 *
 * random  any number; it shortens the backoff by up to a quarter.
 */
void outbox_record(struct outbox *outbox, const struct post_result *result, int64_t mono_ns,
                   uint64_t random);

/* Has every attempt for OUTBOX_FAILING_NS failed or been rejected? */
bool outbox_keeps_failing(const struct outbox_status *status, int64_t mono_ns);

#endif
