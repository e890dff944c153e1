/*
 * stream_reader.c - read a stream's messages in order through an ephemeral pull consumer.
 *
 * How:   the next pull request is sent before the previous one is used up. A message's ack subject
 *        has its sequence, its time and the pending count. The readers of a process divide one window,
 *        so that together they neither fill the memory nor delay other replies for long.
 * Rules: no message may be missed, so a gap in the consumer sequence is an error. If the range's
 *        last messages were deleted or are filtered out, delivery just stops, and the leader must
 *        confirm the end.
 * Facts: servers place such a consumer on any replica. A lagging one ends too early, and if it
 *        lacks even the first message, servers before 2.11 start with whatever arrives next.
 * See:   bulk.h; docs/guide/reconcile.md "Reconcile"
 */
#include "stream_reader.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "farshore/actions/ack_subject.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/closed_mirror.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"
#include "stored_message.h"

#define PULL 6000 /* per request; two are in flight, and a connection buffers 16,384 */
#define PULL_SHARED ((size_t)9000) /* this and the next: of one request of every reader together */
#define PULL_SHARED_BYTES ((size_t)6 << 20)
#define QUIET_NS NS_PER_S /* after this much silence, check for the end */
#define QUIET_MOST 8
#define CATCH_UP_MOST 100000 /* sequences */
#define RETRY_NS (20 * NS_PER_MS)
#define DELETE_NS NS_PER_S
#define NAME_BYTES 128
#define INACTIVE_NS (30 * NS_PER_S)

struct stream_reader {
    struct api *api;
    struct bulk *bulk;
    struct nats_event *part; /* backs the last returned message */
    char *stream;
    char region[REGION_BYTES];
    char name[NAME_BYTES]; /* the consumer's */
    uint64_t first;        /* earlier messages are skipped */
    uint64_t seq, last;    /* the last sequence received, and the range's end */
    uint64_t least;        /* it may end here once it has caught up */
    uint64_t consumed, pending;
    size_t wanted;      /* messages requested but not received yet */
    size_t pulled;      /* messages of the last request */
    size_t batch;       /* the most that the server allows in one request */
    size_t pull_bytes;  /* of the last request */
    size_t least_bytes; /* of a request, for messages that exceed the reader's share */
    unsigned quiet;     /* consecutive timeouts or status messages */
    bool is_bare, is_queue;
    bool has_asked_early;  /* for the end, without waiting for silence */
    struct strbuf filters; /* the range's filters_of */
    struct strbuf fetched; /* with is_queue: backs the last returned message */
};

/* ---- the consumer ---- */

/* Consumer settings that a stream or account may restrict. */
struct reader_limits {
    int64_t replicas, inactive_ns;
    bool is_closed; /* core/formats/closed_mirror.h */
};

static void put_config(struct strbuf *body, const struct stream_range *range,
                       const struct reader_limits *limits)
{
    struct json_out json = json_out_object(body);
    json_text(&json, "stream_name", range->stream);
    json_open(&json, "config", '{');
    if (range->after_ns != 0) {
        char time[DURATION_TEXT_BYTES];
        (void)time_print_iso(time, range->after_ns);
        json_text(&json, "deliver_policy", "by_start_time");
        json_text(&json, "opt_start_time", time);
    } else {
        json_text(&json, "deliver_policy", "by_start_sequence");
        json_uint(&json, "opt_start_seq", range->first > 0 ? range->first : 1);
    }
    static const char *const filters[] = {"filter_subject", "filter_subjects"};
    for (size_t i = 0; i < ARRAY_COUNT(filters); i++) {
        if (json_has(range->filters_of, filters[i])) {
            json_raw_span(&json, filters[i], json_get(range->filters_of, filters[i]));
        }
    }
    json_text(&json, "ack_policy", "none");
    json_text(&json, "replay_policy", "instant");
    json_int(&json, "num_replicas", limits->replicas);
    json_bool(&json, "mem_storage", true);
    json_int(&json, "inactive_threshold", limits->inactive_ns);
    json_bool(&json, "headers_only", range->is_bare);
    JSON_ADD(&json, JSON_IF(limits->is_closed, JSON_BOOL(CLOSED_EXEMPTION, true)));
    json_close(&json, '}');
    json_close(&json, '}');
}

static bool take_consumer(struct stream_reader *reader, const struct stream_range *range,
                          const struct api_reply *reply)
{
    struct json_span info = json_span_buf(&reply->body);
    (void)json_get_text(info, "name", reader->name, sizeof(reader->name));
    reader->pending = json_u64(info, "num_pending");
    uint64_t too_old = range->after_ns != 0 ? json_u64(info, "delivered.stream_seq") : 0;
    reader->first = too_old >= reader->first ? too_old + 1 : reader->first;
    uint64_t most = json_u64(info, "config.max_batch"); /* the server's max_request_batch */
    reader->batch = most > 0 && most < PULL ? (size_t)most : PULL;
    return reader->name[0] != '\0';
}

