/*
 * session_holds.c - an observer arms the hold of a work queue while a release replaces its consumer.
 *
 * How:    while any queue has a hold, or copies.auto_mirror may give it one, each `observe` login of
 *         one living region has a connection that listens for requests to delete a consumer, and for
 *         the advisories, and for the acknowledgements of those queues' workers. A hold_keeper for each
 *         queue decides what to send.
 * Rules:  an observer that stands by leaves the holds alone.
 * Thread: the loop's, except for on_message() and on_reply().
 * See:    farshore/core/health/hold_keeper.h; tests/integration/keep_names/queue_hold.py
 */
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <ev.h>

#include "farshore/actions/ack_subject.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/thread.h"
#include "farshore/config/config.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/health/hold_keeper.h"
#include "farshore/core/util/small_json.h"
#include "farshore/feeds/state_store.h"
#include "farshore/net/nats_listen.h"
#include "farshore/session/observe_logins.h"
#include "farshore/session/session_state.h"

#define SOURCE "work queues"
#define CLOSE_NS NS_PER_S /* from stopping the connections until they are closed without a wait */
#define FORGET_NS (60 * NS_PER_S) /* after the model last had a queue's hold */
#define QUEUED_MSGS 4096
#define QUEUED_ACKS 65536
#define QUEUED_BYTES (8 << 20)
#define HISTORY 256

enum subscription {
    DELETE_REQUESTS,
    DELETED,
    CREATED,
};

static const struct nats_subscription subscriptions[] = {
    [DELETE_REQUESTS] = {JS_CONSUMER_DELETE "*.*", QUEUED_MSGS, QUEUED_BYTES},
    [DELETED] = {JS_CONSUMER_DELETED "*.*", QUEUED_MSGS, QUEUED_BYTES},
    [CREATED] = {JS_CONSUMER_CREATED "*.*", QUEUED_MSGS, QUEUED_BYTES},
};

struct account_link {
    struct nats_link nats;
    char account[ACCOUNT_BYTES]; /* "" unknown */
    atomic_size_t max_payload;
};

struct queue {
    struct queue *next;
    uint64_t id;
    struct account_link *link;
    char stream[STREAM_NAME_BYTES];
    struct strbuf config;
    int64_t seen_ns; /* monotonic: by the model */
    struct hold_keeper keeper;
};

/* The connections to one region. A release must not wait for the loop, so their threads send too. */
struct listener {
    struct nats_client *client;
    const struct config_region *region;
    int64_t stopped_ns; /* monotonic; 0 while it listens. Written under the mutex */
    struct ev_loop *loop;
    ev_async wake;
    ev_timer pace;
    pthread_mutex_t mutex; /* guards the rest, and each link's account */
    struct queue *queues;
    uint64_t last_id;
    bool is_denied, has_noted_denial;
    struct account_link links[]; /* one for each observe login of the region */
};

struct session_holds {
    const struct feed_env *env;
    struct observe_logins *logins;
    struct listener *listener;
    bool has_abandoned; /* a connection's thread may still use its login */
};

struct request_tag {
    uint64_t queue; /* its id; 0 for the lookup of an account */
    enum hold_request_kind kind;
    uint32_t turn;
};

/* ---- requests; under the mutex ---- */

static void send_request(struct account_link *link, const char *subject, const char *body,
                         struct request_tag tag)
{
    const struct nats_outgoing message = {.subject = subject, .body = body};
    const struct nats_request_options options = {.tag = &tag, .tag_bytes = sizeof(tag)};
    if (atomic_load(&link->nats.is_up)) {
        (void)nats_request_send(&link->nats, &message, &options, NULL);
    }
}

static void send_ack(const struct queue *queue, uint64_t seq)
{
    char subject[NATS_SUBJECT_BYTES];
    (void)snprintf(subject, sizeof(subject), JS_ACK "%s." QUEUE_HOLD ".1.%" PRIu64 ".1.0.0",
                   queue->stream, seq);
    (void)nats_conn_publish(queue->link->nats.conn, &(struct nats_outgoing){.subject = subject});
}

