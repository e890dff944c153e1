/*
 * copying_send.c - publish the messages that a successor lacks: in order, pipelined, each
 * acknowledged.
 *
 * Why:   a message that the old origin acknowledged is safe only once the successor has
 *        acknowledged it.
 * How:   one journal intent covers up to BATCH_MOST messages, and permit and lock are checked for
 *        each intent. Acks are matched by number. The first message is sent alone, to verify which
 *        stream stores it.
 * Rules: an error reply ends the copy, except for a message that another one has overtaken. In a
 *        bucket, each message names its subject's expected last sequence, and waits for the ack of
 *        an earlier message on that subject. If the subject has changed, its last message is
 *        compared at once: no reader is sure to see a key that a client keeps replacing.
 *        The copy of a conditional message has a condition too, so that no write since the comparison
 *        is overlooked. Its successors wait for its ack, and a rejection ends this pass.
 *        With a no_ack successor, a pass ends where it would wait for an ack (copying_no_ack.h).
 * See:   copying.h; docs/guide/reconcile.md "Reconcile"
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "actions/client/api_impl.h"
#include "actions/client/bulk.h"
#include "actions/streams/bucket.h"
#include "actions/streams/stored_message.h"
#include "copy_message.h"
#include "copying_impl.h"
#include "copying_no_ack.h"
#include "farshore/actions/lock.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/wall_clock.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"
#include "subject_route.h"

#define IN_FLIGHT_MOST 4096
#define CONDITIONS_IN_FLIGHT 512 /* with conditions: each new message is compared with them all */
#define IN_FLIGHT_BYTES ((size_t)2 << 20) /* a single message may be larger */
#define FULL_WINDOWS 2                    /* more senders than this divide so many windows */
#define BATCH_MOST 10000                  /* messages of one intent */
#define ANSWER_NS (5 * NS_PER_S)
#define OPTIONAL_BYTES 1024 /* room for the headers that a copy can do without */
#define ROLLUP_BYTES (sizeof("Nats-Rollup: sub\r\n") - 1)

struct flight {
    uint64_t number, seq;
    int64_t at_ns;
    size_t bytes;
    char *key; /* in a bucket, or where messages have conditions: the subject */
    struct condition condition;
    bool is_out;
    bool is_overtaken; /* the reply is the key's last message */
};

struct sender {
    struct copying *copying;
    const struct api_right *right;
    struct bulk *writer;
    struct copy_reader reader;
    struct strbuf subject, headers, original; /* of the message that is being sent */
    bool is_verified;                         /* the successor has replied */
    bool must_compare; /* before more is sent: a condition has failed, or no ack will come */
    bool has_acks;
    struct no_ack_batch unconfirmed; /* without them */
    bool allows_ttl, stops_republish, has_counters, keeps_rollups;
    uint64_t max_msg_size; /* 0 if none */
    struct flight flights[IN_FLIGHT_MOST];
    uint64_t number, oldest; /* the next number, and the oldest that may be unacknowledged */
    size_t out, bytes;
    uint64_t copied, all;
};

/* ---- acknowledgements ---- */

/* A full work queue frees space as its consumers run, so that is temporary. JS_ERR_STORE_FAILED also
 * covers disk errors, hence the text match. */
static bool is_refused_by_config(const struct copying *copying, const struct api_reply *reply)
{
    bool is_full = reply->code == JS_ERR_STORE_FAILED && strstr(reply->text, "maximum") != NULL;
    return reply->code == JS_ERR_SEALED || reply->code == JS_ERR_MESSAGE_TOO_LARGE ||
           (is_full && !copying->is_successor_queue);
}

/* A key that has no message by now is left to the next comparison. */
static void take_last_value(struct sender *sender, const struct nats_event *part)
{
    struct stream_message last;
    if (stored_message_decode(json_span(part->bytes, part->length), &sender->original, &last)) {
        copy_index_compare(sender->copying->index, &last, false);
    }
}

/*
 * True if the successor may know the message's id only because a failover has started its window again.
 * The origin accepted the id only after its window had ended there, and that was still open at the name swap.
 */
