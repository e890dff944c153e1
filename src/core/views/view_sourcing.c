/*
 * view_sourcing.c - the sources of streams: lag, contact, and what has not arrived.
 */
#include "farshore/core/views/view_sourcing.h"

#include "core/health/sourcing/sourcing.h"
#include "farshore/core/views/view_account.h"

size_t view_sources(const struct model *model)
{
    return model->sourcing.count;
}

static const char *region_of(const struct model *model, const struct stream_row *stream)
{
    return stream != NULL ? model->regions[stream->region].name : NULL;
}

static struct value value_at(const struct model *model, int64_t number, int64_t mono_ns,
                             enum trust trust)
{
    return mono_ns == NEVER ? (struct value){0, -1, TRUST_UNKNOWN}
                            : (struct value){number, model->mono_ns - mono_ns, trust};
}

void view_source(const struct model *model, size_t index, struct source_view *out)
{
    const struct sourcing_row *row = &model->sourcing.rows[index];
    const struct stream_row *stream = sourcing_stream(model, row),
                            *origin = sourcing_origin(model, row);
    bool is_live = row->state == MIRROR_CAUGHT_UP || row->state == MIRROR_BEHIND;
    enum trust trust = is_live                        ? TRUST_OK
                       : row->state == MIRROR_STALLED ? TRUST_STALE
                                                      : TRUST_LAST_KNOWN;
    int64_t lag_mono_ns = is_live ? row->report_mono_ns : row->contact_mono_ns;
    *out = (struct source_view){
        .account = view_account_name(model, row->account_key),
        .stream = row->stream,
        .origin = row->origin,
        .region = region_of(model, stream),
        .origin_region = region_of(model, origin),
        .external = row->external,
        .filter = row->filter,
        .transforms = row->transforms,
        .error = row->error,
        .is_local = stream != NULL && origin != NULL && stream->region == origin->region,
        .is_origin_replaced = row->is_origin_replaced,
        .state = row->state,
        .lag_msgs = value_at(model, sourcing_lag(model, row), lag_mono_ns, trust),
        .behind_ns = value_at(
            model, row->behind_mono_ns != NEVER ? row->report_mono_ns - row->behind_mono_ns : 0,
            is_live ? row->report_mono_ns : NEVER, TRUST_OK),
        .server_lag = value_at(model, row->lag, lag_mono_ns, trust),
        .contact_ns = {0, -1, TRUST_UNKNOWN}};
    if (row->contact_mono_ns != NEVER) {
        out->contact_ns =
            value_at(model, model->mono_ns - row->contact_mono_ns, row->report_mono_ns, TRUST_OK);
    }
    sourcing_backlog(model, row, &out->backlog);
}
