/*
 * plan_naming.c - decide whether a stream can keep its name, and which clients fail if not.
 *
 * See:   include/farshore/core/plan/plan_naming.h; plan_reclaim.c;
 *        tests/unit/core/plan/names/test_plan_reclaim.c
 */
#include "farshore/core/plan/plan_naming.h"

#include <string.h>

#include "core/health/loss/loss.h"
#include "core/health/mirrors/origin_break.h"
#include "core/health/origin_quorum.h"
#include "core/health/stream_quorum.h"
#include "core/plan/mirrors/ack_limit.h"
#include "core/plan/mirrors/plan_queue_copy.h"
#include "core/plan/promotion/plan_evacuate.h"
#include "core/plan/promotion/plan_unseen.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/wide.h"
#include "plan_holes.h"

#define CONSUMERS_NAMED 8

static const struct stream_row *existing(const struct plan_ctx *ctx, uint32_t row)
{
    return row != ROW_NONE && ctx->model->streams[row].gone_mono_ns == NEVER
               ? &ctx->model->streams[row]
               : NULL;
}

static const struct stream_row *origin_of(const struct plan_ctx *ctx,
                                          const struct plan_stream *stream)
{
    return existing(ctx, plan_origin_row(ctx->model, stream));
}

static const struct stream_row *mirror_of(const struct plan_ctx *ctx,
                                          const struct plan_stream *stream)
{
    return existing(ctx, plan_mirror_row(ctx->model, stream));
}

uint64_t plan_replicated_seq(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    if (stream->record != NULL) {
        return plan_recorded(stream, "replicated_seq");
    }
    const struct stream_row *row = (stream->is_promoted ? origin_of : mirror_of)(ctx, stream);
    return row == NULL ? 0 : stream->is_promoted ? row->successor_seq : row->last_seq;
}

bool plan_takes_over(const struct plan_stream *stream)
{
    return stream->lack == NULL && !stream->naming.is_left &&
           (!life_is(stream->state, LIFE_UNEXPECTED) || plan_promotes_orphan(stream) ||
            stream->is_unpaired);
}

bool plan_reclaims(const struct plan_stream *stream)
{
    return stream->lack == NULL && stream->naming.is_reclaimed &&
           stream->naming.emptied == EMPTY_NOT_CHOSEN;
}

bool plan_ends_with_name(const struct plan *plan, const struct plan_stream *stream)
{
    bool may_share_name = !strategy_shares_names(plan->strategy, plan->from, plan->to);
    return stream->naming.has_name || stream->is_relocated ||
           (may_share_name && text_equal(stream->origin, stream->successor));
}

bool plan_has_other_names(const struct plan *plan)
{
    bool has_other = false;
    for (uint32_t i = 0; i < plan->stream_count && !has_other; i++) {
        has_other = !text_equal(plan->streams[i].origin, plan->streams[i].mirror);
    }
    return has_other;
}

void plan_lend_subject(struct plan *plan, struct plan_stream *stream, const char *config)
{
    if (stream->subjects == NULL && plan_sets(config, "sources")) {
        stream->subjects = ONE_SUBJECT(plan, SUBJECT_LENT, stream->origin);
    }
}

bool plan_has_lent_subject(const struct plan_stream *stream)
{
    static const char start[] = "[\"" SUBJECT_LENT;
    return stream->subjects != NULL && strncmp(stream->subjects, start, strlen(start)) == 0;
}

/* ---- consumers ---- */

static const char *add_name(struct plan *plan, const char *list, const char *name, uint32_t *count)
{
    (*count)++;
    return *count == 1                     ? plan_keep(plan, name)
           : *count <= CONSUMERS_NAMED     ? JOIN(plan, list, ", ", name)
           : *count == CONSUMERS_NAMED + 1 ? JOIN(plan, list, " and others")
                                           : list;
}