static bool may_be_carried(const struct copying *copying, int64_t at_ns)
{
    int64_t window_ns =
        (int64_t)stream_config_of(json_span_buf(&copying->config)).duplicate_window_ns;
    bool is_open = !copying->has_mirror ||
                   wall_clock_earliest_ns() <= wide_add(copying->mirror_created_ns, window_ns);
    return copying->record.gap_seq > 0 && at_ns >= copying->filter.created_ns && is_open;
}

/* ST_AGAIN: the message's key has changed since the comparison. */
static enum fs_status handle_ack(struct sender *sender, const struct nats_event *part,
                                 const struct flight *flight, struct err *err)
{
    uint64_t seq = flight->seq;
    const char *key = flight->key;
    struct copying *copying = sender->copying;
    const char *successor = copying->options.successor;
    struct api_reply reply = {0};
    if (part->status != 0) {
        return err_set(err, ST_REFUSED,
                       "message %" PRIu64 ": no stream accepts its subject (status %d)", seq,
                       part->status);
    }
    struct json_span ack = json_span(part->bytes, part->length);
    api_parse_reply(&reply, part->bytes, part->length);
    sender->is_verified = sender->is_verified || json_is_text(ack, "stream", successor);
    if (reply.outcome != OUTCOME_OK) {
        copying->is_refused_by_config = is_refused_by_config(copying, &reply);
        if (reply.code == JS_ERR_WRONG_LAST_SEQ || reply.code == JS_ERR_WRITE_IN_FLIGHT) {
            return ST_AGAIN;
        }
        return reply.code == JS_ERR_ID_IN_PROCESS
                   ? ST_OK
                   : err_set(err, ST_REFUSED, "message %" PRIu64 ": %.350s", seq, reply.text);
    }
    if (!json_is_text(ack, "stream", successor)) {
        return err_set(err, ST_REFUSED,
                       "message %" PRIu64 " was stored by a stream other than %s: %.200s", seq,
                       successor, part->bytes);
    }
    /* The next comparison shows whether it was this message or another with the same id. */
    if (json_is_true(ack, "duplicate")) {
        /* A queue cannot be compared, so there a known id counts as the message. */
        bool may_differ = !copying->is_successor_queue || copying->options.has_dropped ||
                          may_be_carried(copying, flight->at_ns);
        bool is_renamed = may_differ && copy_index_rename(copying->index, seq);
        copying->renamed += is_renamed ? 1 : 0;
        if (is_renamed && !copying->is_successor_queue) {
            copying_note_duplicate(copying, seq, json_u64(ack, "seq"));
        }
        if (copying->is_successor_queue && !is_renamed) {
            copy_index_settle(copying->index, seq, 0);
        }
        return ST_OK;
    }
    copy_index_settle(copying->index, seq, json_u64(ack, "seq"));
    if (key != NULL && conditions_exist(copying->conditions)) {
        conditions_note(copying->conditions, key, json_u64(ack, "seq"), false);
    }
    copying->copied++;
    copying->copied_in_doubt += copy_index_is_in_doubt(copying->index, seq) ? 1 : 0;
    sender->copied++;
    return ST_OK;
}

static enum fs_status take_reply(struct sender *sender, struct flight *flight,
                                 const struct nats_event *part, struct err *err)
{
    enum fs_status status = ST_OK;
    const char *scope = flight->condition.scope;
    if (flight->is_overtaken && scope != NULL) {
        conditions_reject(sender->copying->conditions, flight->condition,
                          json_u64(json_span(part->bytes, part->length), "message.seq"));
        sender->copying->overtaken++;
    } else if (flight->is_overtaken) {
        take_last_value(sender, part);
    } else {
        status = handle_ack(sender, part, flight, err);
    }
    if (status == ST_AGAIN && flight->key != NULL) {
        sender->must_compare = sender->must_compare || scope != NULL;
        status = bulk_get(sender->writer, sender->copying->options.successor,
                          scope != NULL ? scope : flight->key, BULK_LAST, flight->number, err);
        flight->is_overtaken = true;
        if (status == ST_OK) {
            return ST_OK;
        }
    }
    sender->out--;
    sender->bytes -= flight->bytes;
    free(flight->key);
    *flight = (struct flight){0};
    return status == ST_AGAIN ? ST_OK : status;
}

