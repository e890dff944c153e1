/*
 * nats_publish.h - a message in a connection's send queue. Private to net.
 */
#ifndef FARSHORE_SRC_NET_NATS_PUBLISH_H
#define FARSHORE_SRC_NET_NATS_PUBLISH_H

#include <stdbool.h>
#include <stdint.h>

#include <nats/nats.h>

#include "farshore/net/nats_conn.h"

struct publish {
    int64_t queued_ns;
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

/* False when the message does not fit; else free it, wherever it ends. */
bool publish_fill(struct publish *out, const struct nats_outgoing *message);
void publish_free(struct publish *publish);

/* Has it waited too long to be sent, or was an earlier one of its order dropped? */
bool publish_is_stale(const struct publish *publish, uint64_t broken_order);

/* It will not be sent. Updates broken_order, which starts at 0. */
void publish_note_dropped(const struct publish *publish, uint64_t *broken_order);

natsStatus publish_send(natsConnection *handle, const struct publish *publish);

#endif
