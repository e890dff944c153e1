/*
 * plan_watches.c - steps that hold a bucket's watchers while its copy is closed.
 *
 * Rules: a copy that can be closed always is. The observer's count of the watchers only says how long to
 *        listen for them, and whom the plan must name.
 * See:   include/farshore/core/formats/bucket_watch.h; tests/unit/core/plan/names/test_plan_bridge.c
 */
#include "plan_watches.h"

#include "farshore/core/formats/bucket_watch.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/views/view_readers.h"

#define UNCOUNTED "watches_uncounted" /* in the record: no observer has counted the watchers */
#define BRIEF_BYTES (1 << 20)         /* a copy of this size is closed for a second or two */

void plan_put_watches(struct plan_ctx *ctx, const struct plan_stream *stream, struct json_out *out)
{
    if (!stream_is_bucket(stream->origin) || stream->recipe != RECIPE_IN_PLACE ||
        !plan_survivors_have(ctx, 15)) {
        return;
    }
    const struct readers_view readers =
        view_readers(ctx->model, ctx->plan->from, stream->account, stream->origin);
    json_uint(out, WATCH_COUNT, readers.is_known ? readers.ordered : 0);
    JSON_ADD(out, JSON_IF(!readers.is_known, JSON_BOOL(UNCOUNTED, true)));
}

int64_t plan_recorded_watches(const struct plan_stream *stream)
{
    int64_t count = -1;
    (void)json_get_i64(json_span_text(stream->record), WATCH_COUNT, &count);
    return count;
}

bool plan_may_have_watchers(const struct plan_stream *stream)
{
    return plan_recorded_watches(stream) > 0 ||
           json_is_true(json_span_text(stream->record), UNCOUNTED);
}

/* CONSUMER.CREATE on the interim stream for each watcher that retries. */
DEFINE_STEP_KIND(hold_watches, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES);

void plan_hold_watches(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    int64_t count = plan_recorded_watches(stream);
    if (count < 0) {
        return;
    }
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_HOLD_WATCHES, "hold-watches", "keep the watchers of ",
                stream->origin, " waiting, so that listings of its incomplete copy can be refused");
    step->stream = stream->origin;
    step->expect = stream->mirror;
    step->undo = "not needed: its consumers are deleted with the interim stream";
    step_add_number(ctx->plan, step, WATCH_COUNT, (uint64_t)count);
    bool may_have_watchers = plan_may_have_watchers(stream);
    bool serves_all =
        stream->naming.is_drained || plan_is_returned(ctx->plan, ctx->model, ctx->from);
    bool serves_some = verb_has(ctx->plan->verb, VERB_EVACUATES) && may_have_watchers;
    step_add_flag(ctx->plan, step, WATCH_PROMPTS, serves_all || serves_some);
    step_add_flag(ctx->plan, step, WATCH_AWAITS,
                  !serves_all &&
                      (may_have_watchers || plan_recorded(stream, "bytes") > BRIEF_BYTES));
}

/* CONSUMER.CREATE on the new stream for each watcher that is held. */
DEFINE_STEP_KIND(release_watches, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES);

void plan_release_watches(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    if (plan_recorded_watches(stream) >= 0) {
        struct plan_step *step = STEP_OF(ctx, stream, DO_RELEASE_WATCHES, "release-watches",
                                         "let the waiting watchers of ", stream->origin, " go on");
        step->stream = stream->origin;
        step->expect = stream->mirror;
        step->undo = "not needed: the watchers go on";
    }
}