static enum fs_status send_request(const struct stream_reader *reader, const char *prefix,
                                   const char *body, struct api_reply *reply, struct err *err)
{
    const struct api_request request = {
        .region = reader->region, .subject = JS_SUBJECT(prefix, reader->stream), .body = body};
    return api_send(reader->api, &request, reply, err);
}

static enum fs_status send_create(const struct stream_reader *reader,
                                  const struct stream_range *range,
                                  const struct reader_limits *limits, struct api_reply *reply,
                                  struct err *err)
{
    TEXT_BUF(body);
    put_config(&body, range, limits);
    TRY(strbuf_check(&body, err));
    return send_request(reader, JS_CONSUMER_CREATE, body.text, reply, err);
}

/* After a refusal with this code, take the limit from the stream's config. A tiered account may
 * have no tier for one replica, but has one for the stream's count. True if there is something new
 * to try. */
static bool fit_limits(const struct stream_reader *reader, int64_t code,
                       struct reader_limits *limits)
{
    const struct reader_limits before = *limits;
    API_REPLY(info);
    bool is_limited = code == JS_ERR_NO_TIER || code == JS_ERR_CONSUMER_REPLICAS ||
                      code == JS_ERR_INACTIVE_THRESHOLD || code == JS_ERR_MAX_CONSUMERS;
    if (is_limited && send_request(reader, JS_STREAM_INFO, NULL, &info, NULL) == ST_OK) {
        const struct stream_config config = stream_info_of(json_span_buf(&info.body)).config;
        if (code == JS_ERR_MAX_CONSUMERS) {
            limits->is_closed = limits->is_closed || mirror_is_closed(config.raw);
        } else if (code == JS_ERR_INACTIVE_THRESHOLD) {
            (void)json_get_i64(config.consumer_limits, "inactive_threshold", &limits->inactive_ns);
        } else if (config.num_replicas > 0) {
            limits->replicas = (int64_t)config.num_replicas;
        }
    }
    return limits->replicas > before.replicas || limits->inactive_ns < before.inactive_ns ||
           limits->is_closed != before.is_closed;
}

static enum fs_status create_consumer(struct stream_reader *reader,
                                      const struct stream_range *range, struct err *err)
{
    struct reader_limits limits = {
        .replicas = 1, .inactive_ns = INACTIVE_NS, .is_closed = range->is_closed};
    API_REPLY(reply);
    TRY(send_create(reader, range, &limits, &reply, err));
    while (reply.outcome == OUTCOME_REFUSED && fit_limits(reader, reply.code, &limits)) {
        TRY(send_create(reader, range, &limits, &reply, err));
    }
    if (reply.code == JS_ERR_MAX_CONSUMERS && reader->bulk != NULL &&
        range->filters_of.length == 0) {
        reader->is_queue = true; /* slower, but it needs no consumer */
    } else if (reply.outcome != OUTCOME_OK) {
        TRY(err_set(err, reply.outcome == OUTCOME_UNKNOWN ? ST_TIMEOUT : ST_REFUSED,
                    "%s cannot be read: %.300s", range->stream, reply.text));
    } else if (!take_consumer(reader, range, &reply)) {
        return err_set(err, ST_CORRUPT, "%s: the server returned a consumer without a name",
                       range->stream);
    }
    return ST_OK;
}

/* The consumer would expire by itself, but counts against the stream's limit until then. The delete
 * is waited for: a CONSUMER.LIST that overtakes it stalls for 4 s and reports the consumer as
 * missing. */
static void drop_consumer(struct stream_reader *reader)
{
    API_REPLY(reply);
    const struct api_request request = {
        .region = reader->region,
        .subject = JS_SUBJECT(JS_CONSUMER_DELETE, reader->stream, reader->name),
        .wait_ns = DELETE_NS};
    (void)api_send(reader->api, &request, &reply, NULL);
}

static struct stream_reader *new_reader(struct api *api, const struct stream_range *range)
{
    struct stream_reader *reader = calloc(1, sizeof(*reader));
    if (reader == NULL) {
        return NULL;
    }
    reader->api = api;
    reader->stream = strdup(range->stream);
    reader->first = range->first > 0 ? range->first : 1;
    reader->least = range->last;
    reader->last =
        range->last + (range->catches_up && range->first <= range->last ? CATCH_UP_MOST : 0);
    reader->is_bare = range->is_bare;
    reader->is_queue = range->is_queue;
    strbuf_init(&reader->fetched, alloc_heap());
    strbuf_init(&reader->filters, alloc_heap());
    if (range->filters_of.length > 0) {
        strbuf_put_bytes(&reader->filters, range->filters_of.text, range->filters_of.length);
    }
    text_copy(reader->region, sizeof(reader->region), range->region);
    if (reader->stream == NULL || reader->filters.has_failed) {
        stream_reader_close(reader);
        return NULL;
    }
    return reader;
}

