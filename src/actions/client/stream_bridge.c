/*
 * stream_bridge.c - the connection and the thread of a bridge.
 *
 * How:   nats.c's threads pass requests and replies to core/plan/pull_bridge.h, and the bridge's thread
 *        sends what that decides. Direct gets are repeated at once (core/plan/get_bridge.h). Each consumer's fillers have an
 *        inbox of their own, because servers drop them only when it loses its subscriber.
 * See:   stream_bridge.h; tests/integration/keep_names/bridge.py
 */
#include "stream_bridge.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api_impl.h"
#include "farshore/actions/lock.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/plan/get_bridge.h"
#include "farshore/core/util/wide.h"

#define BUSY_NS (5 * NS_PER_MS)  /* between two passes while a request waits */
#define IDLE_NS (50 * NS_PER_MS) /* and otherwise */
#define LOCK_NS (500 * NS_PER_MS)
#define LEASE_NS (3 * NS_PER_S) /* requests are repeated for this long after the lock was ours */
#define OPEN_NS (5 * NS_PER_S)
#define FILLERS_AT_ONCE 128 /* the connection's send queue also takes the clients' requests */
#define PENDING_MSGS 4096
#define PENDING_BYTES (1024 * 1024)
#define CLOSE_MS 200
#define PROBE "farshore-probe"
#define COPY "copy"

/* The subscriptions. Those of the consumers' fillers follow. */
enum {
    SUB_REPLIES,
    SUB_REQUESTS,
    SUB_GETS_BY_BODY,
    SUB_FILLERS = SUB_GETS_BY_BODY,
};

struct bridged_consumer {
    char name[STREAM_NAME_BYTES];
    struct pull_bridge pulls;
    bool is_unfilled;
};

struct stream_bridge {
    struct stream_bridge *next;
    struct stream_bridges *all;
    struct stream_bridge_options options;
    char *step;
    char inbox[NATS_INBOX_BYTES];
    pthread_t thread;
    bool has_thread;

    pthread_mutex_t mutex; /* guards the rest */
    pthread_cond_t changed;
    struct nats_conn *conn;
    bool is_up, is_closing, is_proved;
    char problem[NATS_TEXT_BYTES]; /* why it is not up, or the first denial */
    bool is_denied;
    int64_t probed_ns, rtt_ns;
    int64_t lease_ns; /* of clock_boot_ns() */
    struct get_bridge gets;
    size_t count;
    struct bridged_consumer consumers[];
};

static void await_change(struct stream_bridge *bridge, int64_t wait_ns)
{
    const struct timespec until = clock_after_ns(wait_ns);
    (void)pthread_cond_timedwait(&bridge->changed, &bridge->mutex, &until);
}

static struct bridged_consumer *find_consumer(struct stream_bridge *bridge, const char *name)
{
    for (size_t i = 0; i < bridge->count; i++) {
        if (strcmp(bridge->consumers[i].name, name) == 0) {
            return &bridge->consumers[i];
        }
    }
    return NULL;
}

/* Under the mutex. What the connection cannot take is dropped, and its client times out. */
static void send_to(const struct stream_bridge *bridge, const char *prefix, const char *stream,
                    const char *rest, struct nats_outgoing message)
{
    char subject[NATS_SUBJECT_BYTES];
    int length = snprintf(subject, sizeof(subject), "%s%s%s", prefix, stream, rest);
    message.subject = subject;
    if (bridge->conn != NULL && length < (int)sizeof(subject)) {
        (void)nats_conn_publish(bridge->conn, &message);
    }
}

static void send_to_consumer(const struct stream_bridge *bridge, const char *prefix,
                             const char *stream, const char *consumer, const char *reply,
                             const char *body)
{
    char rest[STREAM_NAME_BYTES + 1];
    (void)snprintf(rest, sizeof(rest), ".%s", consumer);
    send_to(bridge, prefix, stream, rest, (struct nats_outgoing){.reply = reply, .body = body});
}

/* ---- nats.c's threads ---- */

static void take_get(const struct stream_bridge *bridge, const struct nats_message *message)
{
    if (clock_boot_ns() < bridge->lease_ns && get_bridge_is_open(&bridge->gets, message->mono_ns)) {
        send_to(bridge, JS_DIRECT_GET, bridge->options.interim,
                message->subject + strlen(JS_DIRECT_GET) + strlen(bridge->options.stream),
                (struct nats_outgoing){.reply = message->reply,
                                       .body = message->length > 0 ? message->data : NULL,
                                       .body_bytes = message->length});
    }
}

