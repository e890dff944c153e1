/*
 * witness_streams.c - witnesses without the system account: do a region's streams respond?
 *
 * A request through another region's connection crosses the gateways, so it takes the place of that
 * region's gateway report. Streams that respond by no route, in a region that is alive, are a fault of
 * those streams and say nothing about the gateways.
 *
 * See: core/events/source_account_api.c; tests/unit/core/health/test_account_api.c
 */
#include "witness_impl.h"

static bool is_fresh(const struct model *model, const struct reach_row *row, int64_t interval_ns)
{
    return row != NULL && witness_is_within(model, witness_since_refill(model, row->mono_ns),
                                            MISSES * interval_ns);
}

/* The region's last poll of all streams, if it is recent and missed some. */
static const struct reach_row *failing_poll(const struct model *model, uint32_t region)
{
    const struct reach_row *row = model_find_reach(model, region, ROW_NONE);
    return is_fresh(model, row, judge_streams_interval(model, region)) &&
                   row->failing_mono_ns != NEVER
               ? row
               : NULL;
}

static bool responds_directly(const struct model *model, uint32_t region)
{
    const struct region_row *row = &model->regions[region];
    return row->conn == CONN_UP &&
           witness_is_within(model, witness_replies(model, region, true).newest_mono_ns,
                             model->interval_ns * 3 / 2);
}

bool witness_has_only_silent_streams(const struct model *model, uint32_t region)
{
    const struct reach_row *poll = failing_poll(model, region);
    return poll != NULL && poll->responses == 0 && responds_directly(model, region);
}

size_t witness_own_streams(const struct model *model, uint32_t region, struct witness *out,
                           size_t count)
{
    const struct reach_row *poll = failing_poll(model, region);
    if (poll == NULL || poll->mono_ns - poll->failing_mono_ns < model->interval_ns * 3 / 2 ||
        !judge_answers(model, region)) {
        return count;
    }
    struct witness *witness =
        witness_add(out, &count, WITNESSES_MOST, WITNESS_STREAMS, CLASS_A, region);
    if (witness != NULL) {
        witness->says = SAYS_SICK;
        witness->sample_mono_ns = poll->mono_ns;
        witness->count = poll->responses;
        witness->of = poll->requests;
    }
    return count;
}

void witness_set_reach(const struct model *model, const struct reach_row *row, struct witness *out)
{
    out->sample_mono_ns = row->mono_ns;
    out->life_mono_ns = witness_since_refill(model, row->response_mono_ns);
    out->count = row->responses;
    out->of = row->requests;
    if (witness_is_within(model, out->life_mono_ns, witness_fresh_ns(model))) {
        out->says = SAYS_UP;
    } else if (is_fresh(model, row, model->interval_ns) && row->failing_mono_ns != NEVER &&
               row->mono_ns - row->failing_mono_ns >= model->interval_ns / 2) {
        out->says = SAYS_SILENT; /* at least two requests in a row */
    }
}