/* List the origin's durable consumers, as in "worker, mailer". NULL if it has none. */
static const char *name_consumers(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  uint32_t *count)
{
    const struct stream_row *origin = stream->unseen.is_unseen ? NULL : origin_of(ctx, stream);
    const char *list = NULL;
    if (stream->unseen.consumers != NULL) {
        struct json_list configs = json_list(json_span_text(stream->unseen.consumers), "");
        for (char name[STREAM_NAME_BYTES]; json_list_object(&configs);) {
            if (!consumer_is_ephemeral(configs.item) &&
                consumer_read_name(configs.item, name, sizeof(name))) {
                list = add_name(ctx->plan, list, name, count);
            }
        }
        return list;
    }
    for (uint32_t at = origin != NULL ? origin->first_consumer : ROW_NONE; at != ROW_NONE;
         at = ctx->model->consumers[at].next) {
        const struct consumer_row *row = &ctx->model->consumers[at];
        if (!consumer_is_ephemeral(json_span_text(row->raw))) {
            list = add_name(ctx->plan, list, row->name, count);
        }
    }
    return list;
}

/* ---- obstacles ---- */

static bool refuses_copies(const char *config)
{
    return ack_limit_is_set(json_span_text(config)) &&
           stream_config_of_text(config).retention == RETENTION_LIMITS;
}

/* The restore has the mirror's config, and servers refuse counters beside some settings. */
static bool can_restore_counters(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                 const struct plan_raws *raws)
{
    const struct stream_config mirror = stream_config_of_text(raws->copy);
    bool is_refused = mirror.is_in_memory || mirror.discards_new || mirror.allow_msg_ttl ||
                      !plan_retains_by_limits(raws->copy);
    return ctx->request->recipe != RECIPE_IN_PLACE && (stream->is_promoted || !is_refused) &&
           !counters_are_in_memory(json_span_text(raws->own));
}

static const char *find_obstacle(struct plan_ctx *ctx, const struct plan_stream *stream,
                                 const struct plan_raws *raws)
{
    if (!plan_survivors_have(ctx, 10)) {
        return "that needs nats-server 2.10 or later on every server";
    }
    if (stream->recipe == RECIPE_SOURCES || stream_config_of_text(raws->copy).has_sources) {
        return "the recipe `sources` renumbers its messages";
    }
    if (stream->is_partial) {
        return "its mirror is filtered, so the origin has the only copy of the other messages";
    }
    if (stream->is_promoted &&
        refuses_copies(raws->copy)) { /* else its promotion removes the limit */
        return ACK_LIMIT_OBSTACLE;
    }
    if (counters_are_on(json_span_text(raws->own)) && !can_restore_counters(ctx, stream, raws)) {
        return "it has counters, and will refuse every increment: only the restore of a mirror in "
               "files, with its origin's settings, can count";
    }
    if (stream->recipe == RECIPE_RESTORE && stream_config_of_text(raws->own).is_in_memory) {
        return "it is stored in memory, which needs nats-server 2.12 or later";
    }
    if (plan_sets(raws->own, "allow_msg_schedules") && !plan_survivors_have(ctx, 15)) {
        return "it allows message schedules, at which a mirror stalls before nats-server 2.15";
    }
    if (stream->unseen.is_unseen && stream->unseen.consumers == NULL) {
        return "its consumers are not listed yet, and would be deleted with it: run `reclaim` "
               "later";
    }
    uint32_t consumers = 0;
    if (plan_has_queue_copy(ctx, stream)) {
        return plan_obstacle_of_pages(ctx, stream);
    }
    if (text_equal(stream->retention, "workqueue") &&
        name_consumers(ctx, stream, &consumers) == NULL) {
        return "it is a work queue without a known consumer, so its mirror may have the only copy "
               "of its jobs";
    }
    return NULL;
}

/* ---- clients that stop working ---- */

static const char *describe_broken_clients(struct plan_ctx *ctx, const struct plan_stream *stream,
                                           const struct plan_raws *raws)
{
    uint32_t count = 0;
    if (stream->naming.is_left) {
        return stream_is_kv(stream->origin) && stream_config_of_text(raws->copy).mirror_direct
                   ? "writes and watches of this bucket; its mirror is not promoted, and still "
                     "answers gets"
                   : "every client of this bucket; its mirror is not promoted";
    }
    if (stream_is_bucket(stream->origin)) {
        return "every client of this bucket: none can read it under the mirror's name";
    }
    const char *names = name_consumers(ctx, stream, &count);
    return names == NULL ? NULL
                         : JOIN(ctx->plan, count == 1 ? "consumer " : "consumers ", names,
                                ", for clients that name the stream ", stream->origin);
}

