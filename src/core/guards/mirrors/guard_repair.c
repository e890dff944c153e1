/*
 * guard_repair.c - guards for erasing from the copies of living origins.
 *
 * See: core/plan/mirrors/plan_repair.c; docs/reference/guards.md; tests/unit/core/plan/mirrors/test_plan_repair.c
 */
#include "core/guards/guard_impl.h"

static void check_repairable(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->lack != NULL) {
            FIND_REASON(ctx, "left-out", stream->account, stream->origin, GUARD_WARN, 0,
                        "nothing is erased from ", stream->name, ": ", stream->lack);
        }
    }
    if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, 0, "every difference can be repaired");
    }
}

const struct guard guard_repairable = {
    .id = "G58",
    .risk = "unrepaired",
    .title = "Copies left out",
    .judge = check_repairable,
    .verbs = VERB_REPAIRS,
    .waiver = WAIVE_WARN,
    .accepts = "that some copies are not repaired",
    .remedy = "Remove the cause, or repair only the other mirrors with --waive G58. The waiver "
              "erases nothing from this mirror.",
    .console_remedy = "",
    .go = "Every mirror was compared with its origin, and can be repaired.",
    .warn = "An origin is silent, recreated, rolled back or moving, or its replicas disagree; a "
            "mirror denies the erasure; or it would exceed `--max-erase`.",
};

/* Such a plan erases nothing, so it can run while the former primary is still down. */
static bool only_reverts(const struct plan *plan)
{
    for (uint32_t i = 0; i < plan->step_count; i++) {
        if (plan->steps[i].kind != DO_REVERT) {
            return false;
        }
    }
    return plan->step_count > 0;
}

static void check_calm(struct guard_ctx *ctx)
{
    const struct plan_moves *moves = &ctx->facts->moves;
    const uint32_t regions[] = {ctx->from, ctx->to};
    bool needs_regions = !only_reverts(ctx->plan);
    for (size_t i = 0; i < 2 && needs_regions; i++) {
        struct region_view view;
        view_region(ctx->model, regions[i], &view);
        if (view.verdict != VERDICT_OK) {
            FIND(ctx, GUARD_STOP, 0, view.name, " is ", name_of(&names_verdict, view.verdict),
                 ": a mirror may be the only copy of its messages");
        }
    }
    if (ctx->step == GUARD_ALL && moves->error != NULL) {
        FIND(ctx, GUARD_STOP, -1, "cannot tell whether a move is unfinished: ", moves->error);
    } else if (ctx->step == GUARD_ALL && moves->count > 0) {
        FIND(ctx, GUARD_STOP, 0, "a ", name_of(&names_plan_verb, moves->rows[0].head.verb),
             " is unfinished");
    }
    if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, 0, needs_regions ? "both regions are OK" : "no mirror is changed",
             ", and no move is unfinished");
    }
}

const struct guard guard_calm = {
    .id = "G59",
    .title = "No outage and no move",
    .judge = check_calm,
    .verbs = VERB_REPAIRS,
    .before = STEP_ERASES_COPY,
    .is_root_cause = true,
    .remedy =
        "Wait until `farshore status` shows both regions as OK, and finish the move that it names.",
    .go = "Both regions are OK, and no move is unfinished.",
    .stop = "A mirror would be changed while a region is not OK, or a move is unfinished.",
};
