/*
 * view_outage.c - what an outage has stopped, and where a failover has moved the streams.
 *
 * Rules: a failover is read from the same situation as the next step, so the two never disagree.
 * See:   tests/unit/ui/screen/test_main_screen.c
 */
#include "farshore/core/view_outage.h"

#include "core/health/judge.h"
#include "core/model/wiring.h"
#include "farshore/core/view_coverage.h"
#include "next_step.h"
#include "topology_advice.h"

static bool is_waiting_in(const struct stream_row *row, uint32_t region)
{
    return row->stream != NULL && row->region == region && row->mirror == ROW_NONE &&
           row->successor == NULL && row->gone_mono_ns == NEVER && !coverage_is_own(row->stream);
}

static void read_outage(const struct model *model, const struct situation *now,
                        struct outage_view *out)
{
    for (uint32_t r = 0; r < now->region_count; r++) {
        const struct step_region *region = &now->regions[r];
        /* In a stretch cluster, replicas span regions, so a stream may outlive its region. */
        bool is_down = region->verdict == VERDICT_DOWN && !wiring_is_stretched(model);
        bool has_moved = region->successor != NULL;
        if (has_moved) {
            out->failed_over_to = region->successor->name;
            out->is_unprotected = region->successor->serves > 0;
        }
        for (uint32_t i = 0; (is_down || has_moved) && i < model->stream_count; i++) {
            const struct stream_row *row = &model->streams[i];
            if (is_waiting_in(row, r)) {
                out->failing += is_down ? 1 : 0;
                out->is_partial = out->is_partial || (has_moved && row->first_mirror != ROW_NONE);
            }
        }
    }
}

void view_situation(const struct model *model, struct step_view *step, struct alarms_view *alarms,
                    struct outage_view *outage)
{
    struct situation now;

    situation_read(model, &now);
    topology_next_step(model, &now, step);
    step_apply_preview(model, step);
    *alarms = now.alarms;
    *outage = (struct outage_view){.failing = 0};
    if (step->kind != STEP_NOTHING) {
        read_outage(model, &now, outage);
    }
}
