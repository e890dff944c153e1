/*
 * split_identity.c - find the streams whose replicas have two creation times, and their sourcing streams.
 *
 * See: split_identity.h; tests/unit/core/plan/sourcing/test_plan_sources.c
 */
#include "split_identity.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/util/versions.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/util/wide.h"
#include "sourcing_rows.h"

/* The restored replica takes the time of the restore, or else its snapshot's, which is much earlier. */
#define RESTORE_NS NS_PER_MINUTE

int64_t split_restored_ns(const struct model *model, const struct stream_row *row)
{
    if (row->split_mono_ns == 0 || row->region == ROW_NONE ||
        model_age(model, row->split_mono_ns) >
            MISSES * judge_streams_interval(model, row->region) ||
        versions_any_from(model, ROW_NONE, 2, 15, 0) != TRI_YES) {
        return 0;
    }
    int64_t later_ns = wide_later(row->created_ns, row->alias_created_ns);
    int64_t earlier_ns = wide_least(row->created_ns, row->alias_created_ns);
    return wide_minus(later_ns, earlier_ns) <= RESTORE_NS ? later_ns : earlier_ns;
}

static bool is_placeholder_of(const char *name, const char *origin)
{
    return strncmp(name, PLAN_PAUSED, strlen(PLAN_PAUSED)) == 0 &&
           text_equal(name + strlen(PLAN_PAUSED), origin);
}

/* A stream has a row for each filter, and those are adjacent. */
static bool repeats_previous(const struct sourcing_row *rows, uint32_t at)
{
    return at > 0 && text_equal(rows[at].stream, rows[at - 1].stream) &&
           text_equal(rows[at].origin, rows[at - 1].origin) &&
           text_equal(rows[at].account_key, rows[at - 1].account_key) &&
           text_equal(rows[at].external, rows[at - 1].external);
}

bool split_next_reader(const struct model *model, const char *account, const char *origin,
                       uint32_t *at, struct split_reader *out)
{
    while (*at < model->sourcing.count) {
        const struct sourcing_row *source = &model->sourcing.rows[(*at)++];
        bool is_paused = is_placeholder_of(source->origin, origin);
        const struct stream_row *row =
            is_paused || text_equal(source->origin, origin) ? sourcing_stream(model, source) : NULL;
        /* A source's row outlasts an update that removes the source, so the config decides. */
        if (row != NULL && row->gone_mono_ns == NEVER && !coverage_is_own(row->stream) &&
            coverage_lists(row->sources, source->origin) &&
            (text_equal(row->account, account) ? !text_equal(row->stream, origin)
                                               : source->external != NULL) &&
            !repeats_previous(model->sourcing.rows, *at - 1)) {
            *out = (struct split_reader){row, source->external, is_paused};
            return true;
        }
    }
    return false;
}
