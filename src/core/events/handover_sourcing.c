/*
 * handover_sourcing.c - the sources of streams, as events for another process.
 *
 * Why: once an origin is dead, only a process that saw it alive knows how far its sources had got.
 */
#include "handover_sourcing.h"

#include "core/model/model_impl.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"

static int64_t age_at(int64_t now_ns, int64_t mono_ns)
{
    return mono_ns == NEVER ? -1 : wide_count(now_ns - mono_ns);
}

void hand_over_sources(const struct model *model, const struct event_sink *out)
{
    for (uint32_t i = 0; i < model->sourcing.count; i++) {
        const struct sourcing_row *row = &model->sourcing.rows[i];
        const char *account = view_account_name(model, row->account_key);
        const struct event event = {
            .type = EVT_PAST_SOURCE,
            .at_ns = model->at_ns,
            .u.past_source = {
                .source = {.account = account,
                           .account_key = account != row->account_key ? row->account_key : NULL,
                           .stream = row->stream,
                           .origin = row->origin,
                           .external = row->external,
                           .filter = row->filter,
                           .transforms = row->transforms,
                           .error = row->error,
                           .lag = row->lag,
                           .active_ns = age_at(row->report_mono_ns, row->contact_mono_ns)},
                .age_ns = age_at(model->mono_ns, row->report_mono_ns),
                .reached_age_ns = age_at(model->mono_ns, row->reached.mono_ns),
                .behind_ns = wide_count(age_at(row->report_mono_ns, row->behind_mono_ns)),
                .reached_seq = row->reached.seq,
                .origin_created_ns = row->origin_created_ns,
                .stream_created_ns = row->stream_created_ns,
                .is_origin_replaced = row->is_origin_replaced}};
        out->put(out->context, &event);
    }
}
