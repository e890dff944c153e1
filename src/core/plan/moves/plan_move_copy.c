/*
 * plan_move_copy.c - keep a copy of a stream in both regions during a planned move.
 *
 * Why:   a moving stream needs both regions for its quorum, and its mirror either moves after it or
 *        is deleted for the move. So a region's death could leave the other one without a usable copy.
 * How:   before anything moves, each region that is about to lose its copy gets a temporary mirror.
 *        They are deleted when the permanent mirror has caught up in its new region. A failover in
 *        between promotes the best mirror, deletes the others, and creates the permanent one again.
 * Rules: a copy never takes the space that the moves need. A stream whose copies do not fit, or
 *        cannot work, moves without them, and guard G37 says so.
 * See:   include/farshore/core/formats/move_copy.h; src/actions/steps/moves/step_move_copy.c;
 *        tests/unit/core/plan/moves/test_plan_relocate.c
 */
#include "plan_move_copy.h"

#include <string.h>

#include "core/health/stream_life.h"
#include "core/model/stream_traits.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/mirrors/ack_limit.h"
#include "core/plan/mirrors/plan_quiet.h"
#include "core/plan/recovery/plan_clear.h"
#include "core/util/versions.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/canary.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/formats/rehearsal.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/plan/relocate.h"
#include "farshore/core/util/wide.h"
#include "plan_relocate.h"
#include "plan_unfinished.h"
#include "plan_unpaired.h"

#define SUPERSEDED "superseded"     /* in a move record: [{"name":...}] */
#define FINAL_MIRROR "final_mirror" /* in a move record whose `mirror` is a move copy */

static const char *region_at(const struct plan *plan, size_t side)
{
    return side == 0 ? plan->from : plan->to;
}

static const struct stream_row *find_row(const struct plan_ctx *ctx,
                                         const struct plan_stream *stream, const char *name)
{
    const struct stream_row *row =
        name != NULL ? plan_row_named(ctx->model, stream->account, name) : NULL;
    return row != NULL && row->gone_mono_ns == NEVER ? row : NULL;
}

/* NULL if the name would be too long. */
static const char *name_in(struct plan *plan, const struct plan_stream *stream, const char *region)
{
    char name[STREAM_NAME_BYTES];
    return move_copy_name(region, stream->origin, name) ? plan_keep(plan, name) : NULL;
}

const char *plan_move_copy_in(struct plan_ctx *ctx, const struct plan_stream *stream,
                              const char *region)
{
    const char *name = name_in(ctx->plan, stream, region);
    const struct stream_row *row = find_row(ctx, stream, name);
    bool is_planned = stream->has_copy[text_equal(region, ctx->plan->from) ? 0 : 1];
    return is_planned || (row != NULL && stream_is_move_copy(row)) ? name : NULL;
}

/* ---- space ---- */

/* Of one replica. */
struct copy_need {
    int64_t bytes;       /* of the copy */
    int64_t moved_bytes; /* of the larger of the origin and its mirror */
    int64_t held_bytes;  /* that the origin stores */
    int64_t grown_bytes; /* by which the mirror is larger than the origin */
    int64_t replicas;
    bool is_in_memory, is_reserved;
};

static struct copy_need need_of(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                const struct copy_request *request)
{
    const struct stream_row *origin = find_row(ctx, stream, stream->origin);
    const struct stream_row *mirror = find_row(ctx, stream, stream->mirror);
    int64_t held = origin != NULL ? origin->bytes : 0;
    int64_t reserved = plan_read_number(request->mirror_config, "max_bytes");
    int64_t own = wide_later(held, plan_read_number(request->config, "max_bytes"));
    int64_t mirrored = wide_later(mirror != NULL ? mirror->bytes : 0, reserved);
    bool moves = stream->is_relocated && verb_has(ctx->plan->verb, VERB_MOVES_LIVE);
    return (struct copy_need){
        .bytes = wide_later(held, reserved),
        .held_bytes = held,
        .moved_bytes = moves ? wide_later(own, mirrored) : 0,
        .grown_bytes =
            stream->is_detached || plan_gives_first_mirror(stream) ? 0 : wide_count(mirrored - own),
        .replicas = wide_clamp(plan_read_number(request->mirror_config, "num_replicas"), 1, 5),
        .is_in_memory = stream_config_of_text(request->mirror_config).is_in_memory,
        .is_reserved = reserved > 0};
}

