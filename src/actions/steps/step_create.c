/*
 * step_create.c - CREATE and ACTIVATE: a stream without messages, and then its subjects.
 *
 * Rules: an application may create the stream itself once the origin is deleted. That stream is accepted,
 *        because it may have acknowledged messages already.
 * See:   core/plan/plan_empty.c; tests/integration/keep_names/empty.py
 */
#include <inttypes.h>
#include <stdio.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/listed.h"
#include "step.h"

#define RETRY_NS (250 * NS_PER_MS)
#define LIMIT_NS (15 * NS_PER_S)

static enum step_check check_created(struct step_ctx *ctx)
{
    struct api_reply reply = {0};
    enum step_check checked = step_query_stream(ctx, ctx->step->stream, &reply);
    struct json_span info = json_span_buf(&reply.body), config = json_get(info, "config");
    if (checked == STEP_CHECK_YES && config_is_fenced(config.text, config.length)) {
        text_copy(ctx->text, sizeof(ctx->text), "the fenced origin still has the name");
        checked = STEP_CHECK_NO;
    } else if (checked == STEP_CHECK_YES) {
        (void)snprintf(ctx->text, sizeof(ctx->text),
                       "the stream exists, and continues after sequence %" PRIu64,
                       json_u64(info, "state.last_seq"));
    }
    api_reply_end(&reply);
    return checked;
}

/* The deleted origin's name and reservation, and those of other streams' trials, last a moment. */
static bool may_pass(const struct api_reply *reply)
{
    return reply->outcome == OUTCOME_REFUSED &&
           (reply->code == API_NAME_IN_USE || reply->code == API_NO_PEERS ||
            step_is_over_limit(reply));
}

static enum fs_status execute_create(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    int64_t until_ns = clock_mono_ns() + LIMIT_NS;
    enum fs_status status = step_send(ctx, reply, err);
    while (status == ST_OK && may_pass(reply) && clock_mono_ns() < until_ns) {
        clock_sleep_ns(RETRY_NS);
        if (check_created(ctx) == STEP_CHECK_YES) {
            reply->outcome = OUTCOME_OK;
            reply->code = 0;
            break;
        }
        status = step_send(ctx, reply, err);
    }
    return status;
}

const struct step_ops step_ops_create = {
    .check = check_created, .execute = execute_create, .timeout_ns = 20 * NS_PER_S};

const struct step_ops step_ops_activate = {.check = step_check_promoted,
                                           .timeout_ns = 20 * NS_PER_S};
