/*
 * guard_drain.c - G76: can the mirror of a working origin get its last messages?
 *
 * Why:   an evacuation fences an origin, and then waits for its mirror. A mirror that has no contact would
 *        only make a working stream refuse writes. So would a server that is cut off from its peers, because
 *        each server of the standby reaches the region through one gateway, which may end there.
 * Rules: with the waiver the origin is not drained, and the plan states what its mirror lacks.
 * See:   core/plan/promotion/plan_evacuate.c; tests/unit/core/plan/promotion/test_plan_evacuate.c
 */
#include "core/guards/guard_impl.h"
#include "core/health/stream_quorum.h"
#include "core/plan/promotion/plan_evacuate.h"

static void check_stream(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    struct ready_number lag;
    if (stream->naming.is_drained) { /* the plan was made before the mirror stalled */
        FIND(ctx, GUARD_STOP, 0, stream->name,
             " works, but its mirror has lost contact, so it is not fenced");
        return;
    }
    FIND_BY_STREAM(ctx, "stalled", stream, GUARD_STOP, stream->name,
                   " works, but its mirror has lost contact, and lacks at least ",
                   ready_print(&lag, stream->loss.low), " of its messages");
}

/* Only before a run, so that a moment's silence stops none halfway. */
static bool find_cut_off(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    const struct stream_row *origin = plan_origin_of(ctx->model, stream);
    bool will_drain = stream->naming.is_drained && !stream->is_promoted && origin != NULL;
    const char *server =
        ctx->step == GUARD_ALL && will_drain ? stream_find_cut_off(ctx->model, origin) : NULL;
    if (server != NULL) {
        FIND_BY_STREAM(
            ctx, "cut-off", stream, GUARD_STOP, server, " is connected, but the leader of ",
            stream->name,
            " has no contact with it, so the standby may be unable to drain that stream");
        SET_REMEDY(ctx, "Stop that server or repair its routes, and plan again. With --waive "
                        "G76:STREAM, a drain that stalls reopens its stream.");
    }
    return server != NULL;
}

static void check_drains(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_range range = guard_range(ctx);
    if (!plan_leaves_living(plan, ctx->model, ctx->from)) {
        NOT_APPLICABLE(ctx, plan->from, " does not respond, so no origin is drained");
        return;
    }
    bool is_any = false;
    for (uint32_t i = range.begin; i < range.end; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (guard_is_about(ctx, stream) && plan_cannot_drain(ctx->model, stream)) {
            check_stream(ctx, stream);
            is_any = true;
        } else if (find_cut_off(ctx, stream)) {
            is_any = true;
        }
    }
    if (!is_any) {
        FIND(ctx, GUARD_GO, 0, "the mirror of each working origin is caught up or advancing");
    }
}

const struct guard guard_drain = {
    .id = "G76",
    .risk = "undrained",
    .title = "Stalled mirror",
    .judge = check_drains,
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .verbs = VERB_EVACUATES,
    .before = STEP_FENCES,
    .waiver = WAIVE_STOP,
    .accepts = "that a working stream loses what its mirror lacks",
    .is_about_origins = true,
    .remedy = "The mirror may read through a server that is cut off from its peers: stop that "
              "server, and plan again. If the link has just healed, wait for the mirror to "
              "reconnect. Or accept the stated loss with --waive G76:STREAM.",
    .console_remedy = "The mirror may read through a server that is cut off from its peers: stop "
                      "that server. If the link has just healed, wait for the mirror to reconnect.",
    .go = "The mirror of each origin that has a quorum is caught up, or has contact with it.",
    .stop = "Such a mirror is behind, and has had no contact for 10 s. Each stream is one finding. "
            "Or a running server of the region is cut off from the leader of an origin.",
};
