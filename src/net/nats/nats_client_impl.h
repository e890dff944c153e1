/*
 * nats_client_impl.h - what nats_client.c and nats_queue.c share. Private to net.
 */
#ifndef FARSHORE_SRC_NET_NATS_CLIENT_IMPL_H
#define FARSHORE_SRC_NET_NATS_CLIENT_IMPL_H

#include <pthread.h>
#include <sys/queue.h>

#include <ev.h>

#include "farshore/net/nats_queue.h"

#define REQUEST_BUCKETS 256 /* ids are consecutive, so they spread evenly */

/* A request in the client's table. */
struct request_entry {
    TAILQ_ENTRY(request_entry) list;
    LIST_ENTRY(request_entry) bucket;
    TAILQ_ENTRY(request_entry) of_queue;
    struct nats_request request;
    enum nats_replies replies;
    struct nats_queue *queue; /* NULL: the handler's */
    bool is_open;             /* which of the two lists holds it */
    bool is_lost;             /* the link went down while it was open */
    bool is_denied;
    bool is_traced; /* the server also denies it if it denies the trace's destination */
    char subject[];
};

TAILQ_HEAD(request_list, request_entry);

struct nats_client {
    struct nats_client_options options;
    struct nats_link *links;
    struct loop_queue *loop_queue;
    ev_timer timer;
    int64_t timer_ns; /* when the timer fires, while it is active */
    bool is_stopped;

    pthread_mutex_t mutex; /* guards the rest, each link's status, and the queues */
    uint64_t last_id;
    struct request_list open;    /* oldest first */
    struct request_list history; /* newest first */
    size_t history_count;
    LIST_HEAD(request_bucket, request_entry) buckets[REQUEST_BUCKETS]; /* both lists, by id */
    LIST_HEAD(queue_list, nats_queue) queues;                          /* newest first */
};

/* ---- nats_client.c ---- */

/* Enter a request in the table and publish it. queue NULL: for the handler. */
enum fs_status nats_request_start(struct nats_queue *queue, struct nats_link *link,
                                  const struct nats_outgoing *message,
                                  const struct nats_request_options *options, uint64_t *id);

/* Publish with the reply subject of this id; 0 keeps the message's own. */
enum fs_status nats_link_publish(struct nats_link *link, const struct nats_outgoing *message,
                                 uint64_t id, int64_t wait_ns);

/*
 * Subscribe to a delivery inbox, before anything that is published later. That waits for its first use,
 * because all servers learn of each subscription, and most links never take a delivery.
 */
enum fs_status nats_link_listen(struct nats_link *link, size_t index);

/* Under the mutex: count a reply, which may complete the request and free the entry. */
void nats_request_count_reply(struct request_entry *entry, int64_t rtt_ns);

/* Under the mutex: take it out of the table and free it. */
void nats_request_remove(struct request_entry *entry);

/* INT64_MAX without a timeout. */
int64_t nats_request_deadline(const struct request_entry *entry);

/* ---- nats_queue.c: under the mutex ---- */

/* The queue's open requests, oldest first, linked by of_queue. */
struct request_list *nats_queue_requests(struct nats_queue *queue);

/* One of the queue's requests changed its state. */
void nats_queue_wake(struct nats_queue *queue);

void nats_queue_put_reply(struct request_entry *entry, const struct nats_message *message);

/* A message for no request: id is that of its subject, 0 for the inbox itself. */
void nats_queue_put_streamed(struct nats_link *link, uint64_t id, size_t inbox,
                             const struct nats_message *message);

/* The server denied a message of the link that belongs to no request. */
void nats_queue_put_denial(struct nats_link *link, const char *subject);

/* The link has an error; error NULL: its status changed. */
void nats_queue_put_link_event(struct nats_link *link, const struct nats_error *error);

#endif
