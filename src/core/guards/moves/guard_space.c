/*
 * guard_space.c - G74: will each stream's move find the space that its step asks for?
 *
 * Facts: old and new replicas both count against the account's limit. Streams wait for each other, so
 *        each has to fit alone, and may count on the servers' space that the others free.
 * See:   src/actions/steps/moves/step_relocate.c; tests/unit/core/plan/moves/test_plan_relocate.c
 */
#include "core/guards/guard_impl.h"
#include "core/plan/limits/plan_space.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/wide.h"

/* A stream or mirror that a step moves, and that has not begun to. */
struct move {
    const struct plan_stream *stream;
    const struct stream_row *row;
    struct stream_config config;
    int64_t replicas;
    uint32_t target; /* the region's row */
};

static bool read_move(const struct guard_ctx *ctx, const struct plan_step *step, struct move *out)
{
    const struct model *model = ctx->model;
    uint32_t at = step_kind_has(step->kind, STEP_MOVES_STREAM)
                      ? model_find_stream(model, step->account, step->stream)
                      : ROW_NONE;
    if (at == ROW_NONE) {
        return false;
    }
    const struct stream_row *row = &model->streams[at];
    *out = (struct move){.stream = plan_find_stream_of(ctx->plan, step),
                         .row = row,
                         .config = stream_config_of_text(row->raw_config),
                         .target = model_find_region(model, step->expect)};
    out->replicas = wide_later(wide_signed(out->config.num_replicas), 1);
    bool is_recreated = out->stream != NULL && out->stream->is_detached && row->mirror != ROW_NONE;
    return out->stream != NULL && !is_recreated && row->gone_mono_ns == NEVER &&
           row->region != ROW_NONE && out->target != ROW_NONE && row->region != out->target &&
           !stream_config_is_placed_in(&out->config, step->expect);
}

/* The mirror of an origin that moves; else NULL. It moves later, unless it is deleted first. */
static const struct stream_row *mirror_of(const struct guard_ctx *ctx, const struct move *move)
{
    uint32_t at = plan_mirror_row(ctx->model, move->stream);
    return at != ROW_NONE && move->row->mirror == ROW_NONE ? &ctx->model->streams[at] : NULL;
}

/* What one replica stores or reserves. */
static int64_t server_bytes_of(const struct stream_row *row)
{
    return wide_later(row->bytes, row->traits.max_bytes);
}

static bool lacks_account_space(struct guard_ctx *ctx, const struct move *move)
{
    const struct stream_row *row = move->row, *mirror = mirror_of(ctx, move);
    struct account_tier tier = plan_tier_of(ctx->model, ctx->facts, row->account, move->replicas);
    int64_t *left = &tier.free_bytes[move->config.is_in_memory];
    struct ready_number need, room;
    if (move->stream->is_detached && mirror != NULL && *left >= 0) {
        *left = wide_add(*left, wide_scale(mirror->bytes, move->replicas, 1));
    }
    if (tier.replicas == 0 ||
        account_tier_has_space(&tier, row->bytes, move->config.is_in_memory)) {
        return false;
    }
    FIND_BY_STREAM(ctx, "account-full", move->stream, GUARD_STOP, row->stream, " needs ",
                   ready_print_bytes(&need, wide_scale(row->bytes, move->replicas, 1)),
                   " while it moves, and account ", row->account, " has ",
                   ready_print_bytes(&room, *left), " free");
    return true;
}

/* The most that one server of the region gains from the streams and mirrors that leave it. */
static int64_t freed_in(const struct guard_ctx *ctx, uint32_t region)
{
    int64_t bytes = 0;
    for (uint32_t i = 0; i < ctx->plan->step_count; i++) {
        struct move move;
        if (!read_move(ctx, &ctx->plan->steps[i], &move)) {
            continue;
        }
        const struct stream_row *mirror = mirror_of(ctx, &move);
        if (move.stream->is_detached && mirror != NULL && mirror->region == region) {
            bytes = wide_add(bytes, server_bytes_of(mirror));
        }
        bytes = wide_add(bytes, move.row->region == region ? server_bytes_of(move.row) : 0);
    }
    return bytes;
}

