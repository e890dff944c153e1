/*
 * worker_consume.c - the consuming half of the workload, with one thread for each durable.
 *
 * Why:   real applications name their stream and consumer. After a failover that does not keep
 *        names, only a client that looks its stream up by subject still gets messages. The lab has
 *        both.
 * How:   bind with CONSUMER.INFO, or query STREAM.NAMES for the subject; then pull in batches and
 *        acknowledge. Any failure ends the session, and the next one starts over.
 * Rules: only that first request waits longer than NEXT_WAIT_MS. Ids are remembered across sessions
 *        and streams, so that a redelivery from the promoted stream counts as a duplicate.
 * See:   worker.h for the counters. An expired pull ends with 408; a lost one gets no response.
 */
#include "worker_consume.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/small_json.h"
#include "worker_seen.h"

#define REQUEST_MS 2000
#define BATCH 100
#define PULL_EXPIRES_MS 2000
#define PULL_GRACE_MS 2000 /* no response this long after expiry: the pull was lost */
#define NEXT_WAIT_MS 200
#define RETRY_MS 500

struct worker_consumer {
    struct worker_link *link;
    struct worker_consumer_options options;
    struct worker_seen *seen; /* the thread's own */
    pthread_t thread;
    pthread_mutex_t mutex; /* over everything below */
    pthread_cond_t stopping;
    bool should_stop;
    struct worker_consumed counts;
};

bool worker_delivery_parse(const char *reply, uint64_t *stream_seq)
{
    /* $JS.ACK.stream.consumer.delivered.SEQ.…; with domain and account two tokens later. */
    const char *tokens[16];
    size_t count = 0;
    if (js_subject_after(reply, JS_ACK) == NULL) {
        return false;
    }
    for (const char *at = reply; at != NULL && count < 16; count++) {
        tokens[count] = at;
        at = strchr(at, '.');
        at = at == NULL ? NULL : at + 1;
    }
    if (count < 9) {
        return false;
    }
    const char *seq = tokens[count == 9 ? 5 : 7];
    return number_parse_u64(seq, strcspn(seq, "."), stream_seq);
}

bool worker_names_parse(const char *json, size_t count, char *stream)
{
    struct json_list names = json_list(json_span(json, count), "streams");
    return json_list_next(&names) && json_get_text(names.item, "", stream, WORKER_NAME_BYTES) &&
           stream[0] != '\0' && strpbrk(stream, ".*> ") == NULL;
}

static bool is_stopping(struct worker_consumer *consumer)
{
    LOCK_SCOPE(&consumer->mutex);
    return consumer->should_stop;
}

/* Sleep for REST_MS or until stopped. */
static void wait_before_retry(struct worker_consumer *consumer)
{
    const struct timespec until = clock_after_ns(RETRY_MS * NS_PER_MS);
    LOCK_SCOPE(&consumer->mutex);
    if (!consumer->should_stop) {
        pthread_cond_timedwait(&consumer->stopping, &consumer->mutex, &until);
    }
}

static void set_stream(struct worker_consumer *consumer, const char *stream)
{
    LOCK_SCOPE(&consumer->mutex);
    if (strcmp(consumer->counts.stream, stream) != 0) {
        text_copy(consumer->counts.stream, sizeof consumer->counts.stream, stream);
        consumer->counts.highest_seq = 0;
    }
}

/* Find the stream that captures the subject now; without a response, use the last known one. */
static bool find_stream(struct worker_consumer *consumer, natsConnection *nc, char *stream)
{
    natsMsg *msg = NULL;
    const char *request = JSON_BODY(JSON_TEXT("subject", consumer->options.durable->subject));
    natsStatus status =
        natsConnection_RequestString(&msg, nc, JS_STREAM_NAMES, request, REQUEST_MS);
    bool is_found =
        status == NATS_OK &&
        worker_names_parse(natsMsg_GetData(msg), (size_t)natsMsg_GetDataLength(msg), stream);
    natsMsg_Destroy(msg);
    if (!is_found) {
        text_copy(stream, WORKER_NAME_BYTES, consumer->counts.stream); /* only we write it */
        return stream[0] != '\0';
    }
    set_stream(consumer, stream);
    return true;
}

