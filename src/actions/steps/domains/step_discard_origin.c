/*
 * step_discard_origin.c - DISCARD_ORIGIN: delete an old origin whose promoted stream its owner has deleted.
 *
 * Rules: the other domain must reply that the promoted stream is gone, or have a younger one of its
 *        name. A snapshot that the run took must be intact.
 * See:   core/plan/domains/plan_deleted.c; tests/integration/domains/changing.py
 */
#include "actions/steps/promotion/step_snapshot.h"
#include "farshore/actions/pair_store.h"
#include "farshore/core/formats/js_errors.h"

/* A later step may have created a mirror under the name. */
static enum step_check check_dropped(struct step_ctx *ctx)
{
    API_REPLY(reply);
    struct stream_info info;
    enum step_check checked = step_query_info(ctx, ctx->step->stream, &reply, &info);
    if (reply.code == JS_ERR_NO_STREAM || info.config.is_mirror) {
        checked = step_report(ctx, STEP_CHECK_YES, "the old origin is deleted");
    } else if (checked == STEP_CHECK_YES) {
        return step_report(ctx, STEP_CHECK_NO, "the old origin still exists");
    }
    return checked;
}

static enum fs_status check_successor_gone(struct step_ctx *ctx, struct err *err)
{
    const struct plan_step *step = ctx->step;
    API_REPLY(reply);
    int64_t promoted_ns = INT64_MAX;
    enum step_check checked = step_query_expected(ctx, &reply);
    (void)json_get_i64(step_planned(ctx, PROMOTED_AT), "", &promoted_ns);
    bool is_gone = reply.code == JS_ERR_NO_STREAM || step_info_of(&reply).created_ns > promoted_ns;
    if (is_gone) {
        return ST_OK;
    }
    return checked == STEP_CHECK_YES
               ? err_set(err, ST_REFUSED,
                         "%.200s is not deleted, because the promoted stream exists in %.64s. Give "
                         "up this run, and plan again",
                         step->stream, step->expect_region)
               : err_set(err, ST_TIMEOUT, "%.200s: %.300s", step->expect, ctx->text);
}

static enum fs_status execute_drop(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const char *subjects = plan_step_value(ctx->step, PROMOTED_SUBJECTS);
    struct pair_change change = {.stream = ctx->step->stream,
                                 .subjects = json_span_text(subjects),
                                 .reservation = PAIR_RELEASE};
    struct snapshot_note note;
    TRY(check_successor_gone(ctx, err));
    if (step_value(ctx, "snapshot") != NULL) {
        TRY(snapshot_find(ctx, &note, err));
        TRY(snapshot_verify(&note, err));
    }
    /* The reservation goes first: a resume after the delete finds the step done, and a reservation
     * that stayed would keep the owner from creating the stream again. */
    if (subjects != NULL) {
        pair_store_change(ctx->api, &ctx->right, ctx->step->region, &change, 1);
    }
    TRY(step_prove(ctx, reply, err));
    return reply->outcome == OUTCOME_OK ? step_send(ctx, reply, err) : ST_OK;
}

const struct step_ops step_ops_discard_origin = {
    .check = check_dropped,
    .execute = execute_drop,
    .timeout_ns = 20 * NS_PER_S,
    .drops = DROP_ACCEPTED,
};
