/*
 * step_bridge_gets.c - BRIDGE_GETS and UNBRIDGE_GETS: direct gets that work during a stream's copy.
 *
 * Why:   a mirror answers its dead origin's direct gets only until it is promoted.
 * Rules: the steps never fail. No get is repeated while a half-empty copy could answer it.
 * See:   core/plan/plan_bridge.c; tests/integration/keep_names/bridge.py
 */
#include <stdio.h>

#include "farshore/actions/run.h"
#include "farshore/base/text.h"
#include "farshore/core/edit.h"
#include "step_bridge.h"

#define DEAD_NS (2 * NS_PER_S) /* a dead origin never responds */

static struct stream_bridge *find_bridge(const struct step_ctx *ctx)
{
    return stream_bridge_find(ctx->bridges, BRIDGE_OF_GETS, ctx->api, ctx->step->stream);
}

/* Switch the interim stream's direct gets. True if the servers have confirmed that. */
static bool set_direct(struct step_ctx *ctx, bool is_allowed)
{
    const struct edit edit = {"allow_direct", is_allowed ? "true" : "false"};
    char subject[STEP_SUBJECT_BYTES];
    struct api_reply reply = {0};
    struct api_right right = ctx->right;
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.UPDATE.%s", ctx->step->expect);
    right.drop = (struct drop){0};
    bool is_done = step_query_stream(ctx, ctx->step->expect, &reply) == STEP_CHECK_YES;
    struct json_span config = json_get(json_span_buf(&reply.body), "config");
    if (!is_allowed) {
        stream_bridge_hold(find_bridge(ctx), true);
    }
    if (is_done && json_is_true(config, edit.name) != is_allowed) {
        is_done = edit_object(config.text, config.length, &edit, 1, &body, NULL) == ST_OK;
        const struct api_request request = {
            .region = ctx->step->region, .subject = subject, .body = body.text};
        is_done = is_done && api_change(ctx->api, &right, &request, &reply, NULL) == ST_OK &&
                  reply.outcome == OUTCOME_OK;
        text_copy(ctx->text, sizeof(ctx->text), reply.text);
    }
    api_reply_end(&reply);
    strbuf_destroy(&body);
    return is_done;
}

/* Has an earlier process left a copy whose followers answer for the interim stream? */
static bool has_answering_copy(struct step_ctx *ctx)
{
    struct api_reply reply = {0};
    if (ctx->options->logged == NULL && plan_step_value(ctx->step, PLAN_CONTINUES) == NULL) {
        return false;
    }
    ctx->query_wait_ns = DEAD_NS;
    enum step_check checked = step_query_stream(ctx, ctx->step->stream, &reply);
    struct json_span config = json_get(json_span_buf(&reply.body), "config");
    bool is_so = checked == STEP_CHECK_YES && json_is_true(config, "mirror_direct") &&
                 json_u64(config, "num_replicas") > 1;
    ctx->query_wait_ns = 0;
    api_reply_end(&reply);
    return is_so;
}

static enum fs_status execute_bridge(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = ctx->step;
    const struct stream_bridge_options options = {.kind = BRIDGE_OF_GETS,
                                                  .api = ctx->api,
                                                  .region = step->region,
                                                  .stream = step->stream,
                                                  .interim = step->expect,
                                                  .right = ctx->right};
    struct stream_bridge *bridge = NULL;
    struct err why = {0};
    (void)err;
    enum fs_status status =
        has_answering_copy(ctx)  ? err_set(&why, ST_REFUSED, "its replicas would miss keys")
        : !set_direct(ctx, true) ? err_set(&why, ST_REFUSED, "%s", ctx->text)
                                 : stream_bridge_open(ctx->bridges, &options, &bridge, &why);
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
    bridge_give_up_gets(ctx);
    reply->outcome = OUTCOME_OK;
    (void)snprintf(reply->text, sizeof(reply->text), "%.200s answers its direct gets itself",
                   ctx->step->stream);
    return ST_OK;
}

const struct step_ops step_ops_unbridge_gets = {.execute = execute_end};

/* ---- the copy ---- */

void bridge_give_up_gets(const struct step_ctx *ctx)
{
    stream_bridge_close(find_bridge(ctx));
}

struct direct_switch {
    struct step_ctx *ctx;
    bool was_switched;
    bool is_off; /* the servers have confirmed it */
};

static enum fs_status switch_off(void *context, struct err *err)
{
    struct direct_switch *direct = context;
    (void)err;
    direct->was_switched = true;
    direct->is_off = set_direct(direct->ctx, false);
    return ST_OK;
}

enum fs_status bridge_scale_up(struct step_ctx *ctx, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    struct direct_switch direct = {.ctx = ctx};
    struct api_right right = ctx->right;
    if (find_bridge(ctx) != NULL) {
        right.lead = switch_off;
        right.lead_context = &direct;
    }
    enum fs_status status = api_change(ctx->api, &right, request, reply, err);
    if (direct.was_switched && set_direct(ctx, true) && direct.is_off) {
        stream_bridge_hold(find_bridge(ctx), false);
    } else if (direct.was_switched) {
        bridge_give_up_gets(ctx);
    }
    return status;
}
