/*
 * tail_filter.c - separate a deleted origin's messages from the others in its tail mirror.
 *
 * How:   the header Nats-Stream-Source has each message's sequence in the origin. A message stored
 *        after the new stream was created is a copy from that stream, unless the new stream has a
 *        different message under that sequence, or never used it. Then the returning origin
 *        accepted it before it was erased.
 * See:   tail_filter.h; docs/guide/mirrors.md "Tail mirrors"
 */
#include "tail_filter.h"

#include <string.h>

#include "actions/streams/stored_message.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/carry.h"

#define SKIP_LEAST 500 /* messages; fewer are read sooner than two requests are answered */

/* The sequence in Nats-Stream-Source ("ORDERS 4711 > >"); 0 if it is missing. */
uint64_t tail_origin_seq(const struct stream_message *message)
{
    const char *value = stream_message_header(message, "Nats-Stream-Source");
    const char *number = value != NULL ? strchr(value, ' ') : NULL;
    uint64_t seq = 0;
    return number != NULL && number_parse_u64(number + 1, strcspn(number + 1, " "), &seq) ? seq : 0;
}

/* Move *seq to the next message, and return its origin's sequence. 0 on any failure, and unless
 * may_be_new also if it was stored after the new stream was created. */
static uint64_t query_origin_seq(const struct tail_filter *filter, uint64_t *seq, bool may_be_new)
{
    struct stream_message message = {0};
    TEXT_BUF(storage);
    bool is_read = stored_message_fetch(filter->api, filter->tail_region, filter->tail, *seq,
                                        &storage, &message, NULL) == ST_OK;
    uint64_t origin_seq = is_read && (may_be_new || message.at_ns < filter->created_ns)
                              ? tail_origin_seq(&message)
                              : 0;
    *seq = message.seq;
    return origin_seq;
}

/* The origin's sequences ascend, so counting back from the last message finds a replicated one. */
uint64_t tail_filter_start(const struct tail_filter *filter, const struct stream_state *state)
{
    uint64_t seq = state->last_seq;
    uint64_t last = state->messages > SKIP_LEAST ? query_origin_seq(filter, &seq, true) : 0;
    uint64_t unreplicated = last > filter->after_seq ? last - filter->after_seq : 0;
    if (last == 0 || unreplicated + SKIP_LEAST >= state->messages || unreplicated >= seq) {
        return 0;
    }
    seq -= unreplicated;
    uint64_t found = query_origin_seq(filter, &seq, false);
    return found != 0 && found <= filter->after_seq ? seq : 0;
}

/* ST_OK: the payloads differ. ST_AGAIN: they are the same. */
static enum fs_status compare_payloads(const struct tail_filter *filter,
                                       const struct stream_message *message,
                                       const struct stream_message *other, struct err *err)
{
    struct stream_message own = *message;
    TEXT_BUF(storage);
    enum fs_status status =
        message->body != NULL ? ST_OK
                              : stored_message_fetch(filter->api, filter->tail_region, filter->tail,
                                                     message->seq, &storage, &own, err);
    if (status == ST_END || (status == ST_OK && own.seq != message->seq)) {
        status = err_set(err, ST_TIMEOUT, "%.200s has dropped a message during the comparison",
                         filter->tail);
    } else if (status == ST_OK && own.length == other->length &&
               (own.length == 0 || memcmp(own.body, other->body, own.length) == 0)) {
        return ST_AGAIN;
    }
    return status;
}

/* ST_OK: the new stream has another message under that sequence. ST_AGAIN: the same, or none. */
static enum fs_status compare(const struct tail_filter *filter,
                              const struct stream_message *message, uint64_t seq, struct err *err)
{
    struct stream_message other = {0};
    TEXT_BUF(storage);
    enum fs_status status = stored_message_fetch(filter->api, filter->region, filter->stream, seq,
                                                 &storage, &other, err);
    if (status == ST_OK && other.seq == seq) {
        bool is_alike =
            strcmp(other.subject, message->subject) == 0 && other.length == message->length;
        if (is_alike) {
            TRY(compare_payloads(filter, message, &other, err));
        }
    } else if (status == ST_OK || status == ST_END) {
        /* Unless the new stream never had that sequence, the message was consumed or replaced. */
        /* Markers with ids may follow the gap, which only the origin's own messages cross in order. */
        bool is_next = filter->gap_seq > 0 && seq == filter->taken_seq + 1;
        uint64_t unused = filter->gap_seq + (is_next ? CARRY_SEQUENCES_MOST : 0);
        bool is_unused = (seq > filter->after_seq && seq <= unused) ||
                         (status == ST_END && seq > filter->last_seq);
        status = is_unused ? ST_OK : ST_AGAIN;
    }
    return status;
}

enum fs_status tail_filter_take(struct tail_filter *filter, const struct stream_message *message,
                                int64_t *at_ns, struct err *err)
{
    uint64_t seq = tail_origin_seq(message);
    bool is_old = message->at_ns < filter->created_ns;
    filter->first_seq = filter->first_seq == 0 ? seq : filter->first_seq;
    filter->last_old_ns = is_old ? message->at_ns : filter->last_old_ns;
    /* A later message's real time is unknown. In a bucket, backdate it so that it never wins. */
    *at_ns = is_old || !filter->keeps_newest ? message->at_ns : filter->last_old_ns;
    if (is_old) {
        filter->taken_seq = seq;
        return seq != 0 && seq <= filter->after_seq ? ST_AGAIN : ST_OK;
    }
    enum fs_status status = filter->copies > 0 ? ST_AGAIN : compare(filter, message, seq, err);
    filter->taken_seq = status == ST_OK ? seq : filter->taken_seq;
    filter->copies += status == ST_AGAIN && seq > filter->after_seq ? 1 : 0;
    return status;
}
