/*
 * plan_leader.c - leader step-downs: `nudge` for mirrors in back-off, and `leader` for the meta
 * group.
 *
 * Facts: a mirror that lost its origin retries with a growing back-off, and may reconnect up to 44
 *        s after the origin returns. A new leader retries at once. A mirror with one replica cannot
 *        change leader: the server reports success, and nothing happens.
 * How:   all leaders are stepped down first, and the reconnects are checked afterwards, because
 *        each takes a second.
 * Rules: the set of mirrors in back-off changes while the operator reads the plan. So the
 *        confirmation phrase and the hash cover all mirrors of the region, and only those in
 *        back-off get steps.
 * See:   plan.c; docs/tasks/repair.md "Nudge and leader"; tests/unit/core/plan/test_plan_leader.c
 */
#include "plan_leader.h"

#include <string.h>

#include "core/health/stream_life.h"
#include "core/health/stream_quorum.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/plan_impl.h"
#include "core/plan/plan_select.h"
#include "farshore/core/util/stream_ref.h"

static const char connected_note[] = "the mirror is connected to its origin";

/* True if the mirror is in back-off or stalled. A new leader would reconnect at once. */
static bool is_idle(const struct mirror_row *mirror)
{
    return mirror->state == MIRROR_ASLEEP || mirror->state == MIRROR_STALLED;
}

const char *plan_obstacle_of_nudge(const struct model *model, const struct mirror_row *mirror)
{
    if (stream_is_deleted(&model->streams[mirror->origin])) {
        return "a nudge cannot help: the mirror's origin was deleted";
    }
    switch (mirror->state) {
    case MIRROR_CAUGHT_UP:
    case MIRROR_BEHIND:
        return connected_note;
    case MIRROR_LAST_KNOWN:
        return "a nudge cannot help: the mirror or its origin does not respond";
    case MIRROR_UNKNOWN:
        return "the mirror's state is not known yet";
    case MIRROR_ASLEEP:
    case MIRROR_STALLED:
        break;
    }
    if (model->streams[mirror->stream].traits.is_queue_copy) {
        return "a nudge cannot help: the observer feeds a queue's copy";
    }
    if (!stream_name_is_intact(model->streams[mirror->stream].stream)) {
        return "cannot nudge the mirror: its name contains control or invisible characters";
    }
    return stream_has_one_replica(&model->streams[mirror->stream])
               ? "a nudge cannot help: the mirror has one replica, and reconnects within a minute"
               : NULL;
}

static void add_mirror(struct plan_ctx *ctx, const struct mirror_row *mirror)
{
    struct plan *plan = ctx->plan;
    const struct stream_row *row = &ctx->model->streams[mirror->stream];
    struct plan_stream *stream = plan_new_mirror(ctx, mirror);
    if (stream == NULL) {
        return;
    }
    stream->note = plan_obstacle_of_nudge(ctx->model, mirror);
    if (row->region != ROW_NONE) {
        stream->mirror_region =
            plan->strategy->scope(plan_keep(plan, ctx->model->regions[row->region].name));
        stream->origin_region =
            plan->strategy->scope(row->region == ctx->to ? plan->from : plan->to);
    }
    stream->note = stream->note != NULL ? stream->note : plan_obstacle_of_login(ctx, row->account);
}

/* What a region's mirrors need, in ascending order. */
enum need {
    NEED_NOTHING,
    NEED_TIME, /* some are idle, and a nudge cannot help them */
    NEED_NUDGE,
};

/* Add the region's requested mirrors to the plan. */
static enum need take_mirrors_in(struct plan_ctx *ctx, uint32_t region)
{
    const struct model *model = ctx->model;
    enum need need = NEED_NOTHING;
    for (uint32_t i = 0; i < model->shown_count; i++) {
        const struct mirror_row *mirror = &model->mirrors[model->shown[i]];
        const struct stream_row *row = &model->streams[mirror->stream];
        if (row->region == region && row->gone_mono_ns == NEVER && row->account != NULL &&
            (plan_is_asked(ctx, row) || plan_is_asked(ctx, &model->streams[mirror->origin]))) {
            add_mirror(ctx, mirror);
            if (need != NEED_NUDGE && is_idle(mirror)) {
                need = plan_obstacle_of_nudge(model, mirror) == NULL ? NEED_NUDGE : NEED_TIME;
            }
        }
    }
    return need;
}

/* Use the mirrors in `to`, unless no region was named and those in `from` need more. */
static void take_region(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    bool is_named = ctx->request->from != NULL || ctx->request->to != NULL;
    enum need need = take_mirrors_in(ctx, ctx->to);
    if (need != NEED_NUDGE && !is_named) {
        uint32_t count = plan->stream_count;
        if (take_mirrors_in(ctx, ctx->from) > need) {
            const char *from = plan->from;
            memmove(plan->streams, plan->streams + count,
                    (plan->stream_count - count) * sizeof(*plan->streams));
            count = plan->stream_count - count;
            plan->from = plan->to;
            plan->to = from;
        }
        plan->stream_count = count;
    }
}

