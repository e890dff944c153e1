/*
 * nats_conn_impl.h - what a connection holds. Private to net.
 */
#ifndef FARSHORE_SRC_NET_NATS_CONN_IMPL_H
#define FARSHORE_SRC_NET_NATS_CONN_IMPL_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include <nats/nats.h>

#include "farshore/net/nats_conn.h"

#define QUEUE_LENGTH 32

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

struct conn_subscription {
    struct nats_conn *conn;
    size_t index;
    char *subject;
    int max_msgs;
    int max_bytes;
    natsSubscription *handle;
    int64_t drops_told; /* of the present handle; under the mutex */
};

/*
 * For nats.c's callbacks: which handles of a connection. One that hangs is left behind together
 * with this, and what it calls later is not taken for news of the next one.
 */
struct conn_attempt {
    struct nats_conn *conn;
    unsigned number;
    size_t open_subscriptions; /* whose last callback has not run yet; under the mutex */
};

struct nats_conn {
    char *name;
    char **urls;
    size_t url_count;
    struct nats_login login;         /* owner thread, once it runs */
    int keys_fd;                     /* owner thread: the creds that nats.c reads; -1 none */
    struct nats_login_source source; /* of the next one */
    unsigned refusals;               /* owner thread: logins refused in a row */
    bool is_login_old;               /* owner thread: fetch it before the next attempt */
    struct conn_subscription *subscriptions;
    size_t subscription_count;
    struct nats_conn_handler handler;

    pthread_t thread;
    natsConnection *handle;       /* owner thread */
    uint64_t broken_order;        /* owner thread: of the last dropped message that had one */
    struct conn_attempt *attempt; /* owner thread; NULL before the first */
    atomic_uint attempt_number;   /* of the present one */
    atomic_bool is_stopping;
    atomic_bool is_up;

    pthread_mutex_t report_mutex; /* guards the next two and orders reports */
    unsigned losses;              /* of the present handle */
    bool was_up;

    pthread_mutex_t mutex; /* guards the rest */
    pthread_cond_t wake;   /* the owner: something queued, closed, stopping */
    pthread_cond_t done;
    struct publish queue[QUEUE_LENGTH];
    unsigned queue_first;
    unsigned queue_count;
    bool is_closed; /* nats.c gave the connection up, or we closed it */
    unsigned calls; /* of the handler that run now */
    bool is_done;
    bool is_orphan;
    bool has_left; /* a handle was left behind, so that this must never be freed */
};

/* nats_conn_login.c: by the owner thread. */

/* Refused by the server or by us: no haste helps, somebody has to change something. */
bool conn_is_login_refused(natsStatus status);

/* How long to wait after one more refusal. */
int64_t conn_refused(struct nats_conn *conn);

/* The options of the next attempt, with the login that the source holds now. */
enum fs_status conn_make_options(struct nats_conn *conn, natsOptions **out, struct err *err);

/* Connect and set conn->handle; blocks. */
natsStatus conn_dial(struct nats_conn *conn, natsOptions *options);

/* Why an attempt failed, right after nats.c returned status. The text holds no secret. */
void conn_explain(const struct nats_conn *conn, natsStatus status, struct err *err);

/* nats_publish.c: false when the message does not fit; else free it, wherever it ends. */
bool publish_fill(struct publish *out, const struct nats_outgoing *message);
void publish_free(struct publish *publish);
natsStatus publish_send(natsConnection *handle, const struct publish *publish);

/* nats_conn_unsent.c: by the owner thread. */

/* False: it waited for too long, there is no connection, or one of its order was dropped before it. */
bool conn_may_send(const struct nats_conn *conn, const struct publish *message);

/* It left, or never did: who waits for an answer should know. */
void conn_tell_sent(struct nats_conn *conn, const struct publish *message);
void conn_tell_unsent(struct nats_conn *conn, const struct publish *message);

/* Say why a message did not leave, unless its connection broke: that is reported by itself. */
void conn_say_unsent(struct nats_conn *conn, natsStatus status);

/* Empty the queue, and tell. */
void conn_drop_queue(struct nats_conn *conn);

/*
 * nats_conn_call.c: around every call of the handler, on any thread. False: none is made any more.
 */
bool conn_call_begin(struct nats_conn *conn);
void conn_call_end(struct nats_conn *conn);

/* nats_conn_memory.c: a zeroed struct's parts; free also takes one that is half made. */
bool nats_conn_init_locks(struct nats_conn *conn);
bool nats_conn_copy_options(struct nats_conn *conn, const struct nats_conn_options *options);
void nats_conn_free(struct nats_conn *conn);

/* The present attempt's, made anew after one was left behind; NULL without memory. */
struct conn_attempt *conn_attempt_begin(struct nats_conn *conn);

/* Messages that a subscription lost since it was asked last. */
int64_t conn_take_drops(struct nats_conn *conn, natsSubscription *subscription);

#endif
