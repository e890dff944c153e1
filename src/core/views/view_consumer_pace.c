/*
 * view_consumer_pace.c - a consumer's rates, from the samples that source_consumers.c stores.
 *
 * Why:   a healthy consumer that pulls in batches has a pending count that rises and falls. A backlog
 *        therefore counts only if it is also large for the consumer's own rate.
 * See:   tests/unit/core/views/test_consumer_pace.c
 */
#include "farshore/core/views/view_consumer_pace.h"

#include "core/model/model_impl.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_stream_state.h"
#include "farshore/core/views/view_streams.h"

#define FALLING_BEHIND_S 5
#define LAGGING_S 60
#define CHANGE_MOST (INT64_MAX / 1000000) /* so that the rate's arithmetic cannot overflow */

static struct value rate_of(int64_t from, int64_t to, int64_t span_ms, int64_t age_ns)
{
    if (from < 0 || to < 0 || span_ms <= 0) {
        return (struct value){.age_ns = -1, .trust = TRUST_UNKNOWN};
    }
    int64_t change = wide_clamp(to - from, -CHANGE_MOST, CHANGE_MOST);
    return (struct value){
        .number = change * 1000000 / span_ms, .age_ns = age_ns, .trust = TRUST_OK};
}

static bool takes_longer(int64_t pending, const struct value *rate, int64_t seconds)
{
    return wide_clamp(pending, 0, CHANGE_MOST) * 1000 / seconds > rate->number;
}

static enum consumer_pace pace_of(const struct consumer_row *row, const struct value *rate)
{
    const struct consumer_sample *samples = row->samples;
    bool has_rate = rate->trust == TRUST_OK;

    if (row->pending < PACE_PENDING_LEAST) {
        return PACE_KEEPS_UP;
    }
    if (row->sample_count < CONSUMER_SAMPLES) {
        return PACE_UNKNOWN;
    }
    if (samples[0].pending > samples[1].pending && samples[1].pending > samples[2].pending &&
        (!has_rate || takes_longer(row->pending, rate, FALLING_BEHIND_S))) {
        return PACE_FALLING_BEHIND;
    }
    /* A burst that has just reached an idle consumer says nothing about its speed. */
    bool is_burst = samples[1].pending < PACE_PENDING_LEAST;
    return !has_rate || is_burst                         ? PACE_UNKNOWN
           : takes_longer(row->pending, rate, LAGGING_S) ? PACE_LAGGING
                                                         : PACE_KEEPS_UP;
}

void view_consumer_pace(const struct model *model, size_t index, struct consumer_pace_view *out)
{
    const struct consumer_row *row = &model->consumers[index];
    const struct value unknown = {.age_ns = -1, .trust = TRUST_UNKNOWN};
    struct consumer_view view;

    *out = (struct consumer_pace_view){.pace = PACE_UNKNOWN, .rate = unknown, .growth = unknown};
    view_consumer(model, index, &view);
    if (row->sample_count < 2 || view.state == CONSUMER_LAST_KNOWN) {
        return;
    }
    const struct consumer_sample *last = &row->samples[0];
    const struct consumer_sample *first = &row->samples[row->sample_count - 1];
    int64_t span_ms = last->mono_ns / NS_PER_MS - first->mono_ns / NS_PER_MS;
    int64_t age_ns = model_age(model, last->mono_ns);
    out->rate = rate_of(first->delivered, last->delivered, span_ms, age_ns);
    out->growth = rate_of(first->pending, last->pending, span_ms, age_ns);
    out->pace = pace_of(row, &out->rate);
}

bool view_consumer_is_slow(const struct model *model, size_t index)
{
    struct consumer_pace_view view;

    if (model->consumers[index].pending < PACE_PENDING_LEAST ||
        view_stream_is_interim(model, view_consumer_stream(model, index))) {
        return false;
    }
    view_consumer_pace(model, index, &view);
    return view.pace == PACE_LAGGING || view.pace == PACE_FALLING_BEHIND;
}

size_t view_consumer_stream(const struct model *model, size_t index)
{
    return model->consumers[index].stream;
}
