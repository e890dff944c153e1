/*
 * death.c - when a region died: by this process's evidence, and by the shared record.
 *
 * See:   include/farshore/core/events/outage_record.h; tests/unit/core/events/test_outage_record.c
 */
#include "death.h"

#include "core/health/judge.h"
#include "farshore/core/events/outage_record.h"
#include "farshore/core/util/wide.h"

int64_t death_last_sign(const struct model *model, const struct region_row *row)
{
    if (row->was_apart) {
        return model->mono_ns; /* partitioned while alive, so it may still be serving its clients */
    }
    bool is_unconfirmed = row->watch_mono_ns > row->quiet_mono_ns; /* silence not confirmed yet */
    int64_t unseen_ns = is_unconfirmed ? row->watch_mono_ns : row->unseen_mono_ns;
    int64_t reported_ns = row->outage.is_withdrawn ? row->outage.died_mono_ns : NEVER;
    return wide_later(wide_later(row->life_mono_ns, row->seen_mono_ns),
                      wide_later(unseen_ns, reported_ns));
}

int64_t death_by_reset(const struct model *model, const struct region_row *row)
{
    int64_t sign_ns = death_last_sign(model, row);
    if (!judge_is_dying(row) || row->was_apart || !row->is_reset_watched ||
        row->conn_mono_ns == NEVER || row->last_mono_ns == NEVER ||
        row->conn_mono_ns > wide_add(sign_ns, model->interval_ns) ||
        sign_ns > row->conn_mono_ns + model->interval_ns / 2) {
        return NEVER;
    }
    return wide_later(row->conn_mono_ns, sign_ns);
}

bool death_is_unproven(const struct model *model, uint32_t region)
{
    const struct region_row *row = region != ROW_NONE ? &model->regions[region] : NULL;
    if (row == NULL || !judge_is_dying(row) || row->verdict == VERDICT_RETIRED ||
        (row->outage.is_exact && outage_is_shared(model, row))) {
        return false;
    }
    return death_by_reset(model, row) == NEVER && !judge_has_closed_ports(model, region);
}

bool view_death(const struct model *model, size_t region_index, struct death_view *out)
{
    const struct region_row *row = &model->regions[region_index];
    bool is_shared = outage_is_shared(model, row);
    int64_t died_ns = is_shared
                          ? row->outage.died_mono_ns
                          : wide_later(death_last_sign(model, row), death_by_reset(model, row));
    if (!judge_is_dying(row) || died_ns == NEVER) {
        return false;
    }
    out->age_ns = wide_count(model->mono_ns - died_ns);
    out->at_ns = is_shared ? row->outage.died_at_ns : wide_add(model->at_ns, -out->age_ns);
    out->host = is_shared ? row->outage.host : NULL;
    return true;
}