static bool gets_origin(const struct plan *plan, size_t side)
{
    return verb_has(plan->verb, VERB_RETURNS_HOME) == (side == 0);
}

/* What a server of the region gives up for the stream: its copy, and what then moves there. */
static int64_t server_need(const struct plan *plan, const struct copy_need *need, size_t side)
{
    return wide_add(need->bytes, gets_origin(plan, side) ? need->moved_bytes : need->grown_bytes);
}

/* True unless the region's servers have reported too little space. */
static bool fits_servers(const struct plan_ctx *ctx, const char *region,
                         const struct copy_need *need, int64_t bytes)
{
    const struct server_stores servers = ctx->facts->room.servers;
    int64_t reported = 0, fitting = 0;
    for (size_t i = 0; i < servers.count; i++) {
        if (text_equal(servers.rows[i].cluster, region)) {
            reported++;
            fitting += server_space_free(&servers.rows[i].space[need->is_in_memory]) >= bytes;
        }
    }
    return fitting == reported || fitting >= need->replicas;
}

static bool fits_account(const struct plan_ctx *ctx, const char *account,
                         const struct copy_need *need, const struct copy_budget *taken)
{
    const struct plan_room *room = &ctx->facts->room;
    size_t at = 0;
    while (at < room->usage_count && !text_equal(room->usages[at].account, account)) {
        at++;
    }
    if (at == room->usage_count) {
        return true;
    }
    const struct account_tier tier =
        account_tier_of(json_span_text(room->usages[at].raw), need->replicas);
    int64_t left = tier.free_bytes[need->is_in_memory];
    if (left >= 0 && need->is_reserved) {
        int64_t most = account_tier_reservable(&tier, &taken->reservations, need->is_in_memory);
        left = wide_least(left, wide_scale(most, need->replicas, 1));
    }
    /* A moving stream counts twice. */
    int64_t bytes = wide_add(taken->account_bytes[need->is_in_memory],
                             wide_scale(need->moved_bytes, need->replicas, 1));
    return account_tier_has_place(&tier, taken->account_streams) && (left < 0 || bytes <= left);
}

static struct reservations list_reservations(const struct model *model, const char *account)
{
    struct reservations sums = {0};
    if (versions_all_from(model, ROW_NONE, 2, 12, 5) != TRI_YES) {
        return sums; /* older servers ignore the replicas of the existing streams */
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->traits.max_bytes <= 0 || row->gone_mono_ns != NEVER ||
            !text_equal(row->account, account)) {
            continue;
        }
        const char *config = row->raw_config; /* the model keeps only some mirrors' */
        int64_t replicas =
            config != NULL ? plan_read_number(config, "num_replicas") : row->replicas;
        reservations_add(&sums, replicas, stream_config_of_text(config).is_in_memory,
                         row->traits.max_bytes);
    }
    return sums;
}

/* Turn the budget to the stream's account, and return a copy to try the stream in. */
static struct copy_budget budget_for(const struct plan_ctx *ctx, struct copy_budget *budget,
                                     const struct plan_stream *stream)
{
    if (!text_equal(budget->account, stream->account)) {
        budget->account = stream->account;
        budget->account_bytes[0] = budget->account_bytes[1] = budget->account_streams = 0;
        budget->reservations = list_reservations(ctx->model, stream->account);
    }
    return *budget;
}

/* Add the stream's copies to the budget, as all streams may move at once. Returns why they do not
 * fit, or NULL. */
static const char *take_space(struct plan_ctx *ctx, const struct plan_stream *stream,
                              const struct copy_request *request, struct copy_budget *budget)
{
    struct plan *plan = ctx->plan;
    const struct copy_need need = need_of(ctx, stream, request);
    bool is_needed = false;
    for (size_t side = 0; side < 2; side++) {
        const char *region = region_at(plan, side);
        if (request->placements[side] == NULL || plan_move_copy_in(ctx, stream, region) != NULL) {
            continue;
        }
        int64_t *bytes = &budget->server_bytes[side][need.is_in_memory];
        *bytes = wide_add(*bytes, server_need(plan, &need, side));
        int64_t copies = need.is_in_memory                                 ? 0
                         : need.moved_bytes > 0 && gets_origin(plan, side) ? 2
                                                                           : 1;
        budget->disk_bytes[side] =
            wide_add(budget->disk_bytes[side], wide_scale(need.held_bytes, copies, 1));
        if (!fits_servers(ctx, region, &need, *bytes) ||
            !plan_disks_may_fit(ctx->model, plan, ctx->facts, region, budget->disk_bytes[side],
                                need.replicas)) {
            return JOIN(plan, "the servers of ", region, " lack the free space");
        }
        bytes = &budget->account_bytes[need.is_in_memory];
        *bytes = wide_add(*bytes, wide_scale(need.bytes, need.replicas, 1));
        budget->account_streams++;
        is_needed = true;
    }
    return !is_needed || fits_account(ctx, stream->account, &need, budget)
               ? NULL
               : JOIN(plan, "the limits of account ", stream->account, " do not allow it");
}