static void take_pull(struct stream_bridge *bridge, const struct nats_message *message)
{
    struct bridged_pull pull;
    struct bridged_consumer *consumer =
        bridged_pull_parse(message->reply, json_span(message->data, message->length),
                           message->mono_ns, &pull)
            ? find_consumer(bridge, strrchr(message->subject, '.') + 1)
            : NULL;
    if (consumer != NULL) {
        pull_bridge_add(&consumer->pulls, &pull);
        pthread_cond_broadcast(&bridge->changed);
    }
}

/* The last token of a reply's subject is PROBE, COPY, or twice the consumer's index plus the side. */
static void take_reply(struct stream_bridge *bridge, const struct nats_message *message)
{
    const char *token = strrchr(message->subject, '.') + 1;
    struct json_span body = json_span(message->data, message->length);
    uint64_t number = 0;
    if (strcmp(token, PROBE) == 0 && !bridge->is_proved) {
        bridge->is_proved = true;
        bridge->rtt_ns = message->mono_ns - bridge->probed_ns;
    } else if (strcmp(token, COPY) == 0) {
        get_bridge_take_info(&bridge->gets, body);
    } else if (number_parse_u64(token, strlen(token), &number) && number / 2 < bridge->count) {
        struct pull_bridge *pulls = &bridge->consumers[number / 2].pulls;
        pull_bridge_take_info(pulls, (enum bridge_side)(number % 2), body, message->mono_ns);
    }
    pthread_cond_broadcast(&bridge->changed);
}

static void on_message(void *context, size_t subscription, const struct nats_message *message)
{
    struct stream_bridge *bridge = context;
    LOCK_SCOPE(&bridge->mutex);
    if (subscription == SUB_REPLIES) {
        take_reply(bridge, message);
    } else if (bridge->options.kind == BRIDGE_OF_GETS && message->reply != NULL) {
        take_get(bridge, message);
    } else if (bridge->options.kind == BRIDGE_OF_PULLS && subscription == SUB_REQUESTS) {
        take_pull(bridge, message);
    }
}

static void on_state(void *context, const struct nats_conn_report *report)
{
    struct stream_bridge *bridge = context;
    LOCK_SCOPE(&bridge->mutex);
    bridge->is_up = report->state == CONN_UP;
    if (!bridge->is_denied && report->reason != NULL) {
        text_copy(bridge->problem, sizeof(bridge->problem), report->reason);
        bridge->is_denied = report->is_refused;
    }
    pthread_cond_broadcast(&bridge->changed);
}

static void on_trouble(void *context, enum nats_fault kind, const char *text, int64_t)
{
    struct stream_bridge *bridge = context;
    LOCK_SCOPE(&bridge->mutex);
    if (kind == NATS_FAULT_PERMISSION && !bridge->is_denied) {
        bridge->is_denied = true;
        text_copy(bridge->problem, sizeof(bridge->problem), text);
        pthread_cond_broadcast(&bridge->changed);
    }
}

/* ---- the bridge's thread, under the mutex ---- */

enum fs_status stream_bridge_pause(struct api *api, const struct api_right *right,
                                   const char *region, const char *stream, const char *consumer,
                                   bool is_paused, struct api_reply *reply, struct err *err)
{
    const struct api_request request = {
        .region = region,
        .subject = JS_SUBJECT(JS_CONSUMER_PAUSE, stream, consumer),
        .body = is_paused ? "{\"pause_until\":\"" BRIDGE_PAUSED_UNTIL "\"}" : "{}"};
    return api_change(api, right, &request, reply, err);
}

/* A push consumer needs no bridge to deliver, so only the pause stops it. UNBRIDGE sends it again. */
static void take_off(struct stream_bridge *bridge, struct bridged_consumer *consumer)
{
    const struct stream_bridge_options *options = &bridge->options;
    API_REPLY(reply);
    consumer->pulls.stage = BRIDGE_ENDED;
    pthread_mutex_unlock(&bridge->mutex);
    (void)stream_bridge_pause(options->api, &options->right, options->region, options->interim,
                              consumer->name, true, &reply, NULL);
    pthread_mutex_lock(&bridge->mutex);
}

static void name_filler_inbox(const struct stream_bridge *bridge, size_t index,
                              char out[NATS_SUBJECT_BYTES])
{
    (void)snprintf(out, NATS_SUBJECT_BYTES, "%sf.%zu", bridge->inbox, index);
}

