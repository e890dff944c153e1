/*
 * canary_load.c - a publisher and a consumer that behave like a careful application, and their audit.
 *
 * How:   messages are numbered from 1, and the number is the body and the Nats-Msg-Id. The publisher
 *        resends each until a stream acknowledges it. The consumer pulls from the stream that sent the
 *        last acknowledgement.
 * Rules: the messages are the canary's own data, so they need the permit but are not journaled.
 * See:   include/farshore/actions/canary.h; tests/integration/drills/canary.py
 */
#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "actions/streams/stream_reader.h"
#include "farshore/actions/canary.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/small_json.h"

#define MESSAGE_NS (NS_PER_S / CANARY_RATE_PER_S)
#define PUBLISH_WAIT_NS NS_PER_S
#define PULL_BODY "{\"batch\":500,\"expires\":500000000}"
#define PULL_WAIT_NS NS_PER_S

struct canary_load {
    struct api *api;
    const struct permit *permit;
    const char *region;
    uint64_t most; /* the messages that fit into the stream */
    pthread_t publisher, consumer;
    bool has_publisher, has_consumer;
    atomic_bool is_publishing, is_consuming;

    pthread_mutex_t mutex; /* guards the rest */
    struct canary_progress progress;
    int64_t acked_ns, consumed_ns; /* monotonic; 0 never */
    int64_t resent;
    uint32_t deliveries[CANARY_MESSAGES_MOST + 1], copies[CANARY_MESSAGES_MOST + 1];
};

static void note_success(int64_t *last_ns, int64_t *gap_ns)
{
    int64_t now_ns = clock_mono_ns();
    if (*last_ns != 0 && now_ns - *last_ns > *gap_ns) {
        *gap_ns = now_ns - *last_ns;
    }
    *last_ns = now_ns;
}

/* The number in a message's body; 0: the canary did not publish it. */
static uint64_t number_of(const char *body, size_t length)
{
    uint64_t number = json_u64(json_span(body, length), "n");
    return number <= CANARY_MESSAGES_MOST ? number : 0;
}

/* ---- the publisher ---- */

static bool publish(struct canary_load *load, uint64_t number, struct api_reply *reply)
{
    char id[NUMBER_TEXT_BYTES];
    char stream[sizeof(load->progress.stream)] = "";
    struct err err = {0};
    number_print_u64(id, number);
    const char *body = JSON_BODY(JSON_UINT("n", number));
    const struct nats_header header = {"Nats-Msg-Id", id};
    const struct api_request request = {.region = load->region,
                                        .subject = CANARY_SUBJECT,
                                        .body = body,
                                        .headers = &header,
                                        .header_count = 1,
                                        .wait_ns = PUBLISH_WAIT_NS};
    if (permit_check_request(load->permit, request.subject, body, &err) == ST_OK &&
        api_send(load->api, &request, reply, &err) == ST_OK && reply->outcome == OUTCOME_OK) {
        (void)json_get_text(json_span_buf(&reply->body), "stream", stream, sizeof(stream));
    }
    bool is_acked = canary_is_stream(stream);
    LOCK_SCOPE(&load->mutex);
    struct canary_progress *progress = &load->progress;
    text_copy(progress->error, sizeof(progress->error),
              is_acked              ? ""
              : err.status != ST_OK ? err.text
                                    : reply->text);
    if (is_acked) {
        progress->acked = number;
        text_copy(progress->stream, sizeof(progress->stream), stream);
        note_success(&load->acked_ns, &progress->write_gap_ns);
    } else {
        load->resent++;
    }
    return is_acked;
}

static void *run_publisher(void *context)
{
    struct canary_load *load = context;
    API_REPLY(reply);
    for (uint64_t number = 1; number <= load->most && atomic_load(&load->is_publishing);) {
        int64_t next_ns = clock_mono_ns() + MESSAGE_NS;
        number += publish(load, number, &reply) ? 1 : 0;
        wait_sleep(next_ns - clock_mono_ns());
    }
    return NULL;
}

/* ---- the consumer ---- */

static void note_delivery(struct canary_load *load, uint64_t number)
{
    LOCK_SCOPE(&load->mutex);
    load->deliveries[number]++;
    if (number > load->progress.consumed) {
        load->progress.consumed = number;
        note_success(&load->consumed_ns, &load->progress.read_gap_ns);
    }
}

/* Consume one pull request, until a status or a timeout. An error means the bulk is broken. */
static enum fs_status pull(struct canary_load *load, struct bulk *bulk, const char *stream)
{
    struct err err = {0};
    enum fs_status status = bulk_pull(bulk, stream, CANARY_CONSUMER, PULL_BODY, &err);
    for (bool is_over = false; status == ST_OK && !is_over;) {
        struct nats_event *part = NULL;
        status = bulk_take(bulk, PULL_WAIT_NS, &part, &err);
        if (status == ST_OK) {
            is_over = part->reply[0] == '\0';
            if (!is_over) {
                note_delivery(load, number_of(part->bytes, part->length));
                status = bulk_acknowledge(bulk, part, &err);
            }
            free(part);
        }
    }
    return status == ST_TIMEOUT ? ST_OK : status;
}

