/*
 * step_create.c - CREATE_EMPTY and OPEN_EMPTY: a stream without messages, and then its subjects.
 *
 * Rules: an application may create the stream itself once the origin is deleted. That stream is accepted,
 *        because it may have acknowledged messages already.
 * See:   core/plan/promotion/plan_empty.c; tests/integration/keep_names/empty.py
 */
#include <inttypes.h>

#include "actions/steps/step.h"

static enum step_check check_created(struct step_ctx *ctx)
{
    API_REPLY(reply);
    struct stream_info info;
    TRY_CHECK(step_query_info(ctx, ctx->step->stream, &reply, &info));
    if (info.config.is_fenced) {
        return step_report(ctx, STEP_CHECK_NO, "the fenced origin still has the name");
    } else {
        step_note(ctx, "the stream exists, and continues after sequence %" PRIu64,
                  info.state.last_seq);
    }
    return STEP_CHECK_YES;
}

/* The deleted origin's name and reservation, and those of other streams' trials, last a moment. */
static bool may_pass(const struct api_reply *reply)
{
    return reply->outcome == OUTCOME_REFUSED &&
           (reply->code == JS_ERR_NAME_IN_USE || reply->code == JS_ERR_NO_PEERS ||
            step_is_over_limit(reply));
}

static enum fs_status execute_create(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct wait wait = wait_begin(WAIT_CREATE);
    TRY(step_send(ctx, reply, err));
    while (may_pass(reply) && wait_retry(&wait)) {
        if (check_created(ctx) == STEP_CHECK_YES) {
            reply->outcome = OUTCOME_OK;
            reply->code = 0;
            break;
        }
        TRY(step_send(ctx, reply, err));
    }
    return ST_OK;
}

const struct step_ops step_ops_create_empty = {
    .check = check_created, .execute = execute_create, .timeout_ns = 20 * NS_PER_S};

/* One update gives the stream its subjects, which the servers refuse while the origin has them. A
 * crash leaves the empty stream with all of them or with none, and the resume reads which. */
const struct step_ops step_ops_open_empty = {.check = step_check_promoted,
                                             .timeout_ns = 20 * NS_PER_S};
