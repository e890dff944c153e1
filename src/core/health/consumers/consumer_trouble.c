/*
 * consumer_trouble.c - see consumer_trouble.h.
 *
 * Facts: servers do not count what a limit discards before a consumer has read it. The consumer's position
 *        then moves further than its deliveries explain. So it does over messages that its filter skips, or
 *        that were deleted; but not while nearly all of the stream is pending for it.
 * See:   tests/unit/core/views/test_evidence.c
 */
#include "consumer_trouble.h"

#include <string.h>

#include "core/health/stream_fill.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/json_decode.h"

#define SAME_ROUND_NS (5 * NS_PER_S)
#define DISCARD_PAUSE_NS (5 * NS_PER_MINUTE) /* after which the count starts again */
#define PENDING_LEAST 10

bool consumer_has_filter(const struct consumer_row *row)
{
    struct json_span config = json_span_text(row->raw);
    return json_get(config, "filter_subject").length > strlen("\"\"") ||
           json_get(config, "filter_subjects").length > strlen("null");
}

static bool is_nearly(int64_t number, int64_t limit)
{
    return limit > 0 && number >= limit - limit / 10;
}

static bool is_discarding(const struct model *model, const struct stream_row *stream)
{
    return (!stream->traits.discards_new && (is_nearly(stream->msgs, stream->traits.max_msgs) ||
                                             is_nearly(stream->bytes, stream->traits.max_bytes))) ||
           (stream->oldest_ts_ns > 0 &&
            is_nearly(wide_minus(model->at_ns, stream->oldest_ts_ns), stream->traits.max_age_ns));
}

/* Can only a limit have removed what it passed over? In a queue, other consumers remove their jobs too. */
static bool is_at_tail(const struct model *model, const struct consumer_row *row,
                       const struct evt_consumer *event)
{
    const struct stream_row *stream = &model->streams[row->stream];
    return event->pending >= PENDING_LEAST &&
           is_nearly(wide_add(event->pending, event->unacked), stream->msgs) &&
           stream->traits.max_per_subject == 0 && is_discarding(model, stream) &&
           !(stream->traits.drops_consumed && consumer_has_filter(row));
}

static void count_discarded(const struct model *model, struct consumer_row *row,
                            const struct evt_consumer *event)
{
    struct consumer_trouble *trouble = &row->trouble;
    int64_t gone_seq = wide_minus(wide_signed(model->streams[row->stream].first_seq), 1);
    int64_t read_seq = wide_later(wide_signed(event->delivered_seq), gone_seq);
    int64_t before_seq = wide_signed(trouble->read_seq), deliveries = wide_count(event->deliveries);
    int64_t passed =
        wide_minus(read_seq - before_seq, wide_minus(deliveries, wide_count(trouble->deliveries)));
    int64_t unread = wide_least(passed, gone_seq - before_seq);
    if (trouble->worker_mono_ns != 0 && unread > 0 && is_at_tail(model, row, event)) {
        bool goes_on = model_age(model, trouble->discarded_mono_ns) < DISCARD_PAUSE_NS;
        trouble->discarded = wide_add(goes_on ? trouble->discarded : 0, unread);
        trouble->discarded_mono_ns = model->mono_ns;
    }
    trouble->read_seq = (uint64_t)read_seq;
    trouble->deliveries = deliveries;
}

void consumer_trouble_note(const struct model *model, struct consumer_row *row,
                           const struct evt_consumer *event)
{
    struct consumer_trouble *trouble = &row->trouble;
    if (event->server == NULL) {
        return;
    }
    if (!event->is_leader) {
        /* A replica that is cut off knows no leader, although the others have one. */
        bool has_leader = row->is_from_leader && model_age(model, row->mono_ns) < SAME_ROUND_NS;
        if (event->is_leaderless && !has_leader && trouble->leaderless_mono_ns == 0) {
            trouble->leaderless_mono_ns = model->mono_ns;
        }
        return;
    }
    /* No worker could fetch while there was no leader. */
    if (row->created_ns != event->created_ns || trouble->leaderless_mono_ns != 0) {
        *trouble = (struct consumer_trouble){0};
    }
    /* Without the count of deliveries, as in old recordings, a position that moves proves only work. */
    bool has_count = event->deliveries > 0 || event->ack_seq == 0;
    bool has_delivered = has_count ? event->deliveries > trouble->deliveries
                                   : event->delivered_seq > row->delivered_seq;
    bool has_worker = event->has_pull_request || event->is_push_bound || has_delivered ||
                      event->unacked < row->unacked;
    if (has_count) {
        count_discarded(model, row, event);
    }
    if (has_worker || event->pending == 0 || trouble->worker_mono_ns == 0) {
        trouble->worker_mono_ns = model->mono_ns;
        trouble->worker_pending = event->pending;
    }
}