/* The keeper asks again for whatever was not sent, or gets no reply. */
static void serve(struct queue *queue)
{
    for (struct hold_request request;
         (request = hold_keeper_next(&queue->keeper, clock_mono_ns())).kind != HOLD_SEND_NOTHING;) {
        const struct request_tag tag = {queue->id, request.kind, request.turn};
        switch (request.kind) {
        case HOLD_SEND_RESET:
            send_request(queue->link, JS_SUBJECT(JS_CONSUMER_RESET, queue->stream, QUEUE_HOLD),
                         JSON_BODY(JSON_UINT("seq", request.seq)), tag);
            break;
        case HOLD_SEND_LIST:
        case HOLD_SEND_AUDIT_LIST:
            send_request(queue->link, JS_SUBJECT(JS_CONSUMER_LIST, queue->stream), NULL, tag);
            break;
        case HOLD_SEND_INFO:
        case HOLD_SEND_DETAILS:
            send_request(queue->link, JS_SUBJECT(JS_STREAM_INFO, queue->stream),
                         JSON_BODY(JSON_BOOL("deleted_details", request.kind == HOLD_SEND_DETAILS)),
                         tag);
            break;
        case HOLD_SEND_ACK:
            send_ack(queue, request.seq);
            break;
        case HOLD_SEND_NOTHING:
            break;
        }
    }
}

/* In both forms of the ack subject. Without them, the audit counts finished jobs as taken. */
static void listen_for_acks(const struct queue *queue, bool is_wanted)
{
    static const char *const prefixes[] = {JS_ACK, JS_ACK "*.*."};
    for (size_t i = 0; i < ARRAY_COUNT(prefixes); i++) {
        const struct nats_subscription acks = {JS_SUBJECT(prefixes[i], queue->stream, ">"),
                                               QUEUED_ACKS, QUEUED_BYTES};
        if (is_wanted) {
            (void)nats_listen_begin(queue->link->nats.conn, subscriptions[DELETED].subject, &acks);
        } else {
            nats_listen_end(queue->link->nats.conn, acks.subject);
        }
    }
}

static struct queue *find_queue(const struct listener *listener, const struct account_link *link,
                                const char *stream)
{
    struct queue *queue = listener->queues;
    while (queue != NULL && (queue->link != link || strcmp(queue->stream, stream) != 0)) {
        queue = queue->next;
    }
    return queue;
}

/* Unless it is known. NULL without memory. */
static struct queue *add_queue(struct listener *listener, struct account_link *link,
                               const char *stream)
{
    struct queue *queue = find_queue(listener, link, stream);
    if (queue == NULL && listener->stopped_ns == 0 && (queue = calloc(1, sizeof(*queue))) != NULL) {
        *queue = (struct queue){.next = listener->queues,
                                .id = ++listener->last_id,
                                .link = link,
                                .seen_ns = clock_mono_ns()};
        text_copy(queue->stream, sizeof(queue->stream), stream);
        strbuf_init(&queue->config, alloc_heap());
        hold_keeper_init(&queue->keeper, alloc_heap());
        listen_for_acks(queue, true);
        listener->queues = queue;
    }
    return queue;
}

/* ---- on nats.c's threads ---- */

static void take_ack(struct listener *listener, const struct account_link *link,
                     const struct ack_subject *ack, const struct nats_message *message)
{
    char stream[STREAM_NAME_BYTES], consumer[STREAM_NAME_BYTES];
    (void)snprintf(stream, sizeof(stream), "%.*s", (int)ack->stream_bytes, ack->stream);
    (void)snprintf(consumer, sizeof(consumer), "%.*s", (int)ack->consumer_bytes, ack->consumer);
    LOCK_SCOPE(&listener->mutex);
    struct queue *queue =
        queue_is_own_consumer(consumer) ? NULL : find_queue(listener, link, stream);
    if (queue != NULL) {
        job_audit_note_ack(&queue->keeper.audit, ack->seq, message->data, message->length);
    }
}

