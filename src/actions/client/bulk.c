/*
 * bulk.c - transfer snapshot chunks and other message flows over the connections of api.c.
 *
 * Why:   a snapshot has thousands of chunks, and the server gives up if one is not acknowledged
 *        within 2 s.
 * How:   a stream queue (nats_queue.h), plus checks on what may be published. Snapshots and fetched
 *        messages arrive in one of the link's delivery inboxes, each owned by one thread at a time.
 * Rules: a dropped chunk or a broken connection fails the whole bulk, so that a partial transfer is
 *        never taken as complete. Whatever expects a reply first waits for the connection's budget.
 * See:   bulk.h; step_snapshot.c
 */
#include "bulk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/small_json.h"

#define PART_BYTES 1000000 /* 128 KiB is 20 times slower: the server pauses after each window */
#define HEADER_RESERVE_BYTES 8192 /* of max_payload, reserved for headers */
#define LARGE_INBOXES 4           /* for snapshots, and as many for readers of large ranges */

constexpr int64_t BUDGET_WAIT_NS = 10 * NS_PER_S; /* as long as a writer waits for a reply */

/* A range of the pool's inboxes. */
struct inbox_class {
    size_t first, end;
};

/* Readers have separate inboxes, because a late status message of a pull request would abort a snapshot. */
static const struct inbox_class snapshots = {0, LARGE_INBOXES};
static const struct inbox_class large_readers = {LARGE_INBOXES, 2 * (size_t)LARGE_INBOXES};
static const struct inbox_class small_readers = {2 * (size_t)LARGE_INBOXES, NATS_DELIVERY_INBOXES};

struct bulk {
    struct api *api;
    struct api_link *link;
    struct nats_queue *queue;
    struct api_inbox *inbox; /* NULL: it takes no deliveries */
    bool is_writer;
    char subject[NATS_INBOX_BYTES];
};

/* Wait for an inbox, with the mutex held; NULL if all are retired. A thread reuses the inbox it
 * has, so it never waits for a second. */
static struct api_inbox *take_inbox(struct api_pool *pool, const struct inbox_class *class)
{
    const struct inbox_class own =
        class == &snapshots ? snapshots : (struct inbox_class){snapshots.end, small_readers.end};
    for (size_t i = own.first; i < own.end; i++) {
        struct api_inbox *inbox = &pool->inboxes[i];
        if (inbox->users > 0 && pthread_equal(inbox->thread, pthread_self()) != 0) {
            inbox->users++;
            return inbox;
        }
    }
    for (;;) {
        struct api_inbox *found = NULL;
        bool is_any_left = false;
        for (size_t i = class->end; i-- > class->first;) {
            struct api_inbox *inbox = &pool->inboxes[i];
            found = inbox->users == 0 && !inbox->is_retired ? inbox : found;
            is_any_left = is_any_left || !inbox->is_retired;
        }
        if (found != NULL) {
            found->thread = pthread_self();
            found->users++;
        }
        if (found != NULL || !is_any_left) {
            return found;
        }
        pthread_cond_wait(&pool->changed, &pool->mutex);
    }
}

/* Hold the mutex. Waits for a link's account to be identified, but not for a connect. */
static struct api_link *link_of(const struct api *api, const char *region)
{
    struct api_link *link = api_find_link(api, region, false);
    return link != NULL && link->is_up
               ? api_await_link(api, region, false, clock_mono_ns() + API_WAIT_NS)
               : link;
}

static enum fs_status open_stream(struct api *api, const char *region,
                                  const struct inbox_class *class,
                                  struct nats_stream_options options, struct bulk **out,
                                  struct err *err)
{
    AUTO(bulk_close_at) struct bulk *bulk = calloc(1, sizeof(*bulk));
    enum fs_status status = ST_OK;
    if (bulk == NULL) {
        return err_no_memory(err);
    }
    pthread_mutex_lock(&api->pool->mutex);
    bulk->api = api;
    bulk->inbox = class != NULL ? take_inbox(api->pool, class) : NULL;
    options.takes_deliveries = class != NULL;
    bulk->is_writer = class == NULL;
    api->pool->writers += bulk->is_writer ? 1 : 0;
    options.inbox = bulk->inbox != NULL ? (size_t)(bulk->inbox - api->pool->inboxes) : 0;
    bulk->link = link_of(api, region);
    if (options.takes_deliveries && bulk->inbox == NULL) {
        status = err_set(err, ST_REFUSED, "too many snapshots have broken off: resume the run");
    } else if (bulk->link == NULL || !api_is_ready(api, bulk->link)) {
        char why[ERR_TEXT_BYTES];
        api_why_unready(api, bulk->link, false, why, sizeof(why));
        status = err_set(err, bulk->link == NULL ? ST_NOT_FOUND : ST_TIMEOUT, "%s", why);
    } else {
        nats_link_delivery_inbox(&bulk->link->nats, options.inbox, bulk->subject);
        bulk->queue = nats_queue_open_stream(&bulk->link->nats, &options);
        status = bulk->queue != NULL ? ST_OK : err_no_memory(err);
    }
    pthread_mutex_unlock(&api->pool->mutex);
    TRY(status);
    *out = TAKE(bulk);
    return ST_OK;
}

