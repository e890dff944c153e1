/*
 * plan_space.c - fit the second copies into the standby, with one reservation for each stream.
 *
 * Facts: a server has its limit free, less the bytes that it stores or the sum of its streams' max_bytes,
 *        whichever is more. A new stream needs its whole max_bytes free on each of its servers.
 * How:   a new stream inherits the reservation of its mirror. Beyond that, it needs only what the mirror
 *        is recreated with: its bytes, and a headroom that is the same for all streams.
 * Rules: the mirrors' headroom takes at most half of the space that is left. A stream's mirror keeps its
 *        reservation if everything fits, or if the account requires max_bytes.
 * See:   include/farshore/core/formats/reduced_mirror.h; src/actions/steps/limits/step_resize.c;
 *        tests/unit/core/plan/limits/test_plan_space.c
 */
#include "plan_space.h"

#include "core/health/judge.h"
#include "core/health/stream_quorum.h"
#include "core/plan/moves/plan_unfinished.h"
#include "core/util/versions.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/reduced_mirror.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"

#define REPLICAS_MOST 5
#define SAVED_USAGE_NS (24 * 60 * NS_PER_MINUTE) /* an older one counts as unknown */
#define HEADROOM_LEAST (INT64_C(64) << 10)

/* ---- what the copies need ---- */

struct need {
    int64_t all;  /* on all servers together */
    int64_t each; /* on every server, for the streams with a replica on all of them */
    /* By the number of replicas, the largest of one stream: beside all reservations, and beside the
     * stored bytes alone. */
    int64_t largest[REPLICAS_MOST + 1], whole[REPLICAS_MOST + 1];
};

static void add_need(struct need *need, const struct plan_naming *naming, int64_t servers)
{
    const struct plan_inheritance *from = &naming->inheritance;
    /* The replica of a server that is down takes no space on the others. */
    int64_t replicas = wide_clamp(wide_least(naming->replicas, servers), 1, REPLICAS_MOST);
    int64_t whole = wide_later(naming->bytes, naming->max_bytes);
    int64_t reused = from->mirror_bytes > 0 ? wide_clamp(from->replicas, 1, replicas) : replicas;
    int64_t one = wide_add(wide_count(whole - from->bytes), from->mirror_bytes);
    need->all = wide_add(
        need->all, wide_add(wide_scale(one, reused, 1), wide_scale(whole, replicas - reused, 1)));
    need->each = wide_add(need->each, reused == servers ? one : 0);
    need->largest[reused] = wide_later(need->largest[reused], one);
    need->largest[replicas - reused] = wide_later(need->largest[replicas - reused], whole);
    need->whole[replicas] = wide_later(need->whole[replicas], whole);
}

static int64_t free_on(const struct server_store *server, bool is_in_memory, bool has_reservations)
{
    struct server_space space = server->space[is_in_memory];
    space.reserved_bytes = has_reservations ? space.reserved_bytes : 0;
    return server_space_free(&space);
}

/* The most that so many servers each have free. */
static int64_t free_on_each(struct server_stores servers, size_t count, bool is_in_memory,
                            bool has_reservations)
{
    int64_t most = 0;
    for (size_t i = 0; i < servers.count; i++) {
        int64_t left = free_on(&servers.rows[i], is_in_memory, has_reservations);
        size_t as_empty = 0;
        for (size_t k = 0; k < servers.count; k++) {
            as_empty += free_on(&servers.rows[k], is_in_memory, has_reservations) >= left ? 1 : 0;
        }
        most = as_empty >= count ? wide_later(most, left) : most;
    }
    return most;
}

static bool is_short(struct space_shortage *out, const char *who, int64_t needed, int64_t left)
{
    *out = (struct space_shortage){who, needed, left};
    return needed > left;
}