/* The model shows a new hold only seconds after its advisory. */
static void take_new_hold(struct listener *listener, struct account_link *link, const char *stream)
{
    struct queue *queue = add_queue(listener, link, stream);
    if (queue != NULL) {
        queue->id = ++listener->last_id;
        hold_keeper_note_new_hold(&queue->keeper, clock_mono_ns());
        serve(queue);
    }
}

static void on_message(void *context, struct nats_link *link, size_t subscription,
                       const struct nats_message *message, struct loop_queue_writer *)
{
    struct listener *listener = context;
    char stream[STREAM_NAME_BYTES];
    struct ack_subject ack;
    if (ack_subject_read(message->subject, &ack)) {
        take_ack(listener, link->context, &ack, message);
        return;
    }
    if (!js_subject_stream(message->subject,
                           TEXT_PARTS(JS_CONSUMER_DELETE, JS_CONSUMER_DELETED, JS_CONSUMER_CREATED),
                           stream)) {
        return;
    }
    const char *consumer = strrchr(message->subject, '.') + 1;
    LOCK_SCOPE(&listener->mutex);
    if (subscription == CREATED && strcmp(consumer, QUEUE_HOLD) == 0) {
        take_new_hold(listener, link->context, stream);
    }
    struct queue *queue =
        queue_is_own_consumer(consumer) ? NULL : find_queue(listener, link->context, stream);
    if (queue != NULL) {
        if (subscription == DELETE_REQUESTS) {
            hold_keeper_note_request(&queue->keeper, message->mono_ns);
        } else if (subscription == DELETED) {
            hold_keeper_note_deleted(&queue->keeper, message->mono_ns);
        } else {
            hold_keeper_note_created(&queue->keeper, message->mono_ns);
        }
        serve(queue);
        ev_async_send(listener->loop, &listener->wake);
    }
}

static void take_reply(struct queue *queue, struct request_tag tag, struct json_span body)
{
    struct hold_keeper *keeper = &queue->keeper;
    struct hold_list list;
    if (tag.kind == HOLD_SEND_RESET) {
        if (json_has(body, "ts") && !json_has(body, "error")) {
            hold_keeper_note_reset(keeper, tag.turn, clock_mono_ns());
        }
    } else if (tag.kind == HOLD_SEND_INFO || tag.kind == HOLD_SEND_DETAILS) {
        const struct stream_info info = stream_info_of(body);
        if (info.has_config) { /* the model may not have the queue yet */
            strbuf_reset(&queue->config);
            strbuf_put_bytes(&queue->config, info.config.raw.text, info.config.raw.length);
        }
        keeper->audit.max_payload = atomic_load(&queue->link->max_payload);
        job_audit_note_info(&keeper->audit, tag.turn, &info, clock_mono_ns());
    } else if (hold_list_read(body, json_span_buf(&queue->config), &list)) {
        if (tag.kind == HOLD_SEND_LIST) {
            hold_keeper_note_list(keeper, tag.turn, &list, clock_mono_ns());
        } else {
            hold_keeper_note_audit_list(keeper, tag.turn, &list, clock_mono_ns());
        }
    }
    serve(queue);
}

static void on_reply(void *context, const struct nats_reply *reply)
{
    struct listener *listener = context;
    struct account_link *link = reply->request->link->context;
    const struct nats_message *message = reply->message;
    struct request_tag tag;
    struct account_id account;
    memcpy(&tag, reply->request->tag, sizeof(tag));
    LOCK_SCOPE(&listener->mutex);
    if (tag.queue == 0 && account_read_user_info(message->data, message->length, &account)) {
        text_copy(link->account, sizeof(link->account), account.key);
    }
    for (struct queue *queue = listener->queues; queue != NULL; queue = queue->next) {
        if (queue->id == tag.queue) {
            take_reply(queue, tag, json_span(message->data, message->length));
            ev_async_send(listener->loop, &listener->wake);
        }
    }
}

static void on_error(void *context, struct nats_link *, const struct nats_error *error)
{
    struct listener *listener = context;
    LOCK_SCOPE(&listener->mutex);
    listener->is_denied = listener->is_denied || error->kind == NATS_FAULT_PERMISSION;
}

