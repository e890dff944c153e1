/*
 * nats_conn.h - one NATS connection that retries forever and never blocks its user.
 *
 * A thread of its own connects, subscribes, publishes what is queued and closes; once connected,
 * nats.c reconnects by itself. nats.c holds a connection's lock while it dials, so the loop must
 * never call the library except through this header.
 *
 * A refused login (user, password, creds, nkey, TLS, an unreadable file) is retried after 10 s, 20
 * s, 40 s and then every 60 s, each time with the current contents of its source.
 *
 * Callbacks: run on other threads; copy what is needed and use loop_queue.h. None runs after
 *            nats_conn_close() returns, whatever its result, and none may call it.
 * Secrets:   no reason or URL ever holds a login.
 * Limits:    tls_first (a handshake before INFO) needs nats.c 3.9; else the reason says so.
 */
#ifndef FARSHORE_NET_NATS_CONN_H
#define FARSHORE_NET_NATS_CONN_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/formats/names.h"
#include "farshore/net/nats_login.h"

#define NATS_CONNECT_MS 4000    /* for one server: enough for TLS over a 500 ms WAN */
#define NATS_SUBJECT_BYTES 1024 /* longest subject that nats_conn_publish() takes, with its NUL */
#define NATS_BODY_BYTES 512     /* a longer body is allocated separately */
#define NATS_BODY_MOST_BYTES ((size_t)1 << 20) /* with its NUL; a server may allow less */
#define NATS_HEADERS_BYTES 128        /* names and values of a message's headers, with their NULs */
#define NATS_STATUS_NO_RESPONDERS 503 /* the request's subject has no subscriber */

struct nats_conn;

struct nats_subscription {
    const char *subject; /* a queue group may follow it after a space */
    int max_msgs;        /* waiting in the library for our callback */
    int max_bytes;
};

struct nats_message {
    const char *subject;
    const char *reply; /* NULL if none */
    const char *data;
    size_t length;
    int64_t mono_ns;     /* when it was handed to us */
    int status;          /* of a server's status message; else 0 */
    uint64_t stored_seq; /* the stream sequence of a direct get's reply; else 0 */
    void *whole;         /* the library's, for nats_message_headers(); NULL: it has none */
};

struct nats_header {
    const char *name, *value;
};

/* A message to publish. */
struct nats_outgoing {
    const char *subject;
    const char *reply; /* NULL none */
    const char *body;  /* NULL is empty */
    size_t body_bytes; /* 0: up to its NUL */
    const struct nats_header *headers;
    size_t header_count;
    /* To copy a stored message of any size: its headers as from nats_message_headers(), in addition
     * to those above. NULL for an ordinary message. */
    const char *packed;
    size_t packed_bytes;
    size_t copies;  /* if not 0: send it so many times, without a reply subject and headers */
    uint64_t order; /* if not 0: after one is dropped, no later message of this order is sent */
};

struct nats_conn_report {
    enum conn_state state;
    const char *url;       /* of the server, when connected; without user information */
    const char *server_id; /* when connected */
    uint64_t client_id;    /* of this connection on that server, as CONNZ lists it; 0 unknown */
    const char *reason;    /* why it is not connected; NULL when it is */
    bool is_refused;       /* the login was rejected, by the server or by us */
    int64_t max_payload;   /* of the server, in bytes, when connected */
};

enum nats_fault {
    NATS_FAULT_SLOW,       /* a subscription's queue was full; count is the messages lost */
    NATS_FAULT_PERMISSION, /* a subject is denied; the server reports each once */
    NATS_FAULT_OTHER,
};

struct nats_conn_handler {
    void *context;
    void (*on_state)(void *context, const struct nats_conn_report *report);
    /* subscription: index in the options. The message is valid during the call. */
    void (*on_message)(void *context, size_t subscription, const struct nats_message *message);
    void (*on_trouble)(void *context, enum nats_fault kind, const char *text, int64_t count);
    /* The message with this reply subject was sent, or was dropped from the queue. May be NULL. */
    void (*on_sent)(void *context, const char *reply);
    void (*on_unsent)(void *context, const char *reply);
};

struct nats_conn_options {
    const char *name; /* shown by the server's CONNZ */
    const char *const *urls;
    size_t url_count;
    struct nats_login login; /* for the first attempt */
    /* used after a refused login; fetch NULL: `login` never changes */
    struct nats_login_source source;
    const struct nats_subscription *subscriptions;
    size_t subscription_count;
    struct nats_conn_handler handler;
    bool is_eager; /* try again after 0.1 s instead of about a second */
    /* Hold messages for up to 1 ms, and write them to the socket together. That takes one more thread. */
    bool gathers_writes;
};

/*
 * Start connecting; returns at once.
 *
 * options  copied, texts too.
 * Returns  ST_OK; ST_INVALID without URL; ST_NO_MEMORY; ST_IO.
 * Thread   any one thread; close from the same.
 */
enum fs_status nats_conn_open(struct nats_conn **out, const struct nats_conn_options *options,
                              struct err *err);

/*
 * Queue a message, which is copied.
 * Returns  ST_OK; ST_REFUSED when not connected now; ST_FULL when the queue is; ST_INVALID when
 *          too long; ST_NO_MEMORY. A message that waited over 1 s is dropped: nothing old is ever sent.
 */
enum fs_status nats_conn_publish(struct nats_conn *conn, const struct nats_outgoing *message);

/*
 * Write a message's headers as "name\0value\0" each, with the values trimmed. Call it during
 * on_message(). Returns their size, or SIZE_MAX if they are damaged or without memory. If the size
 * exceeds room_bytes, the contents of `room` are unusable.
 */
size_t nats_message_headers(const struct nats_message *message, char *room, size_t room_bytes);

/* End the subscription with this index for good. Does not wait. */
void nats_conn_unsubscribe(struct nats_conn *conn, size_t subscription);

/* Begin to close without waiting, so that several connections close in parallel. */
void nats_conn_stop(struct nats_conn *conn);

/*
 * Stop, and wait at most wait_ms, plus for any running callback. Accepts NULL.
 * Returns ST_OK, or ST_TIMEOUT if the thread is in a blocking connect: it is abandoned and frees
 * itself. Its login source counts as a callback, so cancel a slow fetch first.
 */
enum fs_status nats_conn_close(struct nats_conn *conn, int wait_ms);

#endif