/* Wait for one reply. */
static enum fs_status take_answer(struct sender *sender, struct err *err)
{
    struct nats_event *part = NULL;
    TRY(bulk_take(sender->writer, ANSWER_NS, &part, err));
    struct flight *flight = &sender->flights[part->number % IN_FLIGHT_MOST];
    enum fs_status status = ST_OK;
    if (flight->is_out && flight->number == part->number) { /* otherwise it is a repeated ack */
        status = take_reply(sender, flight, part, err);
    }
    free(part);
    while (sender->oldest < sender->number &&
           !sender->flights[sender->oldest % IN_FLIGHT_MOST].is_out) {
        sender->oldest++;
    }
    copying_report_progress(sender->copying, "copied", sender->copied, sender->all);
    return status;
}

/* ---- messages ---- */

/* A key has at most one flight. Its slot names the last one, which another key may have taken since. */
static bool has_subject_in_flight(const struct sender *sender, uint64_t seq)
{
    const uint32_t *slot = copy_index_slot(sender->copying->index, seq);
    const struct flight *flight = slot != NULL ? &sender->flights[*slot] : NULL;
    return flight != NULL && flight->is_out &&
           copy_index_is_kin(sender->copying->index, flight->seq, seq);
}

/* True if a message in flight can change this one's condition, or may be rejected as its predecessor. */
static bool awaits_condition(const struct sender *sender, const struct stream_message *message)
{
    if (!conditions_exist(sender->copying->conditions)) {
        return false;
    }
    const char *scope = copy_index_condition(sender->copying->index, message->seq).scope;
    bool is_in_batch = stream_message_header(message, "Nats-Batch-Sequence") != NULL;
    bool awaits = sender->number - sender->oldest >= CONDITIONS_IN_FLIGHT;
    for (uint64_t i = sender->oldest; i < sender->number && !awaits; i++) {
        const struct flight *flight = &sender->flights[i % IN_FLIGHT_MOST];
        const char *other = flight->condition.scope, *key = flight->key != NULL ? flight->key : "";
        awaits = flight->is_out &&
                 ((scope != NULL && permission_covers(scope, key)) ||
                  (other != NULL && (is_in_batch || strcmp(key, message->subject) == 0 ||
                                     permission_covers(other, message->subject))));
    }
    return awaits;
}

/* True if the message may be sent now, given those in flight. */
static bool has_room(const struct sender *sender, const struct stream_message *message)
{
    size_t bytes = message->length;
    size_t senders = bulk_peers(sender->writer);
    size_t parts = senders > FULL_WINDOWS ? senders : FULL_WINDOWS;
    size_t most = sender->is_verified ? IN_FLIGHT_MOST / parts * FULL_WINDOWS : 1;
    return sender->out == 0 ||
           (sender->out < most && sender->number - sender->oldest < IN_FLIGHT_MOST &&
            sender->bytes + bytes <= IN_FLIGHT_BYTES / parts * FULL_WINDOWS &&
            !has_subject_in_flight(sender, message->seq) && !awaits_condition(sender, message));
}

/*
 * A stream that receives a republished copy refuses it if it expects another stream. Before 2.12
 * a mirror with one replica may refuse it too, and would stall.
 */
static bool can_stop_republish(const struct stream_config *config)
{
    char version[32] = "";
    char *minor = NULL;
    (void)json_get_text(json_member(config->metadata, "_nats.ver"), "", version, sizeof(version));
    unsigned long major = strtoul(version, &minor, 10);
    return config->republish.length > 0 && *minor == '.' &&
           (major > 2 || (major == 2 && strtoul(minor + 1, NULL, 10) >= 12));
}