enum fs_status bulk_open(struct api *api, const char *region, struct bulk **out, struct err *err)
{
    return open_stream(api, region, &snapshots, (struct nats_stream_options){0}, out, err);
}

enum fs_status bulk_open_reader(struct api *api, const char *region, struct bulk **out,
                                struct err *err)
{
    return open_stream(api, region, &small_readers,
                       (struct nats_stream_options){.keeps_headers = true}, out, err);
}

enum fs_status bulk_open_large_reader(struct api *api, const char *region, struct bulk **out,
                                      struct err *err)
{
    return open_stream(api, region, &large_readers,
                       (struct nats_stream_options){.keeps_headers = true}, out, err);
}

size_t bulk_peers(const struct bulk *bulk)
{
    struct api_pool *pool = bulk->api->pool;
    LOCK_SCOPE(&pool->mutex);
    size_t count = bulk->is_writer ? pool->writers : 0;
    if (!bulk->is_writer) {
        const struct inbox_class *class =
            bulk->inbox < &pool->inboxes[large_readers.end] ? &large_readers : &small_readers;
        for (size_t i = class->first; i < class->end; i++) {
            count += pool->inboxes[i].users > 0 ? 1 : 0;
        }
    }
    return count;
}

enum fs_status bulk_open_writer(struct api *api, const char *region, uint64_t numbers,
                                struct bulk **out, struct err *err)
{
    return open_stream(api, region, NULL, (struct nats_stream_options){.numbers = numbers}, out,
                       err);
}

enum fs_status bulk_open_batch(struct api *api, const char *region, struct bulk **out,
                               struct err *err)
{
    return open_stream(api, region, NULL,
                       (struct nats_stream_options){.numbers = 1, .keeps_headers = true}, out, err);
}

void bulk_close(struct bulk *bulk)
{
    if (bulk == NULL) {
        return;
    }
    nats_queue_close(bulk->queue);
    pthread_mutex_lock(&bulk->api->pool->mutex);
    bulk->api->pool->writers -= bulk->is_writer ? 1 : 0;
    if (bulk->inbox != NULL) {
        bulk->inbox->users--;
        pthread_cond_broadcast(&bulk->api->pool->changed);
    }
    pthread_mutex_unlock(&bulk->api->pool->mutex);
    free(bulk);
}

void bulk_retire_inbox(struct bulk *bulk)
{
    LOCK_SCOPE(&bulk->api->pool->mutex);
    bulk->inbox->is_retired = true;
}

const char *bulk_inbox(const struct bulk *bulk)
{
    return bulk->subject;
}

size_t bulk_payload(struct api *api, const char *region)
{
    LOCK_SCOPE(&api->pool->mutex);
    const struct api_link *link = link_of(api, region);
    int64_t most = link != NULL && link->is_up ? link->status.max_payload : 0;
    return most > 0 ? (size_t)most : 0;
}

size_t bulk_most(const struct bulk *bulk)
{
    LOCK_SCOPE(&bulk->api->pool->mutex);
    int64_t most = bulk->link->status.max_payload - HEADER_RESERVE_BYTES;
    return most >= PART_BYTES || most < HEADER_RESERVE_BYTES ? PART_BYTES : (size_t)most;
}

enum fs_status bulk_request(struct bulk *bulk, const struct api_request *request,
                            struct api_reply *reply, struct err *err)
{
    if (js_subject_after(request->subject, JS_STREAM_SNAPSHOT) == NULL ||
        !json_is_text(json_span_text(request->body), "deliver_subject", bulk_inbox(bulk))) {
        return err_set(err, ST_INVALID, "%s is not a request for a snapshot to farshore's inbox",
                       request->subject);
    }
    return api_send(bulk->api, request, reply, err);
}

enum fs_status bulk_take(struct bulk *bulk, int64_t wait_ns, struct nats_event **out,
                         struct err *err)
{
    enum fs_status status = nats_queue_next(bulk->queue, clock_mono_ns() + wait_ns, out);
    if (status == ST_REFUSED) {
        char why[ERR_TEXT_BYTES];
        (void)snprintf(why, sizeof(why),
                       "permission denied: operator.app in %s may not publish to %.200s; `farshore "
                       "setup users` prints the permissions",
                       bulk->link->region, nats_queue_denied_subject(bulk->queue));
        api_note_denial(bulk->api, why);
        return err_set(err, status, "%s", why);
    }
    if (status == ST_TIMEOUT) {
        return err_set(err, status, "no data received for %.1f s",
                       (double)wait_ns / (double)NS_PER_S);
    }
    return status == ST_OK
               ? ST_OK
               : err_set(err, status, "the connection to %s was lost", bulk->link->region);
}