static void take_mirrors(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const struct plan_request *request = ctx->request;
    take_region(ctx);
    plan_name_mirrors(plan);
    for (size_t i = 0; i < request->stream_count && plan->lack == NULL; i++) {
        if (!plan_resolve(plan, request->streams[i])) {
            plan->lack = JOIN(plan, "no mirror in ", plan->to, " is named or mirrors ",
                              plan_keep_clean(plan, request->streams[i]));
        }
    }
    if (plan->stream_count == 0 && plan->lack == NULL) {
        plan->lack = plan_lack_of_news(ctx);
        plan->lack =
            plan->lack != NULL ? plan->lack : JOIN(plan, "there is no mirror in ", plan->to);
    }
}

/* STREAM.LEADER.STEPDOWN of a mirror that is in back-off. */
DEFINE_STEP_KIND(nudge, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = 0);

struct plan_step *plan_add_nudge(struct plan_ctx *ctx, const struct plan_stream *stream,
                                 const char *id, const char *mirror)
{
    struct plan_step *step = STEP_OF(ctx, stream, DO_NUDGE, id, "step down the leader of ", mirror,
                                     ", so that the mirror reconnects at once");
    step_sends(ctx->plan, step, JS_STREAM_STEPDOWN, mirror, NULL);
    step->expect = stream->origin;
    step->undo = "nothing to undo";
    step_add_bool(ctx->plan, step, PLAN_ALWAYS, true);
    return step;
}

static struct plan_step *add_step(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  const char *id, const char *title)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = STEP_IN(ctx, plan->to, DO_NUDGE, JOIN(plan, id, stream->name), title);
    step->account = stream->account;
    step->stream = stream->mirror;
    step->expect = stream->origin;
    return step;
}

static void add_nudges(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const struct plan_stream *other = NULL; /* a disconnected mirror that a nudge cannot help */
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->note != NULL) {
            other = stream->note != connected_note ? stream : other;
            continue;
        }
        struct plan_step *step =
            add_step(ctx, stream, "nudge.",
                     JOIN(plan, "step down the leader of ", stream->mirror,
                          ", so that it reconnects to ", stream->origin, " at once"));
        step->subject = JOIN(plan, JS_STREAM_STEPDOWN, stream->mirror);
        step->undo = "nothing to undo";
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->note == NULL) {
            struct plan_step *step = add_step(
                ctx, stream, "woken.",
                JOIN(plan, "wait until ", stream->mirror, " is connected to ", stream->origin));
            step_only_reads(step, "nothing changes");
        }
    }
    if (plan->step_count == 0 && other == NULL) {
        plan->lack = JOIN(plan, "nothing to nudge: every mirror in ", plan->to,
                          " is connected to its origin");
    } else if (plan->step_count == 0) {
        plan->lack = JOIN(plan, other->mirror, ": ", other->note);
    }
}

bool plan_can_lead_meta(const struct model *model, uint32_t region, uint32_t except)
{
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (i != except && row->name != NULL && row->region == region && row->state == SERVER_UP &&
            row->has_jetstream && !row->is_disabled) {
            return true;
        }
    }
    return false;
}

/* Repeat META.LEADER.STEPDOWN until the leader is in the target region. */
DEFINE_STEP_KIND(leader, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = 0);

void plan_add_leader_move(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step =
        STEP_IN(ctx, plan->to, DO_LEADER, "leader", "move the meta leader to ", plan->to);
    step->subject = JS_META_STEPDOWN;
    step->body = PLAN_JSON(plan, JSON_RAW("placement", plan_placement(plan, plan->to)));
    step->expect = plan->to;
    step->undo = "move the meta leader to another region with `leader`";
}

static void add_leader(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    /* an unknown region is parsed as a stream */
    if (ctx->request->stream_count > 0) {
        plan->lack = JOIN(plan, "there is no region named ",
                          plan_keep_clean(plan, ctx->request->streams[0]));
        return;
    }
    if (!model_has_system_account(ctx->model)) {
        plan->lack =
            "moving the meta leader needs the system account, and no_system_account is set";
        return;
    }
    if (!plan_can_lead_meta(ctx->model, ctx->to, ROW_NONE)) {
        plan->lack = JOIN(plan, "no JetStream server of ", plan->to,
                          " responds, so none can become the meta leader");
        return;
    }
    plan_add_leader_move(ctx);
}

const struct verb verb_nudge = {
    .traits = VERB_ONLY_ELECTS | VERB_LISTS_MIRRORS,
    .select = take_mirrors,
    .add_steps = add_nudges,
    .help = "make mirrors that are in reconnect back-off reconnect now",
    .form_help = "form: reconnect mirrors that are in back-off",
    .button = "Nudge",
    .undo = "not needed: only the mirrors' leaders change",
};

const struct verb verb_leader = {
    .traits = VERB_ONLY_ELECTS,
    .add_steps = add_leader,
    .help = "move the meta leader to the region --to",
    .form_help = "form: move the meta leader to a region",
    .button = "Move leader",
    .undo = "leader with another region; no stream changes",
};