/* Replace the message's TTL with the time that it has left, in whole seconds. */
static void shorten_life(struct sender *sender, struct stream_message *message)
{
    char seconds[NUMBER_TEXT_BYTES];
    const char *name = NULL, *value = NULL;
    int64_t expires_ns = copy_expires_ns(message, sender->copying->max_age_ns);
    int64_t left_ns = expires_ns - wide_later(wall_clock_earliest_ns(), message->at_ns);
    if (expires_ns == 0 || !sender->allows_ttl) {
        return;
    }
    strbuf_reset(&sender->original);
    for (size_t at = 0; stream_message_next(message, &at, &name, &value);) {
        if (strcasecmp(name, COPY_TTL) != 0) {
            copy_put_header(&sender->original, name, value);
        }
    }
    number_print_i64(seconds, left_ns > 0 ? (left_ns - 1) / NS_PER_S + 1 : 1);
    copy_put_header(&sender->original, COPY_TTL, seconds);
    if (!sender->original.has_failed) {
        message->headers = sender->original.text;
        message->header_bytes = sender->original.length;
    }
}

static enum fs_status put_headers(struct sender *sender, const struct stream_message *message,
                                  struct err *err)
{
    struct copying *copying = sender->copying;
    struct stream_message named = *message;
    char id[COPY_ID_BYTES];
    const char *stream = copy_index_name(copying->index, &named.seq);
    bool is_renamed = copy_index_is_renamed(copying->index, message->seq);
    bool has_space = copying->most_bytes <= OPTIONAL_BYTES ||
                     copy_has_room(message, stream, copying->most_bytes - OPTIONAL_BYTES);
    TRY(copying_identify(copying, &named, err));
    if (has_space) {
        shorten_life(sender, &named);
    }
    strbuf_reset(&sender->headers);
    copy_put_headers(&named, stream, copying->most_bytes, is_renamed, &sender->headers);
    if (has_space && sender->stops_republish) {
        copy_put_header(&sender->headers, "Nats-Expected-Stream", copying->options.successor);
    }
    /* Another source may lack this value, and must not take its copy for a client's newer write. */
    if (has_space && !is_renamed && copying_is_of_deleted(copying) &&
        copying->filter.keeps_newest && stream_message_header(&named, COPY_ID) != NULL) {
        copy_make_id(stream, named.seq, id);
        copy_put_header(&sender->headers, COPY_OF, id);
    }
    return sender->headers.has_failed ? err_no_memory(err) : ST_OK;
}

/*
 * Set *out to the subject that the successor stores as the message's own. A file or a watcher may name any
 * subject, and the operator's login may publish to other streams too.
 */
static enum fs_status find_subject(struct sender *sender, const struct stream_message *message,
                                   const char **out, struct err *err)
{
    struct copying *copying = sender->copying;
    enum route_result result =
        subject_route(json_span_buf(&copying->config), message->subject, &sender->subject);
    if (sender->subject.has_failed) {
        return err_no_memory(err);
    }
    if (result == ROUTE_NONE) {
        char shown[80];
        (void)text_clean(shown, sizeof(shown), message->subject, strlen(message->subject));
        copying->is_refused_by_config = true;
        return err_set(err, ST_REFUSED,
                       "message %" PRIu64 " was not sent: with its present subjects and "
                       "subject_transform, %.100s cannot store a message under the subject %s",
                       message->seq, copying->options.successor, shown);
    }
    if (result == ROUTE_RANDOM) { /* its subject will differ, so only a "recon:" id identifies it */
        (void)copy_index_rename(copying->index, message->seq);
    }
    *out = sender->subject.text;
    return ST_OK;
}

/* Append what the successor must expect to the message's headers. */
static void put_condition(struct sender *sender, const struct stream_message *message,
                          struct condition condition)
{
    char last[NUMBER_TEXT_BYTES];
    bool is_of_stream = strcmp(condition.scope, CONDITION_WHOLE_STREAM) == 0;
    number_print_u64(last, condition.last_seq);
    copy_put_header(&sender->headers, is_of_stream ? CONDITION_OF_STREAM : CONDITION_OF_SUBJECT,
                    last);
    if (!is_of_stream && strcmp(condition.scope, message->subject) != 0) {
        copy_put_header(&sender->headers, CONDITION_FILTER, condition.scope);
    }
}

