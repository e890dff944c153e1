/*
 * guard_evacuate.c - G75: can a quorum of an origin's replicas accept writes after its promotion?
 *
 * Rules: a replica without a leader proves nothing about the others, which may only be cut off from it.
 *        So silent replicas that form a quorum must be dead. The step QUIESCE checks the other ones.
 * See:   core/plan/promotion/plan_evacuate.c; tests/unit/core/plan/promotion/test_plan_evacuate.c
 */
#include "core/guards/guard_impl.h"
#include "core/health/origin_quorum.h"
#include "core/health/stream_quorum.h"
#include "core/plan/promotion/plan_evacuate.h"

static void check_silence(struct guard_ctx *ctx, int64_t count)
{
    const char *reason = ctx->facts->death_reason;
    bool is_asserted = reason != NULL && reason[0] != '\0';
    int64_t silent_ns = servers_silent_ns(ctx->model, ctx->from);
    int64_t left_ns = servers_hold_left_ns(ctx->model, ctx->from, is_asserted);
    struct ready_number streams, time, left;
    const char *finding = GUARD_JOIN(ctx, "most replicas of ", ready_print(&streams, count),
                                     count == 1 ? " stream" : " streams", " have been silent for ",
                                     ready_print_time(&time, silent_ns));
    if (left_ns > 0) {
        (void)duration_print_lag(left.text, left_ns);
        FIND(ctx, GUARD_STOP, silent_ns, left.text, " of the hold left: ", finding,
             ", and may recover");
        return;
    }
    /* The servers close a gateway to a dead peer within 45 s, which is less than the default hold. */
    if (ctx->step == GUARD_ALL && !is_asserted &&
        region_has_silent_gateway(ctx->model, ctx->from)) {
        FIND(ctx, GUARD_STOP, silent_ns, finding,
             ", but another region still has a gateway to one of their servers");
        SET_REMEDY(ctx,
                   "Those servers may be running, and only cut off from the one that responds. "
                   "If so, stop that one. Otherwise wait until the gateway has closed.");
        return;
    }
    FIND(ctx, GUARD_GO, silent_ns, finding,
         "; their servers may only be cut off, and still accept writes");
    guard_set_note(ctx);
    SET_REMEDY(ctx, "If those servers are running, stop them first.");
}

static void check_origin_quorum(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_range range = guard_range(ctx);
    int64_t count = 0;
    if (!plan_leaves_living(plan, ctx->model, ctx->from)) {
        NOT_APPLICABLE(ctx, plan->from, " does not respond, so G1 to G3 apply");
        return;
    }
    for (uint32_t i = range.begin; i < range.end; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        count += guard_is_about(ctx, stream) && plan_may_be_cut_off(ctx->model, stream) ? 1 : 0;
    }
    if (count > 0 && (!ctx->needs_death || plan->steps[ctx->step].kind == DO_QUIESCE)) {
        check_silence(ctx, count);
    } else if (ctx->needs_death) {
        FIND(ctx, GUARD_STOP, 0, "most replicas of ", plan->steps[ctx->step].stream,
             " do not respond to ", plan->to, ", but their servers are running");
        SET_REMEDY(ctx, "Repair the connection of those servers to ", plan->to, ", or stop them.");
    } else {
        FIND(ctx, GUARD_GO, 0, "no origin has a quorum of silent replicas, so there is no hold");
    }
}

const struct guard guard_origin_quorum = {
    .id = "G75",
    .title = "Silent replicas",
    .judge = check_origin_quorum,
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .verbs = VERB_EVACUATES,
    .before = STEP_ASSUMES_DEATH | STEP_FENCES,
    .retry = GUARD_RETRY_ALWAYS,
    .is_about_origins = true,
    .is_root_cause = true,
    .remedy = "Wait until the servers have been silent for the hold. If you know that they are "
              "dead, add --assert-death REASON.",
    .console_remedy = "Wait; this form updates itself. If you know that the silent servers are "
                      "dead, press ESC and type :{verb} dead REASON.",
    .go = "No origin has a quorum of replicas on silent servers.",
    .note = "Some have, and those servers have been silent for the hold, or for 10 s if death is "
            "asserted. They may only be cut off.",
    .stop = "The hold is still running, or another region still has a gateway to such a server. Or "
            "they "
            "respond to farshore but not to the standby.",
};