static const char *find_differences(struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    const char *copy = stream->is_promoted ? raws->copy : plan_corrected_mirror(ctx, stream, raws);
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    stream_limits_put_differences(json_span_text(raws->own), json_span_text(copy), &text);
    const char *kept = plan_keep_end(plan, &text);
    return kept[0] != '\0' ? kept : NULL;
}

/* ---- the tail mirror ---- */

const char *plan_tail_mirror(struct plan_ctx *ctx, const struct plan_stream *stream,
                             const char **config)
{
    char name[STREAM_NAME_BYTES];
    if (!tail_mirror_name(stream->origin, name)) {
        return NULL;
    }
    if (plan_continues(stream) && verb_has(ctx->plan->verb, VERB_LOSES_MESSAGES)) {
        *config =
            plan_keep_json(ctx->plan, json_get(json_span_text(stream->record), "tail_config"));
        return stream->naming.has_tail_mirror ? plan_keep(ctx->plan, name) : NULL;
    }
    const struct stream_row *row =
        existing(ctx, model_find_stream(ctx->model, stream->account, name));
    const struct plan_origin *listed = plan_find_listed(ctx->facts, stream->account, name);
    *config = listed != NULL && listed->raw != NULL ? listed->raw
              : row != NULL                         ? row->raw_config
                                                    : NULL;
    /* If the meta leader has listed the account's streams, that is newer than the region's last report. */
    bool has_list = plan_find_listed(ctx->facts, stream->account, stream->origin) != NULL;
    bool is_assigned = listed != NULL && listed->is_assigned;
    bool is_there =
        row != NULL ? row->region == ctx->from && (is_assigned || !has_list) : is_assigned;
    return is_there ? plan_keep(ctx->plan, name) : NULL;
}

/* An upper bound for the messages that only the origin has, or -1 if unknown. */
static int64_t count_unreplicated(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                  const struct stream_row *origin)
{
    if (!stream->is_promoted || stream->naming.is_drained) {
        return stream->loss.is_known ? stream->loss.high : -1;
    }
    if (stream->unseen.is_unseen || origin == NULL) {
        return -1;
    }
    uint64_t replicated = plan_replicated_seq(ctx, stream);
    /* The origin may have accepted writes for one more polling interval after its last sample. */
    int64_t unsampled = origin->peak_per_s * (ctx->model->interval_ns / NS_PER_S + 1);
    return wide_add(wide_signed(origin->last_seq > replicated ? origin->last_seq - replicated : 0),
                    wide_add(unsampled, loss_in_silence(ctx->model, origin)));
}

/* Has the tail mirror kept everything that it was offered after that sequence of its origin? */
static bool reaches_back(const struct stream_row *tail, const char *config, uint64_t seq)
{
    struct json_list sources = json_list(json_span_text(config), "sources");
    return tail != NULL && tail->first_seq <= 1 && json_list_object(&sources) &&
           json_u64(sources.item, "opt_start_seq") <= seq + 1;
}

/* How many unreplicated messages the origin was seen to hold, and its tail mirror must have. */
static int64_t count_sampled(const struct plan_ctx *ctx, const struct plan_stream *stream,
                             const struct stream_row *origin, bool is_tail_whole)
{
    uint64_t replicated = plan_replicated_seq(ctx, stream);
    int64_t count = stream->loss.low;
    if (origin == NULL) {
        return 0;
    }
    /* loss.low allows for what a connected mirror may have copied since, so it is lower by day. */
    if (stream->loss.is_known && !stream->is_promoted && origin->last_seq > replicated) {
        count = wide_later(count, wide_signed(origin->last_seq - replicated));
    }
    /* Neither copy gets a message that the origin has removed, such as a finished job. */
    if (is_tail_whole && origin->last_seq >= origin->first_seq) {
        int64_t span = wide_add(wide_signed(origin->last_seq - origin->first_seq), 1);
        count -= wide_count(span - origin->msgs);
    }
    return wide_clamp(count, 0, origin->msgs);
}