/* In a bucket, append the sequence that the message's key must still have. */
static void put_newest(struct sender *sender, uint64_t seq)
{
    char newest[NUMBER_TEXT_BYTES];
    number_print_u64(newest, copy_index_newest(sender->copying->index, seq));
    copy_put_header(&sender->headers, CONDITION_OF_SUBJECT, newest);
}

/*
 * A queue is not compared, and a refused message may be from an earlier failover, so there a newer write
 * could go unnoticed. An object's old metadata must stay until object_purge_replaced() has read it.
 */
static bool can_keep_rollups(const struct copying *copying, const struct stream_config *config)
{
    return config->allow_rollup_hdrs && !copying->is_successor_queue &&
           !copying->options.delivers &&
           !config_is_objects(copying->config.text, copying->config.length);
}

/*
 * In a bucket, let the copy purge its key as the original did, if the key has only replicated values and
 * earlier copies. put_newest() excludes a write since the comparison. No copy is refused for this header.
 */
static void put_rollup(struct sender *sender, const struct stream_message *message)
{
    const struct copying *copying = sender->copying;
    const char *scope = stream_message_header(message, "Nats-Rollup");
    if (!sender->keeps_rollups || scope == NULL || strcasecmp(scope, "sub") != 0 ||
        !copy_index_is_unwritten(copying->index, message->seq)) {
        return;
    }
    size_t bytes = copy_wire_bytes(&sender->headers, message->length) + ROLLUP_BYTES;
    if ((copying->most_bytes == 0 || bytes <= copying->most_bytes) &&
        (sender->max_msg_size == 0 || bytes <= sender->max_msg_size)) {
        copy_put_header(&sender->headers, "Nats-Rollup", "sub");
    }
}

/* The client library would drop a larger message without an answer. Its headers must be complete. */
static enum fs_status check_size(struct sender *sender, uint64_t seq, size_t payload_bytes,
                                 struct err *err)
{
    struct copying *copying = sender->copying;
    size_t bytes = copy_wire_bytes(&sender->headers, payload_bytes);
    if (copying->most_bytes == 0 || bytes <= copying->most_bytes) {
        return ST_OK;
    }
    copying->is_refused_by_config = true;
    return err_set(err, ST_REFUSED,
                   "message %" PRIu64 " was not sent: it has %zu bytes with its headers, and the "
                   "max_payload of %.100s's servers is %zu; raise it and reload them",
                   seq, bytes, copying->options.successor, copying->most_bytes);
}

/* Without acks it gets no reply subject, to which a service on the same subjects would respond. */
static enum fs_status send_copy(struct sender *sender, const struct stream_message *message,
                                const struct nats_outgoing *copy, struct err *err)
{
    TRY(check_size(sender, message->seq, copy->body_bytes, err));
    if (!sender->has_acks) {
        TRY(no_ack_admit(sender->copying, &sender->unconfirmed, message,
                         copy_wire_bytes(&sender->headers, copy->body_bytes), err));
    }
    uint64_t number = sender->has_acks ? sender->number : NATS_UNNUMBERED;
    return bulk_publish(sender->writer, copy, number, err);
}

static enum fs_status await_room(struct sender *sender, const struct stream_message *message,
                                 struct err *err)
{
    sender->must_compare =
        sender->must_compare || (!sender->has_acks && !has_room(sender, message));
    while (sender->has_acks && !has_room(sender, message)) {
        TRY(take_answer(sender, err));
    }
    return ST_OK;
}

