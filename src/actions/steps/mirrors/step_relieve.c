/*
 * step_relieve.c - RELIEVE: step down a stream's leader, or those of its consumers, until one server has none.
 *
 * Facts: a leader that steps down names a follower, which usually wins, but the old one may be elected again.
 *        It names the request's preferred server, and refuses if that is itself or no member.
 *        A group with one replica reports success, and nothing happens.
 * Rules: each step-down follows a read that shows the server as the leader, or that gets no reply: only
 *        the leader replies, so silence points to the slow server.
 * See:   core/plan/mirrors/plan_relieve.c; tests/integration/actions/leaders.py
 */
#include <string.h>

#include "actions/steps/step.h"
#include "actions/steps/step_each.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/plan/plan_relieve.h"

#define SERVER_NAME_BYTES 256

struct step_relieve {
    struct strbuf consumers; /* as last listed */
    bool has_consumers;      /* that buffer is initialised */
};

static bool is_of_consumers(const struct step_ctx *ctx)
{
    return js_subject_after(ctx->step->subject, JS_CONSUMER_STEPDOWN) != NULL;
}

/* `info` is a stream's or a consumer's. */
static bool is_led_by_server(const struct step_ctx *ctx, struct json_span info)
{
    char server[SERVER_NAME_BYTES] = "", leader[SERVER_NAME_BYTES];
    (void)step_planned_text(ctx, PLAN_RELIEVED, server, sizeof(server));
    return json_get_text(info, "cluster.leader", leader, sizeof(leader)) &&
           strcmp(leader, server) == 0;
}

static bool can_move(const struct step_ctx *ctx, struct json_span info)
{
    return is_led_by_server(ctx, info) && json_has(info, "cluster.replicas");
}

static bool is_silent(struct json_span info)
{
    return !json_has(info, "cluster.leader");
}

static enum step_check report_deleted(struct step_ctx *ctx)
{
    return step_report(ctx, STEP_CHECK_YES, "%.255s was deleted", ctx->step->stream);
}

static enum step_check check_stream(struct step_ctx *ctx)
{
    enum step_check checked = step_check_stream(ctx);
    if (ctx->info.code == JS_ERR_NO_STREAM) {
        return report_deleted(ctx);
    }
    if (checked != STEP_CHECK_YES) {
        return ctx->info.outcome == OUTCOME_UNKNOWN ? STEP_CHECK_NO : checked;
    }
    struct json_span info = json_span_buf(&ctx->info.body);
    char leader[SERVER_NAME_BYTES];
    if (!json_get_text(info, "cluster.leader", leader, sizeof(leader))) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%.255s has no leader", ctx->step->stream);
    }
    return step_report(ctx, step_check_of(!is_led_by_server(ctx, info)), "%s leads %.200s", leader,
                       ctx->step->stream);
}