/* Does the consumer exist under its stream's original name? nats.go's js.Consumer() asks the same. */
static bool bind_by_name(struct worker_consumer *consumer, natsConnection *nc, char *stream)
{
    const struct lab_durable *durable = consumer->options.durable;
    natsMsg *msg = NULL;
    const char *subject = JS_SUBJECT(JS_CONSUMER_INFO, durable->stream, durable->name);
    bool is_bound =
        natsConnection_RequestString(&msg, nc, subject, "", REQUEST_MS) == NATS_OK &&
        json_has(json_span(natsMsg_GetData(msg), (size_t)natsMsg_GetDataLength(msg)), "config");
    natsMsg_Destroy(msg);
    text_copy(stream, WORKER_NAME_BYTES, durable->stream);
    set_stream(consumer, stream);
    return is_bound;
}

static void ack_message(struct worker_consumer *consumer, natsConnection *nc, natsMsg *msg)
{
    uint64_t seq = 0;
    const char *id = NULL;
    const char *reply = natsMsg_GetReply(msg);
    int finished_fd = consumer->options.finished_fd;
    bool has_id = natsMsgHeader_Get(msg, "Nats-Msg-Id", &id) == NATS_OK && id != NULL;
    if (!worker_delivery_parse(reply, &seq) ||
        (has_id && finished_fd >= 0 && dprintf(finished_fd, "%s\n", id) < 0) ||
        natsConnection_PublishString(nc, reply, "+ACK") != NATS_OK) {
        return;
    }
    bool is_seen = has_id && worker_seen_before(consumer->seen, id);
    LOCK_SCOPE(&consumer->mutex);
    consumer->counts.consumed += is_seen ? 0 : 1;
    consumer->counts.duplicates += is_seen ? 1 : 0;
    worker_pauses_add(&consumer->counts.pauses, clock_wall_ns() / NS_PER_MS,
                      consumer->options.period_ms);
    if (seq > consumer->counts.highest_seq) {
        consumer->counts.highest_seq = seq;
    }
}

/* What the server says about a pull, as an empty message with a status header. */
enum pull_end {
    PULL_ACTIVE,
    PULL_OVER, /* expired or empty: pull again */
    PULL_LOST, /* consumer or leader gone: find the stream again */
};

static enum pull_end read_status(natsMsg *msg)
{
    const char *status = NULL;
    if (natsMsg_GetDataLength(msg) > 0 || natsMsgHeader_Get(msg, "Status", &status) != NATS_OK) {
        return PULL_ACTIVE;
    }
    if (strcmp(status, "404") == 0 || strcmp(status, "408") == 0) {
        return PULL_OVER;
    }
    return strcmp(status, "100") == 0 ? PULL_ACTIVE : PULL_LOST;
}

/* Receive the messages of one pull. */
static enum pull_end receive_batch(struct worker_consumer *consumer, natsConnection *nc,
                                   natsSubscription *inbox)
{
    int64_t limit_ms = clock_mono_ms() + PULL_EXPIRES_MS + PULL_GRACE_MS;
    int taken = 0;
    while (taken < BATCH && !is_stopping(consumer)) {
        natsMsg *msg = NULL;
        natsStatus status = natsSubscription_NextMsg(&msg, inbox, NEXT_WAIT_MS);
        if (status == NATS_TIMEOUT && clock_mono_ms() < limit_ms) {
            continue;
        }
        if (status != NATS_OK) {
            return PULL_LOST;
        }
        enum pull_end end = natsMsg_IsNoResponders(msg) ? PULL_LOST : read_status(msg);
        if (end == PULL_ACTIVE && natsMsg_GetReply(msg) != NULL) {
            ack_message(consumer, nc, msg);
            taken++;
        }
        natsMsg_Destroy(msg);
        if (end != PULL_ACTIVE) {
            return end;
        }
    }
    return PULL_OVER;
}

