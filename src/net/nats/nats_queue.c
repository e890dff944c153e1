/*
 * nats_queue.c - the outcomes of requests as a list of events, on which a thread waits.
 *
 * How:   nats.c's threads copy replies into the list. The other ends of a request (sent, unsent, denied, lost,
 *        timed out) are states of its entry, which the waiting thread turns into an event once the list is empty:
 *        so no reply that has arrived is overtaken, and no timer thread is needed.
 * Rules: everything is guarded by the client's mutex. Each queue has its own condition, so that a reply
 *        wakes one thread.
 * See:   nats_client.c; tests/unit/net/nats/test_nats_queue.c
 */
#include "farshore/net/nats_queue.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/js_api.h"
#include "nats_client_impl.h"

#define HEADERS_BYTES 4096 /* longer headers are read twice */
#define PUBLISH_WAIT_NS (2 * NS_PER_S)

/*
 * The budget of a link's open requests, by weight. A server answers a connection's pings only after what was
 * sent before them, and at 10,000 waiting API requests it drops all of them, also the applications'.
 */
constexpr size_t LINK_BUDGET = 8192;
constexpr size_t QUEUE_RESERVE = 64; /* so that a small transfer does not wait for a large one */
constexpr size_t API_WEIGHT = 8;     /* a stream's message has 1 */
constexpr int64_t BUDGET_POLL_NS = 50 * NS_PER_MS; /* only its own replies wake a queue */

struct nats_queue {
    LIST_ENTRY(nats_queue) list;
    struct nats_client *client;
    pthread_cond_t changed;
    struct request_list requests;
    struct nats_event *first, *last;
    size_t event_count;
    bool watches_links;
    bool is_broken; /* an event is missing */

    struct nats_link *link; /* of a stream queue; else NULL */
    struct nats_stream_options stream;
    atomic_bool has_published;
    uint64_t first_id;                    /* of its numbers */
    char denied_subject[NATS_TEXT_BYTES]; /* "" none */
    size_t open_count, open_weight;       /* its numbered messages that have no reply yet */
};

/* ---- on nats.c's threads ---- */

struct request_list *nats_queue_requests(struct nats_queue *queue)
{
    return &queue->requests;
}

void nats_queue_wake(struct nats_queue *queue)
{
    pthread_cond_signal(&queue->changed);
}

/* Append an event with room for extra_bytes. Without memory it breaks the queue and returns NULL. */
static struct nats_event *add_event(struct nats_queue *queue, enum nats_event_kind kind,
                                    struct nats_link *link, size_t extra_bytes)
{
    struct nats_event *event = malloc(sizeof(*event) + extra_bytes + 1);
    nats_queue_wake(queue);
    if (event == NULL) {
        queue->is_broken = true;
        return NULL;
    }
    *event = (struct nats_event){.kind = kind, .link = link, .subject = "", .reply = ""};
    event->bytes[0] = '\0';
    *(queue->last != NULL ? &queue->last->next : &queue->first) = event;
    queue->last = event;
    queue->event_count++;
    return event;
}

static const char *put_bytes(char **at, const char *bytes, size_t count)
{
    char *begin = *at;
    if (count > 0) {
        memcpy(begin, bytes, count);
    }
    begin[count] = '\0';
    *at = begin + count + 1;
    return begin;
}

/* Append a copy of the message, with its texts after the body. */
static struct nats_event *add_message(struct nats_queue *queue, struct nats_link *link,
                                      const struct nats_message *message)
{
    char headers[HEADERS_BYTES];
    const char *reply = message->reply != NULL ? message->reply : "";
    size_t reported =
        queue->stream.keeps_headers ? nats_message_headers(message, headers, sizeof(headers)) : 0;
    size_t header_bytes = reported == SIZE_MAX ? 0 : reported;
    struct nats_event *event =
        add_event(queue, NATS_EVENT_REPLY, link,
                  message->length + strlen(reply) + strlen(message->subject) + header_bytes + 3);
    if (event == NULL) {
        return NULL;
    }
    char *at = event->bytes;
    event->mono_ns = message->mono_ns;
    event->status = message->status;
    event->stored_seq = message->stored_seq;
    event->length = message->length;
    (void)put_bytes(&at, message->data, message->length);
    event->reply = put_bytes(&at, reply, strlen(reply));
    event->subject = put_bytes(&at, message->subject, strlen(message->subject));
    event->headers = at;
    event->header_bytes = reported;
    if (header_bytes > sizeof(headers)) {
        (void)nats_message_headers(message, at, header_bytes);
    } else {
        (void)put_bytes(&at, headers, header_bytes);
    }
    return event;
}

void nats_queue_put_reply(struct request_entry *entry, const struct nats_message *message)
{
    int64_t rtt_ns = message->mono_ns - entry->request.sent_ns;
    if (entry->replies == NATS_REPLIES_NONE) {
        nats_queue_wake(entry->queue); /* the reply only proves that it was sent */
        return;
    }
    struct nats_event *event = add_message(entry->queue, entry->request.link, message);
    if (event != NULL) {
        event->request = entry->request;
    }
    nats_request_count_reply(entry, rtt_ns > 0 ? rtt_ns : 0);
}