/* ---- on the loop ---- */

/* The timer runs only while a hold is on its way, so that an idle observer does not wake up for it. */
static void serve_all(struct listener *listener)
{
    bool is_busy = false;
    pthread_mutex_lock(&listener->mutex);
    for (struct queue *queue = listener->queues; queue != NULL; queue = queue->next) {
        serve(queue);
        is_busy = is_busy || queue->keeper.phase != HOLD_PARKED;
    }
    pthread_mutex_unlock(&listener->mutex);
    if (is_busy) {
        ev_timer_again(listener->loop, &listener->pace);
    } else {
        ev_timer_stop(listener->loop, &listener->pace);
    }
}

static void on_wake(struct ev_loop *, ev_async *wake, int)
{
    serve_all(wake->data);
}

static void on_pace(struct ev_loop *, ev_timer *timer, int)
{
    serve_all(timer->data);
}

static void take_queue(struct listener *listener, const struct held_queue *held)
{
    struct account_link *link = listener->links;
    struct account_link *end = link + listener->region->nats.observe.count;
    while (link < end && !text_equal(link->account, held->account_key)) {
        link++;
    }
    struct queue *queue =
        link < end && link->nats.conn != NULL ? add_queue(listener, link, held->stream) : NULL;
    if (queue != NULL) {
        queue->seen_ns = clock_mono_ns();
        strbuf_reset(&queue->config);
        strbuf_put(&queue->config, held->config);
        hold_keeper_note_model(&queue->keeper, held, queue->seen_ns);
        serve(queue);
    }
}

static void forget_queues(struct listener *listener, int64_t before_ns)
{
    for (struct queue **at = &listener->queues; *at != NULL;) {
        struct queue *queue = *at;
        if (queue->seen_ns < before_ns) {
            *at = queue->next;
            listen_for_acks(queue, false);
            hold_keeper_destroy(&queue->keeper);
            strbuf_destroy(&queue->config);
            free(queue);
        } else {
            at = &queue->next;
        }
    }
}

static void follow_model(struct session_holds *holds)
{
    struct listener *listener = holds->listener;
    struct held_queue held;
    for (size_t i = 0; i < listener->region->nats.observe.count; i++) {
        struct account_link *link = &listener->links[i];
        observe_logins_connect(holds->logins, listener->region, i, listener->client, &link->nats,
                               link);
        if (atomic_load(&link->nats.is_up)) {
            struct nats_link_status status;
            nats_link_status(&link->nats, &status);
            atomic_store(&link->max_payload, (size_t)status.max_payload);
        }
    }
    pthread_mutex_lock(&listener->mutex);
    for (size_t i = 0; i < listener->region->nats.observe.count; i++) {
        if (listener->links[i].account[0] == '\0') {
            send_request(&listener->links[i], SYS_USER_INFO, NULL, (struct request_tag){0});
        }
    }
    for (size_t index = 0; view_held_queue(holds->env->model, &index, &held);) {
        take_queue(listener, &held);
    }
    forget_queues(listener, clock_mono_ns() - FORGET_NS);
    bool is_news = listener->is_denied && listener->queues != NULL && !listener->has_noted_denial;
    listener->has_noted_denial = listener->has_noted_denial || is_news;
    pthread_mutex_unlock(&listener->mutex);
    serve_all(listener);
    if (is_news) {
        session_note(holds->env->session, SEV_WARN, SOURCE,
                     "an observe login may not use " QUEUE_HOLD
                     ", so a mirror can take jobs; run `farshore setup logins`");
    }
}

