/*
 * nats_client.h - request and reply over NATS: the one layer that every module uses.
 *
 * A client has any number of links. A link is one connection (nats_conn.h) with an inbox that cannot be
 * guessed, so what arrives there is trusted. Any number of requests may be in flight on a link; the last
 * token of the reply subject is the request's id. The outcome goes to one of two places:
 *
 *   nats_request_send()  to the client's handler. It never waits, so it is for the event loop.
 *   nats_queue_send()    to a queue, on which a thread waits (nats_queue.h).
 *
 * Outcome  Nothing here sends a request twice. A request that is NATS_REQUEST_UNSENT changed nothing. Any
 *          other request without a reply has an unknown outcome: it may have taken effect, or still may.
 * Denials  A server reports a denied publish for the connection, without naming the request: on_error is
 *          called, and the request times out.
 * Thread   Open, connect, stop and close on one thread. A client with a loop is used on that loop alone; one
 *          without may send from any thread. No lock is held while the handler runs.
 */
#ifndef FARSHORE_NET_NATS_CLIENT_H
#define FARSHORE_NET_NATS_CLIENT_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/net/loop_queue.h"
#include "farshore/net/nats_conn.h"

#define NATS_DELIVERY_INBOXES 40 /* of a link that takes deliveries; at most 52 */
#define NATS_INBOX_BYTES 192
#define NATS_TEXT_BYTES 256
#define NATS_TAG_BYTES 32     /* of the caller's data in a request */
#define NATS_RESULT_BYTES 768 /* of a decoded reply that is passed to the loop */

struct nats_client;
struct nats_share;

/* Where to connect, and as which user. */
struct nats_endpoint {
    const char
        *name; /* of the region, which is also its NATS cluster; errors name it unless NULL */
    const char *const *urls;
    size_t url_count;
    struct nats_login login;
    struct nats_login_source source; /* zero: `login` is never fetched again */
    const char *inbox_prefix;        /* NULL is _INBOX */
    /*
     * If set, links with the same key and name share one connection, even across clients. The key
     * identifies the login; the first link's source is in use until the last one is closed. Only
     * for clients without subscriptions of their own.
     */
    const void *share_key;
};

struct nats_link_status {
    enum conn_state state;
    bool is_refused; /* the login was rejected, by the server or by us */
    char
        reason[NATS_TEXT_BYTES]; /* why it is not up; "" when it is, and during the first attempt */
    /* These describe the present connection, or the last one while the link is down. */
    char url[NATS_TEXT_BYTES];
    char server_id[NATS_TEXT_BYTES / 2];
    uint64_t client_id;
    int64_t max_payload;
};

/* The caller owns the memory, zeroes it, and keeps it in place until nats_client_close(). */
struct nats_link {
    void *context; /* the caller's */
    atomic_bool is_up;
    struct nats_conn *conn; /* NULL before nats_client_connect() has succeeded */
    char inbox[NATS_INBOX_BYTES];
    /* Private. */
    struct nats_client *client;
    struct nats_link *next;
    struct nats_share *share; /* NULL: the connection is its own */
    char letter[2];           /* precedes the id in its reply subjects on a shared connection */
    struct nats_link_status status;
};

/* An asynchronous error of a link. */
struct nats_error {
    enum nats_fault kind;
    char text[NATS_TEXT_BYTES];
    char denied_subject[NATS_TEXT_BYTES]; /* the login may not publish to it; else "" */
    bool is_inbox_denied;                 /* no reply can reach this link */
    int64_t dropped;                      /* messages, of NATS_FAULT_SLOW */
};

/* The subject of a link's delivery inbox. It has as many tokens as link->inbox, and so the same permissions. */
void nats_link_delivery_inbox(const struct nats_link *link, size_t index,
                              char out[NATS_INBOX_BYTES]);

/* Fill in what error->text says about permissions. inbox: of the link. */
void nats_error_parse(struct nats_error *error, const char *inbox);

enum nats_replies {
    NATS_REPLIES_ONE,  /* the first reply completes the request */
    NATS_REPLIES_MANY, /* it stays open until its timeout */
    NATS_REPLIES_NONE, /* queues only: it is complete once it has been sent */
};

struct nats_request_options {
    enum nats_replies replies;
    int64_t timeout_ns; /* 0: no timeout or loss is reported, only replies */
    const void *tag;    /* copied; comes back with each reply */
    size_t tag_bytes;
    int64_t send_wait_ns; /* wait this long while the link's send queue is full; 0 on the loop */
};

enum nats_request_state {
    NATS_REQUEST_QUEUED, /* in the link's send queue; it may still be sent, for up to 1 s */
    NATS_REQUEST_SENT,
    NATS_REQUEST_UNSENT, /* dropped from the send queue */
};

