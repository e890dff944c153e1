/*
 * nats_conn.h - one NATS connection that is always wanted and never blocks its user.
 *
 * Another thread makes the connection (retried for ever), subscribes, publishes what is queued
 * and closes; once connected nats.c reconnects by itself. nats.c holds a connection's lock while it
 * dials, so no call of the library may be made on the loop: this header is the only way.
 *
 * A login that is refused (user, password, creds, nkey, TLS, a file that cannot be read) is tried
 * again after 10 s, 20 s, 40 s and then every 60 s, each time with what its source holds then.
 *
 * Callbacks  run on foreign threads; the user copies what it needs and bridges it (bridge.h). None
 *            runs any more when nats_conn_close() returns, whatever it returns; none may call it.
 * Secrets    neither reason nor URL ever holds a login.
 * Limits     tls_first (a handshake before INFO) needs nats.c 3.9; else the reason says so.
 */
#ifndef FARSHORE_NET_NATS_CONN_H
#define FARSHORE_NET_NATS_CONN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/names.h"
#include "farshore/net/nats_login.h"

#define NATS_CONNECT_MS 4000    /* one server's time to take us: a WAN of 500 ms, with TLS */
#define NATS_SUBJECT_BYTES 1024 /* longest subject that nats_conn_publish() takes, with its NUL */
#define NATS_BODY_BYTES 512     /* a longer body costs memory of its own */
#define NATS_BODY_MOST_BYTES ((size_t)1 << 20) /* with its NUL; a server may allow less */
#define NATS_HEADERS_BYTES 128        /* names and values of a message's headers, with their NULs */
#define NATS_STATUS_NO_RESPONDERS 503 /* nobody listens to the subject of the request */

struct nats_conn;

struct nats_subscription {
    const char *subject;
    int max_msgs; /* waiting in the library for our callback */
    int max_bytes;
};

struct nats_message {
    const char *subject;
    const char *reply; /* where an answer is wanted; NULL nowhere */
    const char *data;
    size_t length;
    int64_t mono_ns;     /* when it was handed to us */
    int status;          /* of a message that the server itself wrote; 0: no such */
    uint64_t stored_seq; /* of one that a stream gave directly: its sequence there; else 0 */
    void *whole;         /* the library's, for nats_message_headers(); NULL: it has none */
};

struct nats_header {
    const char *name, *value;
};

/* A message that leaves. */
struct nats_outgoing {
    const char *subject;
    const char *reply; /* NULL none */
    const char *body;  /* NULL is empty */
    size_t body_bytes; /* 0: up to its NUL */
    const struct nats_header *headers;
    size_t header_count;
    /* A message as a stream has it, however long its parts are: headers as nats_message_headers()
     * gives them, beside those above. NULL: an ordinary one. */
    const char *packed;
    size_t packed_bytes;
    uint64_t
        order; /* not 0: once a message of the same order was dropped, none behind it is sent */
};

struct nats_conn_report {
    enum conn_state state;
    const char *url;       /* of the server, when connected; without user information */
    const char *server_id; /* when connected */
    uint64_t client_id;    /* of this connection on that server, as CONNZ lists it; 0 unknown */
    const char *reason;    /* why it is not connected; NULL when it is */
    bool is_refused;       /* by the server or by us: the login, not the way there */
    int64_t max_payload;   /* of the server, in bytes, when connected */
};

enum nats_fault {
    NATS_FAULT_SLOW,       /* a subscription's queue was full: count messages lost since */
    NATS_FAULT_PERMISSION, /* the server refuses a subject; said once a subject by the server */
    NATS_FAULT_OTHER,
};

struct nats_conn_handler {
    void *context;
    void (*on_state)(void *context, const struct nats_conn_report *report);
    /* subscription: index in the options. The message is valid during the call. */
    void (*on_message)(void *context, size_t subscription, const struct nats_message *message);
    void (*on_trouble)(void *context, enum nats_fault kind, const char *text, int64_t count);
    /* The message with this reply subject left, or was taken and never will. NULL: who cares. */
    void (*on_sent)(void *context, const char *reply);
    void (*on_unsent)(void *context, const char *reply);
};

struct nats_conn_options {
    const char *name; /* shown by the server's CONNZ */
    const char *const *urls;
    size_t url_count;
    struct nats_login login;         /* for the first attempt */
    struct nats_login_source source; /* after a refused login; fetch NULL: `login` for ever */
    const struct nats_subscription *subscriptions;
    size_t subscription_count;
    struct nats_conn_handler handler;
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
 * A message's headers, "name\0value\0" each; blanks around a value are not part of it.
 *
 * Returns  how many bytes they take: more than room_bytes when room does not hold them all, and then
 *          what is in it is of no use; SIZE_MAX when they are damaged, or without memory.
 * Thread   during on_message().
 */
size_t nats_message_headers(const struct nats_message *message, char *room, size_t room_bytes);

/* Ask for the end without waiting, so that several connections close at the same time. */
void nats_conn_stop(struct nats_conn *conn);

/*
 * Stop and wait at most wait_ms for the end. A thread that is inside a blocking connect then is
 * left behind: it ends and frees itself. A running callback is waited for. NULL is fine.
 * Returns  ST_OK; ST_TIMEOUT when it was left behind: its login source is still in use.
 */
enum fs_status nats_conn_close(struct nats_conn *conn, int wait_ms);

#endif