enum fs_status stream_reader_open(struct stream_reader **out, struct api *api,
                                  const struct stream_range *range, struct err *err)
{
    AUTO(stream_reader_close_at) struct stream_reader *reader = new_reader(api, range);
    if (reader == NULL) {
        return err_no_memory(err);
    }
    if (range->first <= range->last && !range->is_queue) {
        bool is_small = range->is_bare || (range->bytes > 0 && range->bytes <= STREAM_SMALL_BYTES);
        TRY((is_small ? bulk_open_reader : bulk_open_large_reader)(api, range->region,
                                                                   &reader->bulk, err));
        TRY(create_consumer(reader, range, err));
    }
    *out = TAKE(reader);
    return ST_OK;
}

enum fs_status stream_reader_count(struct api *api, const struct stream_range *range, uint64_t *out,
                                   struct err *err)
{
    AUTO(stream_reader_close_at) struct stream_reader *reader = new_reader(api, range);
    enum fs_status status =
        reader == NULL ? err_no_memory(err) : create_consumer(reader, range, err);
    *out = reader != NULL && status == ST_OK ? reader->pending : 0;
    return status;
}

void stream_reader_stop(struct stream_reader *reader)
{
    bulk_close(reader->bulk);
    reader->bulk = NULL;
}

void stream_reader_close(struct stream_reader *reader)
{
    if (reader == NULL) {
        return;
    }
    stream_reader_stop(reader);
    if (reader->name[0] != '\0') {
        drop_consumer(reader);
    }
    free(reader->part);
    free(reader->stream);
    strbuf_destroy(&reader->filters);
    strbuf_destroy(&reader->fetched);
    free(reader);
}

/* ---- messages ---- */

static size_t smaller(uint64_t a, size_t b)
{
    return a < b ? (size_t)a : b;
}

/* Keep two pull requests in flight, for no more messages than the range can have. */
static enum fs_status pull(struct stream_reader *reader, struct err *err)
{
    uint64_t left = reader->last - (reader->seq >= reader->first ? reader->seq : reader->first - 1);
    enum fs_status status = ST_OK;
    while (status == ST_OK && reader->wanted <= reader->pulled && reader->wanted < left) {
        size_t readers = bulk_peers(reader->bulk), share = PULL_SHARED_BYTES / readers;
        reader->pulled =
            smaller(left - reader->wanted, smaller(PULL_SHARED / readers, reader->batch));
        reader->pull_bytes = share > reader->least_bytes ? share : reader->least_bytes;
        const char *body =
            JSON_BODY(JSON_UINT("batch", reader->pulled), JSON_INT("expires", 10 * NS_PER_S),
                      JSON_IF(!reader->is_bare, JSON_UINT("max_bytes", reader->pull_bytes)));
        status = bulk_pull(reader->bulk, reader->stream, reader->name, body, err);
        reader->wanted += reader->pulled;
    }
    return status;
}

/* The number of undelivered messages of a pull request that the server ended. */
static size_t read_owed(const struct nats_event *part)
{
    const struct stream_message status = {.headers = part->headers,
                                          .header_bytes = part->header_bytes};
    const char *text = part->header_bytes != SIZE_MAX
                           ? stream_message_header(&status, "Nats-Pending-Messages")
                           : NULL;
    uint64_t owed = 0;
    return text != NULL && number_parse_u64(text, strlen(text), &owed) ? (size_t)owed : 0;
}

/* Handle a status message: a pull request expired, or the next message exceeds its max_bytes. It
 * may also be a late status of an earlier reader's consumer. */
static enum fs_status take_status(struct stream_reader *reader, const struct nats_event *part,
                                  struct err *err)
{
    size_t owed = read_owed(part);
    reader->wanted -= owed < reader->wanted ? owed : reader->wanted;
    if (part->status == 409 && reader->quiet > 0 && reader->pull_bytes < ((size_t)1 << 30)) {
        reader->least_bytes = 2 * reader->pull_bytes; /* no message since the last status */
    }
    if (++reader->quiet > QUIET_MOST * 8) {
        return err_set(err, ST_TIMEOUT,
                       "%s: the server refuses farshore's pull requests (status %d)",
                       reader->stream, part->status);
    }
    wait_sleep(RETRY_NS);
    return ST_OK;
}

static bool is_end_of(const struct stream_reader *reader, struct json_span filter)
{
    uint64_t next = reader->seq >= reader->first ? reader->seq + 1 : reader->first;
    struct stored_message message;
    API_REPLY(reply);
    enum fs_status status = stored_message_match(reader->api, reader->region, reader->stream, next,
                                                 filter, &reply, &message, NULL);
    return status == ST_END || (status == ST_OK && message.seq > reader->last);
}