/* ---- other obstacles ---- */

static const char *find_config_obstacle(const struct plan_ctx *ctx,
                                        const struct copy_request *request)
{
    struct json_span mirror = json_span_text(request->mirror_config);
    const struct mirror_scope scope = mirror_scope_of(request->mirror_config, request->config);
    if (scope.skips || scope.renames) {
        return "its mirror filters or transforms the subjects";
    }
    if (!plan_retains_by_limits(request->mirror_config)) {
        return "the retention of its mirror is not limits";
    }
    if (ack_limit_is_set(mirror)) {
        return ACK_LIMIT_OBSTACLE;
    }
    return stream_config_of_text(request->config).allow_msg_schedules && !plan_servers_have(ctx, 15)
               ? "it allows message schedules, at which a mirror stalls before nats-server 2.15"
               : NULL;
}

/* Why the operator may not create this mirror, or take the later step on it; or NULL. */
static const char *find_denied(struct plan_ctx *ctx, const struct plan_stream *stream,
                               const char *name, enum plan_kind later)
{
    struct plan *plan = ctx->plan;
    struct plan_step steps[2] = {{.kind = DO_CLONE}, {.kind = later}};
    for (size_t i = 0; i < ARRAY_COUNT(steps); i++) {
        steps[i].id = plan_step_id(plan, "move-copy", stream);
        steps[i].account = stream->account;
        steps[i].account_key = stream->account_key;
        steps[i].region = ctx->way;
        steps[i].stream = name;
        steps[i].expect = stream->origin;
    }
    const char *denied = plan_find_denied(ctx, steps, ARRAY_COUNT(steps));
    return denied != NULL ? JOIN(plan, "operator.app may not publish to ", denied) : NULL;
}

static const char *find_name_obstacle(struct plan_ctx *ctx, const struct plan_stream *stream,
                                      const char *region)
{
    struct plan *plan = ctx->plan;
    const char *name = name_in(plan, stream, region);
    const struct stream_row *row = find_row(ctx, stream, name);
    const struct stream_row *origin = find_row(ctx, stream, stream->origin);
    if (name == NULL) {
        return "its name is too long";
    }
    if (row != NULL && row->region != ROW_NONE &&
        (!stream_is_move_copy(row) || (origin != NULL && row->created_ns < origin->created_ns))) {
        return JOIN(plan, "an older stream has the name ", name);
    }
    return find_denied(ctx, stream, name, DO_END_COPY);
}

const char *plan_obstacle_of_new_mirror(struct plan_ctx *ctx, const struct plan_stream *stream,
                                        const struct plan_raws *raws, const char *region,
                                        struct copy_budget *budget)
{
    struct copy_request request = {raws->own, raws->copy, {NULL, NULL}};
    struct copy_budget taken = budget_for(ctx, budget, stream);
    request.placements[text_equal(region, ctx->plan->from) ? 0 : 1] = "{}";
    const char *denied =
        stream->is_relocated ? find_denied(ctx, stream, stream->mirror, DO_MOVE) : NULL;
    const char *obstacle = denied != NULL ? denied : take_space(ctx, stream, &request, &taken);
    *budget = obstacle == NULL ? taken : *budget;
    return obstacle != NULL ? JOIN(ctx->plan, "its mirror cannot be created: ", obstacle) : NULL;
}

/* ---- the steps of a planned move ---- */

/* The mirror's config, from which a failover can create the mirror again. */
static const char *config_of(struct plan *plan, const struct plan_stream *stream,
                             const char *mirror_config, const char *name, const char *placement)
{
    const char *config = plan_mirror_config(plan, mirror_config,
                                            stream->is_detached ? stream->mirror : stream->origin);
    config = EDITED(plan, config, {"name", plan_quote(plan, name)}, {"placement", placement},
                    {"republish", NULL}, {"sealed", NULL});
    config = plan_keep_quiet(plan, config, mirror_config);
    config = plan_edit_metadata(plan, config, PLAN_HOME, NULL);
    config = plan_edit_metadata(plan, config, TAIL_RECORD_KEY, NULL);
    config = plan_edit_metadata(plan, config, TAIL_RECORD_LATE_KEY, NULL);
    return plan_edit_metadata(plan, config, MOVE_COPY_KEY, plan_quote(plan, stream->mirror));
}