static enum fs_status publish(struct sender *sender, const struct stream_message *message,
                              struct err *err)
{
    const struct copying *copying = sender->copying;
    TRY(await_room(sender, message, err));
    /* A reply may have shown a newer value, whose sequence the copy would now expect. */
    if (sender->must_compare || copy_index_fate(copying->index, message->seq) != COPY_MISSING) {
        return ST_OK;
    }
    const char *subject = NULL;
    uint32_t *slot = copy_index_slot(copying->index, message->seq);
    bool is_keyed = slot != NULL;
    /* An increment is sent without its old sum. It gets a new one, so only a "recon:" id identifies it. */
    if (sender->has_counters && !copying->is_successor_queue) {
        (void)copy_index_rename(copying->index, message->seq);
    }
    TRY(find_subject(sender, message, &subject, err));
    TRY(put_headers(sender, message, err));
    const struct condition condition = copy_index_condition(copying->index, message->seq);
    if (condition.scope != NULL) {
        put_condition(sender, message, condition);
    }
    if (is_keyed) {
        put_newest(sender, message->seq);
        put_rollup(sender, message);
    }
    bool has_key = is_keyed || conditions_exist(copying->conditions);
    char *key = has_key ? strdup(message->subject) : NULL;
    if (sender->headers.has_failed || (has_key && key == NULL)) {
        free(key);
        return err_no_memory(err);
    }
    const struct nats_outgoing outgoing = {.subject = subject,
                                           .body = sender->has_counters ? "" : message->body,
                                           .body_bytes = sender->has_counters ? 0 : message->length,
                                           .packed = sender->headers.text,
                                           .packed_bytes = sender->headers.length};
    enum fs_status status = send_copy(sender, message, &outgoing, err);
    if (status == ST_OK) {
        sender->flights[sender->number % IN_FLIGHT_MOST] = (struct flight){.number = sender->number,
                                                                           .seq = message->seq,
                                                                           .at_ns = message->at_ns,
                                                                           .bytes = message->length,
                                                                           .key = key,
                                                                           .condition = condition,
                                                                           .is_out = true};
        if (is_keyed) {
            *slot = (uint32_t)(sender->number % IN_FLIGHT_MOST);
        }
        sender->number++;
        sender->out++;
        sender->bytes += message->length;
    } else {
        free(key);
    }
    return status;
}

/* Send the messages of one intent. ST_END: there are no more. */
static enum fs_status send_batch(struct sender *sender, struct err *err)
{
    struct stream_message message;
    enum fs_status status = ST_OK;
    bool is_stopped = false;
    for (uint64_t count = 0; status == ST_OK && !is_stopped && count < BATCH_MOST;) {
        is_stopped = copying_is_stopping(sender->copying);
        status = sender->must_compare ? ST_END : copy_reader_next(&sender->reader, &message, err);
        if (status == ST_OK &&
            copy_index_fate(sender->copying->index, message.seq) == COPY_MISSING) {
            status = publish(sender, &message, err);
            count++;
        }
    }
    /* Those in flight are stored although a later one was refused, and must not be saved too. */
    for (bool has_reply = status == ST_REFUSED && sender->has_acks; has_reply && sender->out > 0;) {
        size_t before = sender->out;
        bool is_lasting = sender->copying->is_refused_by_config;
        has_reply = take_answer(sender, NULL) == ST_OK || sender->out < before;
        sender->copying->is_refused_by_config = is_lasting;
    }
    bool is_end = status == ST_END;
    while ((status == ST_OK || is_end) && sender->has_acks && sender->out > 0) {
        status = take_answer(sender, err);
        is_end = is_end && status == ST_OK;
    }
    if (is_stopped && !is_end && status == ST_OK) {
        return err_set(err, ST_REFUSED, "stopped: %" PRIu64 " of %" PRIu64 " messages are copied",
                       sender->copied, sender->all);
    }
    return is_end ? ST_END : status;
}

/* ---- the journal ---- */

static enum fs_status write_intent(const struct sender *sender, uint64_t first, uint64_t *number,
                                   struct err *err)
{
    const struct copying_options *options = &sender->copying->options;
    uint64_t left = sender->all - sender->copied;
    TEXT_BUF(body);
    JSON_PUT(&body, JSON_TEXT("stream", options->stream), JSON_TEXT("to", options->successor),
             JSON_UINT("first_seq", first),
             JSON_UINT("messages", left < BATCH_MOST ? left : BATCH_MOST));
    const struct journal_request intent = {.step = sender->right->step,
                                           .region = options->successor_region,
                                           .subject = "(each message's own)",
                                           .body = body.text,
                                           .epoch = lock_epoch(sender->right->lock)};
    TRY(strbuf_check(&body, err));
    return journal_intent(sender->right->journal, &intent, number, err);
}

