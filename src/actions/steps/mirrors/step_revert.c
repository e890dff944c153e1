/*
 * step_revert.c - REVERT: give a stream its owner's values back, where a run's have done their job.
 *
 * Rules: the leader's present report decides, and never the plan.
 * See:   core/formats/overrides.h; core/plan/mirrors/plan_revert.c; tests/integration/keep_names/overrides.py
 */
#include "actions/steps/step.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/overrides.h"
#include "farshore/core/plan/plan_source_values.h"

/* Right after a move, the new leader has not reached its sources yet. */
static bool is_connecting(const struct stream_info *info)
{
    for (struct json_list links = json_list(info->sources, ""); json_list_object(&links);) {
        if (json_u64(links.item, "active") == 0) {
            return overrides_are_recorded(info->config.raw);
        }
    }
    return false;
}

/* A new replica replays the Raft log under the present limits, and would drop what was written under
 * higher ones. So the run keeps its lock, and no move can begin, until that log is compacted. */
static void outlast_raft_log(const struct step_ctx *ctx, const struct stream_config *before,
                             const struct stream_config *after)
{
    if (before->num_replicas <= 1 ||
        (before->max_msgs == after->max_msgs && before->max_bytes == after->max_bytes)) {
        return;
    }
    step_show_status(
        ctx,
        "waiting %d s until the servers have compacted the Raft log; applications keep working",
        (int)(PLAN_COMPACTED_NS / NS_PER_S));
    struct wait wait = wait_begin_for(WAIT_STOPPABLE, PLAN_COMPACTED_NS);
    while (!wait_is_over(&wait) && !step_is_stopping(ctx)) {
        (void)wait_pause(&wait);
    }
}

static enum fs_status send_reverted(struct step_ctx *ctx, const struct stream_info *info,
                                    struct api_reply *reply, struct err *err)
{
    AUTO(overrides_review_end) struct overrides_review review = {0};
    TEXT_BUF(body);
    if (!overrides_review(info, alloc_heap(), &review)) {
        return err_set(err, ST_INVALID, "the config of %.255s cannot be edited", ctx->step->expect);
    }
    TRY(plan_read_config(review.config.text, review.config.length, &body, err));
    bool has_obsolete = review.obsolete.length > 0;
    if (has_obsolete) {
        TRY(step_change(ctx, ctx->step->subject, body.text, reply, err));
    }
    if (!has_obsolete || reply->outcome == OUTCOME_OK) {
        const struct stream_config reverted = stream_config_of(json_span_buf(&body));
        outlast_raft_log(ctx, &info->config, &reverted);
        TRY(step_done(reply, "reverted %.200s%s%.200s",
                      has_obsolete ? review.obsolete.text : "nothing",
                      review.needed.length > 0 ? "; still needed: " : "", review.needed.text));
    }
    return ST_OK;
}

static enum fs_status execute_revert(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const char *name = ctx->step->expect;
    API_REPLY(report);
    struct stream_info info;
    struct wait wait = wait_begin(WAIT_CLEANUP);
    bool is_settled = false;
    do {
        bool has_responded = step_query_stream(ctx, name, &report) == STEP_CHECK_YES;
        info = step_info_of(&report);
        is_settled = has_responded && info.is_led && !info.cluster.is_moving;
    } while ((!is_settled || is_connecting(&info)) && wait_retry(&wait));
    enum fs_status status =
        is_settled
            ? send_reverted(ctx, &info, reply, err)
            : err_set(err, ST_REFUSED, "%.255s is missing, moving or without a leader", name);
    if ((status != ST_OK || reply->outcome != OUTCOME_OK) && step_has_planned(ctx, PLAN_MAY_FAIL)) {
        step_note(ctx, "WARN: %.100s may still have overrides: %.300s. Run `farshore plan repair`",
                  name, status != ST_OK ? err->text : reply->text);
        err_reset(err);
        return step_done(reply, "%s", ctx->text);
    }
    return status;
}

const struct step_ops step_ops_revert = {.execute = execute_revert, .is_never_retried = true};
