/*
 * copying_send.c - publish what a successor lacks: in order, many at a time, each acknowledged.
 *
 * Why:   a message that was acknowledged once must be acknowledged again, by the stream that is meant.
 * How:   an intent in the journal stands for some thousand messages; permit and lock are asked for at
 *        each. Acknowledgements come by number. The first message goes alone: who takes it is seen
 *        before others follow.
 * Rules: any other answer ends it. A message that a newer one overtook meanwhile is left to the next
 *        comparison. Where the successor keeps few messages a subject, each says which one it follows,
 *        and waits for an earlier one of its subject.
 * See:   copying.h; docs/OPERATIONS.md "Reconcile"
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "copy_message.h"
#include "copying_impl.h"
#include "farshore/actions/lock.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/json_out.h"

#define FLYING_MOST 1024
#define FLYING_BYTES ((size_t)1 << 20) /* of them together; one message may be more */
#define BATCH_MOST 10000               /* messages of one intent */
#define ANSWER_NS (5 * NS_PER_S)
#define OVERTAKEN 10071 /* and the other one: not the last sequence that was expected */
#define OVERTAKEN_TOO 10164
#define TOO_LARGE 10054
#define STORE_FAILED 10077
#define SEALED 10109
#define IN_PROCESS 10158 /* a message of that id is being stored this moment */

struct flight {
    uint64_t number, seq;
    size_t bytes;
    bool is_out;
};

struct sending {
    struct copying *copying;
    const struct api_right *right;
    struct bulk *writer;
    struct stream_reader *reader;
    struct strbuf headers;
    struct flight flights[FLYING_MOST];
    uint64_t number, oldest; /* of the next one; of the first that may be out */
    size_t out, bytes;
    uint64_t copied, all;
};

/* ---- acknowledgements ---- */

/* A queue makes room as its consumers work. STORE_FAILED is also the code of a disk error. */
static bool is_refused_by_config(const struct copying *copying, const struct api_reply *reply)
{
    bool is_full = reply->code == STORE_FAILED && strstr(reply->text, "maximum") != NULL;
    return reply->code == SEALED || reply->code == TOO_LARGE ||
           (is_full && !copying->is_successor_queue);
}

static enum fs_status judge(struct sending *sending, const struct nats_event *part, uint64_t seq,
                            struct err *err)
{
    struct copying *copying = sending->copying;
    const char *successor = copying->options.successor;
    struct api_reply reply = {0};
    if (part->status != 0) {
        return err_set(err, ST_REFUSED,
                       "message %" PRIu64 ": no stream accepts its subject (status %d)", seq,
                       part->status);
    }
    struct json_span ack = json_span(part->bytes, part->length);
    api_parse_reply(&reply, part->bytes, part->length);
    if (reply.outcome != OUTCOME_OK) {
        bool is_for_later =
            reply.code == OVERTAKEN || reply.code == OVERTAKEN_TOO || reply.code == IN_PROCESS;
        copying->is_refused_by_config = is_refused_by_config(copying, &reply);
        return is_for_later
                   ? ST_OK
                   : err_set(err, ST_REFUSED, "message %" PRIu64 ": %.350s", seq, reply.text);
    }
    if (!json_is_text(ack, "stream", successor)) {
        return err_set(err, ST_REFUSED,
                       "message %" PRIu64 " was stored by a stream other than %s: %.200s", seq,
                       successor, part->bytes);
    }
    /* Of itself, as the next comparison shows, or of another message with that id. */
    if (json_is_true(ack, "duplicate") &&
        copying->is_successor_queue) { /* which no comparison can show */
        copy_index_settle(copying->index, seq, 0);
        return ST_OK;
    }
    if (json_is_true(ack, "duplicate")) {
        copying->renamed += copy_index_rename(copying->index, seq) ? 1 : 0;
        return ST_OK;
    }
    copy_index_settle(copying->index, seq, json_u64(ack, "seq"));
    copying->copied++;
    sending->copied++;
    return ST_OK;
}