/* Journal and send one batch. Permit and lock are checked before and after the intent. */
static enum fs_status change(struct sender *sender, uint64_t first, struct err *err)
{
    const struct api_right *right = sender->right;
    int64_t begin_ns = clock_mono_ns();
    uint64_t number = 0, copied = sender->copied;
    struct err reported = {0};
    TRY(api_check_right(right, err));
    TRY(write_intent(sender, first, &number, err));
    api_reach(right, "intent");
    enum fs_status status = api_check_right(right, &reported);
    if (status == ST_OK) {
        status = send_batch(sender, &reported);
    }
    api_reach(right, "sent");
    bool is_done = status == ST_OK || status == ST_END;
    if (is_done) {
        (void)snprintf(reported.text, sizeof(reported.text), "%" PRIu64 " messages were %s",
                       sender->has_acks ? sender->copied - copied : sender->out,
                       sender->has_acks ? "acknowledged" : "sent to a stream with no_ack");
    }
    const struct journal_answer answer = {.outcome = is_done           ? OUTCOME_OK
                                                     : sender->out > 0 ? OUTCOME_UNKNOWN
                                                                       : OUTCOME_REFUSED,
                                          .text = reported.text,
                                          .took_ns = clock_mono_ns() - begin_ns};
    (void)journal_answer(right->journal, number, &answer, NULL);
    return is_done ? status : err_set(err, status, "%s", reported.text);
}

/* Also after a refusal, because the messages before it are stored, and must not be saved too. */
static enum fs_status read_back(struct sender *sender, enum fs_status status, struct err *err)
{
    struct err why = {0};
    AUTO_FREE struct nats_event *part = NULL;
    copy_reader_close(&sender->reader);
    sender->reader = (struct copy_reader){0};
    enum fs_status stored = no_ack_confirm(sender->copying, &sender->unconfirmed, &why);
    if (stored == ST_OK) {
        return status;
    }
    sender->copying->is_refused_by_config = false;
    struct err denial = {0};
    bool is_denied = bulk_take(sender->writer, 0, &part, &denial) == ST_REFUSED;
    *err = is_denied ? denial : why;
    return is_denied ? ST_REFUSED : stored;
}

static void free_sender(struct sender *sender)
{
    copy_reader_close(&sender->reader);
    bulk_close(sender->writer);
    for (size_t i = 0; i < IN_FLIGHT_MOST; i++) {
        free(sender->flights[i].key);
    }
    strbuf_destroy(&sender->subject);
    strbuf_destroy(&sender->original);
    strbuf_destroy(&sender->headers);
    free(sender);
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
    struct sender *sender = calloc(1, sizeof(*sender));
    if (sender == NULL) {
        return err_no_memory(err);
    }
    const struct stream_range range = copying_own_range(copying, first, copying->stream_read);
    sender->copying = copying;
    sender->right = right;
    sender->all = counts.missing;
    const struct stream_config config = stream_config_of(json_span_buf(&copying->config));
    sender->has_acks = !config.no_ack;
    sender->is_verified = config.no_ack && copying->copied > 0;
    sender->allows_ttl = config.allow_msg_ttl;
    sender->keeps_rollups = can_keep_rollups(copying, &config);
    sender->max_msg_size = config.max_msg_size;
    sender->has_counters = config.allow_msg_counter; /* which refuse Nats-Expected-Stream */
    sender->stops_republish = !sender->has_counters && can_stop_republish(&config);
    strbuf_init(&sender->subject, alloc_heap());
    strbuf_init(&sender->original, alloc_heap());
    strbuf_init(&sender->headers, alloc_heap());
    /* The reader may wait for its turn, and a writer would hold a part of the window meanwhile. */
    enum fs_status status = copy_reader_open(&sender->reader, copying, &range, true, err);
    if (status == ST_OK) {
        status = bulk_open_writer(options->api, options->successor_region, counts.missing,
                                  &sender->writer, err);
    }
    while (status == ST_OK && first != 0 && !sender->must_compare) {
        status = change(sender, first, err);
        first = copy_index_next(copying->index, first);
    }
    status = sender->unconfirmed.count > 0 ? read_back(sender, status, err) : status;
    free_sender(sender);
    copying_release_held(copying);
    return status == ST_END ? ST_OK : status;
}
