/*
 * step_renew_tail.c - replace a tail mirror with a new one beside its origin; delete a copy that
 * would harm its origin's move.
 *
 * How:   the new one starts after the last message of the origin's mirror, so it copies only what a
 *        failover could lose.
 * Rules: a held tail mirror is deleted only after this run has reconciled it, and any other one only
 *        while its origin has not lost its messages.
 * See:   core/formats/tail_mirror.h; src/core/plan/moves/plan_relocate.c
 */
#include "actions/steps/step.h"
#include "farshore/actions/queue_consumers.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/stream_ref.h"
#include "tail_proof.h"

static bool is_renewed(const struct step_ctx *ctx, const struct stream_info *info)
{
    char region[STREAM_NAME_BYTES];
    return json_get_text(step_body(ctx), "placement.cluster", region, sizeof(region)) &&
           stream_info_is_in(info, region) && info->config.has_sources;
}

/* Restarted servers report a stream's old config for a while, so the meta leader is asked too. */
static enum step_check query_held(struct step_ctx *ctx, const struct stream_info *info)
{
    if (tail_mirror_origin(ctx->step->stream) == NULL) {
        return STEP_CHECK_NO;
    }
    return tail_mirror_is_held(info->config.raw, NULL)
               ? STEP_CHECK_YES
               : step_query_listed(ctx, TAIL_MIRROR_HELD ">");
}

static enum step_check report_renewed(struct step_ctx *ctx, bool is_new)
{
    return step_report(ctx, step_check_of(is_new), "%.100s %s", ctx->step->stream,
                       is_new ? "mirrors its origin in the same region" : "was not replaced");
}

static enum step_check check_renewed(struct step_ctx *ctx)
{
    TRY_CHECK(step_check_stream(ctx));
    const struct stream_info info = step_info_of(&ctx->info);
    if (!is_renewed(ctx, &info)) {
        return report_renewed(ctx, false);
    }
    enum step_check held = query_held(ctx, &info);
    return held == STEP_CHECK_NO_RESPONSE ? held : report_renewed(ctx, held == STEP_CHECK_NO);
}

/* Delete the step's stream. The outcome is also OK if it does not exist. was_auto may be NULL. */
static enum fs_status delete_old(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = ctx->step;
    enum step_check checked = step_take_stream(ctx, reply);
    if (checked == STEP_CHECK_NO && reply->code == JS_ERR_NO_STREAM) {
        reply->outcome = OUTCOME_OK;
        return ST_OK;
    }
    if (checked != STEP_CHECK_YES) {
        return step_require(ctx, checked, err);
    }
    const struct stream_info info = step_info_of(reply);
    enum step_check held = query_held(ctx, &info);
    if (held == STEP_CHECK_NO_RESPONSE) {
        return err_set(err, ST_TIMEOUT, "%s", ctx->text);
    }
    if (held == STEP_CHECK_YES && step_value(ctx, STEP_DRAINED) == NULL) {
        return err_set(err, ST_REFUSED,
                       "%.100s holds messages from before a failover, and this run has not "
                       "reconciled them: plan a new failback or demote",
                       step->stream);
    }
    if (!coverage_is_own(step->stream) && !stream_config_mirrors(&info.config, step->expect)) {
        return err_set(err, ST_REFUSED, "%.100s is not a mirror of %.100s any more", step->stream,
                       step->expect);
    }
    bool follows = held == STEP_CHECK_NO && tail_mirror_origin(step->stream) != NULL;
    if (follows) {
        TRY(tail_prove_copy(ctx, &info.state, err));
    }
    TRY(queue_consumers_remove(ctx->api, &ctx->right, step->region, info.config.raw, err));
    return step_change(ctx, JS_SUBJECT(JS_STREAM_DELETE, step->stream), NULL, reply, err);
}