/* Wait for one. */
static enum fs_status take_answer(struct sending *sending, struct err *err)
{
    struct nats_event *part = NULL;
    enum fs_status status = bulk_take(sending->writer, ANSWER_NS, &part, err);
    if (status != ST_OK) {
        return status;
    }
    struct flight *flight = &sending->flights[part->number % FLYING_MOST];
    if (flight->is_out && flight->number == part->number) { /* else a second answer */
        flight->is_out = false;
        sending->out--;
        sending->bytes -= flight->bytes;
        status = judge(sending, part, flight->seq, err);
    }
    free(part);
    while (sending->oldest < sending->number &&
           !sending->flights[sending->oldest % FLYING_MOST].is_out) {
        sending->oldest++;
    }
    copying_report_progress(sending->copying, "copied", sending->copied, sending->all);
    return status;
}

/* ---- messages ---- */

static bool has_kin_out(const struct sending *sending, uint64_t seq)
{
    for (uint64_t i = sending->oldest; i < sending->number; i++) {
        const struct flight *flight = &sending->flights[i % FLYING_MOST];
        if (flight->is_out && copy_index_is_kin(sending->copying->index, flight->seq, seq)) {
            return true;
        }
    }
    return false;
}

/* May it leave now, beside those that are out? */
static bool has_room(const struct sending *sending, uint64_t seq, size_t bytes)
{
    size_t most = sending->copied == 0 ? 1 : FLYING_MOST;
    return sending->out == 0 ||
           (sending->out < most && sending->number - sending->oldest < FLYING_MOST &&
            sending->bytes + bytes <= FLYING_BYTES && !has_kin_out(sending, seq));
}

static enum fs_status publish(struct sending *sending, const struct stream_message *message,
                              struct err *err)
{
    const struct copying *copying = sending->copying;
    char newest[NUMBER_TEXT_BYTES];
    enum fs_status status = ST_OK;
    while (status == ST_OK && !has_room(sending, message->seq, message->length)) {
        status = take_answer(sending, err);
    }
    strbuf_reset(&sending->headers);
    copy_put_headers(message, copying->options.stream, copying->most_bytes,
                     copy_index_is_renamed(copying->index, message->seq), &sending->headers);
    if (status != ST_OK || sending->headers.has_failed) {
        return status != ST_OK ? status : err_set(err, ST_NO_MEMORY, "out of memory");
    }
    number_print_u64(newest, copy_index_newest(copying->index, message->seq));
    const struct nats_header follows = {"Nats-Expected-Last-Subject-Sequence", newest};
    const struct nats_outgoing outgoing = {
        .subject = message->subject,
        .body = message->body,
        .body_bytes = message->length,
        .headers = &follows,
        .header_count = copy_index_is_kin(copying->index, message->seq, message->seq) ? 1 : 0,
        .packed = sending->headers.text,
        .packed_bytes = sending->headers.length};
    status = bulk_publish(sending->writer, &outgoing, sending->number, err);
    if (status == ST_OK) {
        sending->flights[sending->number % FLYING_MOST] =
            (struct flight){sending->number, message->seq, message->length, true};
        sending->number++;
        sending->out++;
        sending->bytes += message->length;
    }
    return status;
}

/* One intent's messages. ST_END: there are no more. */
static enum fs_status send_batch(struct sending *sending, struct err *err)
{
    struct stream_message message;
    enum fs_status status = ST_OK;
    bool is_stopped = false;
    for (uint64_t count = 0; status == ST_OK && !is_stopped && count < BATCH_MOST;) {
        is_stopped = copying_is_stopping(sending->copying);
        status = stream_reader_next(sending->reader, &message, err);
        if (status == ST_OK &&
            copy_index_fate(sending->copying->index, message.seq) == COPY_MISSING) {
            status = publish(sending, &message, err);
            count++;
        }
    }
    bool is_end = status == ST_END;
    while ((status == ST_OK || is_end) && sending->out > 0) {
        status = take_answer(sending, err);
        is_end = is_end && status == ST_OK;
    }
    if (is_stopped && !is_end && status == ST_OK) {
        return err_set(err, ST_REFUSED, "stopped: %" PRIu64 " of %" PRIu64 " messages are copied",
                       sending->copied, sending->all);
    }
    return is_end ? ST_END : status;
}