/* Send what is due for one consumer. fillers: how many this pass may still send. */
static void serve(struct stream_bridge *bridge, size_t index, size_t *fillers, struct strbuf *body)
{
    struct bridged_consumer *consumer = &bridge->consumers[index];
    struct pull_bridge *pulls = &consumer->pulls;
    const char *const streams[] = {[BRIDGE_INTERIM] = bridge->options.interim,
                                   [BRIDGE_COPY] = bridge->options.stream};
    char inbox[NATS_SUBJECT_BYTES];
    int64_t now_ns = clock_mono_ns();
    for (strbuf_reset(body); pull_bridge_next(pulls, now_ns, bridge->rtt_ns, inbox, body);
         strbuf_reset(body)) {
        if (!body->has_failed) {
            send_to_consumer(bridge, JS_CONSUMER_NEXT, streams[BRIDGE_INTERIM], consumer->name,
                             inbox, body->text);
        }
    }
    for (size_t side = 0; side < ARRAY_COUNT(streams); side++) {
        if (pull_bridge_asks(pulls, (enum bridge_side)side, now_ns)) {
            (void)snprintf(inbox, sizeof(inbox), "%s.%zu", bridge->inbox, 2 * index + side);
            send_to_consumer(bridge, JS_CONSUMER_INFO, streams[side], consumer->name, inbox, NULL);
        }
    }
    for (; *fillers > 0 && pull_bridge_fills(pulls); --*fillers) {
        name_filler_inbox(bridge, index, inbox);
        send_to_consumer(bridge, JS_CONSUMER_NEXT, streams[BRIDGE_COPY], consumer->name, inbox,
                         BRIDGE_FILLER);
    }
    if (!consumer->is_unfilled && pull_bridge_is_unfilled(pulls)) {
        consumer->is_unfilled = true;
        nats_conn_unsubscribe(bridge->conn, SUB_FILLERS + index);
    }
    if (pulls->fault != NULL && pulls->stage == BRIDGE_SERVING) {
        take_off(bridge, consumer);
    }
}

static void renew_lease(struct stream_bridge *bridge)
{
    int64_t asked_ns = clock_boot_ns();
    if (bridge->lease_ns - asked_ns > LEASE_NS - LOCK_NS) {
        return;
    }
    pthread_mutex_unlock(&bridge->mutex);
    bool is_ours = lock_check(bridge->options.right.lock, NULL) == ST_OK;
    pthread_mutex_lock(&bridge->mutex);
    bridge->lease_ns = is_ours ? asked_ns + LEASE_NS : bridge->lease_ns;
}

static void *work(void *context)
{
    struct stream_bridge *bridge = context;
    TEXT_BUF(body);
    LOCK_SCOPE(&bridge->mutex);
    while (!bridge->is_closing) {
        size_t fillers = FILLERS_AT_ONCE;
        bool is_busy = false;
        renew_lease(bridge);
        if (bridge->options.kind == BRIDGE_OF_GETS &&
            get_bridge_asks(&bridge->gets, clock_mono_ns())) {
            char inbox[NATS_SUBJECT_BYTES];
            (void)snprintf(inbox, sizeof(inbox), "%s." COPY, bridge->inbox);
            send_to(bridge, JS_STREAM_INFO, bridge->options.stream, "",
                    (struct nats_outgoing){.reply = inbox});
        }
        for (size_t i = 0; i < bridge->count && clock_boot_ns() < bridge->lease_ns; i++) {
            serve(bridge, i, &fillers, &body);
            is_busy = is_busy || bridge->consumers[i].pulls.held_count > 0;
        }
        await_change(bridge, is_busy || fillers == 0 ? BUSY_NS : IDLE_NS);
    }
    return NULL;
}

/* ---- opening ---- */