static void *run_consumer(void *context)
{
    struct canary_load *load = context;
    struct bulk *bulk = NULL;
    while (atomic_load(&load->is_consuming)) {
        struct canary_progress progress;
        struct err err = {0};
        canary_load_progress(load, &progress);
        if (bulk == NULL && bulk_open_reader(load->api, load->region, &bulk, &err) != ST_OK) {
            bulk = NULL;
        }
        if (bulk != NULL && pull(load, bulk, progress.stream) != ST_OK) {
            bulk_close(bulk);
            bulk = NULL;
        }
        wait_sleep(MESSAGE_NS);
    }
    bulk_close(bulk);
    return NULL;
}

/* ---- both ---- */

DEFINE_AUTO(canary_load_free, struct canary_load *)

enum fs_status canary_load_start(struct canary_load **out, struct api *api,
                                 const struct permit *permit, const struct canary_site *site,
                                 struct err *err)
{
    AUTO(canary_load_free_at) struct canary_load *load = calloc(1, sizeof(*load));
    if (load == NULL) {
        return err_no_memory(err);
    }
    load->api = api;
    load->permit = permit;
    load->region = site->primary;
    load->most = (uint64_t)(site->max_bytes * CANARY_MESSAGES_MOST / CANARY_MAX_BYTES);
    text_copy(load->progress.stream, sizeof(load->progress.stream), CANARY_STREAM);
    pthread_mutex_init(&load->mutex, NULL);
    atomic_store(&load->is_publishing, true);
    atomic_store(&load->is_consuming, true);
    TRY(thread_start(&load->publisher, run_publisher, load, err));
    load->has_publisher = true;
    TRY(thread_start(&load->consumer, run_consumer, load, err));
    load->has_consumer = true;
    *out = TAKE(load);
    return ST_OK;
}

void canary_load_progress(struct canary_load *load, struct canary_progress *out)
{
    LOCK_SCOPE(&load->mutex);
    *out = load->progress;
}

void canary_load_reset_gaps(struct canary_load *load)
{
    LOCK_SCOPE(&load->mutex);
    load->progress.write_gap_ns = load->progress.read_gap_ns = 0;
}

static void stop_thread(pthread_t thread, bool *has_thread, atomic_bool *is_running)
{
    atomic_store(is_running, false);
    if (*has_thread) {
        pthread_join(thread, NULL);
    }
    *has_thread = false;
}

void canary_load_free(struct canary_load *load)
{
    if (load != NULL) {
        stop_thread(load->publisher, &load->has_publisher, &load->is_publishing);
        stop_thread(load->consumer, &load->has_consumer, &load->is_consuming);
        pthread_mutex_destroy(&load->mutex);
        free(load);
    }
}

/* ---- the audit ---- */

static void count(struct canary_load *load, struct canary_counts *out)
{
    LOCK_SCOPE(&load->mutex);
    *out = (struct canary_counts){.acked = (int64_t)load->progress.acked, .resent = load->resent};
    for (uint64_t number = 1; number <= load->progress.acked; number++) {
        int64_t copies = load->copies[number], deliveries = load->deliveries[number];
        out->lost += copies == 0 ? 1 : 0;
        out->duplicates += copies > 1 ? copies - 1 : 0;
        out->missed += deliveries == 0 ? 1 : 0;
        out->redelivered += deliveries > 1 ? deliveries - 1 : 0;
    }
}

/* Count the stored copies of each message. Call it only after both threads have ended. */
static enum fs_status read_copies(struct canary_load *load, struct err *err)
{
    API_REPLY(reply);
    AUTO(stream_reader_close_at) struct stream_reader *reader = NULL;
    struct stream_message message;
    struct stream_range range = {
        .region = load->region, .stream = load->progress.stream, .first = 1};
    const struct api_request request = {.region = load->region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, range.stream)};
    enum fs_status status = api_read(load->api, &request, &reply, err);
    const struct stream_info info = stream_info_of(json_span_buf(&reply.body));
    range.last = info.state.last_seq;
    if (status == ST_OK && !info.has_last_seq) {
        status = err_set(err, ST_TIMEOUT, "cannot read %s: %.400s", range.stream, reply.text);
    }
    if (status == ST_OK) {
        status = stream_reader_open(&reader, load->api, &range, err);
    }
    while (status == ST_OK && (status = stream_reader_next(reader, &message, err)) == ST_OK) {
        load->copies[number_of(message.body, message.length)]++;
    }
    return status == ST_END ? ST_OK : status;
}

enum fs_status canary_load_audit(struct canary_load *load, struct canary_counts *out,
                                 struct err *err)
{
    stop_thread(load->publisher, &load->has_publisher, &load->is_publishing);
    struct wait wait = wait_begin(WAIT_CANARY_DRAINED);
    do {
        (void)wait_pause(&wait);
        count(load, out);
    } while (out->missed > 0 && !wait_is_over(&wait));
    stop_thread(load->consumer, &load->has_consumer, &load->is_consuming);
    enum fs_status status = read_copies(load, err);
    count(load, out);
    return status;
}