static enum fs_status begin_listening(struct session_holds *holds,
                                      const struct config_region *region, struct err *err)
{
    AUTO_FREE struct listener *listener =
        calloc(1, sizeof(*listener) + region->nats.observe.count * sizeof(listener->links[0]));
    if (listener == NULL) {
        return err_no_memory(err);
    }
    const struct nats_client_options client = {
        .name = "farshore work queues",
        .max_msgs = QUEUED_MSGS,
        .max_bytes = QUEUED_BYTES,
        .subscriptions = subscriptions,
        .subscription_count = ARRAY_COUNT(subscriptions),
        .is_eager = true,
        .handler = {.on_message = on_message, .on_reply = on_reply, .on_error = on_error},
        .context = listener,
        .history = HISTORY};
    TRY(observe_logins_fetch(holds->logins, err));
    TRY(nats_client_open(&listener->client, &client, err));
    pthread_mutex_init(&listener->mutex, NULL);
    listener->region = region;
    listener->loop = holds->env->loop;
    ev_async_init(&listener->wake, on_wake);
    ev_timer_init(&listener->pace, on_pace, 0., (double)HOLD_PACE_NS / (double)NS_PER_S);
    listener->wake.data = listener->pace.data = listener;
    ev_async_start(listener->loop, &listener->wake);
    holds->listener = TAKE(listener);
    return ST_OK;
}

/* Without queues, the connections' threads send nothing and wake nothing. */
static void stop_listening(struct listener *listener)
{
    if (listener != NULL && listener->stopped_ns == 0) {
        pthread_mutex_lock(&listener->mutex);
        forget_queues(listener, INT64_MAX);
        listener->stopped_ns = clock_mono_ns();
        pthread_mutex_unlock(&listener->mutex);
        ev_async_stop(listener->loop, &listener->wake);
        ev_timer_stop(listener->loop, &listener->pace);
        nats_client_stop(listener->client);
    }
}

static enum fs_status disconnect_holds(void *context, int wait_ms)
{
    struct session_holds *holds = context;
    if (holds->listener != NULL) {
        stop_listening(holds->listener);
        if (nats_client_close(holds->listener->client, wait_ms) != ST_OK) {
            holds->has_abandoned = true;
        }
        pthread_mutex_destroy(&holds->listener->mutex);
        free(holds->listener);
        holds->listener = NULL;
    }
    return holds->has_abandoned ? ST_TIMEOUT : ST_OK;
}

static bool is_needed(const struct feed_env *env)
{
    const struct state_store *store = session_store(env->session);
    struct held_queue held;
    return (store == NULL || !state_store_role(store).is_standing_by) &&
           (env->config->copies.auto_mirror.count > 0 ||
            view_held_queue(env->model, &(size_t){0}, &held));
}

static void tick_holds(void *context, const struct feed_env *env)
{
    struct session_holds *holds = context;
    struct listener *listener = holds->listener;
    struct err err = {0};
    const struct config_region *region =
        is_needed(env) ? observe_logins_region(env, listener != NULL ? listener->region : NULL)
                       : NULL;
    if (listener == NULL) {
        if (region != NULL && begin_listening(holds, region, &err) != ST_OK) {
            session_note(env->session, SEV_WARN, SOURCE, err.text);
        }
    } else if (listener->stopped_ns != 0) {
        if (clock_mono_ns() - listener->stopped_ns >= CLOSE_NS) {
            (void)disconnect_holds(holds, 0);
        }
    } else if (region == NULL || region != listener->region) {
        stop_listening(listener);
    } else {
        follow_model(holds);
    }
}

/* ---- begin and end ---- */

static enum fs_status open_holds(const struct feed_env *env, void **out, struct err *err)
{
    if (!env->options->is_observer || config_is_across_domains(env->config)) {
        return ST_OK;
    }
    struct session_holds *holds = calloc(1, sizeof(*holds));
    if (holds == NULL) {
        return err_no_memory(err);
    }
    holds->env = env;
    *out = holds;
    return observe_logins_open(&holds->logins, env, SOURCE, err);
}

static void stop_holds(void *context)
{
    struct session_holds *holds = context;
    observe_logins_stop(holds->logins);
    stop_listening(holds->listener);
}

static void close_holds(void *context)
{
    AUTO_FREE struct session_holds *holds = context;
    observe_logins_close(holds->logins);
}

const struct session_feed feed_holds = {
    .open = open_holds,
    .tick = tick_holds,
    .stop = stop_holds,
    .disconnect = disconnect_holds,
    .close = close_holds,
};
