/*
 * boundary.c - see boundary.h.
 *
 * Facts: a mirror stores each message with its origin's sequence and timestamp, and a message that it
 *        accepts after its promotion gets a timestamp of its own.
 * How:   a binary search for the last sequence at which both streams have the same timestamp.
 * See:   tests/integration/domains/failback.py
 */
#include "boundary.h"

#include "actions/streams/stored_message.h"
#include "farshore/actions/pair_store.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"

#define SKEW_NS (10 * NS_PER_S) /* between the servers' clocks and that of farshore's machine */
#define GAPS_MOST 256           /* to step over in search of a sequence that both streams hold */

struct search {
    struct api *api;
    const struct boundary_side *fenced, *successor;
    struct api_reply reply;
    struct err *err;
};

struct history {
    uint64_t last_seq;
    int64_t created_ns;
    struct promoted record;
    bool has_record;
};

static enum fs_status query_history(struct search *search, const struct boundary_side *side,
                                    const struct boundary_side *other, struct history *out)
{
    const struct api_request request = {.region = side->region,
                                        .subject = JS_SUBJECT(JS_STREAM_INFO, side->stream)};
    TRY(api_read(search->api, &request, &search->reply, search->err));
    const struct stream_info info = stream_info_of(json_span_buf(&search->reply.body));
    if (search->reply.outcome != OUTCOME_OK || !info.has_last_seq) {
        return err_set(search->err, ST_TIMEOUT, "cannot read %.100s in %.60s: %.250s", side->stream,
                       side->region, search->reply.text);
    }
    out->last_seq = info.state.last_seq;
    enum fs_status status =
        pair_store_find_promotion(search->api, side->region, info.raw, &out->record, search->err);
    if (status != ST_OK && status != ST_END) {
        return status;
    }
    const struct promoted *record = &out->record;
    bool names_other =
        text_equal(record->from, other->region) && text_equal(record->origin, other->stream);
    /* A record that is older than its stream was copied along with a config. */
    bool is_own = info.created_ns > SKEW_NS && record->at_ns >= info.created_ns - SKEW_NS;
    out->created_ns = info.created_ns;
    out->has_record = status == ST_OK && names_other && is_own && record->seq <= out->last_seq;
    return ST_OK;
}

static enum fs_status query_next(struct search *search, const struct boundary_side *side,
                                 uint64_t from, struct stored_message *out)
{
    TRY(stored_message_query(search->api, side->region, side->stream, from, &search->reply, out,
                             search->err));
    return out->seq < from ? ST_END : ST_OK;
}

/* The first sequence in from..last that both streams hold. ST_END unless it is the same message. */
static enum fs_status find_common(struct search *search, uint64_t from, uint64_t last,
                                  uint64_t *out)
{
    struct stored_message ours = {0}, theirs = {0};
    for (int i = 0; i < GAPS_MOST && from <= last; i++) {
        TRY(query_next(search, search->fenced, from, &ours));
        TRY(query_next(search, search->successor, ours.seq, &theirs));
        if (theirs.seq == ours.seq) {
            *out = ours.seq;
            return theirs.at_ns == ours.at_ns && ours.seq <= last ? ST_OK : ST_END;
        }
        from = theirs.seq;
    }
    return ST_END;
}

/* Raise *seq to the last sequence up to `high` at which both streams hold the same message. */
static enum fs_status search_common(struct search *search, uint64_t high, uint64_t *seq)
{
    /* With a record, the first probe shows that there is no later one. */
    for (uint64_t from = *seq + 1; *seq < high; from = *seq + (high - *seq + 1) / 2) {
        uint64_t common = 0;
        enum fs_status status = find_common(search, from, high, &common);
        if (status != ST_OK && status != ST_END) {
            return status;
        }
        *seq = status == ST_OK ? common : *seq;
        high = status == ST_OK ? high : from - 1;
    }
    return ST_OK;
}

/*
 * The fenced stream may have replaced the last replicated values of a bucket. Raise *seq over the
 * successor's messages that precede the fenced stream's next one in sequence and in time, so that
 * they do not count as newer writes.
 */
static enum fs_status skip_replaced(struct search *search, uint64_t *seq)
{
    struct stored_message ours = {0}, theirs = {0};
    enum fs_status status = query_next(search, search->fenced, *seq + 1, &ours);
    for (uint64_t high = status == ST_OK ? ours.seq - 1 : 0; *seq < high;) {
        uint64_t from = *seq + (high - *seq + 1) / 2;
        status = query_next(search, search->successor, from, &theirs);
        if (status != ST_OK && status != ST_END) {
            return status;
        }
        bool is_older = status == ST_OK && theirs.seq <= high && theirs.at_ns <= ours.at_ns;
        *seq = is_older ? theirs.seq : *seq;
        high = is_older ? high : from - 1;
    }
    return status == ST_END ? ST_OK : status;
}

enum fs_status boundary_find(struct api *api, const struct boundary_side *fenced,
                             const struct boundary_side *successor, struct boundary *out,
                             struct err *err)
{
    struct search search = {.api = api, .fenced = fenced, .successor = successor, .err = err};
    struct history ours = {0}, theirs = {0};
    enum fs_status status = query_history(&search, fenced, successor, &ours);
    if (status == ST_OK) {
        status = query_history(&search, successor, fenced, &theirs);
    }
    /* The older stream's record is about a predecessor of the newer one. */
    const struct history *mirror = ours.created_ns > theirs.created_ns ? &ours : &theirs;
    *out = (struct boundary){mirror->has_record ? mirror->record.seq : 0,
                             mirror->has_record && !mirror->record.is_at_least};
    if (status == ST_OK) {
        uint64_t high = ours.last_seq < theirs.last_seq ? ours.last_seq : theirs.last_seq;
        status = search_common(&search, high, &out->seq);
    }
    if (status == ST_OK && !out->is_recorded) {
        status = skip_replaced(&search, &out->seq);
    }
    api_reply_end(&search.reply);
    return status;
}