static void add_copy(struct plan_ctx *ctx, const struct plan_stream *stream,
                     const struct copy_request *request, size_t side)
{
    struct plan *plan = ctx->plan;
    const char *region = region_at(plan, side), *name = name_in(plan, stream, region);
    const char *source = stream->is_detached ? stream->mirror : stream->origin;
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_CLONE, side == 0 ? "move-copy" : "move-copy-to", "copy ", source,
                " into the temporary mirror ", name, " in ", region);
    step_sends(plan, step, JS_STREAM_CREATE, name,
               config_of(plan, stream, request->mirror_config, name, request->placements[side]));
    step->expect = source;
    step->undo = "delete the stream; it is only a copy";
    step_add_bool(plan, step, PLAN_CATCH_UP, true);
    /* Counting takes a consumer, which a stream may not allow, and which can hold up its move. */
    step_add_bool(plan, step, REHEARSAL_UNCOUNTED, true);
    if (stream->is_detached) {
        step_add_text(plan, step, MOVE_COPY_STARTS_WITH, stream->origin);
    }
}

void plan_add_move_copies(struct plan_ctx *ctx, struct plan_stream *stream,
                          const struct copy_request *request, struct copy_budget *budget)
{
    /* The canary has only test messages, and its drill may create no third stream. */
    if ((request->placements[0] == NULL && request->placements[1] == NULL) ||
        canary_is_stream(stream->origin)) {
        return;
    }
    struct copy_budget taken = budget_for(ctx, budget, stream);
    const char *obstacle = find_config_obstacle(ctx, request);
    for (size_t side = 0; side < 2 && obstacle == NULL; side++) {
        obstacle = request->placements[side] != NULL
                       ? find_name_obstacle(ctx, stream, region_at(ctx->plan, side))
                       : NULL;
    }
    stream->uncopied = obstacle != NULL ? obstacle : take_space(ctx, stream, request, &taken);
    for (size_t side = 0; side < 2 && stream->uncopied == NULL; side++) {
        if (request->placements[side] != NULL) {
            *budget = taken;
            stream->has_copy[side] = true;
            add_copy(ctx, stream, request, side);
        }
    }
}

/* STREAM.DELETE of a move copy, once the permanent mirror has caught up in its region. */
DEFINE_STEP_KIND(end_copy, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_NEEDS_OLD_REGION);

void plan_end_move_copies(struct plan_ctx *ctx, const struct plan_stream *stream,
                          const char *standby)
{
    struct plan *plan = ctx->plan;
    for (size_t side = 0; side < 2; side++) {
        const char *name = plan_move_copy_in(ctx, stream, region_at(plan, side));
        if (name == NULL) {
            continue;
        }
        struct plan_step *step =
            STEP_OF(ctx, stream, DO_END_COPY, side == 0 ? "end-copy" : "end-copy-to", "delete ",
                    name, " once ", stream->mirror, " has caught up in ", standby);
        step_sends(plan, step, JS_STREAM_DELETE, name, NULL);
        step->expect = stream->origin;
        step_add_text(plan, step, MOVE_COPY_MIRROR, stream->mirror);
        step_add_text(plan, step, MOVE_COPY_MIRROR_IN, standby);
    }
}

/* ---- failover ---- */

static bool is_mirror_of(const struct model *model, const struct stream_row *row,
                         const char *origin)
{
    return row->mirror != ROW_NONE &&
           text_equal(model->streams[model->mirrors[row->mirror].origin].stream, origin);
}

/* False for a stream that was listed, but lost its servers or its leader before its config was read. */
static bool is_described(const struct stream_row *row)
{
    return row != NULL && (row->mirror != ROW_NONE || row->raw_config != NULL);
}

/* False unless the promoted mirror is a move copy, and no other stream has taken its mirror's name. */
static bool read_permanent(const struct plan_ctx *ctx, const struct plan_stream *stream,
                           char out[STREAM_NAME_BYTES])
{
    if (!move_copy_read(stream->mirror, json_span_text(plan_raws_of(ctx, stream).copy), out) ||
        !stream_name_is_intact(out)) {
        return false;
    }
    const struct stream_row *row = find_row(ctx, stream, out);
    return !is_described(row) || is_mirror_of(ctx->model, row, stream->origin);
}

