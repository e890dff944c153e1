/*
 * worker_consume.h - pull from one durable consumer, and acknowledge.
 */
#ifndef FARSHORE_LAB_WORKER_CONSUME_H
#define FARSHORE_LAB_WORKER_CONSUME_H

#include <stdint.h>

#include "lab/env/accounts.h"
#include "worker_link.h"
#include "worker_pauses.h"

#define WORKER_NAME_BYTES 64

struct worker_consumed {
    char stream[WORKER_NAME_BYTES]; /* "" until found */
    uint64_t consumed;
    uint64_t duplicates;
    uint64_t highest_seq; /* of the current stream */
    struct worker_pauses pauses;
};

struct worker_consumer_options {
    const struct lab_durable *durable;
    bool binds_by_name; /* else it looks its stream up by subject */
    int period_ms;      /* the usual time between two messages */
    int finished_fd;    /* gets each message's id and a newline before the ack; -1: none */
};

struct worker_consumer;

/* Start a thread that consumes until stopped. The link outlives it. NULL when out of resources. */
struct worker_consumer *worker_consumer_open(struct worker_link *link,
                                             const struct worker_consumer_options *options);

void worker_consumer_read(struct worker_consumer *consumer, struct worker_consumed *out);

/* Request a stop; the thread notices when its current wait ends or the connection closes. */
void worker_consumer_stop(struct worker_consumer *consumer);

/* Join the thread until limit_mono_ms, and free it. False if it does not exit: it is leaked. */
bool worker_consumer_close(struct worker_consumer *consumer, int64_t limit_mono_ms);

/* The stream sequence in `$JS.ACK…`, the reply subject of a delivery. Exposed for tests. */
bool worker_delivery_parse(const char *reply, uint64_t *stream_seq);

/* The first stream of a STREAM.NAMES reply, cleaned into WORKER_NAME_BYTES; false when none. */
bool worker_names_parse(const char *json, size_t count, char *stream);

#endif