static enum plan_tail_state evaluate_tail(const struct stream_row *origin,
                                          const struct stream_row *tail, const char *config,
                                          int64_t unreplicated, int64_t sampled)
{
    if (tail == NULL || origin == NULL || tail->sample_mono_ns == NEVER ||
        origin->sample_mono_ns == NEVER) {
        return PLAN_TAIL_UNKNOWN;
    }
    if (origin->last_ts_ns - TAIL_LAG_NS > wide_later(tail->last_ts_ns, tail->created_ns)) {
        return PLAN_TAIL_LAGGING;
    }
    int64_t max_bytes = config != NULL ? plan_read_number(config, "max_bytes") : 0;
    bool is_full = tail->first_seq > 1 && max_bytes > 0 && tail->bytes >= max_bytes / 2;
    bool is_short = tail->msgs < wide_add(sampled, -origin->peak_per_s * (TAIL_LAG_NS / NS_PER_S));
    return is_short || (is_full && (unreplicated < 0 || tail->msgs < unreplicated))
               ? PLAN_TAIL_SMALL
               : PLAN_TAIL_FOLLOWING;
}

/*
 * Count the messages missing before the mirror's last sequence, or -1 if unknown. They cannot be
 * recovered: reconcile reads a tail mirror only after that sequence, and a tail mirror also skips
 * reused sequences.
 */
static int64_t count_skipped(const struct plan_ctx *ctx, const struct plan_stream *stream,
                             const struct stream_row *origin)
{
    const struct stream_row *copy = mirror_of(ctx, stream);
    if (origin == NULL || copy == NULL) {
        return 0;
    }
    enum origin_break broken = copy->mirror != ROW_NONE
                                   ? origin_break_of(ctx->model, &ctx->model->mirrors[copy->mirror])
                                   : origin->origin_break;
    return broken >= ORIGIN_THROWN_BACK ? -1 : wide_count(stream->holes);
}

bool plan_is_saved_by_gates(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct stream_row *origin = origin_of(ctx, stream);
    /* A running server passes no gate. */
    bool is_unwatched = plan_leaves_living(ctx->plan, ctx->model, ctx->from) &&
                        plan_find_unwatched(ctx->model, ctx->from) != NULL;
    return ctx->plan->has_gates && !stream->naming.is_in_memory && !is_unwatched &&
           (origin == NULL || stream_stranded_by(ctx->model, origin) == ROW_NONE);
}

/* How many of `all` messages fit into a tail mirror, at their average size so far. */
static int64_t count_fitting(const struct stream_row *origin, const struct stream_row *tail,
                             const char *config, int64_t all)
{
    int64_t max_bytes = config != NULL ? plan_read_number(config, "max_bytes") : 0;
    const struct stream_row *sample = tail->msgs > 0 ? tail : origin;
    return max_bytes > 0 && sample->bytes > 0 && sample->msgs > 0
               ? wide_least(all, wide_scale(sample->msgs, max_bytes, sample->bytes))
               : all;
}

/* What is known about the messages that only the origin has. */
struct unreplicated {
    const struct stream_row *origin, *tail; /* either may be NULL */
    const char *tail_config;
    int64_t all;        /* an upper bound; -1 if unknown */
    int64_t in_silence; /* its part that grows while the origin's region is silent */
};

/* An upper bound, or -1 if unknown. */
static int64_t count_recoverable(enum plan_tail_state state, const struct unreplicated *known)
{
    if (state == PLAN_TAIL_GATE) {
        return known->all;
    }
    if (state == PLAN_TAIL_MISSING) {
        return 0;
    }
    if (known->origin == NULL || known->tail == NULL) {
        return -1;
    }
    if (state == PLAN_TAIL_FOLLOWING) {
        return known->in_silence > 0
                   ? count_fitting(known->origin, known->tail, known->tail_config, known->all)
                   : known->all;
    }
    return state == PLAN_TAIL_SMALL ? known->tail->msgs : -1;
}