/* A queue's messages are nearly all of one kind, so their mean weight will do. */
static void release_budget(struct nats_queue *queue)
{
    if (queue->open_count > 0) {
        queue->open_weight -= queue->open_weight / queue->open_count;
        queue->open_count--;
    }
}

void nats_queue_put_streamed(struct nats_link *link, uint64_t id, size_t inbox,
                             const struct nats_message *message)
{
    for (struct nats_queue *queue = LIST_FIRST(&link->client->queues); queue != NULL;
         queue = LIST_NEXT(queue, list)) {
        bool is_numbered = id >= queue->first_id && id - queue->first_id < queue->stream.numbers;
        bool has_inbox = queue->stream.takes_deliveries && queue->stream.inbox == inbox;
        if (queue->link == link && (id == 0 ? has_inbox : is_numbered)) {
            struct nats_event *event = add_message(queue, link, message);
            if (event != NULL && id != 0) {
                event->number = id - queue->first_id;
                release_budget(queue);
            }
            return;
        }
    }
}

void nats_queue_put_denial(struct nats_link *link, const char *subject)
{
    for (struct nats_queue *queue = LIST_FIRST(&link->client->queues); queue != NULL;
         queue = LIST_NEXT(queue, list)) {
        if (queue->link == link && queue->has_published && queue->denied_subject[0] == '\0') {
            text_copy(queue->denied_subject, sizeof(queue->denied_subject), subject);
            nats_queue_wake(queue);
        }
    }
}

void nats_queue_put_link_event(struct nats_link *link, const struct nats_error *error)
{
    for (struct nats_queue *queue = LIST_FIRST(&link->client->queues); queue != NULL;
         queue = LIST_NEXT(queue, list)) {
        if (error == NULL && link->status.state != CONN_UP) {
            queue->is_broken = queue->is_broken || queue->link == link;
            nats_queue_wake(queue); /* its requests may be lost */
        }
        if (queue->watches_links && error == NULL) {
            (void)add_event(queue, NATS_EVENT_STATE, link, 0);
        } else if (queue->watches_links) {
            struct nats_event *event = add_event(queue, NATS_EVENT_ERROR, link, sizeof(*error));
            if (event != NULL) {
                event->error = memcpy(event->bytes, error, sizeof(*error));
            }
        }
    }
}

/* ---- on the queue's thread ---- */

/* How an open request has ended; NATS_EVENT_REPLY while it has not. */
static enum nats_event_kind end_of(const struct request_entry *entry, int64_t now_ns)
{
    const struct nats_request *request = &entry->request;
    if (request->timeout_ns == 0) {
        return NATS_EVENT_REPLY;
    }
    if (entry->is_denied) {
        return NATS_EVENT_DENIED;
    }
    if (entry->is_lost && request->first_rtt_ns < 0) {
        return NATS_EVENT_LOST;
    }
    if (request->state == NATS_REQUEST_UNSENT) {
        return NATS_EVENT_UNSENT;
    }
    if (request->state == NATS_REQUEST_SENT && entry->replies == NATS_REPLIES_NONE) {
        return NATS_EVENT_SENT;
    }
    return now_ns >= nats_request_deadline(entry) ? NATS_EVENT_TIMEOUT : NATS_EVENT_REPLY;
}

/* Turn the requests that have ended into events. Returns the first deadline of the others. */
static int64_t collect_ended(struct nats_queue *queue, int64_t now_ns)
{
    int64_t first_ns = INT64_MAX;
    for (struct request_entry *entry = TAILQ_FIRST(&queue->requests), *next = NULL; entry != NULL;
         entry = next) {
        next = TAILQ_NEXT(entry, of_queue);
        enum nats_event_kind kind = end_of(entry, now_ns);
        if (kind == NATS_EVENT_REPLY) {
            int64_t deadline_ns = nats_request_deadline(entry);
            first_ns = deadline_ns < first_ns ? deadline_ns : first_ns;
            continue;
        }
        struct nats_event *event = add_event(queue, kind, entry->request.link, 0);
        if (event != NULL) {
            event->request = entry->request;
        }
        nats_request_remove(entry);
    }
    return first_ns;
}

static void await_change(struct nats_queue *queue, int64_t until_ns)
{
    const struct timespec wake = {(time_t)(until_ns / NS_PER_S), (long)(until_ns % NS_PER_S)};
    (void)pthread_cond_timedwait(&queue->changed, &queue->client->mutex, &wake);
}

enum fs_status nats_queue_next(struct nats_queue *queue, int64_t until_ns, struct nats_event **out)
{
    LOCK_SCOPE(&queue->client->mutex);
    while (queue->first == NULL && !queue->is_broken && queue->denied_subject[0] == '\0') {
        int64_t now_ns = clock_mono_ns();
        int64_t wake_ns = collect_ended(queue, now_ns);
        if (queue->first != NULL || queue->is_broken || now_ns >= until_ns) {
            break;
        }
        await_change(queue, wake_ns < until_ns ? wake_ns : until_ns);
    }
    if (queue->is_broken) {
        return ST_IO;
    }
    if (queue->first == NULL) {
        if (queue->denied_subject[0] == '\0') {
            return ST_TIMEOUT;
        }
        return ST_REFUSED;
    }
    *out = queue->first;
    queue->first = queue->first->next;
    queue->last = queue->first != NULL ? queue->last : NULL;
    queue->event_count--;
    return ST_OK;
}

