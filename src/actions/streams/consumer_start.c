/*
 * consumer_start.c - find where a consumer with the deliver policy `new` or `last` started.
 *
 * Why:   neither clue is enough. Times come from the clocks of different servers. Counting back by
 *        deliveries goes too far after redeliveries, and not far enough where a mirror still has
 *        messages that its origin erased. So the count decides, within the range that the times allow.
 * See:   consumer_start.h; tests/unit/actions/streams/test_consumer_start.c
 */
#include "consumer_start.h"

#include "farshore/base/duration.h"
#include "stored_message.h"

#define SKEW_NS (5 * NS_PER_S)
#define WIDENING 64

static bool starts_at_last(const struct consumer_start *start)
{
    return json_is_text(start->config, "deliver_policy", "last");
}

static uint64_t minus(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

uint64_t consumer_start_skips(const struct consumer_start *start, struct start_counts counts)
{
    uint64_t own = starts_at_last(start) ? 1 : 0;
    uint64_t least = start->may_be_older ? 0 : minus(counts.long_before, own);
    uint64_t most = minus(counts.before, own);
    uint64_t counted = start->deliveries > 0 ? minus(counts.all, start->deliveries) : 0;
    return counted < least ? least : counted > most ? most : counted;
}

/* The sequence of the last message stored before at_ns, or 0. Servers can search by time, but a 2.10
 * replica whose newest message was deleted then finds nothing. */
static enum fs_status find_before(struct api *api, const struct consumer_start *start,
                                  int64_t at_ns, uint64_t *out, struct err *err)
{
    API_REPLY(reply);
    enum fs_status status = ST_OK;
    *out = 0;
    for (uint64_t high = start->delivered_seq; *out < high && status == ST_OK;) {
        struct stored_message next = {0};
        uint64_t from = high - (high - *out) / 2;
        status = stored_message_query(api, start->region, start->stream, from, &reply, &next, err);
        if (status == ST_OK && next.seq <= high && next.at_ns < at_ns) {
            *out = next.seq;
        } else {
            high = from - 1;
        }
        status = status == ST_END ? ST_OK : status;
    }
    return status;
}

/* Count the consumer's messages after sequence `after`, and stop at the `most`th. *last is the
 * sequence of the last one counted. */
static enum fs_status count(struct api *api, const struct consumer_start *start, uint64_t after,
                            uint64_t most, struct start_counts *out, uint64_t *last,
                            struct err *err)
{
    const struct stream_range range = {.region = start->region,
                                       .stream = start->stream,
                                       .first = after + 1,
                                       .last = start->delivered_seq,
                                       .is_bare = true,
                                       .filters_of = start->config};
    AUTO(stream_reader_close_at) struct stream_reader *reader = NULL;
    struct stream_message message;
    *out = (struct start_counts){0};
    *last = after;
    if (most == 0 || after >= start->delivered_seq) {
        return ST_OK;
    }
    enum fs_status status = stream_reader_open(&reader, api, &range, err);
    while (status == ST_OK && out->all < most &&
           (status = stream_reader_next(reader, &message, err)) == ST_OK) {
        bool is_unbroken = out->before == out->all; /* times go back when the leader changes */
        out->long_before += is_unbroken && message.at_ns < start->created_ns - SKEW_NS ? 1 : 0;
        out->before += is_unbroken && message.at_ns < start->created_ns ? 1 : 0;
        out->all++;
        *last = message.seq;
        if (out->before == 0) { /* nothing can be skipped, however many follow */
            break;
        }
    }
    return status == ST_END ? ST_OK : status;
}

enum fs_status consumer_start_find(struct api *api, const struct consumer_start *start,
                                   uint64_t *floor, struct err *err)
{
    struct start_counts counts = {0};
    uint64_t after = 0, last = 0;
    /* The first message of the policy `last` may be of any age. */
    for (int64_t back_ns = SKEW_NS;; back_ns *= WIDENING) {
        bool is_whole = start->may_be_older || back_ns > start->created_ns / WIDENING;
        after = 0;
        if (!is_whole) {
            TRY(find_before(api, start, start->created_ns - back_ns, &after, err));
        }
        TRY(count(api, start, after, UINT64_MAX, &counts, &last, err));
        if (after == 0 || !starts_at_last(start) || counts.long_before > 0) {
            break;
        }
    }
    return count(api, start, after, consumer_start_skips(start, counts), &counts, floor, err);
}
