/*
 * advice.c - words of advice, and what a promotion would lose in all.
 *
 * Rules: of several mirrors of one origin the standby's counts, as a failover goes there; of
 *        several there, or of several elsewhere, the best. What is unknown is counted, not hidden.
 * See:   next_step.c, fence_window.c, quorum_advice.c, loss.c
 */
#include "farshore/core/advice.h"
#include "farshore/core/view_coverage.h"

#include <string.h>

#include "core/health/loss.h"
#include "core/model/model_impl.h"
#include "core/util/wide.h"

static const char *const step_words[] = {
    [STEP_NOTHING] = "nothing",
    [STEP_WATCH] = "watch",
    [STEP_WAIT] = "wait",
    [STEP_RECONNECT] = "reconnect",
    [STEP_FENCE] = "fence",
    [STEP_RESCUE] = "rescue",
    [STEP_PROMOTE] = "promote",
    [STEP_MOVE_LEADER] = "leader",
    [STEP_NUDGE] = "nudge",
    [STEP_RESTART] = "restart",
    [STEP_REPAIR_LINK] = "repair link",
    [STEP_UNFENCE] = "unfence",
    [STEP_RECONCILE] = "reconcile",
    [STEP_FLIP] = "flip",
    [STEP_RECLAIM] = "reclaim",
    [STEP_FAILBACK] = "failback",
};
const struct name_table names_step_kind = {step_words, sizeof(step_words) / sizeof(step_words[0])};

static const char *const fence_words[] = {
    [FENCE_NOT_NEEDED] = "not needed", [FENCE_OPEN] = "open",     [FENCE_UNCERTAIN] = "uncertain",
    [FENCE_CLOSED] = "closed",         [FENCE_ALWAYS] = "always", [FENCE_UNKNOWN] = "unknown",
};
const struct name_table names_fence_window = {fence_words,
                                              sizeof(fence_words) / sizeof(fence_words[0])};

static bool is_in_standby(const struct model *model, const struct mirror_row *row)
{
    uint32_t region = model->streams[row->stream].region;
    return region != ROW_NONE && model->regions[region].role == ROLE_STANDBY;
}

/* Is another mirror of the same origin a better copy? Then this one would not be promoted. */
static bool is_second(const struct model *model, uint32_t index, const struct loss_writes *writes,
                      const struct loss_view *loss)
{
    const struct mirror_row *row = &model->mirrors[index];
    uint32_t home = model->streams[row->origin].region;
    for (uint32_t m = model->streams[row->origin].first_mirror; m != ROW_NONE;
         m = model->mirrors[m].sibling) {
        const struct mirror_row *other = &model->mirrors[m];
        if (m == index || other->is_gone || model->streams[other->stream].region == home) {
            continue;
        }
        if (is_in_standby(model, other) != is_in_standby(model, row)) {
            if (is_in_standby(model, other)) {
                return true;
            }
            continue;
        }
        struct loss_view theirs = {0};
        loss_of_mirror(model, other, writes, &theirs);
        bool is_better = theirs.is_known && (!loss->is_known || theirs.high < loss->high);
        bool is_equal = theirs.is_known == loss->is_known && theirs.high == loss->high;
        if (is_better || (is_equal && m < index)) {
            return true;
        }
    }
    return false;
}

void view_total_loss(const struct model *model, size_t origin_region, struct total_loss_view *out)
{
    struct loss_writes writes;
    loss_begin(out);
    loss_writes_read(model, &writes);
    if (origin_region == SIZE_MAX || origin_region == model_roles(model).primary) {
        struct coverage_view coverage;
        view_coverage(model, &coverage);
        out->bare = coverage.bare;
        out->bare_stream = coverage.stream;
    }
    for (uint32_t i = 0; i < model->shown_count; i++) {
        const struct mirror_row *row = &model->mirrors[model->shown[i]];
        uint32_t home = model->streams[row->origin].region;
        /* An origin that was never seen may be of any region: it counts everywhere. */
        bool is_asked = origin_region == SIZE_MAX || home == ROW_NONE || home == origin_region;
        bool is_away = home == ROW_NONE || model->streams[row->stream].region != home;
        struct loss_view loss = {0};
        if (!is_asked || !is_away) {
            continue;
        }
        loss_of_mirror(model, row, &writes, &loss);
        if (!is_second(model, model->shown[i], &writes, &loss)) {
            bool is_deleted = model->streams[row->stream].gone_mono_ns != NEVER;
            out->deleted += is_deleted ? 1 : 0;
            loss.is_known = loss.is_known && !is_deleted;
            loss_add(out, &loss);
            out->holes = wide_add(out->holes, wide_count(loss_of_holes(model, row)));
            out->elsewhere += is_in_standby(model, row) || is_deleted ? 0 : 1;
        }
    }
    out->elsewhere = out->elsewhere < out->mirrors - out->deleted ? out->elsewhere : 0;
}
