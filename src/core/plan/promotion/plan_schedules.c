/*
 * plan_schedules.c - the steps that make a promoted mirror fire its origin's message schedules.
 *
 * Rules: a stream that the servers move keeps its schedules, and needs no step.
 * See:   src/actions/steps/promotion/step_schedules.c; tests/unit/core/guards/consumers/test_in_flight.c
 */
#include "plan_schedules.h"

/* Purge the schedules that have ended, and publish the pending ones again. */
DEFINE_STEP_KIND(schedules, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE, .traits = 0);

static bool has_schedules(const struct plan_ctx *ctx, const struct plan_stream *pair)
{
    return stream_config_of_text(plan_raws_of(ctx, pair).own).allow_msg_schedules;
}

void plan_add_schedule_check(struct plan_ctx *ctx, const struct plan_stream *pair)
{
    if (has_schedules(ctx, pair)) {
        struct plan_step *step =
            STEP_OF(ctx, pair, DO_SCHEDULES, "ended-schedules",
                    "purge any message schedules that have ended from ", pair->mirror);
        step_add_bool(ctx->plan, step, PLAN_BEFORE, true);
    }
}

void plan_add_schedule_start(struct plan_ctx *ctx, const struct plan_stream *pair,
                             const char *target)
{
    if (has_schedules(ctx, pair)) {
        struct plan_step *step = STEP_OF(ctx, pair, DO_SCHEDULES, "schedules",
                                         "publish the pending message schedules of ", target,
                                         " again, so that they fire");
        step->stream = target;
        step->expect = pair->mirror;
    }
}

void plan_add_schedule_starts(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        bool is_reclaimed = verb_has(plan->verb, VERB_LOSES_MESSAGES) && plan_reclaims(stream) &&
                            plan_has_steps(stream, STEPS_MIRROR);
        if (!plan_takes_over(stream) || stream->is_relocated || is_reclaimed ||
            stream->naming.emptied != EMPTY_NOT_CHOSEN) {
            continue;
        }
        if (!verb_has(plan->verb, VERB_RETURNS_HOME)) {
            plan_add_schedule_start(ctx, stream, stream->successor);
            continue;
        }
        const struct plan_raws raws = plan_raws_of(ctx, stream);
        const struct plan_stream back = plan_reverse_pair(plan, stream);
        ctx->raws = &(struct plan_raws){.own = raws.copy};
        plan_add_schedule_start(ctx, &back, back.successor);
        ctx->raws = NULL;
    }
}