static bool covers_tail(enum plan_tail_state state)
{
    return state == PLAN_TAIL_GATE || state == PLAN_TAIL_FOLLOWING;
}

/* If the number of skipped messages is unknown, none of the origin's count as saved. */
static void add_skipped(struct plan_naming *naming, const struct stream_row *origin,
                        int64_t skipped)
{
    naming->tail = covers_tail(naming->tail) ? PLAN_TAIL_GAPS : naming->tail;
    if (skipped < 0) {
        naming->recoverable = 0;
        naming->unrecoverable = origin->msgs;
    } else if (naming->unrecoverable >= 0) {
        naming->unrecoverable = wide_add(naming->unrecoverable, skipped);
    }
}

static void take_tail(struct plan_ctx *ctx, struct plan_stream *stream)
{
    struct plan_naming *naming = &stream->naming;
    const struct stream_row *origin = origin_of(ctx, stream);
    struct unreplicated known = {.origin = origin, .all = count_unreplicated(ctx, stream, origin)};
    const char *name = plan_tail_mirror(ctx, stream, &known.tail_config);
    if (name != NULL) {
        known.tail = existing(ctx, model_find_stream(ctx->model, stream->account, name));
    }
    if (known.all >= 0 && origin != NULL) {
        known.in_silence =
            stream->is_promoted ? loss_in_silence(ctx->model, origin) : stream->loss.in_silence;
    }
    naming->has_tail_mirror = name != NULL;
    if (plan_is_saved_by_gates(ctx, stream)) {
        naming->tail = PLAN_TAIL_GATE;
    } else if (name == NULL) {
        naming->tail = PLAN_TAIL_MISSING;
    } else {
        bool is_whole =
            reaches_back(known.tail, known.tail_config, plan_replicated_seq(ctx, stream));
        /* The tail mirror's state decides about a waiver, so it must not change as time passes. */
        naming->tail =
            evaluate_tail(origin, known.tail, known.tail_config, known.all - known.in_silence,
                          count_sampled(ctx, stream, origin, is_whole));
    }
    naming->recoverable = count_recoverable(naming->tail, &known);
    if (name == NULL && counters_drop_increments(json_span_text(plan_raws_of(ctx, stream).own))) {
        naming->unrecoverable = known.all; /* any of them may be gone from the files */
    } else if (known.all >= 0 && naming->recoverable >= 0) {
        naming->unrecoverable = known.all - naming->recoverable;
    } else {
        naming->unrecoverable = covers_tail(naming->tail) ? 0 : known.all;
    }
    int64_t skipped = count_skipped(ctx, stream, origin);
    naming->has_skipped = skipped != 0;
    if (skipped != 0 && origin != NULL) {
        add_skipped(naming, origin, skipped);
    }
}

bool plan_is_returned(const struct plan *plan, const struct model *model, uint32_t from)
{
    enum verdict verdict = model->regions[from].verdict;
    bool is_back = !plan->assumes_death && (verdict == VERDICT_OK || verdict == VERDICT_DEGRADED);
    bool only_reclaims = verb_has(plan->verb, VERB_RECLAIMS);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        is_back = is_back && plan->streams[i].is_promoted;
        only_reclaims = only_reclaims || plan_continues(&plan->streams[i]);
    }
    return is_back && only_reclaims && !verb_has(plan->verb, VERB_EVACUATES);
}

void plan_mark_reconciled(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    if (ctx->from == ROW_NONE || !plan_is_returned(plan, ctx->model, ctx->from)) {
        return;
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        struct plan_stream *stream = &plan->streams[i];
        const struct stream_row *origin = origin_of(ctx, stream);
        bool is_left_to_gates = stream->naming.tail == PLAN_TAIL_GATE && origin != NULL &&
                                !origin_quorum_of(ctx->model, origin).works;
        stream->naming.is_reconciled = stream->lack == NULL &&
                                       plan_has_steps(stream, STEPS_ERASE) &&
                                       !stream->naming.has_skipped && !is_left_to_gates;
    }
}