const char *nats_queue_denied_subject(const struct nats_queue *queue)
{
    return queue->denied_subject;
}

size_t nats_queue_pending(const struct nats_queue *queue)
{
    LOCK_SCOPE(&queue->client->mutex);
    size_t count = queue->event_count;
    for (const struct request_entry *entry = TAILQ_FIRST(&queue->requests); entry != NULL;
         entry = TAILQ_NEXT(entry, of_queue)) {
        count++;
    }
    return count;
}

enum fs_status nats_queue_send(struct nats_queue *queue, struct nats_link *link,
                               const struct nats_outgoing *message,
                               const struct nats_request_options *options)
{
    uint64_t id = 0;
    FS_ASSERT(link->client == queue->client);
    return nats_request_start(queue, link, message, options, &id);
}

static bool has_budget(const struct nats_queue *queue)
{
    size_t weight = 0;
    for (const struct nats_queue *other = LIST_FIRST(&queue->client->queues); other != NULL;
         other = LIST_NEXT(other, list)) {
        weight += other->link == queue->link ? other->open_weight : 0;
    }
    return weight < LINK_BUDGET || queue->open_weight < QUEUE_RESERVE;
}

bool nats_queue_await_budget(struct nats_queue *queue, int64_t until_ns)
{
    LOCK_SCOPE(&queue->client->mutex);
    while (!has_budget(queue) && !queue->is_broken && queue->denied_subject[0] == '\0') {
        int64_t now_ns = clock_mono_ns();
        if (now_ns >= until_ns) {
            return false;
        }
        await_change(queue, now_ns + BUDGET_POLL_NS);
    }
    return true;
}

static void take_budget(struct nats_queue *queue, const char *subject)
{
    bool is_of_api = js_subject_after(subject, JS_API) != NULL;
    LOCK_SCOPE(&queue->client->mutex);
    queue->open_count++;
    queue->open_weight += is_of_api ? API_WEIGHT : 1;
}

enum fs_status nats_queue_publish(struct nats_queue *queue, const struct nats_outgoing *message,
                                  uint64_t number)
{
    struct nats_outgoing ordered = *message;
    queue->has_published = true;
    if (number == NATS_UNNUMBERED) {
        return nats_link_publish(queue->link, message, 0, PUBLISH_WAIT_NS);
    }
    if (number >= queue->stream.numbers) { /* callers estimate that count from outside data */
        return ST_FULL;
    }
    ordered.order = queue->first_id;
    take_budget(queue, message->subject);
    enum fs_status status =
        nats_link_publish(queue->link, &ordered, queue->first_id + number, PUBLISH_WAIT_NS);
    if (status != ST_OK) {
        LOCK_SCOPE(&queue->client->mutex);
        release_budget(queue);
    }
    return status;
}

void nats_queue_watch_links(struct nats_queue *queue)
{
    LOCK_SCOPE(&queue->client->mutex);
    queue->watches_links = true;
}

static struct nats_queue *open_queue(struct nats_client *client, struct nats_link *link,
                                     const struct nats_stream_options *stream)
{
    struct nats_queue *queue = malloc(sizeof(*queue));
    if (queue == NULL) {
        return NULL;
    }
    *queue = (struct nats_queue){.client = client, .link = link, .stream = *stream};
    TAILQ_INIT(&queue->requests);
    (void)system_condition_init(&queue->changed);
    LOCK_SCOPE(&client->mutex);
    queue->is_broken = link != NULL && link->status.state != CONN_UP;
    queue->first_id = client->last_id + 1;
    client->last_id += stream->numbers;
    LIST_INSERT_HEAD(&client->queues, queue, list);
    return queue;
}

struct nats_queue *nats_queue_open(struct nats_client *client)
{
    return open_queue(client, NULL, &(struct nats_stream_options){0});
}

struct nats_queue *nats_queue_open_stream(struct nats_link *link,
                                          const struct nats_stream_options *options)
{
    if (options->takes_deliveries && nats_link_listen(link, options->inbox) != ST_OK) {
        return NULL;
    }
    return open_queue(link->client, link, options);
}

void nats_queue_close(struct nats_queue *queue)
{
    if (queue == NULL) {
        return;
    }
    pthread_mutex_lock(&queue->client->mutex);
    LIST_REMOVE(queue, list);
    for (struct request_entry *entry = TAILQ_FIRST(&queue->requests), *next = NULL; entry != NULL;
         entry = next) {
        next = TAILQ_NEXT(entry, of_queue);
        nats_request_remove(entry);
    }
    pthread_mutex_unlock(&queue->client->mutex);
    while (queue->first != NULL) {
        struct nats_event *next = queue->first->next;
        free(queue->first);
        queue->first = next;
    }
    pthread_cond_destroy(&queue->changed);
    free(queue);
}
