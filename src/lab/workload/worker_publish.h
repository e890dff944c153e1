/*
 * worker_publish.h - publish at a rate, send again what is not acknowledged, count every ack once.
 */
#ifndef FARSHORE_LAB_WORKER_PUBLISH_H
#define FARSHORE_LAB_WORKER_PUBLISH_H

#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "lab/env/accounts.h"
#include "worker_ledger.h"
#include "worker_link.h"
#include "worker_pauses.h"

#define WORKER_STREAMS_MAX 16 /* streams that acks are counted for by name; the rest is "other" */

struct worker_stream_acks {
    char stream[WORKER_STREAM_BYTES];
    uint64_t acks;
    uint64_t last_seq; /* the highest sequence that was acknowledged */
};

/* Counts since this process started; worker.h explains each. */
struct worker_published {
    uint64_t published;
    uint64_t acked;
    uint64_t in_flight;
    uint64_t unknown;
    uint64_t errors;
    uint64_t timeouts;
    uint64_t lost_acks;
    size_t streams;
    struct worker_stream_acks acks[WORKER_STREAMS_MAX];
    struct worker_taker takers[LAB_ORIGINS_MAX];
    struct worker_pauses pauses[LAB_ORIGINS_MAX];
};

struct worker_publisher;

/*
 * rate_per_s is over all of the account's origins; ledger_dir is the folder for worker_ledger.h. NULL when out of
 * memory. The link outlives the publisher.
 */
struct worker_publisher *worker_publisher_open(struct worker_link *link,
                                               const struct lab_account *account, int rate_per_s,
                                               const char *ledger_dir);

/* Change the rate, which must be above 0. Only the thread that ticks may call this. */
void worker_publisher_set_rate(struct worker_publisher *publisher, int rate_per_s);

/* Send what is due at now_mono_ms; never waits longer than a write to a socket may. */
void worker_publisher_tick(struct worker_publisher *publisher, int64_t now_mono_ms);

void worker_publisher_read(struct worker_publisher *publisher, struct worker_published *out);

/* Before the link closes: ends the subscription. NULL is fine. */
void worker_publisher_close(struct worker_publisher *publisher);

struct worker_ack {
    char stream[WORKER_STREAM_BYTES]; /* cleaned; "" when the reply is an error or no ack */
    uint64_t seq;                     /* 0 if absent */
    bool is_duplicate;
};

/* Parse a publish ack; false if the reply is not one. Exposed for tests. */
bool worker_ack_parse(const char *json, size_t count, struct worker_ack *out);

#endif