/* ---- the new stream ---- */

int64_t plan_count_servers(const struct model *model, uint32_t region)
{
    int64_t count = 0;
    if (!model_has_system_account(model)) {
        return model_most_replicas(model, region);
    }
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        count += row->name != NULL && row->region == region && row->has_jetstream ? 1 : 0;
    }
    return count;
}

uint64_t plan_first_copied(const struct plan_ctx *ctx, const struct plan_stream *stream,
                           const char *config)
{
    const struct stream_row *origin = origin_of(ctx, stream);
    uint64_t replicated = plan_replicated_seq(ctx, stream);
    if (origin == NULL || count_skipped(ctx, stream, origin) < 0) {
        return 0;
    }
    bool is_limited = text_equal(stream->retention, "limits");
    if (is_limited && ctx->request->keeps_removed) {
        return 0;
    }
    /* An old value whose replacement was lost is better than no value. */
    bool may_be_replaced = is_limited && stream_config_of_text(config).replaces_messages &&
                           origin->last_seq > replicated;
    uint64_t first = plan_first_unremoved(ctx, stream, config);
    first = may_be_replaced || first > origin->first_seq ? first : origin->first_seq;
    return first <= replicated ? first : replicated + 1;
}

static void take_size(struct plan_ctx *ctx, struct plan_stream *stream, const char *config)
{
    struct plan_naming *naming = &stream->naming;
    const struct stream_row *origin = origin_of(ctx, stream);
    const struct stream_row *mirror = mirror_of(ctx, stream);
    int64_t servers =
        plan_count_servers(ctx->model, ctx->to) + stream_count_unseen_members(ctx->model, mirror);
    bool keeps_acked = stream->retention == NULL || strcmp(stream->retention, "limits") == 0;
    naming->replicas =
        wide_clamp(plan_read_number(config, "num_replicas"), 1, servers > 0 ? servers : 1);
    naming->is_in_memory = stream_config_of_text(config).is_in_memory;
    naming->max_bytes = wide_count(plan_read_number(config, "max_bytes"));
    naming->bytes = mirror != NULL ? mirror->bytes : 0;
    uint64_t first = plan_first_copied(ctx, stream, config);
    if (mirror != NULL && mirror->msgs > 0 && first > mirror->first_seq) {
        int64_t later =
            wide_clamp(wide_signed(mirror->last_seq) - wide_signed(first) + 1, 0, mirror->msgs);
        naming->older =
            keeps_acked ? wide_clamp(wide_signed(first - mirror->first_seq), 0, mirror->msgs) : 0;
        naming->bytes = wide_scale(mirror->bytes, later, mirror->msgs);
    }
    if (!keeps_acked && !stream->is_promoted && !stream->unseen.is_unseen && origin != NULL) {
        /* Acknowledged messages are copied only if an unacknowledged one precedes them. */
        naming->bytes = wide_later(origin->bytes, first > 0 ? naming->bytes : 0);
    }
}

/* Why a mirror cannot be copied to one with its origin's name, or NULL if it can. */
static const char *find_copy_obstacle(struct plan_ctx *ctx, const struct plan_stream *stream,
                                      const struct plan_raws *raws)
{
    const struct stream_row *rival =
        existing(ctx, plan_find_row(ctx->model, ctx->plan->to, stream->account, stream->origin));
    if (rival != NULL &&
        !json_is_text(stream_config_of_text(rival->raw_config).mirror.name, "", stream->mirror)) {
        return JOIN(ctx->plan, "another stream in ", ctx->plan->to, " has that name");
    }
    if (stream->is_partial) {
        return "its mirror is filtered, so the origin has the only copy of the other messages";
    }
    if (refuses_copies(raws->copy)) {
        return ACK_LIMIT_OBSTACLE;
    }
    return plan_sets(raws->own, "allow_msg_schedules") && !plan_survivors_have(ctx, 15)
               ? "it allows message schedules, at which a mirror stalls before nats-server 2.15"
               : NULL;
}

