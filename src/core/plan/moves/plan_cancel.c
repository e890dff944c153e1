/*
 * plan_cancel.c - a failover cancels the moves that lead to the dead region.
 *
 * Why:   such a stream still has its replicas in the surviving region, so it needs no promotion.
 * See:   src/actions/steps/moves/step_cancel.c; tests/unit/core/health/test_stream_quorum.c
 */
#include "core/health/stream_life.h"
#include "core/health/stream_quorum.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/plan_impl.h"
#include "core/plan/plan_select.h"
#include "core/util/store.h"

/* Cancel a stream's move, wait for its leader, and remove a placement that would start it again. */
DEFINE_STEP_KIND(cancel_move, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_ASSUMES_DEATH);

static bool is_cancelled(const struct plan_ctx *ctx, const struct stream_row *row)
{
    const struct plan *plan = ctx->plan;
    return row->region == ctx->to &&
           life_next(plan->strategy, plan->verb, LIFE_MISPLACED) != NULL &&
           stream_sent_to(ctx->model, row) == ctx->from && stream_needs_cancel(ctx->model, row) &&
           plan_is_asked(ctx, row) && !plan_is_foreign(ctx, row->account);
}

bool plan_has_cancels(const struct plan_ctx *ctx)
{
    for (uint32_t i = 0; i < ctx->model->stream_count; i++) {
        if (is_cancelled(ctx, &ctx->model->streams[i])) {
            return true;
        }
    }
    return false;
}

static bool is_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct plan_step *steps = rows;
    return plan_compare_names(steps[a].account, steps[a].stream, steps[b].account,
                              steps[b].stream) < 0;
}

static void add_cancel(struct plan_ctx *ctx, const struct stream_row *row)
{
    struct plan *plan = ctx->plan;
    const char *account = plan_keep(plan, row->account), *name = plan_keep(plan, row->stream);
    struct plan_step *step =
        STEP_IN(ctx, plan->to, DO_CANCEL_MOVE, JOIN(plan, "cancel-move.", account, "/", name),
                "cancel the move of ", name, " to ", plan->from, ": it stays in ", plan->to,
                ", and loses any writes that only ", plan->from, " has");
    step->account = account;
    step->expect = plan->to;
    step_sends(plan, step, JS_STREAM_UPDATE, name, "{}");
    step->undo = "move the stream again when both regions are up";
}

void plan_add_cancels(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    uint32_t first = plan->step_count;
    for (uint32_t i = 0; i < ctx->model->stream_count; i++) {
        if (is_cancelled(ctx, &ctx->model->streams[i])) {
            add_cancel(ctx, &ctx->model->streams[i]);
        }
    }
    if (plan->step_count > first) {
        table_sort(plan->steps + first, plan->step_count - first, sizeof(*plan->steps), is_before);
    }
}
