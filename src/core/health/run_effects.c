/*
 * run_effects.c - is a change that the servers report the intended effect of a run?
 *
 * See:   tests/unit/core/health/test_run_effects.c
 */
#include "run_effects.h"

#include "death.h"
#include "farshore/base/text.h"

#define SEEN_NS (12 * NS_PER_S) /* by then every poll has shown a completed run's changes */

bool run_effects_are_as_recorded(const struct model *model)
{
    return was_recorded_before(model, (struct version){0, 5, 0});
}

static bool is_active(const struct model *model, const struct run_row *run)
{
    if (run_effects_are_as_recorded(model)) {
        return false;
    }
    if (run->state == ACT_DONE) {
        return model_age(model, run->since.mono_ns) < SEEN_NS;
    }
    return run->state == ACT_RUNNING && !run_is_overdue(model, run) &&
           (run->is_here || model_age(model, run->received_mono_ns) < RUN_QUIET_NS);
}

static bool has_active_run(const struct model *model, unsigned traits)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        if ((model->runs[i].traits & traits) != 0 && is_active(model, &model->runs[i])) {
            return true;
        }
    }
    return false;
}

bool run_is_changing_writers(const struct model *model)
{
    return has_active_run(model, RUN_CHANGES_WRITER);
}

bool run_is_moving_streams(const struct model *model)
{
    return has_active_run(model, RUN_RELOCATES_STREAMS);
}

bool run_is_changing_dns(const struct model *model)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        const struct run_row *run = &model->runs[i];
        bool may_flip = (run->traits & (RUN_FULL_FAILOVER | RUN_MOVES_LIVE)) != 0 ||
                        text_equal(run->verb, name_of(&names_plan_verb, VERB_FLIP));
        if (may_flip && is_active(model, run)) {
            return true;
        }
    }
    return false;
}