static enum fs_status publish(struct bulk *bulk, const struct nats_outgoing *message,
                              uint64_t number, struct err *err)
{
    if (api_check_subject(bulk->api, message->subject, err) != ST_OK) {
        return ST_REFUSED;
    }
    if (number != NATS_UNNUMBERED &&
        !nats_queue_await_budget(bulk->queue, clock_mono_ns() + BUDGET_WAIT_NS)) {
        return err_set(err, ST_FULL, "the servers of %s have not responded to the earlier requests",
                       bulk->link->region);
    }
    enum fs_status status = nats_queue_publish(bulk->queue, message, number);
    return status == ST_OK
               ? ST_OK
               : err_set(err, status, "cannot publish on the connection to %s", bulk->link->region);
}

enum fs_status bulk_acknowledge(struct bulk *bulk, const struct nats_event *part, struct err *err)
{
    const struct nats_outgoing message = {.subject = part->reply};
    if (js_subject_after(part->reply, JS_SNAPSHOT_ACK) == NULL &&
        js_subject_after(part->reply, JS_ACK) == NULL) {
        return part->reply[0] == '\0'
                   ? ST_OK
                   : err_set(err, ST_CORRUPT, "%s is not an ack subject of a snapshot or a message",
                             part->reply);
    }
    return publish(bulk, &message, NATS_UNNUMBERED, err);
}

enum fs_status bulk_send_ack(struct bulk *bulk, const char *subject, uint64_t number,
                             struct err *err)
{
    FS_ASSERT(js_subject_after(subject, JS_ACK) != NULL);
    return publish(bulk, &(struct nats_outgoing){.subject = subject}, number, err);
}

enum fs_status bulk_send(struct bulk *bulk, const struct api_right *right, const char *subject,
                         const char *bytes, size_t length, struct err *err)
{
    const struct nats_outgoing message = {.subject = subject, .body = bytes, .body_bytes = length};
    if (js_subject_after(subject, JS_RESTORE_CHUNK) == NULL || length == 0) {
        return err_set(err, ST_INVALID, "cannot send a snapshot chunk to %s", subject);
    }
    TRY(api_check_request(right, subject, NULL, err));
    return publish(bulk, &message, 0, err);
}

enum fs_status bulk_pull(struct bulk *bulk, const char *stream, const char *consumer,
                         const char *body, struct err *err)
{
    return bulk_pull_to(bulk, stream, consumer, bulk->subject, body, err);
}

enum fs_status bulk_pull_to(struct bulk *bulk, const char *stream, const char *consumer,
                            const char *inbox, const char *body, struct err *err)
{
    const struct nats_outgoing message = {.subject = JS_SUBJECT(JS_CONSUMER_NEXT, stream, consumer),
                                          .reply = inbox,
                                          .body = body,
                                          .body_bytes = strlen(body),
                                          .packed = ""};
    return publish(bulk, &message, NATS_UNNUMBERED, err);
}

enum fs_status bulk_get(struct bulk *bulk, const char *stream, const char *subject, uint64_t from,
                        uint64_t number, struct err *err)
{
    TEXT_BUF(body);
    JSON_PUT(&body,
             JSON_IF(subject != NULL,
                     JSON_TEXT(from == BULK_LAST ? "last_by_subj" : "next_by_subj", subject)),
             JSON_IF(from != BULK_LAST, JSON_UINT("seq", from)));
    const struct nats_outgoing message = {
        .subject = JS_SUBJECT(JS_MSG_GET, stream), .body = body.text, .body_bytes = body.length};
    TRY(strbuf_check(&body, err));
    return publish(bulk, &message, number, err);
}

enum fs_status bulk_get_batch(struct bulk *bulk, const char *stream, uint64_t from, uint64_t count,
                              uint64_t bytes, struct err *err)
{
    const struct nats_outgoing message = {
        .subject = JS_SUBJECT(JS_DIRECT_GET, stream),
        .body = JSON_BODY(JSON_UINT("seq", from), JSON_TEXT("next_by_subj", ">"),
                          JSON_UINT("batch", count), JSON_UINT("max_bytes", bytes))};
    return publish(bulk, &message, 0, err);
}

enum fs_status bulk_erase(struct bulk *bulk, const struct api_right *right,
                          const struct api_erasure *erasure, uint64_t number, struct err *err)
{
    TEXT_BUF(body);
    enum fs_status status = api_put_erasure(erasure, &body, err);
    const struct nats_outgoing message = {
        .subject = API_ERASURE_SUBJECT(erasure), .body = body.text, .body_bytes = body.length};
    TRY(status);
    TRY(api_check_request(right, message.subject, body.text, err));
    return publish(bulk, &message, number, err);
}

enum fs_status bulk_publish(struct bulk *bulk, const struct nats_outgoing *message, uint64_t number,
                            struct err *err)
{
    if (js_subject_is_of_servers(message->subject)) {
        return err_set(err, ST_INVALID, "%s is a reserved system subject", message->subject);
    }
    return publish(bulk, message, number, err);
}