static enum step_check check_consumers(struct step_ctx *ctx)
{
    struct step_relieve *relieve = ctx->state;
    struct err err = {0};
    bool has_silent = false;
    unsigned movable = 0, single = 0;
    if (!relieve->has_consumers) {
        strbuf_init(&relieve->consumers, alloc_heap());
        relieve->has_consumers = true;
    }
    strbuf_reset(&relieve->consumers);
    if (api_list_consumers(ctx->api, ctx->step->region, ctx->step->stream, &relieve->consumers,
                           &has_silent, &err) != ST_OK) {
        (void)step_check_stream(ctx);
        return ctx->info.code == JS_ERR_NO_STREAM
                   ? report_deleted(ctx)
                   : step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    for (struct json_list list = json_list(json_span_buf(&relieve->consumers), "");
         json_list_object(&list);) {
        movable += can_move(ctx, list.item) ? 1 : 0;
        single += is_led_by_server(ctx, list.item) && !can_move(ctx, list.item) ? 1 : 0;
        has_silent = has_silent || is_silent(list.item);
    }
    if (movable > 0) {
        return step_report(ctx, STEP_CHECK_NO, "the server still leads %u of the consumers",
                           movable);
    }
    if (has_silent) {
        return step_report(ctx, STEP_CHECK_NO, "a consumer of %.255s reports no leader",
                           ctx->step->stream);
    }
    step_note(ctx, "the consumers of %.255s have other leaders", ctx->step->stream);
    if (single > 0) {
        step_append(ctx, ", except %u with one replica, which cannot move", single);
    }
    return STEP_CHECK_YES;
}

static enum step_check check_relieved(struct step_ctx *ctx)
{
    return is_of_consumers(ctx) ? check_consumers(ctx) : check_stream(ctx);
}

/* A consumer may have fewer replicas than its stream. */
static bool may_have_successor(const struct step_ctx *ctx, struct json_span info)
{
    char successor[SERVER_NAME_BYTES] = "";
    (void)json_get_text(step_body(ctx), "placement.preferred", successor, sizeof(successor));
    for (struct json_list list = json_list(info, "cluster.replicas"); json_list_object(&list);) {
        if (json_is_text(list.item, "name", successor)) {
            return true;
        }
    }
    return is_silent(info);
}

static enum fs_status step_down_consumer(struct step_ctx *ctx, struct json_span row, void *,
                                         struct err *err)
{
    char name[STREAM_NAME_BYTES];
    API_REPLY(reply);
    bool is_named = json_get_text(row, "name", name, sizeof(name)) ||
                    consumer_read_name(json_get(row, "config"), name, sizeof(name));
    if (!is_named || !(can_move(ctx, row) || is_silent(row))) {
        return ST_OK;
    }
    const char *body = may_have_successor(ctx, row) ? ctx->body : NULL;
    TRY(step_change(ctx, JS_SUBJECT(JS_CONSUMER_STEPDOWN, ctx->step->stream, name), body, &reply,
                    err));
    if (reply.is_denied) {
        return err_set(err, ST_REFUSED, "%s", reply.text);
    }
    return ST_OK;
}

static enum fs_status step_down_consumers(struct step_ctx *ctx, struct err *err)
{
    const struct step_relieve *relieve = ctx->state;
    const struct step_rows rows = {.rows = json_span_buf(&relieve->consumers),
                                   .work = step_down_consumer};
    return step_each_row(ctx, &rows, err);
}

/* A slow server handles requests in order, and may fall further behind all the time. So the consumers'
 * first step-downs do not wait for the stream's result. Their own step confirms them. */
static enum fs_status step_down(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct step_relieve *relieve = ctx->state;
    if (is_of_consumers(ctx)) {
        return step_down_consumers(ctx, err);
    }
    TRY(step_send(ctx, reply, err));
    if (step_has_planned(ctx, PLAN_WITH_CONSUMERS) && !relieve->has_consumers &&
        check_consumers(ctx) == STEP_CHECK_NO) {
        (void)step_down_consumers(ctx, &(struct err){0});
    }
    return ST_OK;
}

/* A refusal is read back too, because an election may have come between the read and the request. */
static enum fs_status execute_relieve(struct step_ctx *ctx, struct api_reply *reply,
                                      struct err *err)
{
    enum step_check checked = STEP_CHECK_NO;
    for (struct wait wait = step_wait(ctx, WAIT_RELIEVED); checked != STEP_CHECK_YES;) {
        if (checked == STEP_CHECK_NO) {
            TRY(step_down(ctx, reply, err));
        }
        if (reply->is_denied || !wait_pause(&wait)) {
            return ST_OK;
        }
        checked = check_relieved(ctx);
    }
    reply->is_confirmed = true;
    reply->code = 0;
    return step_done(reply, "%s", ctx->text);
}

static void end_relieve(struct step_ctx *ctx)
{
    struct step_relieve *relieve = ctx->state;
    if (relieve->has_consumers) {
        strbuf_destroy(&relieve->consumers);
    }
}

const struct step_ops step_ops_relieve = {
    .check = check_relieved,
    .execute = execute_relieve,
    .cleanup = end_relieve,
    .state_bytes = sizeof(struct step_relieve),
    .timeout_ns = NS_PER_S,
    .is_one_request = true,
};