static enum fs_status connect_bridge(struct stream_bridge *bridge, struct err *err)
{
    const struct stream_bridge_options *options = &bridge->options;
    bool is_of_gets = options->kind == BRIDGE_OF_GETS;
    size_t count = is_of_gets ? SUB_GETS_BY_BODY + 1 : SUB_FILLERS + bridge->count;
    AUTO_FREE struct nats_subscription *subscriptions = calloc(count, sizeof(*subscriptions));
    AUTO_FREE char (*subjects)[NATS_SUBJECT_BYTES] = calloc(count, sizeof(*subjects));
    struct nats_conn *conn = NULL;
    if (subscriptions == NULL || subjects == NULL) {
        return err_no_memory(err);
    }
    TRY(api_name_inbox(options->api, options->region, bridge->inbox, err));
    for (size_t i = 0; i < count; i++) {
        if (i == SUB_REPLIES) {
            (void)snprintf(subjects[i], NATS_SUBJECT_BYTES, "%s.*", bridge->inbox);
        } else if (is_of_gets) {
            (void)snprintf(subjects[i], NATS_SUBJECT_BYTES, JS_DIRECT_GET "%s%s", options->stream,
                           i == SUB_REQUESTS ? ".>" : "");
        } else if (i == SUB_REQUESTS) {
            (void)snprintf(subjects[i], NATS_SUBJECT_BYTES, JS_CONSUMER_NEXT "%s.*",
                           options->stream);
        } else {
            name_filler_inbox(bridge, i - SUB_FILLERS, subjects[i]);
        }
        subscriptions[i] = (struct nats_subscription){subjects[i], PENDING_MSGS, PENDING_BYTES};
    }
    const struct nats_conn_options wanted = {.subscriptions = subscriptions,
                                             .subscription_count = count,
                                             .is_eager = true,
                                             .handler = {.context = bridge,
                                                         .on_state = on_state,
                                                         .on_message = on_message,
                                                         .on_trouble = on_trouble}};
    TRY(api_connect_again(options->api, options->region, wanted, &conn, err));
    pthread_mutex_lock(&bridge->mutex);
    bridge->conn = conn;
    pthread_mutex_unlock(&bridge->mutex);
    return ST_OK;
}

/* Under the mutex. No consumer has the name PROBE, so these requests change nothing. A denial
 * arrives before the reply to the last one. */
static void send_probes(struct stream_bridge *bridge)
{
    const struct stream_bridge_options *options = &bridge->options;
    char inbox[NATS_SUBJECT_BYTES];
    if (options->kind == BRIDGE_OF_GETS) {
        send_to_consumer(bridge, JS_DIRECT_GET, options->interim, PROBE, NULL, NULL);
    } else {
        send_to_consumer(bridge, JS_CONSUMER_NEXT, options->interim, PROBE, NULL, NULL);
        send_to_consumer(bridge, JS_CONSUMER_PAUSE, options->interim, PROBE, NULL, "-");
        send_to_consumer(bridge, JS_CONSUMER_PAUSE, options->stream, PROBE, NULL, "-");
        send_to_consumer(bridge, JS_CONSUMER_RESET, options->stream, PROBE, NULL, "-");
    }
    (void)snprintf(inbox, sizeof(inbox), "%s." PROBE, bridge->inbox);
    bridge->probed_ns = clock_mono_ns();
    send_to(bridge, JS_STREAM_INFO, options->interim, "", (struct nats_outgoing){.reply = inbox});
}

static enum fs_status prove(struct stream_bridge *bridge, struct err *err)
{
    int64_t until_ns = clock_mono_ns() + OPEN_NS;
    LOCK_SCOPE(&bridge->mutex);
    while (!bridge->is_proved && !bridge->is_denied && clock_mono_ns() < until_ns) {
        if (bridge->is_up && clock_mono_ns() - bridge->probed_ns > 2 * NS_PER_S) {
            send_probes(bridge);
        }
        await_change(bridge, IDLE_NS);
    }
    if (bridge->is_proved && !bridge->is_denied) { /* errors come on another thread than replies */
        await_change(bridge, 4 * BUSY_NS);
    }
    enum fs_status status =
        bridge->is_denied ? err_set(err, ST_REFUSED, "operator.app: %s", bridge->problem)
        : bridge->is_proved
            ? ST_OK
            : err_set(err, ST_TIMEOUT, "a second connection to %s does not work: %s",
                      bridge->options.region,
                      bridge->problem[0] != '\0' ? bridge->problem : "no response");
    bridge->rtt_ns = wide_clamp(bridge->rtt_ns, 0, BRIDGE_EXPIRES_NS / 4);
    return status;
}

