/*
 * fate_total.c - sum the failover loss of all streams.
 */
#include "core/health/stream_quorum.h"
#include "farshore/core/util/wide.h"
#include "fate_impl.h"
#include "loss.h"

void fate_add_loss(struct total_loss_view *total, const struct stream_fate *fate)
{
    bool is_unmirrored = fate->action == FATE_LOSE || fate->action == FATE_UNKNOWN;
    if (fate->action == FATE_PROMOTE || fate_has(fate, FATE_VIRTUAL) ||
        fate_has(fate, FATE_EXTERNAL)) { /* an external mirror can be promoted by hand */
        loss_add(total, &fate->loss);
    } else if (fate->action != FATE_PROMOTED && !(is_unmirrored && fate->is_loss_accepted)) {
        loss_add_unpromoted(total, &fate->loss);
    }
    if (fate->action == FATE_LOSE && !fate->is_loss_accepted && total->bare++ == 0) {
        total->bare_stream = fate->stream;
    }
}

/* The failover target of a stream outside the primary: the standby if it has a mirror of the
 * stream, else any other region that has one. */
static const char *find_target(const struct model *model, const struct stream_row *row,
                               uint32_t standby)
{
    uint32_t to = ROW_NONE;
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        uint32_t region = model->streams[model->mirrors[m].stream].region;
        if (region != ROW_NONE && region != row->region && (to == ROW_NONE || region == standby)) {
            to = region;
        }
    }
    return to != ROW_NONE ? model->regions[to].name : NULL;
}

/* A mirror that has not been sampled yet may be in any region. */
static bool has_unplaced_mirror(const struct model *model, const struct stream_row *row)
{
    return row->first_mirror != ROW_NONE &&
           model->streams[model->mirrors[row->first_mirror].stream].region == ROW_NONE;
}

int64_t total_loss_likely(const struct total_loss_view *loss)
{
    bool is_bounded = loss->unknown == 0 && !loss->is_unbounded && loss->high >= 0;
    return is_bounded && loss->in_silence > 0
               ? wide_later(loss->low, wide_minus(loss->high, loss->in_silence))
               : -1;
}

void view_total_loss(const struct model *model, size_t origin_region, struct total_loss_view *out)
{
    const struct fate_options configured = fate_as_configured(model);
    const struct role_pair roles = model_roles(model);
    struct loss_writes writes;
    loss_writes_index(model, &writes);
    loss_begin(out);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        streams_read_ahead(model, i);
        /* An origin that was never seen may be in any region, so it counts for each. */
        if (row->account == NULL || (origin_region != SIZE_MAX && row->region != ROW_NONE &&
                                     stream_fails_with(model, row) != origin_region)) {
            continue;
        }
        struct fate_options options = configured;
        struct stream_fate fate;
        if (stream_stranded_by(model, row) != ROW_NONE) {
            options.to = model->regions[row->region].name;
        } else if (options.to == NULL || row->region != roles.primary || row->region == ROW_NONE) {
            options.to = find_target(model, row, roles.standby);
        }
        if (fate_with_writes(model, i, &options, &writes, &fate)) {
            fate_add_loss(out, &fate);
        } else if (has_unplaced_mirror(model, row)) {
            loss_add(out, &(struct loss_view){.high = -1, .sample_age_ns = -1, .rpo_ns = -1});
        }
    }
}
