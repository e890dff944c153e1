/*
 * view_reader_trouble.c - see include/farshore/core/views/view_reader_trouble.h.
 *
 * See: core/health/consumers/consumer_trouble.c; tests/unit/core/views/test_evidence.c
 */
#include "farshore/core/views/view_reader_trouble.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/stream_fill.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_consumer_pace.h"
#include "farshore/core/views/view_streams.h"

#define NO_WORKER_NS (15 * NS_PER_S)
#define BLOCKING_NS (5 * NS_PER_S) /* in a full queue, whose backlog cannot grow */
#define RECENT_NS (30 * NS_PER_S)

/* A worker that holds a message may work on it until ack_wait ends. */
static bool lacks_worker(const struct model *model, const struct consumer_row *row, int64_t idle_ns)
{
    int64_t pause_until_ns = 0;
    const struct stream_row *stream = &model->streams[row->stream];
    bool is_blocking = stream->traits.drops_consumed && stream->traits.discards_new &&
                       stream_is_at_limit(stream) && row->pending > 0;
    bool has_grown =
        row->pending >= PACE_PENDING_LEAST && row->pending > row->trouble.worker_pending;
    if (is_blocking ? idle_ns < BLOCKING_NS : idle_ns < NO_WORKER_NS || !has_grown) {
        return false;
    }
    struct json_span config = json_span_text(row->raw);
    (void)json_get_time(config, "pause_until", &pause_until_ns);
    return pause_until_ns <= model->at_ns && !consumer_is_ephemeral(config) &&
           (row->unacked == 0 || idle_ns > wide_signed(json_u64(config, "ack_wait")));
}

static struct reader_trouble_view trouble_of(const struct model *model, size_t index)
{
    const struct consumer_row *row = &model->consumers[index];
    const struct consumer_trouble *trouble = &row->trouble;
    if (trouble->leaderless_mono_ns != 0) {
        int64_t for_ns = model_age(model, trouble->leaderless_mono_ns);
        return (struct reader_trouble_view){for_ns >= LEADERLESS_NS ? READER_NO_LEADER : READER_OK,
                                            row->name, 0, for_ns};
    }
    if (trouble->discarded > 0 && model_age(model, trouble->discarded_mono_ns) <= RECENT_NS) {
        return (struct reader_trouble_view){READER_DISCARDED, row->name, trouble->discarded, 0};
    }
    int64_t absent_ns = model_age(model, trouble->worker_mono_ns);
    if (trouble->worker_mono_ns != 0 &&
        lacks_worker(model, row, absent_ns - model_age(model, row->mono_ns))) {
        return (struct reader_trouble_view){READER_NO_WORKER, row->name, row->pending, absent_ns};
    }
    return (struct reader_trouble_view){view_consumer_is_slow(model, index) ? READER_BEHIND
                                                                            : READER_OK,
                                        row->name, row->pending, 0};
}

struct reader_trouble_view view_consumer_trouble(const struct model *model, size_t index)
{
    struct reader_trouble_view out = trouble_of(model, index);
    struct consumer_view consumer;
    if (out.trouble != READER_OK) {
        view_consumer(model, index, &consumer);
        out.trouble = consumer.state == CONSUMER_LAST_KNOWN ? READER_OK : out.trouble;
    }
    return out;
}

struct reader_trouble_view view_stream_reader_trouble(const struct model *model, size_t index)
{
    struct reader_trouble_view worst = {.trouble = READER_OK};
    /* The chain's order differs after a snapshot, so equals are decided by name. */
    for (uint32_t i = model->streams[index].first_consumer; i != ROW_NONE;
         i = model->consumers[i].next) {
        struct reader_trouble_view one = view_consumer_trouble(model, i);
        if (one.trouble > worst.trouble ||
            (one.trouble == worst.trouble && worst.consumer != NULL &&
             strcmp(one.consumer, worst.consumer) < 0)) {
            worst = one;
        }
    }
    return worst;
}

size_t view_closed_clients(const struct model *model)
{
    return model->closed_clients.count;
}

bool view_closed_client(const struct model *model, size_t index, struct closed_client_view *out)
{
    const struct closed_client_row *row = &model->closed_clients.rows[index];
    *out = (struct closed_client_view){.account = view_account_name(model, row->account_key),
                                       .name = row->name,
                                       .reason = row->reason,
                                       .is_slow = row->is_slow,
                                       .count = row->count,
                                       .age_ns = model_age(model, row->mono_ns)};
    return row->name != NULL && row->reason != NULL && out->age_ns <= RECENT_NS;
}
