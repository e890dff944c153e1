/*
 * step_move_copy.c - END_COPY and SUPERSEDE: delete the mirrors that a planned move no longer needs.
 *
 * Facts: the deletion of a stream without a leader commits without a response. With a subject filter,
 *        STREAM.NAMES lists a stream that has no subjects, such as a mirror, under its name.
 * Rules: neither step deletes a stream that has stopped being a mirror.
 * See:   src/core/plan/moves/plan_move_copy.c; tests/integration/keep_names/move_copies.py
 */
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/formats/stream_info.h"
#include "step_await_mirrors.h"
#include "step_relocate.h"

/* True if this is the config of a move copy of the step's origin, or of another mirror of it. */
static bool is_copy(const struct step_ctx *ctx, struct stream_config config)
{
    const struct plan_step *step = ctx->step;
    return move_copy_read(step->stream, config.raw, NULL)
               ? config.is_mirror && text_equal(move_copy_origin(step->stream), step->expect)
               : stream_config_mirrors(&config, step->expect);
}

/* YES if the stream is such a mirror, or is gone. Of a silent one, the meta leader shows only whether
 * it has subjects. */
static enum step_check check_identity(struct step_ctx *ctx)
{
    API_REPLY(info);
    enum step_check found = step_query_stream(ctx, ctx->step->stream, &info);
    bool is_other = found == STEP_CHECK_YES && !is_copy(ctx, step_info_of(&info).config);
    bool is_known = found == STEP_CHECK_YES || info.code == JS_ERR_NO_STREAM;
    ctx->query_wait_ns = 0; /* the meta leader gets the usual time */
    return is_known ? step_check_of(!is_other) : step_query_listed(ctx, ctx->step->stream);
}

static enum fs_status refuse_other_stream(struct step_ctx *ctx, struct err *err)
{
    enum step_check checked = check_identity(ctx);
    if (checked == STEP_CHECK_NO) {
        step_note(ctx, "%.200s is not a mirror of %.200s any more", ctx->step->stream,
                  ctx->step->expect);
    }
    return step_require(ctx, checked, err);
}

static enum step_check check_deleted(struct step_ctx *ctx)
{
    enum step_check listed = step_query_listed(ctx, NULL);
    if (listed == STEP_CHECK_NO_RESPONSE) {
        return listed;
    }
    return step_report(ctx, step_check_of(listed == STEP_CHECK_NO), "%.255s %s", ctx->step->stream,
                       listed == STEP_CHECK_NO ? "is deleted" : "still exists");
}

/* ---- END_COPY ---- */

/* True if the mirror rests in the region with a quorum, and then it is woken if need be.
 * *copied: its last sequence, if it responds. */
static bool is_settled(struct step_ctx *ctx, const char *mirror, const char *region,
                       uint64_t *copied, int64_t *woken_ns)
{
    API_REPLY(reply);
    struct position at = {0};
    bool is_read = step_query_stream(ctx, mirror, &reply) == STEP_CHECK_YES;
    const struct stream_info info = step_info_of(&reply);
    if (is_read && stream_config_mirrors(&info.config, ctx->step->expect)) {
        relocate_read_position(ctx, info.raw, &at);
        *copied = at.last_seq;
    }
    bool is_it =
        at.leader[0] != '\0' && at.has_quorum && !at.is_moving && text_equal(at.region, region);
    if (is_it) {
        (void)step_wake_mirror(ctx, mirror, &info, woken_ns);
    }
    return is_it;
}

/* Wait until the mirror has what the origin had just before, or else one poll earlier.
 * Returns ST_END if both are in place, and only the mirror's link to the origin fails. */
static enum fs_status await_mirror(struct step_ctx *ctx, struct err *err)
{
    char mirror[STREAM_NAME_BYTES] = "", region[STREAM_NAME_BYTES] = "";
    const char *origin = ctx->step->expect;
    uint64_t highest = 0;
    int64_t woken_ns = 0;
    (void)step_planned_text(ctx, MOVE_COPY_MIRROR, mirror, sizeof(mirror));
    (void)step_planned_text(ctx, MOVE_COPY_MIRROR_IN, region, sizeof(region));
    struct wait wait = step_wait(ctx, WAIT_MIRROR_RECONNECT);
    for (bool is_first = true; !wait_is_over(&wait); is_first = false) {
        struct stream_state goal = {0};
        uint64_t copied = 0;
        bool has_goal = step_query_state(ctx, origin, &goal) == STEP_CHECK_YES;
        if (!is_first) {
            (void)wait_pause(&wait);
        }
        bool are_in_place = is_settled(ctx, mirror, region, &copied, &woken_ns) && has_goal;
        if (are_in_place && step_has_copied(ctx, origin, copied, goal.last_seq) == STEP_CHECK_YES) {
            return ST_OK;
        }
        if (copied > highest) {
            highest = copied;
            wait_restart(&wait);
        }
        if (are_in_place && wait_elapsed_ns(&wait) >= WAIT_MIRRORS_FOLLOW.limit_ns) {
            return ST_END;
        }
    }
    return err_set(err, ST_REFUSED,
                   "%.120s has not caught up in %.60s, so the temporary mirror %.140s is kept. "
                   "Resume the run when `farshore status` shows that it has",
                   mirror, region, ctx->step->stream);
}

static enum fs_status end_copy(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    /* Until the permanent mirror is in the standby and has caught up, a failover needs this copy. A
     * run that dies before the delete leaves only a spare mirror, which the next move deletes. */
    enum fs_status status = await_mirror(ctx, err);
    if (status == ST_END) {
        step_note(
            ctx,
            "%.255s IS KEPT until the next move, because the permanent mirror has not caught up",
            ctx->step->stream);
        reply->is_confirmed = true;
        return step_keep_stalled(ctx, err);
    }
    TRY(status);
    TRY(refuse_other_stream(ctx, err));
    TRY(step_send(ctx, reply, err));
    reply->is_confirmed = reply->outcome == OUTCOME_OK;
    if (reply->is_confirmed) {
        step_note(ctx, "%.255s is deleted", ctx->step->stream);
    }
    return ST_OK;
}

const struct step_ops step_ops_end_copy = {
    .check = check_deleted,
    .execute = end_copy,
    .timeout_ns = 20 * NS_PER_S,
    .is_one_request = true,
    .drops = DROP_COPY,
};

/* ---- SUPERSEDE ---- */

static enum fs_status supersede(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct api_request request = {.region = ctx->step->region,
                                        .subject = ctx->step->subject,
                                        .expects_silence = true,
                                        .is_seen = step_is_seen,
                                        .context = ctx};
    /* The failover has promoted another mirror of this origin. This one may have died with its
     * region, so silence does not hold up the delete. The move's record names it for a later
     * plan. */
    ctx->query_wait_ns = QUERY_LEAST_NS;
    TRY(refuse_other_stream(ctx, err));
    return api_change(ctx->api, &ctx->right, &request, reply, err);
}

const struct step_ops step_ops_supersede = {
    .check = check_deleted,
    .execute = supersede,
    .timeout_ns = 20 * NS_PER_S,
    .is_one_request = true,
    .drops = DROP_ACCEPTED,
};