static struct stream_bridge *create(struct stream_bridges *bridges,
                                    const struct stream_bridge_options *options)
{
    size_t count = 0;
    for (struct json_list rows = json_list(options->consumers, ""); json_list_object(&rows);) {
        count++;
    }
    struct stream_bridge *bridge =
        calloc(1, sizeof(*bridge) + count * sizeof(struct bridged_consumer));
    if (bridge == NULL) {
        return NULL;
    }
    bridge->all = bridges;
    bridge->options = *options;
    bridge->options.right.step = bridge->step = strdup(options->right.step);
    bridge->gets.waits_until_ns = options->may_have_copy ? clock_mono_ns() + OPEN_NS : 0;
    for (struct json_list rows = json_list(options->consumers, ""); json_list_object(&rows);) {
        char *name = bridge->consumers[bridge->count++].name;
        (void)json_get_text(rows.item, "name", name, STREAM_NAME_BYTES);
    }
    pthread_mutex_init(&bridge->mutex, NULL);
    (void)system_condition_init(&bridge->changed);
    LOCK_SCOPE(&bridges->mutex);
    bridge->next = bridges->first;
    bridges->first = bridge;
    return bridge;
}

DEFINE_AUTO(stream_bridge_close, struct stream_bridge *)

enum fs_status stream_bridge_open(struct stream_bridges *bridges,
                                  const struct stream_bridge_options *options,
                                  struct stream_bridge **out, struct err *err)
{
    stream_bridge_close(stream_bridge_find(bridges, options->kind, options->api, options->stream));
    AUTO(stream_bridge_close_at) struct stream_bridge *bridge = create(bridges, options);
    if (bridge == NULL || bridge->step == NULL) {
        return err_no_memory(err);
    }
    TRY(connect_bridge(bridge, err));
    TRY(prove(bridge, err));
    pthread_mutex_lock(&bridge->mutex);
    renew_lease(bridge);
    pthread_mutex_unlock(&bridge->mutex);
    TRY(thread_start(&bridge->thread, work, bridge, err));
    bridge->has_thread = true;
    *out = TAKE(bridge);
    return ST_OK;
}

/* ---- the steps' calls ---- */

void stream_bridge_close(struct stream_bridge *bridge)
{
    if (bridge == NULL) {
        return;
    }
    pthread_mutex_lock(&bridge->all->mutex);
    struct stream_bridge **link = &bridge->all->first;
    while (*link != bridge) {
        link = &(*link)->next;
    }
    *link = bridge->next;
    pthread_mutex_unlock(&bridge->all->mutex);
    pthread_mutex_lock(&bridge->mutex);
    bridge->is_closing = true;
    bridge->lease_ns = 0;
    pthread_cond_broadcast(&bridge->changed);
    pthread_mutex_unlock(&bridge->mutex);
    if (bridge->has_thread) {
        pthread_join(bridge->thread, NULL);
    }
    (void)nats_conn_close(bridge->conn, CLOSE_MS);
    pthread_cond_destroy(&bridge->changed);
    pthread_mutex_destroy(&bridge->mutex);
    free(bridge->step);
    free(bridge);
}

struct stream_bridge *stream_bridge_find(struct stream_bridges *bridges, enum bridge_kind kind,
                                         const struct api *api, const char *stream)
{
    if (bridges == NULL) {
        return NULL;
    }
    LOCK_SCOPE(&bridges->mutex);
    struct stream_bridge *bridge = bridges->first;
    while (bridge != NULL &&
           (bridge->options.kind != kind || !text_equal(bridge->options.stream, stream) ||
            strcmp(bridge->options.api->key, api->key) != 0)) {
        bridge = bridge->next;
    }
    return bridge;
}

void stream_bridge_advance(struct stream_bridge *bridge, const char *consumer,
                           enum bridge_stage stage)
{
    struct bridged_consumer *found = bridge != NULL ? find_consumer(bridge, consumer) : NULL;
    if (found != NULL) {
        pthread_mutex_lock(&bridge->mutex);
        found->pulls.stage = stage > found->pulls.stage ? stage : found->pulls.stage;
        pthread_cond_broadcast(&bridge->changed);
        pthread_mutex_unlock(&bridge->mutex);
    }
}

const char *stream_bridge_fault(struct stream_bridge *bridge, const char *consumer)
{
    const struct bridged_consumer *found = bridge != NULL ? find_consumer(bridge, consumer) : NULL;
    const char *fault = NULL;
    if (found != NULL) {
        pthread_mutex_lock(&bridge->mutex);
        fault = found->pulls.fault;
        pthread_mutex_unlock(&bridge->mutex);
    }
    return fault;
}

void stream_bridges_close(struct stream_bridges *bridges)
{
    while (bridges->first != NULL) {
        stream_bridge_close(bridges->first);
    }
}
