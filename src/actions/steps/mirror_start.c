/*
 * mirror_start.c - when a new mirror begins with one replica, and when it may get the others.
 *
 * Facts: if an origin has dropped old messages, and more expire before the mirror has its first one, the
 *        servers stop the mirror's followers for good (2.15.3: "expected sequence does not match store").
 *        A mirror also answers its origin's direct gets. Its leader waits until it has caught up, but a
 *        follower begins after 2 s, and then reports every message that is not copied yet as missing.
 * See:   step_clone.c; step_mirror.c; tests/integration/keep_names/bridge.py
 */
#include <stdio.h>

#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "step.h"

/* Even a busy server copies this much before a follower begins to answer. */
#define QUICK_MESSAGES 10000
#define QUICK_BYTES (10 * UINT64_C(1000000))
#define CAUGHT_UP_LAG 100
#define STALLED_NS (30 * NS_PER_S)
#define POLL_NS (100 * NS_PER_MS)

bool step_query_mirrored(struct step_ctx *ctx, struct stream_state *state, enum mirror_start *start)
{
    struct api_reply reply = {0};
    bool is_read = step_query_expected(ctx, &reply) == STEP_CHECK_YES &&
                   stream_state_read(json_get(json_span_buf(&reply.body), "state"), state);
    *start = state->first_seq > 1 ? MIRROR_STARTS_SINGLE : MIRROR_STARTS_WHOLE;
    if (json_is_true(json_span_buf(&reply.body), "config.allow_direct") &&
        ctx->step->expect_region == NULL &&
        (state->messages > QUICK_MESSAGES || state->bytes > QUICK_BYTES)) {
        *start = MIRROR_COPIES_SINGLE;
    }
    api_reply_end(&reply);
    return is_read;
}

static void report_progress(struct step_ctx *ctx, struct json_span info)
{
    char left[NUMBER_TEXT_BYTES];
    number_print_grouped(left, (int64_t)(json_u64(info, "mirror.lag") & INT64_MAX));
    (void)snprintf(ctx->text, sizeof(ctx->text), "%.1f MB on one replica, %s messages left",
                   (double)json_u64(info, "state.bytes") / 1e6, left);
    if (ctx->on_status != NULL) {
        ctx->on_status(ctx->listener, ctx->text);
    }
}

/* A mirror that has stalled is left to the step's own check, which reports it. */
enum fs_status step_await_direct_copy(struct step_ctx *ctx, struct err *err)
{
    struct api_reply reply = {0};
    enum fs_status status = ST_OK;
    uint64_t copied = 0;
    int64_t reported_ns = clock_mono_ns(), until_ns = reported_ns + STALLED_NS;
    for (; status == ST_OK && clock_mono_ns() < until_ns; clock_sleep_ns(POLL_NS)) {
        bool is_read = step_query_stream(ctx, ctx->step->stream, &reply) == STEP_CHECK_YES;
        struct json_span info = json_span_buf(&reply.body);
        if (is_read && (!json_is_true(info, "config.mirror_direct") ||
                        json_u64(info, "mirror.lag") < CAUGHT_UP_LAG)) {
            break;
        }
        if (is_read && json_u64(info, "state.last_seq") > copied) {
            copied = json_u64(info, "state.last_seq");
            until_ns = clock_mono_ns() + STALLED_NS;
        }
        if (is_read && clock_mono_ns() - reported_ns >= NS_PER_S) {
            reported_ns = clock_mono_ns();
            report_progress(ctx, info);
        }
        if (step_is_stopping(ctx)) {
            status = err_set(err, ST_REFUSED, "interrupted while %.255s caught up with one replica",
                             ctx->step->stream);
        }
    }
    api_reply_end(&reply);
    return status;
}
