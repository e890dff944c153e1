/*
 * step_follow.c - FOLLOW: move one of farshore's own streams to the standby region.
 *
 * Facts: the servers copy the stream to its new replicas, hand over the leadership, and remove the
 *        old ones. Direct gets work throughout. Writes fail for up to a second (seen on 2.9.10 and
 *        2.15.3), well within the lock's 15 s.
 * See:   core/plan/plan_step.h; src/core/plan/moves/plan_follow.c
 */
#include "actions/steps/step.h"
#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"

#define NAME_BYTES 256
#define MOVE_NS                                                                                    \
    (150 * NS_PER_S) /* clients do not wait for this step, and a busy server elects slowly */
#define GUARDS_NS (2 * NS_PER_S)
#define SILENT_NS (5 * NS_PER_S) /* a replica contacts its leader every second */

struct follow {
    int64_t sent_ns, judged_ns; /* 0 before the request */
    bool was_away;              /* a check has found it in the other region */
};

/* out is "" if the value is missing. */
static void read_text(struct json_span value, char out[NAME_BYTES])
{
    if (!json_get_text(value, "", out, NAME_BYTES)) {
        out[0] = '\0';
    }
}

/* Every replica must be current. A stream that was already in place may have a minority on servers
 * that are down, because no request would bring those back. */
static bool has_replicas(const struct stream_info *info, const struct follow *follow)
{
    /* A new leader reports no age for a replica that it has never seen. */
    bool has_waited = follow->sent_ns != 0 && clock_mono_ns() - follow->sent_ns > SILENT_NS;
    uint64_t wanted = info->config.num_replicas > 0 ? info->config.num_replicas : 1;
    uint64_t all = 1, current = 1, down = 0; /* the first two count the leader */
    for (struct stream_peers peer = stream_peers_of(info->cluster.replicas);
         stream_peers_next(&peer);) {
        all++;
        current += peer.is_current ? 1 : 0;
        down += !peer.is_current && (has_waited || peer.is_offline || peer.active_ns > SILENT_NS)
                    ? 1
                    : 0;
    }
    return all == wanted && 2 * current > all && current + (follow->was_away ? 0 : down) == all;
}

static enum step_check evaluate_placement(struct step_ctx *ctx, const struct stream_info *info)
{
    char region[NAME_BYTES], leader[NAME_BYTES];
    read_text(info->cluster.name, region);
    read_text(info->cluster.leader, leader);
    if (!info->has_config || region[0] == '\0') {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE,
                           "STREAM.INFO returned no config or cluster name");
    }
    struct follow *follow = ctx->state;
    struct json_list tags = json_list(info->config.placement.tags, "");
    bool is_away = json_is_text(step_planned(ctx, "away"), "", region);
    bool is_there = text_equal(region, ctx->step->expect);
    if (!is_there && (!is_away || json_list_string(&tags))) {
        return step_report(ctx, STEP_CHECK_YES, "the stream stays in %.100s%s", region,
                           is_away ? ", because of its placement tags" : "");
    }
    follow->was_away = follow->was_away || !is_there;
    bool is_whole = is_there && leader[0] != '\0' && has_replicas(info, follow);
    return step_report(ctx, step_check_of(is_whole), "the stream is in %.100s%s%.100s", region,
                       leader[0] != '\0' ? ", leader " : ", without a leader", leader);
}

/* The wait goes on only while the step's guards hold: after a region's death, a failover needs the lock. */
static void extend_wait(struct step_ctx *ctx)
{
    struct follow *follow = ctx->state;
    int64_t now_ns = clock_mono_ns();
    bool is_of_stream = false;
    if (follow->sent_ns == 0 || now_ns - follow->sent_ns > MOVE_NS ||
        now_ns - follow->judged_ns < GUARDS_NS) {
        return;
    }
    const struct run_hooks *hooks = &ctx->options->hooks;
    follow->judged_ns = now_ns;
    if (hooks->judge == NULL ||
        hooks->judge(hooks->context, step_index(ctx), &is_of_stream, NULL) == ST_OK) {
        ctx->progress++;
    }
}

static enum step_check check_followed(struct step_ctx *ctx)
{
    API_REPLY(reply);
    struct stream_info info;
    enum step_check checked = step_query_info(ctx, ctx->step->stream, &reply, &info);
    if (checked == STEP_CHECK_YES) {
        checked = evaluate_placement(ctx, &info);
    } else if (checked == STEP_CHECK_NO && reply.code == JS_ERR_NO_STREAM) {
        checked = step_report(ctx, STEP_CHECK_YES, "the stream does not exist: nothing to move");
    }
    if (checked != STEP_CHECK_YES) {
        extend_wait(ctx);
    }
    return checked;
}

static enum fs_status move_stream(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct follow *follow = ctx->state;
    follow->sent_ns = follow->judged_ns = clock_mono_ns();
    return step_update(ctx, plan_renew_place, reply, err);
}

const struct step_ops step_ops_follow = {
    .check = check_followed,
    .execute = move_stream,
    .state_bytes = sizeof(struct follow),
    .timeout_ns = 20 * NS_PER_S,
    .is_interruptible = true,
};
