/*
 * nats_queue.h - requests of a thread that may wait: send several, then take the outcomes as they come.
 *
 *     for (size_t i = 0; i < count; i++) {
 *         nats_queue_send(queue, link, &messages[i], &(struct nats_request_options){
 *             .timeout_ns = 5 * NS_PER_S, .tag = &i, .tag_bytes = sizeof(i)});
 *     }
 *     while (nats_queue_pending(queue) > 0 && nats_queue_next(queue, INT64_MAX, &event) == ST_OK) {
 *         ...
 *         free(event);
 *     }
 *
 * A request with a timeout ends with exactly one event: its reply (unless it expects many), or SENT, UNSENT,
 * DENIED, LOST or TIMEOUT. What arrives for it afterwards is discarded. Events wait in the queue, so a slow reader
 * holds up neither the connection nor other queues.
 *
 * Thread  a queue belongs to one thread, which is not the loop's. A client may have any number of queues.
 */
#ifndef FARSHORE_NET_NATS_QUEUE_H
#define FARSHORE_NET_NATS_QUEUE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/net/nats_client.h"

struct nats_queue;

enum nats_event_kind {
    NATS_EVENT_REPLY,   /* also a status of the server, such as NATS_STATUS_NO_RESPONDERS */
    NATS_EVENT_SENT,    /* of NATS_REPLIES_NONE */
    NATS_EVENT_UNSENT,  /* the request changed nothing */
    NATS_EVENT_DENIED,  /* the login may not publish to its subject: it changed nothing */
    NATS_EVENT_LOST,    /* the link went down before any reply: the outcome is unknown */
    NATS_EVENT_TIMEOUT, /* unless there were replies, the outcome is unknown */
    NATS_EVENT_STATE,   /* after nats_queue_watch_links(): see nats_link_status() */
    NATS_EVENT_ERROR,   /* the same */
};

/* One block of memory; free() it. */
struct nats_event {
    struct nats_event *next; /* private */
    enum nats_event_kind kind;
    struct nats_link *link;
    struct nats_request request;    /* zero when the event belongs to none */
    const struct nats_error *error; /* of NATS_EVENT_ERROR */

    /* Of NATS_EVENT_REPLY, as in struct nats_message. */
    int64_t mono_ns;
    int status;
    uint64_t stored_seq;
    uint64_t number; /* in a stream queue: of the published message that it answers; else 0 */
    const char *subject;
    const char *reply;   /* "" none */
    const char *headers; /* as nats_message_headers(), in a stream queue that keeps them */
    size_t header_bytes; /* SIZE_MAX: they are damaged */
    size_t length;
    alignas(max_align_t) char bytes[]; /* the body, with a NUL after it */
};

/* Returns NULL without memory. */
struct nats_queue *nats_queue_open(struct nats_client *client);

/* Forget its open requests and free it. NULL is fine. */
void nats_queue_close(struct nats_queue *queue);

/* From now on the state changes and errors of all the client's links are events of this queue. */
void nats_queue_watch_links(struct nats_queue *queue);

/* As nats_request_send(), but the outcome becomes events of this queue. */
enum fs_status nats_queue_send(struct nats_queue *queue, struct nats_link *link,
                               const struct nats_outgoing *message,
                               const struct nats_request_options *options);

/* Requests that are open, plus events that have not been taken. */
size_t nats_queue_pending(const struct nats_queue *queue);

/*
 * Take the next event, and wait for one until until_ns (monotonic; 0 does not wait).
 *
 * Returns  ST_OK; ST_TIMEOUT when there is none; ST_IO, for good, when an event is missing: there was no
 *          memory for it, or the link of a stream queue went down. ST_REFUSED, for good, once a stream
 *          queue is empty and the server has denied one of its messages.
 */
enum fs_status nats_queue_next(struct nats_queue *queue, int64_t until_ns, struct nats_event **out);

/* ---- stream queues: many messages on one link that are one transfer, and are useless with a gap ---- */

struct nats_stream_options {
    uint64_t numbers; /* reply subjects to reserve for nats_queue_publish() */
    /* Take what is sent to a delivery inbox of the link. Of the queues that do, the newest gets it. */
    bool takes_deliveries;
    size_t inbox; /* below NATS_DELIVERY_INBOXES */
    bool keeps_headers;
};

/* Returns NULL without memory. */
struct nats_queue *nats_queue_open_stream(struct nats_link *link,
                                          const struct nats_stream_options *options);

/* The subject that was denied, once nats_queue_next() has returned ST_REFUSED. */
const char *nats_queue_denied_subject(const struct nats_queue *queue);

#define NATS_UNNUMBERED UINT64_MAX

/*
 * Wait until this queue may publish another numbered message. All queues of a link share one budget for those
 * that have no reply yet: 1,024 requests to the JetStream API, or eight times as many other messages. Each
 * queue may have a 128th of that in any case.
 *
 * until_ns  monotonic.
 * Returns   false if that time has passed. True also if the queue is broken, as nats_queue_next() reports.
 */
bool nats_queue_await_budget(struct nats_queue *queue, int64_t until_ns);

/*
 * Publish on a stream queue's link, waiting up to 2 s while its send queue is full.
 *
 * number   below options.numbers: every reply is an event with this number, and once a numbered message
 *          was dropped no later one is sent. NATS_UNNUMBERED: the message is sent as it is.
 * Returns  as nats_conn_publish(); ST_FULL also for a number that was not reserved.
 */
enum fs_status nats_queue_publish(struct nats_queue *queue, const struct nats_outgoing *message,
                                  uint64_t number);

#endif
