/*
 * step_leader.c - step down the leader of a mirror that is in reconnect back-off, of a stream with a
 * split identity, or of the meta group.
 *
 * Facts: a mirror's `active` is the time since its last message or heartbeat (one per second). Its
 *        `lag` dates from the last message, and freezes when the origin dies. A new leader starts
 *        with a fresh `active`, so only new messages, or none missing, prove the connection. The
 *        meta group usually elects the server that its old leader names.
 * Rules: a separate step, after all step-downs, checks whether a mirror has reconnected.
 * See:   core/plan/plan_step.h; docs/tasks/repair.md "Nudge and leader";
 *        tests/integration/actions/leaders.py
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "actions/steps/step.h"
#include "farshore/base/duration.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/plan/plan_source_values.h"

#define CONTACT_NS (1500 * NS_PER_MS) /* heartbeats come each second */
#define ELECTED_NS (3 * NS_PER_S)     /* after this, a leader elsewhere is the election's result */

struct step_nudge {
    bool has_stepped_down;
};

static enum step_check evaluate_mirror(struct step_ctx *ctx, const struct stream_info *info,
                                       uint64_t origin_seq)
{
    const struct plan_step *step = ctx->step;
    if (!info->mirror.has_active || !info->has_state) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s is not a mirror", step->stream);
    }
    uint64_t before = ctx->progress, last_seq = info->state.last_seq;
    bool is_filtered = json_has(info->mirror.raw, "filter_subject") ||
                       json_has(info->mirror.raw, "subject_transforms");
    uint64_t lag = !is_filtered && origin_seq > last_seq ? origin_seq - last_seq : 0;
    bool has_responded = info->mirror.active_ns >= 0 && info->mirror.active_ns < CONTACT_NS;
    bool is_growing = before > 0 && last_seq > before;
    ctx->progress = last_seq;
    if (has_responded && (is_growing || lag == 0)) {
        return step_report(ctx, STEP_CHECK_YES, "%s is connected to %s, lag %" PRIu64, step->stream,
                           step->expect, lag);
    }
    return step_report(ctx, STEP_CHECK_NO, "%s is not connected to %s yet", step->stream,
                       step->expect);
}

static enum step_check check_restored_follows(struct step_ctx *ctx)
{
    TRY_CHECK(step_check_stream(ctx));
    const struct stream_info info = step_info_of(&ctx->info);
    bool has_leader = info.cluster.has_leader && info.has_created;
    if (has_leader && (uint64_t)info.created_ns != step_planned_u64(ctx, PLAN_RESTORED_NS)) {
        return step_report(ctx, STEP_CHECK_YES,
                           "the leader of %.255s has the creation time that new replicas get",
                           ctx->step->stream);
    }
    return step_report(ctx, has_leader ? STEP_CHECK_NO : STEP_CHECK_NO_RESPONSE,
                       "%.255s has no leader with the creation time that new replicas get",
                       ctx->step->stream);
}

static enum step_check check_connected(struct step_ctx *ctx)
{
    const struct step_nudge *nudge = ctx->state;
    const struct plan_step *step = ctx->step;
    struct stream_state origin = {0};
    API_REPLY(reply);
    if (step_has_planned(ctx, PLAN_RESTORED_NS)) {
        return check_restored_follows(ctx);
    }
    if (nudge->has_stepped_down) {
        return STEP_CHECK_YES; /* a later step checks the result */
    }
    if (step_has_planned(ctx, PLAN_ALWAYS)) {
        return step_report(ctx, STEP_CHECK_NO, "the mirror's leader has not stepped down");
    }
    if (step_query_state(ctx, step->expect, &origin) != STEP_CHECK_YES) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE,
                           "%s does not respond: a nudge cannot help until it does", step->expect);
    }
    TRY_CHECK(step_query_stream(ctx, step->stream, &reply));
    const struct stream_info info = step_info_of(&reply);
    return evaluate_mirror(ctx, &info, origin.last_seq);
}

static enum fs_status execute_nudge(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct step_nudge *nudge = ctx->state;
    if (ctx->step->is_read) {
        reply->outcome = OUTCOME_UNKNOWN; /* send nothing, and keep polling */
        return ST_OK;
    }
    enum fs_status status = step_send(ctx, reply, err);
    nudge->has_stepped_down = status == ST_OK && reply->outcome == OUTCOME_OK;
    if (nudge->has_stepped_down) {
        step_note(ctx, "the mirror's leader stepped down");
    } else if (status == ST_OK && step_has_planned(ctx, PLAN_ALWAYS)) {
        /* Such a step-down only saves time, and no read could show whether it has happened. */
        step_note(ctx, "the step-down is not confirmed, so the mirror may reconnect later: %s",
                  reply->text);
        nudge->has_stepped_down = true;
        reply->code = 0;
        reply->outcome = OUTCOME_OK;
    }
    return status;
}

static enum step_check check_meta_leader(struct step_ctx *ctx)
{
    struct meta_leader leader = {0};
    if (!step_query_meta_leader(ctx, &leader)) {
        /* A slow leader steps down long before it reports, and a needless step-down does no harm. */
        return step_report(
            ctx, step_has_planned(ctx, PLAN_RELIEVED) ? STEP_CHECK_NO : STEP_CHECK_NO_RESPONSE,
            "no server reports being the meta leader");
    }
    char relieved[sizeof(leader.name)];
    bool is_reached = step_planned_text(ctx, PLAN_RELIEVED, relieved, sizeof(relieved))
                          ? strcmp(leader.name, relieved) != 0
                          : strcmp(leader.cluster, ctx->step->expect) == 0;
    return step_report(ctx, step_check_of(is_reached), "%s in %s is the meta leader", leader.name,
                       leader.cluster);
}

/* True if the step's region wins the election. The old leader may still reply for a moment. */
static bool await_leader(struct step_ctx *ctx)
{
    for (struct wait wait = wait_begin(WAIT_META_LEADER); wait_next(&wait);) {
        enum step_check checked = check_meta_leader(ctx);
        bool is_elsewhere = checked == STEP_CHECK_NO && wait_elapsed_ns(&wait) >= ELECTED_NS;
        if (checked == STEP_CHECK_YES || is_elsewhere) {
            return !is_elsewhere;
        }
    }
    return false;
}

static enum fs_status execute_leader(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct wait wait = wait_begin(WAIT_META_LEADER);
    for (;;) {
        TRY(step_send(ctx, reply, err));
        /* A newly elected leader may not know all servers yet, so this error is retried. */
        bool has_no_peer = reply->outcome == OUTCOME_REFUSED && reply->code == JS_ERR_NO_PEERS;
        bool is_refused = reply->outcome == OUTCOME_REFUSED && !has_no_peer;
        if (is_refused || await_leader(ctx)) {
            return ST_OK;
        }
        if (wait_is_over(&wait)) {
            if (has_no_peer) {
                (void)snprintf(reply->text, sizeof(reply->text),
                               "no server of %s can become the meta leader: there is no current "
                               "peer; a server that just started is available after a minute",
                               ctx->step->expect);
            }
            return ST_OK;
        }
    }
}

const struct step_ops step_ops_nudge = {
    .check = check_connected,
    .execute = execute_nudge,
    .timeout_ns = 20 * NS_PER_S,
    .state_bytes = sizeof(struct step_nudge),
};

const struct step_ops step_ops_leader = {
    .check = check_meta_leader,
    .execute = execute_leader,
    .timeout_ns = NS_PER_S,
};