bool plan_supersedes(const struct plan_ctx *ctx, const struct plan_stream *stream,
                     const struct stream_row *other)
{
    char permanent[STREAM_NAME_BYTES];
    return !text_equal(other->stream, stream->mirror) &&
           (stream_is_move_copy(other) ||
            (read_permanent(ctx, stream, permanent) && text_equal(other->stream, permanent)));
}

/* The record of the stream's interrupted move, or of a failover that has superseded one; or NULL. */
static const char *find_interrupted(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_moves *moves = &ctx->facts->moves;
    for (size_t i = 0; i < moves->count; i++) {
        const struct plan_move *move = &moves->rows[i];
        if (text_equal(move->head.stream, stream->origin) &&
            text_equal(move->head.account_key, stream->account_key) &&
            (move->head.kind == MOVE_RELOCATE ||
             json_has(json_span_text(move->record), SUPERSEDED))) {
            return move->record;
        }
    }
    return NULL;
}

const char *plan_undo_move_settings(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const char *config)
{
    struct plan *plan = ctx->plan;
    const char *record = config != NULL && verb_has(plan->verb, VERB_LOSES_MESSAGES)
                             ? find_interrupted(ctx, stream)
                             : NULL;
    if (record == NULL) {
        return config;
    }
    const char *before = plan_read_object(plan, json_span_text(record), "config");
    const char *declared = plan_declared_in_record(plan, record);
    return EDITED(
        plan, config, {"retention", plan_read_set(plan, before, "retention")},
        EDIT_IF(declared != NULL, "placement", text_equal(declared, "{}") ? NULL : declared));
}

void plan_put_superseded(struct plan_ctx *ctx, const struct plan_stream *stream,
                         struct json_out *out)
{
    char permanent[STREAM_NAME_BYTES];
    struct plan_array names = plan_array(ctx->plan);
    bool is_copy = read_permanent(ctx, stream, permanent);
    const char *interrupted = find_interrupted(ctx, stream), *tail_config = NULL;
    int64_t tail_bytes = plan_read_number(interrupted, RELOCATE_TAIL_BYTES);
    if (tail_bytes > 0 && plan_tail_mirror(ctx, stream, &tail_config) == NULL) {
        json_int(out, RELOCATE_TAIL_BYTES, tail_bytes);
    }
    if (is_copy) {
        json_text(out, FINAL_MIRROR, permanent);
        PLAN_ARRAY_ADD(&names, JSON_TEXT("name", permanent));
    }
    for (size_t side = 0; side < 2; side++) {
        const char *name = name_in(ctx->plan, stream, region_at(ctx->plan, side));
        const struct stream_row *row = find_row(ctx, stream, name);
        /* The model may never have seen a copy in the dead region, or its config. */
        bool may_be_dead = side == 0 && name != NULL && (is_copy || interrupted != NULL);
        if (is_described(row) ? plan_supersedes(ctx, stream, row) : may_be_dead) {
            PLAN_ARRAY_ADD(&names, JSON_TEXT("name", name));
        }
    }
    JSON_ADD(out, JSON_RAW(SUPERSEDED, plan_array_end_if_any(&names)));
}

/* STREAM.DELETE of a mirror that a planned move has left beside the promoted one. It may be dead. */
DEFINE_STEP_KIND(supersede, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_NEEDS_RECORD);

void plan_add_superseded(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    for (struct json_list rows = json_list(json_span_text(stream->record), SUPERSEDED);
         json_list_object(&rows);) {
        const char *name = plan_read_name(plan, rows.item, "name");
        struct plan_step *step =
            STEP_OF(ctx, stream, DO_SUPERSEDE, "supersede", "delete the mirror ", name,
                    " and its consumers, if the interrupted move has left them");
        step_extend_id(plan, step, name);
        step_sends(plan, step, JS_STREAM_DELETE, name, NULL);
        step->expect = stream->origin;
    }
}

const char *plan_final_mirror(struct plan *plan, const struct plan_stream *stream)
{
    struct json_span record = json_span_text(stream->record);
    return json_has(record, FINAL_MIRROR) ? plan_read_name(plan, record, FINAL_MIRROR)
                                          : stream->mirror;
}