static void take_lost_name(struct plan_ctx *ctx, struct plan_stream *stream,
                           const struct plan_raws *raws)
{
    struct plan_naming *naming = &stream->naming;
    bool is_named = ctx->request->stream_count > 0 && !ctx->plan->keeps_names;
    naming->is_left = stream_is_bucket(stream->origin) && !stream->is_promoted && !is_named;
    naming->stays_down = describe_broken_clients(ctx, stream, raws);
    naming->differences = naming->is_left ? NULL : find_differences(ctx, stream, raws);
}

/* Across domains the name is free in the standby, and usually the mirror has it already. */
void plan_take_name_in_domain(struct plan_ctx *ctx, struct plan_stream *stream,
                              const struct plan_raws *raws)
{
    struct plan_naming *naming = &stream->naming;
    bool is_same = text_equal(stream->origin, stream->mirror);
    bool wants_copy = !is_same && !stream->is_promoted && ctx->plan->keeps_names;
    if (ctx->plan->verb == VERB_CONSUMERS && !stream->is_promoted) {
        stream->lack = "its mirror is not promoted yet";
        return;
    }
    if (raws->copy == NULL) {
        stream->is_unread = true;
        stream->lack = "the promoted stream's config is not known yet";
        return;
    }
    naming->obstacle = wants_copy ? find_copy_obstacle(ctx, stream, raws) : NULL;
    naming->is_copied = wants_copy && naming->obstacle == NULL;
    naming->has_name = is_same || naming->is_copied;
    naming->is_unopened = move_is_half_restored(json_span_text(raws->copy));
    stream->successor = naming->has_name ? stream->origin : stream->mirror;
    if (naming->is_copied) {
        take_size(ctx, stream, raws->own);
    } else if (!is_same && verb_has(ctx->plan->verb, VERB_LOSES_MESSAGES)) {
        take_lost_name(ctx, stream, raws);
    }
    if (verb_has(ctx->plan->verb, VERB_LOSES_MESSAGES)) {
        plan_take_gap(ctx, stream);
    }
    if (!naming->is_left && verb_has(ctx->plan->verb, VERB_RECREATES_CONSUMERS)) {
        takeover_record(ctx, stream);
    }
}

void plan_take_unique_name(struct plan_ctx *ctx, struct plan_stream *stream,
                           const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    struct plan_naming *naming = &stream->naming;
    if (!verb_has(plan->verb, VERB_LOSES_MESSAGES)) {
        return;
    }
    bool is_wanted = strategy_erases_origins(plan->strategy);
    naming->obstacle = is_wanted ? find_obstacle(ctx, stream, raws) : NULL;
    if (is_wanted && naming->obstacle == NULL) {
        naming->is_reclaimed = naming->has_name = true;
        stream->recipe =
            counters_are_on(json_span_text(raws->own)) ? RECIPE_RESTORE : stream->recipe;
        take_size(ctx, stream, raws->own);
        take_tail(ctx, stream);
        plan_take_other_copies(ctx, stream,
                               count_unreplicated(ctx, stream, origin_of(ctx, stream)));
        plan_take_readers(ctx, stream);
        stream->is_unread = raws->copy == NULL;
        stream->lack = stream->is_unread ? "the promoted stream's config is not known yet" : NULL;
        plan_record_reclaim(ctx, stream);
        return;
    }
    if (plan_has_queue_copy(ctx, stream)) {
        stream->lack = JOIN(
            plan, "only a failover that gives it its name back restores its jobs from the copy",
            is_wanted ? ", but " : ": use ^N in the console, or --keep-names",
            is_wanted ? naming->obstacle : "");
        return;
    }
    stream->steps = life_path(plan->strategy->without_names, plan->verb, stream->state).steps;
    /* e.g. a sealed stream with an obstacle */
    stream->lack = plan_why_left_out(ctx, stream);
    stream->is_left_out = stream->lack != NULL;
    if (!stream->is_left_out) {
        take_lost_name(ctx, stream, raws);
        plan_take_gap(ctx, stream);
    }
}
