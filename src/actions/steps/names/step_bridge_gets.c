/*
 * step_bridge_gets.c - BRIDGE_GETS and UNBRIDGE_GETS: direct gets that work during a stream's copy.
 *
 * Why:   a mirror answers its dead origin's direct gets only until it is promoted.
 * Rules: the steps never fail.
 * See:   core/plan/names/plan_bridge.c; tests/integration/keep_names/bridge.py
 */
#include "farshore/core/util/edit.h"
#include "step_bridge.h"

/* A mirror answers for its origin without allow_direct, which it needs under its own name. */
static enum fs_status allow_direct(struct step_ctx *ctx, struct err *err)
{
    const struct edit edit = {"allow_direct", "true"};
    const char *subject = JS_SUBJECT(JS_STREAM_UPDATE, ctx->step->expect);
    struct api_reply reply = {0};
    struct stream_info info;
    struct strbuf body;
    enum fs_status status = ST_OK;
    strbuf_init(&body, alloc_heap());
    if (step_query_info(ctx, ctx->step->expect, &reply, &info) != STEP_CHECK_YES) {
        status = err_set(err, ST_TIMEOUT, "%s", ctx->text);
    } else if (!info.config.allow_direct) {
        status = edit_object(info.config.raw.text, info.config.raw.length, &edit, 1, &body, err);
        status = status == ST_OK ? step_change(ctx, subject, body.text, &reply, err) : status;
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
    return status == ST_OK
               ? step_done(reply, "%.200s answers them for as long as this process runs",
                           step->expect)
               : step_done(reply, "WARN: direct gets wait for the copy: %.400s", why.text);
}

const struct step_ops step_ops_bridge_gets = {.execute = execute_bridge};

static enum fs_status execute_end(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    (void)err;
    stream_bridge_close(
        stream_bridge_find(ctx->bridges, BRIDGE_OF_GETS, ctx->api, ctx->step->stream));
    return step_done(reply, "%.200s answers its direct gets itself", ctx->step->stream);
}

const struct step_ops step_ops_unbridge_gets = {.execute = execute_end};
