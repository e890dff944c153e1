/*
 * step_bridge_gets.c - BRIDGE_GETS and UNBRIDGE_GETS: direct gets that work during a stream's copy.
 *
 * Why:   a mirror answers its dead origin's direct gets only until it is promoted.
 * Rules: the steps never fail.
 * See:   core/plan/plan_bridge.c; tests/integration/keep_names/bridge.py
 */
#include <stdio.h>

#include "farshore/core/edit.h"
#include "step_bridge.h"

/* A mirror answers for its origin without allow_direct, which it needs under its own name. */
static enum fs_status allow_direct(struct step_ctx *ctx, struct err *err)
{
    const struct edit edit = {"allow_direct", "true"};
    char subject[STEP_SUBJECT_BYTES];
    struct api_reply reply = {0};
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.UPDATE.%s", ctx->step->expect);
    enum fs_status status = step_query_stream(ctx, ctx->step->expect, &reply) == STEP_CHECK_YES
                                ? ST_OK
                                : err_set(err, ST_TIMEOUT, "%s", ctx->text);
    struct json_span config = json_get(json_span_buf(&reply.body), "config");
    if (status == ST_OK && !json_is_true(config, edit.name)) {
        status = edit_object(config.text, config.length, &edit, 1, &body, err);
        const struct api_request request = {
            .region = ctx->step->region, .subject = subject, .body = body.text};
        status =
            status == ST_OK ? api_change(ctx->api, &ctx->right, &request, &reply, err) : status;
    }
    if (status == ST_OK && reply.outcome != OUTCOME_OK) {
        status =
            err_set(err, ST_REFUSED, "the servers did not confirm allow_direct on %.200s: %.200s",
                    ctx->step->expect, reply.text);
    }
    api_reply_end(&reply);
    strbuf_destroy(&body);
    return status;
}

static enum fs_status execute_bridge(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = ctx->step;
    const struct stream_bridge_options options = {.kind = BRIDGE_OF_GETS,
                                                  .api = ctx->api,
                                                  .region = step->region,
                                                  .stream = step->stream,
                                                  .interim = step->expect,
                                                  .may_have_copy = bridge_may_exist(ctx),
                                                  .right = ctx->right};
    struct stream_bridge *bridge = NULL;
    struct err why = {0};
    (void)err;
    enum fs_status status = allow_direct(ctx, &why);
    status = status == ST_OK ? stream_bridge_open(ctx->bridges, &options, &bridge, &why) : status;
    reply->outcome = OUTCOME_OK;
    if (status == ST_OK) {
        (void)snprintf(reply->text, sizeof(reply->text),
                       "%.200s answers them for as long as this process runs", step->expect);
    } else {
        (void)snprintf(reply->text, sizeof(reply->text),
                       "WARN: direct gets wait for the copy: %.400s", why.text);
    }
    return ST_OK;
}

const struct step_ops step_ops_bridge_gets = {.execute = execute_bridge};

static enum fs_status execute_end(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    (void)err;
    stream_bridge_close(
        stream_bridge_find(ctx->bridges, BRIDGE_OF_GETS, ctx->api, ctx->step->stream));
    reply->outcome = OUTCOME_OK;
    (void)snprintf(reply->text, sizeof(reply->text), "%.200s answers its direct gets itself",
                   ctx->step->stream);
    return ST_OK;
}

const struct step_ops step_ops_unbridge_gets = {.execute = execute_end};