/* True if the stream's leader has no further message within the range and its filters. */
static bool is_end(const struct stream_reader *reader)
{
    struct json_span config = json_span_buf(&reader->filters);
    bool has_list = false;
    for (struct json_list list = json_list(config, "filter_subjects"); json_list_string(&list);) {
        if (!is_end_of(reader, list.item)) {
            return false;
        }
        has_list = true;
    }
    return has_list || is_end_of(reader, json_get(config, "filter_subject"));
}

/* Handle a timeout. ST_END if the range is complete. */
static enum fs_status take_silence(struct stream_reader *reader, struct err *err)
{
    reader->wanted = 0;
    if (reader->seq >= reader->least || (reader->pending == 0 && is_end(reader))) {
        return ST_END;
    }
    return ++reader->quiet < QUIET_MOST
               ? ST_OK
               : err_set(err, ST_TIMEOUT, "%s: nothing received after message %" PRIu64,
                         reader->stream, reader->seq);
}

static bool is_ours(const struct stream_reader *reader, const struct ack_subject *ack)
{
    return ack->consumer_bytes == strlen(reader->name) &&
           memcmp(ack->consumer, reader->name, ack->consumer_bytes) == 0;
}

/* ST_AGAIN: the message precedes the range. */
static enum fs_status take_message(struct stream_reader *reader, const struct ack_subject *ack,
                                   struct stream_message *out, struct err *err)
{
    const struct nats_event *part = reader->part;
    if (ack->consumed != reader->consumed + 1) {
        return err_set(err, ST_IO, "%s: messages after %" PRIu64 " were lost in transit",
                       reader->stream, reader->seq);
    }
    reader->consumed = ack->consumed;
    reader->pending = ack->pending;
    reader->seq = ack->seq;
    reader->wanted -= reader->wanted > 0 ? 1 : 0;
    reader->quiet = 0;
    if (ack->seq > reader->last) {
        return ST_END;
    }
    if (ack->seq < reader->first) {
        return ST_AGAIN;
    }
    if (part->header_bytes == SIZE_MAX) {
        return err_set(err, ST_CORRUPT, "%s: the headers of message %" PRIu64 " are damaged",
                       reader->stream, ack->seq);
    }
    *out = (struct stream_message){.seq = ack->seq,
                                   .at_ns = ack->at_ns,
                                   .subject = part->subject,
                                   .headers = part->headers,
                                   .header_bytes = part->header_bytes,
                                   .body = part->bytes,
                                   .length = part->length};
    return ST_OK;
}

static enum fs_status fetch_next(struct stream_reader *reader, struct stream_message *out,
                                 struct err *err)
{
    uint64_t next = reader->seq >= reader->first ? reader->seq + 1 : reader->first;
    if (next > reader->last) {
        return ST_END;
    }
    TRY(stored_message_fetch(reader->api, reader->region, reader->stream, next, &reader->fetched,
                             out, err));
    reader->seq = out->seq;
    return out->seq > reader->last ? ST_END : ST_OK;
}

enum fs_status stream_reader_next(struct stream_reader *reader, struct stream_message *out,
                                  struct err *err)
{
    enum fs_status status = ST_OK;
    if (reader->is_queue) {
        return fetch_next(reader, out, err);
    }
    if (reader->bulk == NULL) { /* an empty range */
        return ST_END;
    }
    while (status == ST_OK || status == ST_AGAIN) {
        struct ack_subject ack;
        free(reader->part);
        reader->part = NULL;
        if (reader->seq >= reader->last || reader->first > reader->last ||
            (reader->seq >= reader->least && reader->pending == 0)) {
            return ST_END;
        }
        if (reader->pending == 0 && !reader->has_asked_early) {
            reader->has_asked_early = true;
            if (is_end(reader)) {
                return ST_END;
            }
        }
        status = pull(reader, err);
        if (status == ST_OK) {
            status = bulk_take(reader->bulk, QUIET_NS, &reader->part, err);
        }
        if (status == ST_TIMEOUT) {
            status = take_silence(reader, err);
        } else if (status == ST_OK && ack_subject_read(reader->part->reply, &ack)) {
            status = is_ours(reader, &ack) ? take_message(reader, &ack, out, err) : ST_AGAIN;
            if (status == ST_OK) {
                return ST_OK;
            }
        } else if (status == ST_OK) {
            status = take_status(reader, reader->part, err);
        }
    }
    return status;
}

const char *stream_message_header(const struct stream_message *message, const char *name)
{
    const char *found = NULL, *value = NULL;
    for (size_t at = 0; stream_message_next(message, &at, &found, &value);) {
        if (strcasecmp(found, name) == 0) {
            return value;
        }
    }
    return NULL;
}
