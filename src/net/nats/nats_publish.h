/*
 * nats_publish.h - a message in a connection's send queue. Private to net.
 */
#ifndef FARSHORE_SRC_NET_NATS_PUBLISH_H
#define FARSHORE_SRC_NET_NATS_PUBLISH_H

#include <stdint.h>

#include <nats/nats.h>

#include "farshore/net/nats_conn.h"

#define PUBLISH_QUEUE_SHORT 32 /* messages of any kind and size */
#define PUBLISH_QUEUE_MOST 1024
#define PUBLISH_QUEUE_BYTES                                                                        \
    ((size_t)1 << 20) /* of bodies; beyond PUBLISH_QUEUE_SHORT it limits long ones */

struct publish {
    struct publish *next;
    int64_t queued_ns;
    size_t copies;
    uint64_t order; /* 0 none */
    bool has_reply;
    size_t header_count;
    char subject[NATS_SUBJECT_BYTES];
    char reply[NATS_SUBJECT_BYTES];
    char headers[NATS_HEADERS_BYTES]; /* "name\0value\0" for each */
    size_t body_bytes;
    char body[NATS_BODY_BYTES];
    char *large;    /* instead of body, owned; NULL none */
    natsMsg *whole; /* instead of all but the reply, owned; NULL none */
};

/* False if the message does not fit. Otherwise call publish_free(), whether it is sent or not. */
bool publish_fill(struct publish *out, const struct nats_outgoing *message);
void publish_free(struct publish *publish);

/* Has it waited too long to be sent, or was an earlier one of its order dropped? */
bool publish_is_stale(const struct publish *publish, uint64_t broken_order);

/* It will not be sent. Updates broken_order, which starts at 0. */
void publish_note_dropped(const struct publish *publish, uint64_t *broken_order);

/* Messages in the order of their arrival; zero is empty. It owns them, but has no lock. */
struct publish_queue {
    struct publish *first, *last;
    size_t count, body_bytes;
};

/*
 * Append a message; false when the queue is full. The parts of a transfer get only the first
 * PUBLISH_QUEUE_SHORT places: on a slow link more of them would go stale, and would keep requests out.
 */
bool publish_queue_put(struct publish_queue *queue, struct publish *publish);

/* The oldest message; NULL when the queue is empty. */
struct publish *publish_queue_take(struct publish_queue *queue);

natsStatus publish_send(natsConnection *handle, const struct publish *publish);

#endif
