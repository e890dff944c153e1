/*
 * consumer_repeats.c - see consumer_repeats.h.
 *
 * How:   a sample shows the finished messages above an ack floor. What was finished after the sample is
 *        estimated from the stream's peak rate, once for all consumers, because their filters may divide
 *        the messages among them. Only what the mirror has can come again.
 * See:   tests/unit/core/plan/consumers/test_consumer_set.c
 */
#include "consumer_repeats.h"

#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"

int64_t consumer_count_finished(const struct consumer_row *row)
{
    int64_t span = wide_signed(row->delivered_seq) - wide_signed(row->ack_seq);
    int64_t deliveries = wide_later(row->open_deliveries, row->deliveries);
    if (row->unacked == 0 || span <= row->unacked) {
        return 0;
    }
    return deliveries > 0 ? wide_count(wide_least(span, deliveries) - row->unacked) : -1;
}

static int64_t count_above_floors(const struct model *model, const struct stream_row *origin,
                                  int64_t last_seq)
{
    int64_t count = 0;
    for (uint32_t at = origin->first_consumer; at != ROW_NONE; at = model->consumers[at].next) {
        const struct consumer_row *row = &model->consumers[at];
        int64_t span =
            wide_least(wide_signed(row->delivered_seq), last_seq) - wide_signed(row->ack_seq);
        int64_t finished = consumer_count_finished(row);
        count = wide_add(count, wide_count(finished < 0 ? span : wide_least(finished, span)));
    }
    return count;
}

void plan_add_repeats(struct plan_ctx *ctx, const struct plan_stream *stream,
                      const struct consumer_set *set, int64_t age_ns)
{
    struct plan *plan = ctx->plan;
    uint32_t at = plan_origin_row(ctx->model, stream);
    if (at == ROW_NONE || set->target.is_empty || set->count == 0) {
        return;
    }
    const struct stream_row *origin = &ctx->model->streams[at];
    int64_t last_seq = wide_signed(set->target.last_seq), undelivered = 0;
    int64_t count = count_above_floors(ctx->model, origin, last_seq);
    for (const struct consumer_fit *row = set->rows; row < set->rows + set->count; row++) {
        if (consumer_is_left_out(row)) {
            continue;
        }
        if (consumer_has(row, CONSUMER_STARTS_OVER) ||
            (!row->has_position && plan->floors != FLOORS_SKIP)) {
            count = wide_add(count, set->target.msgs);
        } else if (row->has_position) {
            undelivered = wide_later(undelivered, last_seq - wide_signed(row->delivered_seq));
        }
    }
    int64_t since = wide_scale(wide_count(origin->peak_per_s), wide_count(age_ns), NS_PER_S);
    plan->repeats = wide_add(plan->repeats, wide_add(count, wide_least(since, undelivered)));
}