bool plan_space_is_short(const struct plan *plan, struct server_stores servers, bool is_in_memory,
                         struct space_shortage *out)
{
    static const char *const ranks[REPLICAS_MOST] = {
        "the emptiest server of ", "the second emptiest server of ",
        "the third emptiest server of ", "the fourth emptiest server of ",
        "the fifth emptiest server of "};
    struct need need = {0};
    int64_t all = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_naming *naming = &plan->streams[i].naming;
        if (plan_naming_recreates(naming) && naming->is_in_memory == is_in_memory) {
            add_need(&need, naming, (int64_t)servers.count);
        }
    }
    for (size_t i = 0; i < servers.count; i++) {
        all = wide_add(all, free_on(&servers.rows[i], is_in_memory, true));
    }
    bool lacks = servers.count > 0 && is_short(out, "", need.all, all);
    for (size_t count = 1; !lacks && count <= servers.count && count <= REPLICAS_MOST; count++) {
        const char *who =
            count > 1 && count == servers.count ? "the fullest server of " : ranks[count - 1];
        lacks = is_short(out, who, need.largest[count],
                         free_on_each(servers, count, is_in_memory, true)) ||
                is_short(out, who, need.whole[count],
                         free_on_each(servers, count, is_in_memory, false));
    }
    return lacks || (servers.count > 0 &&
                     is_short(out, "the fullest server of ", need.each,
                              free_on_each(servers, servers.count, is_in_memory, true)));
}

/* ---- servers that are down ---- */

int64_t plan_count_absent(const struct model *model, uint32_t region)
{
    int64_t count = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        count += row->name != NULL && row->region == region && row->has_jetstream &&
                 row->state != SERVER_UP && judge_is_member(model, i) == TRI_YES;
    }
    return count;
}

bool plan_can_place(const struct model *model, const struct plan *plan,
                    const struct plan_stream *stream, int64_t responding)
{
    int64_t replicas = stream->naming.replicas;
    if (replicas <= responding) {
        return true;
    }
    int64_t absent = plan_count_absent(model, model_find_region(model, plan->to)) +
                     stream_count_unseen_members(model, plan_mirror_of(model, stream));
    return replicas <= responding + absent && 2 * responding > replicas &&
           model->meta.has_quorum == TRI_YES && plan_find_step(plan, "rescue") == SIZE_MAX &&
           versions_all_from(model, model_find_region(model, plan->from), 2, 15, 0) == TRI_YES;
}

/* ---- sharing the reservations ---- */

struct account_usage plan_usage_of(const struct model *model, const struct plan_facts *facts,
                                   const char *account)
{
    const struct plan_room *room = &facts->room;
    for (size_t i = 0; i < room->usage_count; i++) {
        if (text_equal(room->usages[i].account, account)) {
            return (struct account_usage){room->usages[i].raw, -1};
        }
    }
    const struct usage_row *saved =
        model->meta.has_quorum != TRI_YES && !facts->is_after_rescue
            ? account_find_usage(&model->accounts, view_account_key(model, account))
            : NULL;
    int64_t age_ns = saved != NULL ? model_age_or_none(model, saved->mono_ns) : -1;
    return age_ns >= 0 && age_ns <= SAVED_USAGE_NS ? (struct account_usage){saved->raw, age_ns}
                                                   : (struct account_usage){NULL, -1};
}

struct account_tier plan_tier_of(const struct model *model, const struct plan_facts *facts,
                                 const char *account, int64_t replicas)
{
    const char *raw = plan_usage_of(model, facts, account).raw;
    return raw != NULL ? account_tier_of(json_span_text(raw), replicas) : (struct account_tier){0};
}

static struct plan_inheritance read_inheritance(const char *mirror_config)
{
    return (struct plan_inheritance){
        .bytes = wide_count(plan_read_number(mirror_config, "max_bytes")),
        .replicas = wide_later(plan_read_number(mirror_config, "num_replicas"), 1)};
}

/* An earlier run has decided, and may have removed the mirror's limit already. */
static void recall_inheritance(struct plan_stream *stream)
{
    struct plan_inheritance *from = &stream->naming.inheritance;
    *from = read_inheritance(stream->earlier.mirror_config);
    from->bytes = read_inheritance(stream->earlier.mirror.config).bytes;
    from->mirror_bytes = wide_signed(plan_recorded(stream, REDUCED_BYTES));
    from->is_recorded = true;
}

