/*
 * plan_follow.c - steps that move farshore's own streams to the new standby region.
 *
 * Why:   the lock and the observer's data must survive the loss of the new primary. No run can
 *        start without the lock.
 * How:   these streams move last, and together. The servers copy them while they are in use.
 *        Each step skips a stream that does not exist or is in neither region.
 * Rules: after a partial switchover they do not move, because the standby keeps its role (roles.c).
 *        Nor do they move between minor versions of nats-server (guard_versions.c).
 * See:   step_follow.c; docs/guide/switch-over.md "Switchover"; tests/unit/core/plan/test_plan_follow.c
 */
#include "core/plan/logins/plan_accounts.h"
#include "core/util/versions.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/canary.h"

static bool is_moved(const struct plan *plan, const struct stream_row *origin)
{
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->lack == NULL && text_equal(stream->origin, origin->stream) &&
            text_equal(stream->account, origin->account)) {
            return true;
        }
    }
    return false;
}

/* True if the plan leaves a stream in the old region that has a mirror in the new one. */
static bool is_partial_move(const struct plan_ctx *ctx)
{
    const struct model *model = ctx->model;
    for (uint32_t i = 0; i < model->mirror_count; i++) {
        const struct mirror_row *row = &model->mirrors[i];
        if (!row->is_gone && row->stream != ROW_NONE && row->origin != ROW_NONE &&
            model->streams[row->stream].region == ctx->to &&
            model->streams[row->origin].region == ctx->from &&
            model->streams[row->origin].gone_mono_ns == NEVER &&
            !is_moved(ctx->plan, &model->streams[row->origin])) {
            return true;
        }
    }
    return false;
}

/* STREAM.UPDATE that changes the placement of one of farshore's own streams. */
DEFINE_STEP_KIND(follow, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_AFTER_STREAMS | STEP_MOVES_REPLICAS);

static const char *placed_in(struct plan *plan, const char *region)
{
    return PLAN_JSON(plan, JSON_RAW("placement", plan_placement(plan, region)));
}

static void add_follow(struct plan_ctx *ctx, const char *account, const char *stream,
                       const char *region, const char *other)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = STEP_IN(ctx, region, DO_FOLLOW, JOIN(plan, "follow.", stream), "move ",
                                     stream, " to ", region, ", the new standby");
    step->account = account;
    step->expect = region;
    step_sends(plan, step, JS_STREAM_UPDATE, stream, placed_in(plan, region));
    step_undoes(plan, step, JOIN(plan, "move the stream back to ", other), JS_STREAM_UPDATE,
                placed_in(plan, other));
    step_add_text(plan, step, "away", other);
}

void plan_add_follows(struct plan_ctx *ctx)
{
    static const char *const streams[] = {"KV_FARSHORE_STATE", "FARSHORE_JOURNAL",
                                          "KV_FARSHORE_LOCK"};
    const struct plan *plan = ctx->plan;
    const char *account = NULL;
    for (uint32_t i = 0; i < plan->stream_count && account == NULL; i++) {
        account = plan->streams[i].lack == NULL ? plan->streams[i].account : NULL;
    }
    if (account == NULL || canary_is_stream(plan->streams[0].origin) ||
        versions_are_mixed(ctx->model) || (plan->verb == VERB_SWITCHOVER && is_partial_move(ctx))) {
        return;
    }
    const char *home = plan_home_account(ctx);
    account = home != NULL ? home : account;
    for (size_t i = 0; i < ARRAY_COUNT(streams); i++) {
        add_follow(ctx, account, streams[i], plan_next_standby(plan), plan_next_primary(plan));
    }
}