struct nats_request {
    uint64_t id; /* from 1, increasing within a client */
    struct nats_link *link;
    enum nats_request_state state;
    int64_t sent_ns; /* monotonic: when it was queued */
    int64_t timeout_ns;
    int64_t reply_count;               /* replies that were accepted before the timeout */
    int64_t first_rtt_ns;              /* of the first accepted reply; -1 none */
    unsigned char tag[NATS_TAG_BYTES]; /* read it with memcpy() */
};

/* A reply on nats.c's thread; valid during on_reply. */
struct nats_reply {
    const struct nats_request *request;
    const struct nats_message *message;
    struct loop_queue_writer *writer; /* takes events for the client's sink; NULL without a loop */
};

/* A reply as decoded by on_reply, on the loop; valid during on_result. */
struct nats_result {
    const struct nats_request *request; /* this reply is not counted in it yet */
    const void *data;                   /* as given to nats_reply_post() */
    int64_t rtt_ns;
    bool has_dropped_events; /* the loop queue was full */
};

/* Every hook may be NULL. context is the client's. */
struct nats_client_handler {
    /* On nats.c's threads, so that decoding megabytes does not hold up the loop. */
    void (*on_reply)(void *context, const struct nats_reply *reply);
    void (*on_message)(void *context, struct nats_link *link, size_t subscription,
                       const struct nats_message *message, struct loop_queue_writer *writer);

    /* On the loop, after the reply's events. Return false for a reply that must not count as one. */
    bool (*on_result)(void *context, const struct nats_result *result);
    /* On the loop: the time is over, and the request is not complete. See request->state. */
    void (*on_timeout)(void *context, const struct nats_request *request);

    /* On the loop; without a loop, on nats.c's threads. */
    void (*on_state)(void *context, struct nats_link *link, const struct nats_link_status *status);
    void (*on_error)(void *context, struct nats_link *link, const struct nats_error *error);
};

/* Texts and subscriptions are borrowed until the last nats_client_connect(). */
struct nats_client_options {
    const char *name;        /* of each connection, as CONNZ shows it */
    const char *inbox_token; /* between the inbox prefix and the random token; NULL none */
    int max_msgs, max_bytes; /* of replies that may wait in nats.c, for each link */
    const struct nats_subscription *subscriptions; /* of each link, for on_message; at most 8 */
    size_t subscription_count;
    bool
        takes_deliveries; /* also subscribe to the delivery inboxes, for nats_queue_open_stream() */

    bool is_eager; /* as in struct nats_conn_options */

    struct ev_loop *loop;   /* NULL none: requests to the handler then have no timeout */
    struct event_sink sink; /* gets the writers' events, on the loop */
    int64_t gather_ns; /* as in struct loop_queue_options; timeouts and round trips stay exact */
    struct nats_client_handler handler;
    void *context;
    /* Late replies reach the handler for this many requests that are complete or have no timeout. */
    size_t history;
};

/* Returns  ST_OK, ST_NO_MEMORY. */
enum fs_status nats_client_open(struct nats_client **out, const struct nats_client_options *options,
                                struct err *err);

/*
 * Start connecting a link; returns at once. nats_lib_open() was called before.
 *
 * endpoint  copied, texts too.
 * context   becomes link->context.
 * Returns   as nats_conn_open(); ST_INVALID also when the inbox prefix is too long.
 */
enum fs_status nats_client_connect(struct nats_client *client, struct nats_link *link,
                                   const struct nats_endpoint *endpoint, void *context,
                                   struct err *err);

/* Stop calling the loop's hooks and the sink, and start closing all links. Does not wait. NULL is fine. */
void nats_client_stop(struct nats_client *client);

/*
 * Stop, wait at most wait_ms for all links together, and free. Its queues must have been closed. No hook
 * runs any more when it returns, whatever it returns; no hook may call it. NULL is fine.
 *
 * Returns  as nats_conn_close().
 */
enum fs_status nats_client_close(struct nats_client *client, int wait_ms);

/* The client's loop queue; NULL without a loop. */
struct loop_queue *nats_client_loop_queue(const struct nats_client *client);

/* Copy the status; all zero before nats_client_connect(). Thread: any. */
void nats_link_status(const struct nats_link *link, struct nats_link_status *out);

/*
 * Send a request whose outcome goes to the handler.
 *
 * message  copied; its reply subject is set here.
 * id       receives the request's id; may be NULL.
 * Returns  ST_OK. Else nothing was sent and no hook follows: as nats_conn_publish(), or ST_NO_MEMORY.
 */
enum fs_status nats_request_send(struct nats_link *link, const struct nats_outgoing *message,
                                 const struct nats_request_options *options, uint64_t *id);

/* In on_reply, once, after the events: have on_result called with a copy of `data`. */
void nats_reply_post(const struct nats_reply *reply, const void *data, size_t bytes);

/* Time out every open request of the handler now. Thread: the loop's. */
void nats_client_expire_all(struct nats_client *client);

#endif