/* ---- the journal ---- */

static enum fs_status write_intent(const struct sending *sending, uint64_t first, uint64_t *number,
                                   struct err *err)
{
    const struct copying_options *options = &sending->copying->options;
    struct strbuf body;
    uint64_t left = sending->all - sending->copied;
    strbuf_init(&body, alloc_heap());
    struct json_out out = json_out_object(&body);
    json_text(&out, "stream", options->stream);
    json_text(&out, "to", options->successor);
    json_uint(&out, "first_seq", first);
    json_uint(&out, "messages", left < BATCH_MOST ? left : BATCH_MOST);
    json_close(&out, '}');
    const struct journal_request intent = {.step = sending->right->step,
                                           .region = options->successor_region,
                                           .subject = "(each message's own)",
                                           .body = body.text,
                                           .epoch = lock_epoch(sending->right->lock)};
    enum fs_status status = body.has_failed
                                ? err_set(err, ST_NO_MEMORY, "out of memory")
                                : journal_intent(sending->right->journal, &intent, number, err);
    strbuf_destroy(&body);
    return status;
}

/* With the right to it, asked for before the intent and again behind it. */
static enum fs_status change(struct sending *sending, uint64_t first, struct err *err)
{
    const struct api_right *right = sending->right;
    int64_t begin_ns = clock_mono_ns();
    uint64_t number = 0, copied = sending->copied;
    struct err reported = {0};
    enum fs_status status = api_check_right(right, err);
    status = status == ST_OK ? write_intent(sending, first, &number, err) : status;
    if (status != ST_OK) {
        return status;
    }
    api_reach(right, "intent");
    status = api_check_right(right, &reported);
    status = status == ST_OK ? send_batch(sending, &reported) : status;
    api_reach(right, "sent");
    bool is_done = status == ST_OK || status == ST_END;
    if (is_done) {
        (void)snprintf(reported.text, sizeof(reported.text),
                       "%" PRIu64 " messages were acknowledged", sending->copied - copied);
    }
    const struct journal_answer answer = {.outcome = is_done            ? OUTCOME_OK
                                                     : sending->out > 0 ? OUTCOME_UNKNOWN
                                                                        : OUTCOME_REFUSED,
                                          .text = reported.text,
                                          .took_ns = clock_mono_ns() - begin_ns};
    (void)journal_answer(right->journal, number, &answer, NULL);
    return is_done ? status : err_set(err, status, "%s", reported.text);
}

enum fs_status copying_send(struct copying *copying, const struct api_right *right, struct err *err)
{
    const struct copying_options *options = &copying->options;
    struct copy_counts counts;
    copy_index_count(copying->index, &counts);
    uint64_t first = copy_index_next(copying->index, 0);
    if (first == 0) {
        return ST_OK;
    }
    if (!copying->is_fenced) {
        return err_set(
            err, ST_REFUSED,
            "%s still has its subjects and would store the copies itself: fence it first",
            options->stream);
    }
    struct sending *sending = calloc(1, sizeof(*sending));
    if (sending == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    const struct stream_range range = {.region = copying->way,
                                       .stream = options->stream,
                                       .first = first,
                                       .last = copying->stream_read,
                                       .is_queue = copying->is_queue};
    sending->copying = copying;
    sending->right = right;
    sending->all = counts.missing;
    strbuf_init(&sending->headers, alloc_heap());
    enum fs_status status = bulk_open_writer(options->api, options->successor_region,
                                             counts.missing, &sending->writer, err);
    status =
        status == ST_OK ? stream_reader_open(&sending->reader, options->api, &range, err) : status;
    while (status == ST_OK && first != 0) {
        status = change(sending, first, err);
        first = copy_index_next(copying->index, first);
    }
    stream_reader_close(sending->reader);
    bulk_close(sending->writer);
    strbuf_destroy(&sending->headers);
    free(sending);
    return status == ST_END ? ST_OK : status;
}
