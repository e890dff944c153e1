/*
 * fake_conn.h - NATS connections that a test plays: it sees what is published, and calls the callbacks.
 *
 * Link with WRAP nats_conn_open nats_conn_publish nats_conn_stop nats_conn_close. Connections and
 * messages are numbered from 0, in the order in which they were opened and published.
 */
#ifndef FARSHORE_TESTS_SUPPORT_NET_FAKE_CONN_H
#define FARSHORE_TESTS_SUPPORT_NET_FAKE_CONN_H

#include "farshore/net/nats_conn.h"

#define FAKE_CONNS 40
#define FAKE_MESSAGES 256

struct nats_conn {
    struct nats_conn_handler handler;
    char replies[256]; /* the subject of its first subscription */
    size_t subscription_count;
    bool gathers_writes;
};

struct fake_message {
    size_t conn;
    char subject[128], reply[256], body[256];
    uint64_t order;
};

struct fake_nats {
    struct nats_conn conns[FAKE_CONNS];
    size_t conn_count;
    struct fake_message messages[FAKE_MESSAGES];
    size_t message_count;
    enum fs_status publish_status; /* anything but ST_OK refuses every message */
};

extern struct fake_nats fake_nats;

void fake_nats_reset(void);

/* Its server is "N1", and its client id 10 + conn. */
void fake_set_state(size_t conn, enum conn_state state);
void fake_deny(size_t conn, const char *text);

/* The message left the send queue, or was dropped from it. */
void fake_set_sent(size_t message, bool is_sent);

/* An empty body is "no responders". */
void fake_reply(size_t message, const char *body);
void fake_deliver(size_t conn, size_t subscription, const char *subject, const char *body);

#endif