/* Pull from the durable until something goes wrong. */
static void run_session(struct worker_consumer *consumer, natsConnection *nc, const char *stream)
{
    natsSubscription *sub = NULL;
    natsInbox *inbox = NULL;
    const char *subject = JS_SUBJECT(JS_CONSUMER_NEXT, stream, consumer->options.durable->name);
    const char *request = JSON_BODY(JSON_INT("batch", BATCH),
                                    JSON_INT("expires", (int64_t)PULL_EXPIRES_MS * 1000000));
    if (natsInbox_Create(&inbox) != NATS_OK) {
        return;
    }
    if (natsConnection_SubscribeSync(&sub, nc, inbox) == NATS_OK) {
        enum pull_end end = PULL_OVER;
        while (end == PULL_OVER && !is_stopping(consumer) &&
               natsConnection_Status(nc) == NATS_CONN_STATUS_CONNECTED &&
               natsConnection_PublishRequestString(nc, subject, inbox, request) == NATS_OK) {
            end = receive_batch(consumer, nc, sub);
        }
    }
    natsSubscription_Destroy(sub);
    natsInbox_Destroy(inbox);
}

static void *run_consumer(void *argument)
{
    struct worker_consumer *consumer = argument;
    while (!is_stopping(consumer)) {
        uint64_t generation = 0;
        char stream[WORKER_NAME_BYTES] = "";
        natsConnection *nc = worker_link_borrow(consumer->link, &generation);
        if (nc != NULL) {
            if (natsConnection_Status(nc) == NATS_CONN_STATUS_CONNECTED &&
                (consumer->options.binds_by_name ? bind_by_name(consumer, nc, stream)
                                                 : find_stream(consumer, nc, stream))) {
                run_session(consumer, nc, stream);
            }
            worker_link_return(consumer->link);
        }
        wait_before_retry(consumer);
    }
    nats_ReleaseThreadMemory();
    return NULL;
}

static void free_consumer(struct worker_consumer *consumer)
{
    pthread_cond_destroy(&consumer->stopping);
    pthread_mutex_destroy(&consumer->mutex);
    free(consumer->seen);
    free(consumer);
}

struct worker_consumer *worker_consumer_open(struct worker_link *link,
                                             const struct worker_consumer_options *options)
{
    struct worker_consumer *consumer = calloc(1, sizeof *consumer);
    if (consumer == NULL) {
        return NULL;
    }
    consumer->link = link;
    consumer->options = *options;
    consumer->seen = calloc(1, sizeof *consumer->seen);
    pthread_mutex_init(&consumer->mutex, NULL);
    (void)system_condition_init(&consumer->stopping);
    if (consumer->seen == NULL ||
        pthread_create(&consumer->thread, NULL, run_consumer, consumer) != 0) {
        free_consumer(consumer);
        return NULL;
    }
    return consumer;
}

void worker_consumer_read(struct worker_consumer *consumer, struct worker_consumed *out)
{
    LOCK_SCOPE(&consumer->mutex);
    *out = consumer->counts;
}

void worker_consumer_stop(struct worker_consumer *consumer)
{
    LOCK_SCOPE(&consumer->mutex);
    consumer->should_stop = true;
    pthread_cond_broadcast(&consumer->stopping);
}

bool worker_consumer_close(struct worker_consumer *consumer, int64_t limit_mono_ms)
{
    worker_consumer_stop(consumer);
    if (!thread_join_until(consumer->thread, limit_mono_ms * NS_PER_MS)) {
        pthread_detach(consumer->thread);
        return false;
    }
    free_consumer(consumer);
    return true;
}
