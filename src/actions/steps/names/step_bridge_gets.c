/*
 * step_bridge_gets.c - BRIDGE_GETS and UNBRIDGE_GETS: direct gets that work during a stream's copy.
 *
 * Why:   a mirror answers its dead origin's direct gets only until it is promoted.
 * Rules: the steps never fail.
 * See:   core/plan/names/plan_bridge.c; tests/integration/keep_names/bridge.py
 */
#include "step_bridge.h"

static enum fs_status execute_bridge(struct step_ctx *ctx, struct api_reply *reply, struct err *)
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
    /* A mirror answers for its origin without allow_direct, which it needs under its own name. */
    enum fs_status status = step_allow_direct(ctx, true, &why);
    if (status == ST_OK) {
        status = stream_bridge_open(ctx->bridges, &options, &bridge, &why);
    }
    return status == ST_OK
               ? step_done(reply, "%.200s answers them for as long as this process runs",
                           step->expect)
               : step_done(reply, "WARN: direct gets wait for the copy: %.400s", why.text);
}

const struct step_ops step_ops_bridge_gets = {.execute = execute_bridge};

static enum fs_status execute_end(struct step_ctx *ctx, struct api_reply *reply, struct err *)
{
    stream_bridge_close(
        stream_bridge_find(ctx->bridges, BRIDGE_OF_GETS, ctx->api, ctx->step->stream));
    return step_done(reply, "%.200s answers its direct gets itself", ctx->step->stream);
}

const struct step_ops step_ops_unbridge_gets = {.execute = execute_end};
