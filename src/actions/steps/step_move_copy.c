/*
 * step_move_copy.c - END_COPY and SUPERSEDE: delete the mirrors that a planned move no longer needs.
 *
 * Facts: the deletion of a stream without a leader commits without a response.
 * Rules: a planned move deletes its copy only after the permanent mirror has all replicas in the
 *        standby, and every message of the origin. A failover deletes the others after it has
 *        promoted one. Neither deletes a stream that has stopped being a mirror.
 * See:   src/core/plan/plan_move_copy.c; tests/integration/keep_names/move_copies.py
 */
#include <stdio.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/move_copy.h"
#include "step_relocate.h"

#define POLL_NS (100 * NS_PER_MS)
#define STALLED_NS (180 * NS_PER_S) /* a mirror waits up to two minutes between its attempts */

static void read_value(const struct step_ctx *ctx, const char *name, char out[STREAM_NAME_BYTES])
{
    out[0] = '\0';
    (void)json_get_text(json_span_text(plan_step_value(ctx->step, name)), "", out,
                        STREAM_NAME_BYTES);
}

/* True if this is the config of a move copy of the step's origin, or of another mirror of it. */
static bool is_copy(const struct step_ctx *ctx, struct json_span config)
{
    const struct plan_step *step = ctx->step;
    return move_copy_read(step->stream, config, NULL)
               ? json_has(config, "mirror") &&
                     text_equal(move_copy_origin(step->stream), step->expect)
               : json_is_text(config, "mirror.name", step->expect);
}

/* ST_REFUSED if the stream responds, and is not such a mirror. */
static enum fs_status refuse_other_stream(struct step_ctx *ctx, struct err *err)
{
    struct api_reply info = {0};
    bool is_other = step_query_stream(ctx, ctx->step->stream, &info) == STEP_CHECK_YES &&
                    !is_copy(ctx, json_get(json_span_buf(&info.body), "config"));
    api_reply_end(&info);
    return is_other ? err_set(err, ST_REFUSED, "%.200s is not a mirror of %.200s any more",
                              ctx->step->stream, ctx->step->expect)
                    : ST_OK;
}

static enum step_check check_deleted(struct step_ctx *ctx)
{
    enum step_check listed = step_query_listed(ctx, NULL);
    if (listed == STEP_CHECK_NO_RESPONSE) {
        return listed;
    }
    (void)snprintf(ctx->text, sizeof(ctx->text), "%.255s %s", ctx->step->stream,
                   listed == STEP_CHECK_NO ? "is deleted" : "still exists");
    return listed == STEP_CHECK_NO ? STEP_CHECK_YES : STEP_CHECK_NO;
}

/* ---- END_COPY ---- */

/* True if the mirror rests in the region with a quorum. *copied: its last sequence, if it responds. */
static bool is_settled(struct step_ctx *ctx, const char *mirror, const char *region,
                       uint64_t *copied)
{
    struct api_reply info = {0};
    struct position at = {0};
    if (step_query_stream(ctx, mirror, &info) == STEP_CHECK_YES &&
        json_is_text(json_span_buf(&info.body), "config.mirror.name", ctx->step->expect)) {
        relocate_read_position(ctx, json_span_buf(&info.body), &at);
        *copied = at.last_seq;
    }
    api_reply_end(&info);
    return at.leader[0] != '\0' && at.has_quorum && !at.is_moving && text_equal(at.region, region);
}

/* Wait until the mirror has what the origin had one poll earlier. */
static enum fs_status await_mirror(struct step_ctx *ctx, struct err *err)
{
    char mirror[STREAM_NAME_BYTES], region[STREAM_NAME_BYTES];
    const char *origin = ctx->step->expect;
    uint64_t highest = 0;
    read_value(ctx, MOVE_COPY_MIRROR, mirror);
    read_value(ctx, MOVE_COPY_MIRROR_IN, region);
    for (int64_t until_ns = clock_mono_ns() + STALLED_NS;
         !step_is_stopping(ctx) && clock_mono_ns() < until_ns;) {
        struct stream_state goal = {0};
        uint64_t copied = 0;
        bool has_goal = step_query_state(ctx, origin, &goal) == STEP_CHECK_YES;
        clock_sleep_ns(POLL_NS);
        if (is_settled(ctx, mirror, region, &copied) && has_goal &&
            step_has_copied(ctx, origin, copied, goal.last_seq) == STEP_CHECK_YES) {
            return ST_OK;
        }
        until_ns = copied > highest ? clock_mono_ns() + STALLED_NS : until_ns;
        highest = copied > highest ? copied : highest;
    }
    return err_set(err, ST_REFUSED,
                   "%.120s has not caught up in %.60s, so the temporary mirror %.140s is kept. "
                   "Resume the run when `farshore status` shows that it has",
                   mirror, region, ctx->step->stream);
}

static enum fs_status end_copy(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    enum fs_status status = await_mirror(ctx, err);
    status = status == ST_OK ? refuse_other_stream(ctx, err) : status;
    return status == ST_OK ? step_send(ctx, reply, err) : status;
}

const struct step_ops step_ops_end_copy = {
    .check = check_deleted,
    .execute = end_copy,
    .timeout_ns = 20 * NS_PER_S,
    .is_one_request = true,
    .drops = DROP_COPY,
};

/* ---- SUPERSEDE ---- */

static bool is_deleted(void *context)
{
    return check_deleted(context) == STEP_CHECK_YES;
}

static enum fs_status supersede(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct api_request request = {.region = ctx->step->region,
                                        .subject = ctx->step->subject,
                                        .expects_silence = true,
                                        .is_seen = is_deleted,
                                        .context = ctx};
    ctx->query_wait_ns = QUERY_LEAST_NS;
    enum fs_status status = refuse_other_stream(ctx, err);
    ctx->query_wait_ns = 0;
    return status == ST_OK ? api_change(ctx->api, &ctx->right, &request, reply, err) : status;
}

const struct step_ops step_ops_supersede = {
    .check = check_deleted,
    .execute = supersede,
    .timeout_ns = 20 * NS_PER_S,
    .is_one_request = true,
    .drops = DROP_ACCEPTED,
};
