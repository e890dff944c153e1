/*
 * guard_takeover.c - G61 and G62: the guards of a fence and of a promotion across JetStream domains.
 *
 * Why:   no server knows both streams of a pair, so none refuses two writers, or none at all.
 * See:   docs/variants/domains.md; tests/unit/core/plan/domains/test_plan_takeover.c
 */
#include "core/guards/guard_impl.h"
#include "core/health/stream_life.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_info.h"

/* ---- the other side of a fence ---- */

static enum stream_role other_writer(const struct guard_ctx *ctx, const struct plan_stream *stream)
{
    uint32_t at = plan_mirror_row(ctx->model, stream);
    if (!judge_answers(ctx->model, ctx->to)) {
        return STREAM_IS_UNKNOWN;
    }
    if (at == ROW_NONE) {
        return STREAM_IS_ABSENT;
    }
    enum stream_role role = stream_last_role(ctx->model, &ctx->model->streams[at]);
    bool needs_config = role != STREAM_IS_ABSENT && role != STREAM_IS_MIRROR;
    return needs_config && ctx->model->streams[at].raw_config == NULL ? STREAM_IS_UNKNOWN : role;
}

static void check_fence_of(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan *plan = ctx->plan;
    enum stream_role other = other_writer(ctx, stream);
    if (other == STREAM_IS_UNOPENED) {
        FIND_REASON(ctx, "unopened", stream->account, stream->origin, GUARD_WARN, 0, stream->mirror,
                    " in ", plan->to, " has no subjects yet: after the fence, no stream accepts ",
                    "the writes until its failover is finished");
        SET_REMEDY(ctx, "Accept it with --waive G61, and then run `farshore run failover`.");
        guard_set_console_remedy(ctx, "Afterwards, finish the failover with :failover.");
    } else if (other != STREAM_IS_WRITER) {
        FIND_REASON(ctx, "no-writer", stream->account, stream->origin, GUARD_STOP, 0,
                    stream->mirror, " in ", plan->to,
                    other != STREAM_IS_UNKNOWN ? " accepts no writes"
                                               : " is not known to accept writes",
                    ": after the fence, no stream would");
    }
}

static void check_unfence_of(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan *plan = ctx->plan;
    enum stream_role other = other_writer(ctx, stream);
    if (other == STREAM_IS_UNKNOWN) {
        FIND_REASON(ctx, "writer-unknown", stream->account, stream->origin, GUARD_WARN, -1,
                    "it is unknown whether ", stream->mirror, " in ", plan->to,
                    " accepts writes: after the unfence, both streams may");
        SET_REMEDY(ctx, "Make sure that the servers of ", plan->to,
                   " are stopped, and accept it with --waive G61.");
        guard_set_console_remedy(ctx,
                                 "Make sure that the servers of the other region are stopped.");
    } else if (other == STREAM_IS_WRITER) {
        FIND_REASON(ctx, "two-writers", stream->account, stream->origin, GUARD_STOP, 0,
                    stream->mirror, " in ", plan->to,
                    " accepts writes: after the unfence, both streams would");
        SET_REMEDY(ctx, "Move the writes back with `farshore plan failback`.");
        guard_set_console_remedy(ctx, "To move the writes back, press ESC and type :failback.");
    }
}

static void check_other_side(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    bool is_fence = verb_has(plan->verb, VERB_ONLY_FENCES);

    if (!judge_answers(ctx->model, ctx->from)) {
        FIND(ctx, GUARD_STOP, ctx->life_age_ns, plan->from,
             " does not respond, and only its own servers can change its streams");
        SET_REMEDY(ctx, "A failover across domains needs no fence. Its watchdog fences ",
                   plan->from, " when that region returns.");
        return;
    }
    const struct plan_range range = guard_range(ctx);
    for (uint32_t i = range.begin; i < range.end; i++) {
        if (plan->streams[i].lack == NULL && guard_is_about(ctx, &plan->streams[i])) {
            (is_fence ? check_fence_of : check_unfence_of)(ctx, &plan->streams[i]);
        }
    }
    if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, 0, "afterwards, only ", is_fence ? plan->to : plan->from,
             " accepts the writes of each stream");
    }
}

const struct guard guard_other_side = {
    .id = "G61",
    .risk = "writers",
    .title = "One writer across domains",
    .variant = {&strategy_domains, .judge = check_other_side},
    .verbs = VERB_ONLY_FENCES | VERB_ONLY_UNFENCES,
    .before = STEP_FENCES | STEP_UNFENCES,
    .waiver = WAIVE_WARN,
    .accepts = "that a stream may have two writers, or none",
    .is_root_cause = true,
    .remedy = "Name only the streams that both regions accept writes for, with --streams. To move "
              "a live stream, use `farshore plan switchover`.",
    .console_remedy = "Choose only streams that both regions accept writes for: :{verb} "
                      "NAME,NAME. To move a live stream, type :switchover.",
    .go = "Across JetStream domains: after the fence or unfence, one stream of each pair accepts "
          "writes.",
    .warn = "For a fence, the other stream's failover is unfinished. For an unfence, the other "
            "region does not respond.",
    .stop = "The region does not respond; or afterwards no stream of a pair, or both, would accept "
            "writes.",
};