/* Across domains the mirror is deleted after the copy, unless it has readers: then it needs its limit. */
static bool can_inherit(const struct plan_stream *stream, bool is_in_memory)
{
    const struct plan_naming *naming = &stream->naming;
    bool is_ahead =
        naming->is_copied
            ? !stream->is_promoted && !json_is_true(json_span_text(stream->record), "has_readers")
            : plan_reclaims(stream) && plan_has_steps(stream, STEPS_ERASE);
    return is_ahead && stream->record != NULL && naming->is_in_memory == is_in_memory &&
           naming->max_bytes > 0 && !naming->inheritance.is_recorded;
}

static bool is_undecided(const struct plan_naming *naming)
{
    return naming->inheritance.bytes > 0 && !naming->inheritance.is_recorded;
}

static void give_headroom(struct plan *plan, int64_t headroom)
{
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        struct plan_naming *naming = &plan->streams[i].naming;
        if (is_undecided(naming)) {
            naming->inheritance.mirror_bytes =
                wide_least(naming->inheritance.bytes, reduced_limit(naming->bytes, headroom));
        }
    }
}

static void share(struct plan_ctx *ctx, bool is_in_memory)
{
    struct plan *plan = ctx->plan;
    const struct plan_room *room = &ctx->facts->room;
    struct space_shortage shortage;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        struct plan_stream *stream = &plan->streams[i];
        if (can_inherit(stream, is_in_memory)) {
            const char *config = plan_raws_of(ctx, stream).copy;
            const struct plan_inheritance from = read_inheritance(config);
            if (stream_config_of_text(config).is_in_memory == is_in_memory &&
                !plan_tier_of(ctx->model, ctx->facts, stream->account, from.replicas)
                     .needs_max_bytes) {
                stream->naming.inheritance = from;
            }
        }
    }
    int64_t headroom = REDUCED_HEADROOM_MOST;
    do {
        give_headroom(plan, headroom);
        headroom /= 2;
    } while (headroom > HEADROOM_LEAST &&
             plan_space_is_short(plan, room->servers, is_in_memory, &shortage));
    give_headroom(plan, headroom);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        struct plan_stream *stream = &plan->streams[i];
        struct plan_inheritance *from = &stream->naming.inheritance;
        if (is_undecided(&stream->naming)) {
            stream->record =
                EDITED(plan, stream->record,
                       {REDUCED_BYTES, plan_print(plan, (uint64_t)from->mirror_bytes)});
            from->is_recorded = true;
        }
    }
}

void plan_share_space(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    struct space_shortage shortage;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan_continues(&plan->streams[i]) &&
            plan_recorded(&plan->streams[i], REDUCED_BYTES) > 0) {
            recall_inheritance(&plan->streams[i]);
        }
    }
    for (int is_in_memory = 0; is_in_memory < 2; is_in_memory++) {
        if (plan_space_is_short(plan, ctx->facts->room.servers, is_in_memory, &shortage)) {
            share(ctx, is_in_memory);
        }
    }
}

/* ---- steps ---- */

void plan_mark_lifting(struct plan *plan, const struct plan_stream *stream, struct plan_step *step)
{
    step_add_flag(plan, step, REDUCED_LIFTS, stream->naming.inheritance.mirror_bytes > 0);
}

void plan_mark_reducing(struct plan *plan, const struct plan_stream *stream, struct plan_step *step)
{
    if (stream->naming.inheritance.mirror_bytes > 0) {
        step_add_number(plan, step, REDUCED_BYTES,
                        (uint64_t)stream->naming.inheritance.mirror_bytes);
    }
}

/* STREAM.UPDATE that raises a mirror's max_bytes. It may move the meta leader, so no stream may be moving. */
DEFINE_STEP_KIND(resize, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_AFTER_STREAMS);

void plan_add_resizes(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->is_relocated && plan_takes_over(stream) &&
            reduced_read_full(json_span_text(plan_raws_of(ctx, stream).copy)) > 0) {
            struct plan_step *step =
                STEP_OF(ctx, stream, DO_RESIZE, "resize", "give ", stream->mirror,
                        " its max_bytes back; if the ",
                        "meta leader lacks that much space, move it to the mirror");
            step_sends(plan, step, JS_STREAM_UPDATE, stream->mirror, NULL);
            step->undo = "lower the mirror's max_bytes again";
        }
    }
}