/* How many of the target's servers have that much free. One that has not reported counts as empty. */
static int64_t count_fitting(const struct guard_ctx *ctx, const struct move *move, int64_t bytes)
{
    const struct server_stores servers = ctx->facts->room.servers;
    int64_t count = plan_count_servers(ctx->model, move->target);
    for (size_t i = 0; i < servers.count; i++) {
        const struct server_store *server = &servers.rows[i];
        if (text_equal(server->cluster, ctx->model->regions[move->target].name) &&
            server_space_free(&server->space[move->config.is_in_memory]) < bytes) {
            count--;
        }
    }
    return count;
}

static bool lacks_server_space(struct guard_ctx *ctx, const struct move *move, int64_t freed)
{
    const struct stream_row *mirror = mirror_of(ctx, move);
    struct ready_number need, replicas, count;
    int64_t bytes = server_bytes_of(move->row);
    if (mirror != NULL && mirror->region == move->target && !move->stream->is_detached) {
        freed = wide_minus(freed, server_bytes_of(mirror));
    }
    int64_t fitting = count_fitting(ctx, move, wide_minus(bytes, freed));
    if (!model_has_system_account(ctx->model) || fitting >= move->replicas) {
        return false;
    }
    FIND_BY_STREAM(ctx, "servers-full", move->stream, GUARD_STOP, move->row->stream, " needs ",
                   ready_print_bytes(&need, bytes), " on each of ",
                   ready_print(&replicas, move->replicas), " servers in ",
                   ctx->model->regions[move->target].name, ", and ",
                   ready_print(&count, wide_count(fitting)), " have that much free");
    return true;
}

static bool exceeds_own_limits(struct guard_ctx *ctx, const struct move *move)
{
    const struct stream_row *row = move->row;
    if (!stream_config_refuses(&move->config, (uint64_t)wide_count(row->msgs),
                               (uint64_t)wide_count(row->bytes))) {
        return false;
    }
    FIND_BY_STREAM(ctx, "over-limit", move->stream, GUARD_STOP, row->stream,
                   " holds more than its max_msgs or max_bytes allows, and a new replica would "
                   "refuse the excess");
    return true;
}

static void check_move_space(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_stream *stopped = NULL;
    int64_t freed_in_to = freed_in(ctx, ctx->to), freed_in_from = freed_in(ctx, ctx->from);
    bool has_move = false, has_unknown_limits = false;
    /* A resumed run's moves have taken space that they give back. Its steps wait for that. */
    for (uint32_t i = 0; i < plan->step_count && !plan->is_resumed; i++) {
        struct move move;
        if (!read_move(ctx, &plan->steps[i], &move) || move.stream == stopped) {
            continue;
        }
        has_move = true;
        has_unknown_limits |= plan_usage_of(ctx->model, ctx->facts, move.row->account).raw == NULL;
        if (exceeds_own_limits(ctx, &move) || lacks_account_space(ctx, &move) ||
            lacks_server_space(ctx, &move, move.target == ctx->to ? freed_in_to : freed_in_from)) {
            stopped = move.stream;
        }
    }
    if (stopped == NULL && has_unknown_limits) {
        NOT_CHECKED(ctx, "the limits of an account are unknown, so each move checks them");
    } else if (stopped == NULL && has_move) {
        FIND(ctx, GUARD_GO, 0, "each stream has space for its new replicas");
    }
}

const struct guard guard_move_space = {
    .id = "G74",
    .risk = "move-space",
    .title = "Space for the moves",
    .judge = check_move_space,
    .verbs = VERB_MOVES_LIVE | VERB_DEMOTES,
    .waiver = WAIVE_STOP,
    .accepts = "that the run may stop at a stream that does not fit",
    .remedy = "Raise the limit, or free space. Or leave the stream out with --except.",
    .console_remedy = "Raise the limit, or free space.",
    .go = "The account's limit and the target's servers have space for the new replicas of each "
          "stream and mirror that moves.",
    .not_checked = "An account did not report its limits. Each move checks them before it begins.",
    .stop = "A stream lacks that space even if it moves alone, or it has `discard: new` and holds "
            "more than its own limits allow. The finding is waived for each stream.",
};
