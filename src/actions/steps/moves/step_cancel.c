/*
 * step_cancel.c - CANCEL_MOVE: keep a stream in its region, because its destination has died.
 *
 * Facts: the reply to a cancel comes from the stream's leader, so there often is none. From 2.15 on a
 *        cancel restores the placement. Older servers keep the new one, and the stream may then lose
 *        its leader when the dead region returns.
 * See:   src/core/plan/moves/plan_cancel.c; tests/integration/keep_names/stranded.py
 */
#include "farshore/core/plan/plan.h"
#include "step_relocate.h"

#define REPLY_NS NS_PER_S

enum fs_status step_send_cancel(struct step_ctx *ctx, const char *region, struct api_reply *reply,
                                struct err *err)
{
    const char *subject = JS_SUBJECT(JS_CANCEL_MOVE, plan_step_key(ctx->step), ctx->step->stream);
    const struct api_request request = {
        .region = region, .is_system = true, .subject = subject, .wait_ns = REPLY_NS};
    return api_change(ctx->api, &ctx->right, &request, reply, err);
}

static bool is_placed_elsewhere(const struct position *at)
{
    return at->placed[0] != '\0' && !at->is_placed;
}

static enum step_check check_cancelled(struct step_ctx *ctx)
{
    struct position at;
    bool has_leader = relocate_query_position(ctx, &at) == STEP_CHECK_YES;
    if (at.region[0] == '\0') {
        return STEP_CHECK_NO_RESPONSE;
    }
    bool is_done = has_leader && !at.is_moving && !is_placed_elsewhere(&at);
    return step_report(ctx, step_check_of(is_done), "%.200s %s %.100s", ctx->step->stream,
                       is_done ? "stays in" : "is still moving away from", ctx->step->expect);
}

static enum fs_status execute_cancel(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct position at;
    TRY(step_send_cancel(ctx, ctx->step->region, reply, err));
    if (reply->is_unsent) {
        return ST_OK;
    }
    ctx->was_sent = true;
    struct wait wait = step_wait(ctx, WAIT_CANCELLED_LEADER);
    bool is_back = false;
    do {
        is_back = relocate_query_position(ctx, &at) == STEP_CHECK_YES && !at.is_moving;
    } while (!is_back && wait_retry(&wait));
    api_reply_end(reply);
    reply->outcome = OUTCOME_OK;
    if (is_placed_elsewhere(&at)) {
        TRY(step_update(ctx, plan_renew_place, reply, err));
    }
    return is_back
               ? ST_OK
               : err_set(err, ST_REFUSED,
                         "%.200s has no leader although its move was cancelled: run `farshore plan "
                         "failover`, which replaces it by its mirror",
                         ctx->step->stream);
}

const struct step_ops step_ops_cancel_move = {
    .check = check_cancelled,
    .execute = execute_cancel,
    .timeout_ns = 20 * NS_PER_S, /* longer than an election */
};