/* ---- a promotion in place ---- */

static void check_versions(struct guard_ctx *ctx, uint32_t region)
{
    const struct model *model = ctx->model;
    const struct server_row *old = NULL;
    bool is_known = false;
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        const struct server_row *row = &model->servers[model->server_order[i]];
        struct version version;
        if (row->region == region && row->has_jetstream && version_parse(row->version, &version)) {
            is_known = true;
            old = old == NULL && version_compare(&version, &(struct version){2, 12, 0}) < 0 ? row
                                                                                            : old;
        }
    }
    if (old != NULL) {
        FIND_REASON(ctx, "version", NULL, NULL, GUARD_STOP, 0, old->name, " runs nats-server ",
                    old->version, ", and a promotion across domains needs 2.12 or later");
    } else if (!is_known) {
        NOT_CHECKED(ctx, "the server versions in ", model->regions[region].name,
                    " are unknown; servers before 2.12 refuse the promotion");
    } else {
        FIND(ctx, GUARD_GO, 0, "the servers of ", model->regions[region].name,
             " promote a mirror in place");
    }
}

/* What no update can give to the promoted mirror; NULL if there is nothing. */
static const char *find_lost_setting(const struct plan_stream *stream,
                                     const struct stream_row *origin,
                                     const struct stream_row *mirror)
{
    const struct stream_config own = stream_config_of_text(origin->raw_config);
    if (own.has_sources) {
        return "its sources";
    }
    if (own.allow_msg_counter) {
        return "its counters";
    }
    if (!text_equal(stream->retention, "workqueue") || stream->naming.is_copied) {
        return NULL;
    }
    const struct stream_config copy = stream_config_of_text(
        stream->read_config != NULL ? stream->read_config : mirror->raw_config);
    return copy.raw.length > 0 && !copy.is_queue ? "its retention workqueue, which its mirror lacks"
                                                 : NULL;
}

static void find_differences(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    uint32_t origin = plan_origin_row(ctx->model, stream);
    uint32_t mirror = plan_mirror_row(ctx->model, stream);
    if (origin == ROW_NONE || mirror == ROW_NONE) {
        return;
    }
    const char *loss =
        find_lost_setting(stream, &ctx->model->streams[origin], &ctx->model->streams[mirror]);
    if (loss != NULL) {
        FIND_REASON(ctx, "setting", stream->account, stream->origin, GUARD_WARN, 0, stream->origin,
                    " continues in ", ctx->plan->to, " without ", loss);
        SET_SHELL_REMEDY(ctx,
                         "Accept it with --waive G62. Add sources afterwards with `nats stream ",
                         "edit`; no update adds counters or the retention workqueue.");
        guard_day(ctx)->remedy = "give a work queue's mirror that retention; sources and counters "
                                 "are not failed over across domains";
    }
}

static void check_in_place(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;

    check_versions(ctx, verb_has(plan->verb, VERB_RETURNS_HOME) ? ctx->from : ctx->to);
    for (uint32_t i = 0; i < plan->stream_count && verb_has(plan->verb, VERB_LOSES_MESSAGES); i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (plan_takes_over(stream) && !stream->is_promoted &&
            stream->naming.emptied == EMPTY_NOT_CHOSEN) {
            find_differences(ctx, stream);
        }
    }
}

const struct guard guard_in_place = {
    .id = "G62",
    .risk = "promotion",
    .title = "Promotion across domains",
    .consequence =
        "If {primary} fails, {streams} cannot take over with every setting of the origin.",
    .variant = {&strategy_domains, .judge = check_in_place},
    .day = {.remedy = "upgrade the region's servers to nats-server 2.12 or later"},
    .verbs = VERB_PROMOTES | VERB_RETURNS_HOME,
    .waiver = WAIVE_WARN,
    .accepts = "that a stream loses sources, counters or retention",
    .remedy = "Upgrade the region's servers to nats-server 2.12 or later.",
    .go = "Across JetStream domains: the region whose mirrors are promoted runs nats-server 2.12 "
          "or later.",
    .not_checked = "Its versions are unknown.",
    .warn = "A promoted stream lacks its origin's sources, counters or retention `workqueue`.",
    .stop = "One of its servers is older.",
};