static enum fs_status create_new(struct step_ctx *ctx, uint64_t start_seq, struct api_reply *reply,
                                 struct err *err)
{
    struct tail_mirror_spec spec = {.name = ctx->step->stream,
                                    .origin = tail_mirror_origin(ctx->step->stream),
                                    .placement = json_get(step_body(ctx), "placement"),
                                    .start_seq = start_seq};
    if (spec.origin == NULL || !json_get_i64(step_body(ctx), "max_bytes", &spec.max_bytes)) {
        return err_set(err, ST_INVALID, "the step does not describe a tail mirror");
    }
    (void)json_get_i64(step_body(ctx), "num_replicas", &spec.replicas);
    TEXT_BUF(config);
    TEXT_BUF(marked);
    tail_mirror_put_config(&spec, &config);
    TRY(strbuf_check(&config, err));
    TRY(auto_mark_put(json_span_buf(&config), &marked, err));
    return step_send_body(ctx, marked.text, reply, err);
}

static enum fs_status execute_renew(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct stream_state mirror;
    enum step_check checked = step_query_state(ctx, ctx->step->expect, &mirror);
    if (checked != STEP_CHECK_YES) {
        return err_set(err, step_check_status(checked), "%.100s: %.300s", ctx->step->expect,
                       ctx->text);
    }
    char name[STREAM_NAME_BYTES];
    struct stream_state copy;
    if (step_planned_text(ctx, MOVE_COPY_ALSO, name, sizeof(name)) &&
        step_query_state(ctx, name, &copy) == STEP_CHECK_YES && copy.last_seq < mirror.last_seq) {
        mirror = copy;
    }
    /* delete_old() proves that the tail mirror is only a copy.
     * The start was read before the delete, and can only be too early. A run that dies between the
     * two requests leaves the origin without a tail mirror until the resume creates one. */
    TRY(delete_old(ctx, reply, err));
    if (reply->outcome == OUTCOME_REFUSED) {
        return ST_OK;
    }
    ctx->was_sent = true;
    TRY(create_new(ctx, mirror.last_seq + 1, reply, err));
    if (reply->outcome == OUTCOME_OK) { /* the reply is the new STREAM.INFO */
        const struct stream_info info = step_info_of(reply);
        reply->is_confirmed = report_renewed(ctx, is_renewed(ctx, &info)) == STEP_CHECK_YES;
    }
    return ST_OK;
}

const struct step_ops step_ops_renew_tail = {
    .check = check_renewed,
    .execute = execute_renew,
    .timeout_ns = 20 * NS_PER_S,
    .is_one_request = true,
    .drops = DROP_COPY,
};

static enum step_check check_mirror_deleted(struct step_ctx *ctx)
{
    API_REPLY(reply);
    enum step_check checked = step_query_stream(ctx, ctx->step->stream, &reply);
    bool is_gone = checked == STEP_CHECK_NO && reply.code == JS_ERR_NO_STREAM;
    if (!is_gone && checked != STEP_CHECK_YES) {
        return checked;
    }
    return step_report(ctx, step_check_of(is_gone), "%.100s %s", ctx->step->stream,
                       is_gone ? "is deleted" : "still exists");
}

/* The mirror is deleted after the tail mirror, so one wait covers the consumers of both. */
static enum fs_status execute_delete_mirror(struct step_ctx *ctx, struct api_reply *reply,
                                            struct err *err)
{
    enum fs_status status = delete_old(ctx, reply, err);
    bool is_sent =
        status == ST_OK && reply->outcome != OUTCOME_REFUSED && !step_has_planned(ctx, COPY_OF_KEY);
    /* A replica of a moving work queue or interest stream that has only the mirror's consumer drops
     * messages, so the move waits for that consumer to expire. If the run dies here, the next one
     * finds the mirror gone, and its move waits instead (step_relocate.c). */
    if (is_sent && !coverage_is_own(ctx->step->stream) &&
        !strategy_is_across_domains(api_strategy(ctx->api))) {
        step_show_status(ctx, "waiting %d s for %.100s to drop the deleted mirror's consumer",
                         PLAN_LINGER_S, ctx->step->expect);
        wait_sleep(PLAN_LINGER_S * NS_PER_S);
    }
    return status;
}

const struct step_ops step_ops_delete_mirror = {
    .check = check_mirror_deleted,
    .execute = execute_delete_mirror,
    .timeout_ns = 20 * NS_PER_S,
    .drops = DROP_COPY,
};
