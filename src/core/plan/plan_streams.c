/*
 * plan_streams.c - select a plan's streams, and the configs that its requests are built from.
 *
 * How:   select each origin in `from` that has a mirror in `to`. Origins whose mirror is already
 *        promoted are included, so that a half-finished run can be planned again.
 * Rules: nothing is guessed. If information is missing, the stream's `lack` says what.
 * See:   tests/unit/core/plan/test_plan.c
 */
#include <string.h>

#include "core/health/dns/writers.h"
#include "core/health/judge.h"
#include "core/health/loss/fate_impl.h"
#include "core/health/loss/loss.h"
#include "core/health/stream_life.h"
#include "core/plan/limits/plan_space.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/moves/plan_move_copy.h"
#include "core/plan/moves/plan_relocate.h"
#include "core/plan/moves/plan_unfinished.h"
#include "core/plan/moves/plan_unpaired.h"
#include "core/plan/promotion/plan_evacuate.h"
#include "core/plan/promotion/plan_unseen.h"
#include "core/plan/regions/plan_versions.h"
#include "core/util/store.h"
#include "core/util/versions.h"
#include "farshore/base/assert.h"
#include "farshore/base/suggest.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "plan_impl.h"
#include "plan_select.h"

#define NAMES_MOST 256 /* the most candidates for a "did you mean" suggestion */

/* ---- configs ---- */

int plan_compare_names(const char *account, const char *stream, const char *other_account,
                       const char *other_stream)
{
    int order = strcmp(account, other_account);
    return order != 0 ? order : strcmp(stream, other_stream);
}

/* Binary search, because there may be thousands of configs. */
static const char *find_config(const struct plan_facts *facts, const char *region,
                               const char *account, const char *stream)
{
    size_t low = 0;
    size_t high = facts->config_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct plan_original *row = &facts->configs[middle];
        int order = plan_compare_names(row->account, row->stream, account, stream);
        order = order == 0 && region != NULL ? plan_compare_regions(row->region, region) : order;
        if (order == 0) {
            return row->raw;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return NULL;
}

/* Linear search: the journal has few configs, and lists the newest first. */
static const char *find_journaled(const struct plan_original *rows, size_t count,
                                  const struct plan_stream *stream)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(rows[i].stream, stream->origin) == 0 &&
            strcmp(rows[i].account, stream->account) == 0 &&
            (stream->origin_region == NULL || text_equal(rows[i].region, stream->origin_region))) {
            return rows[i].raw;
        }
    }
    return NULL;
}

/* A fenced stream's config with the subjects of the one that replaced it; NULL if that has none. */
static const char *with_subjects_of(struct plan *plan, const char *fenced, const char *writer)
{
    const char *subjects = plan_read_subjects(plan, writer);
    return subjects != NULL && !move_is_half_restored(json_span_text(writer))
               ? EDITED(plan, fenced, {"subjects", subjects})
               : NULL;
}

struct plan_raws plan_raws_of(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_facts *facts = ctx->facts;
    const struct plan_earlier *earlier = &stream->earlier;
    if (ctx->raws != NULL) {
        return *ctx->raws;
    }
    if (plan_continues(stream)) {
        return (struct plan_raws){earlier->config, earlier->config, earlier->mirror_config, 0};
    }
    struct kept_config origin = {.age_ns = -1};
    struct kept_config copy = {.age_ns = -1};
    struct plan_raws raws = {0};
    if (stream->mirror != NULL) {
        (void)view_kept_config_in(ctx->model, stream->mirror_region, stream->account,
                                  stream->mirror, &copy);
        const char *read =
            find_config(facts, stream->mirror_region, stream->account, stream->mirror);
        raws.copy = read != NULL ? read : copy.raw;
        copy.age_ns = read != NULL ? 0 : copy.age_ns;
    }
    plan_read_origin(ctx, stream, raws.copy, &origin);
    const char *now = find_config(facts, stream->origin_region, stream->account, stream->origin);
    raws.now = now != NULL ? now : origin.raw;
    origin.age_ns = now != NULL ? 0 : origin.age_ns;
    const char *file = plan_file_config(ctx, stream);
    raws.now = raws.now != NULL ? raws.now : file;
    raws.own = !config_is_parked(raws.now) ? raws.now : origin.before;
    if (raws.own == NULL) {
        raws.own = find_journaled(facts->originals, facts->original_count, stream);
    }
    raws.own = raws.own != NULL ? raws.own : plan_recorded_config(ctx, stream);
    raws.own = plan_undo_move_settings(ctx, stream, raws.own != NULL ? raws.own : file);
    if (raws.own == NULL && raws.now != NULL && strategy_is_across_domains(ctx->plan->strategy)) {
        raws.own = with_subjects_of(ctx->plan, raws.now,
                                    config_is_parked(raws.copy) ? copy.before : raws.copy);
    }
    bool is_known = raws.now != NULL && (raws.copy != NULL || stream->is_promoted);
    raws.age_ns = is_known ? wide_later(origin.age_ns, copy.age_ns) : -1;
    return plan_drop_features(ctx, raws);
}

/* ---- rows ---- */

static const char *read_text(struct plan *plan, const char *raw, const char *name)
{
    struct json_span value = json_get(json_span_text(raw), name);
    if (json_type(value, "") != JSON_STRING) {
        return NULL;
    }
    return value.length > 2 ? plan_keep_json(plan, json_span(value.text + 1, value.length - 2))
                            : "";
}

const char *plan_read_subjects(struct plan *plan, const char *raw)
{
    struct json_span subjects = json_get(json_span_text(raw), "subjects");
    struct json_list list = json_list(subjects, "");
    return json_list_string(&list) ? plan_keep_json(plan, subjects) : NULL;
}

enum plan_recipe plan_recipe_of(const struct plan_ctx *ctx)
{
    if (ctx->plan->strategy->planner->recipe != RECIPE_BY_VERSION) {
        return ctx->plan->strategy->planner->recipe; /* G62 checks the versions */
    }
    if (ctx->request->recipe != RECIPE_BY_VERSION) {
        return ctx->request->recipe;
    }
    /* In a live move, the server versions of both regions count. */
    uint32_t dead = verb_has(ctx->request->verb, VERB_MOVES_LIVE) ? ROW_NONE : ctx->from;
    switch (versions_all_from(ctx->model, dead, 2, 12, 0)) {
    case TRI_YES:
        return RECIPE_IN_PLACE;
    case TRI_NO:
        return RECIPE_RESTORE;
    case TRI_UNKNOWN:
        break;
    }
    return RECIPE_BY_VERSION;
}

struct plan_stream *plan_new_stream(struct plan *plan)
{
    struct plan_stream *stream =
        table_add(plan->alloc, (void **)&plan->streams, &plan->stream_count, &plan->capacities[0],
                  sizeof(*plan->streams));
    plan->has_failed = plan->has_failed || stream == NULL;
    if (stream != NULL) {
        stream->omits_consumers = plan->omits_consumers;
        stream->origin_region = plan->strategy->scope(plan->from);
        stream->mirror_region = plan->strategy->scope(plan->to);
    }
    return stream;
}

struct plan_stream *plan_new_origin(struct plan_ctx *ctx, const char *account, const char *origin)
{
    struct plan_stream *stream = plan_new_stream(ctx->plan);
    if (stream != NULL) {
        stream->account = plan_keep(ctx->plan, account);
        stream->account_key = plan_keep(ctx->plan, view_account_key(ctx->model, account));
        stream->origin = plan_keep(ctx->plan, origin);
    }
    return stream;
}

struct plan_stream *plan_new_mirror(struct plan_ctx *ctx, const struct mirror_row *mirror)
{
    const struct stream_row *row = &ctx->model->streams[mirror->stream];
    struct plan_stream *stream =
        plan_new_origin(ctx, row->account, ctx->model->streams[mirror->origin].stream);
    if (stream != NULL) {
        stream->mirror = stream->successor = plan_keep(ctx->plan, row->stream);
        stream->loss = (struct loss_view){.sample_age_ns = -1, .high = -1, .rpo_ns = -1};
        stream->config_age_ns = -1;
    }
    return stream;
}

void plan_set_state(const struct plan *plan, struct plan_stream *stream, enum life_state state)
{
    stream->state = state;
    stream->steps = life_path(plan->strategy, plan->verb, state).steps;
}

bool plan_has_steps(const struct plan_stream *stream, unsigned steps)
{
    return stream->lack == NULL && (stream->steps & steps) != 0;
}

/* A deletion may have been meant, so only --streams selects the mirror of a deleted origin. */
static bool may_be_orphan(const struct plan_ctx *ctx, const struct stream_row *origin)
{
    bool is_unlisted = judge_has_reported(ctx->model, ctx->from) &&
                       (origin->region == ROW_NONE || origin->is_past);
    return (origin->gone_mono_ns != NEVER || is_unlisted) &&
           plan_fate_options(ctx, origin->stream).promotes_orphans;
}

/* A planned move deletes tail mirrors, and the region may have died before it reported that. */
static bool died_in_a_move(const struct plan_ctx *ctx, const struct stream_row *origin)
{
    const struct model *model = ctx->model;
    for (uint32_t m = origin->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        if (stream_is_move_copy(&model->streams[model->mirrors[m].stream])) {
            return verb_has(ctx->plan->verb, VERB_NEEDS_DEATH);
        }
    }
    return false;
}

/* The region's lists may lack a stream without a leader, so the meta leader is asked. If it does not
 * respond, G5 objects. */
static bool is_named_orphan(const struct plan_ctx *ctx, const struct stream_row *origin)
{
    const struct plan_origin *listed =
        plan_find_listed(ctx->facts, origin->account, origin->stream);
    return may_be_orphan(ctx, origin) && (listed == NULL || !listed->is_assigned);
}

/* A verb that follows a failover selects an origin with a mirror only if the two were left together. */
static enum life_state assume_state(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const struct stream_row *origin)
{
    const struct plan *plan = ctx->plan;
    bool is_dead = stream->is_promoted || verb_has(plan->verb, VERB_NEEDS_DEATH);
    bool is_orphan = !stream->is_promoted && is_named_orphan(ctx, origin);
    enum stream_role role = is_dead ? STREAM_IS_DEAD : STREAM_IS_WRITER;
    return life_state_of(
        &(struct life_evidence){is_orphan ? STREAM_IS_ABSENT : role,
                                stream->is_promoted ? STREAM_IS_WRITER : STREAM_IS_MIRROR,
                                verb_has(plan->verb, VERB_AFTER_FAILOVER) ? FACT_ONE_REGION : 0});
}

static void take_naming(struct plan_ctx *ctx, struct plan_stream *stream,
                        const struct plan_raws *raws)
{
    enum plan_verb verb = ctx->plan->verb;
    stream->naming.is_left =
        verb == VERB_CONSUMERS && stream_is_bucket(stream->origin) && !stream->is_promoted;
    if (stream->lack == NULL && verb_has(verb, VERB_LOSES_MESSAGES | VERB_RECREATES_CONSUMERS)) {
        ctx->plan->strategy->planner->take_naming(ctx, stream, raws);
    }
}

/* copy is the row of the mirror, or of the promoted stream. */
static void add_stream(struct plan_ctx *ctx, uint32_t origin, uint32_t copy)
{
    struct plan *plan = ctx->plan;
    const struct stream_row *row = &ctx->model->streams[origin];
    const struct stream_row *other = &ctx->model->streams[copy];
    struct plan_stream *stream = plan_new_origin(ctx, row->account, row->stream);
    if (stream == NULL) {
        return;
    }
    stream->mirror = plan_keep(plan, other->stream);
    stream->is_promoted = other->mirror == ROW_NONE && home_marker_origin(other->stream) == NULL;
    plan_set_state(plan, stream, assume_state(ctx, stream, row));
    stream->recipe = plan_recipe_of(ctx);
    stream->loss = (struct loss_view){.sample_age_ns = -1, .high = -1, .rpo_ns = -1};
    stream->holes = -1;
    const char *read =
        find_config(ctx->facts, stream->mirror_region, stream->account, stream->mirror);
    stream->read_config = read != NULL ? plan_keep(plan, read) : NULL;
    if (plan_take_relocation(ctx, stream)) {
        return;
    }
    bool is_after_failover = verb_has(plan->verb, VERB_AFTER_FAILOVER);
    /* A live move drains first, and a deleted origin has nothing left to lose. */
    if ((verb_has(plan->verb, VERB_MOVES_LIVE) && !is_after_failover) ||
        plan_promotes_orphan(stream)) {
        stream->loss = (struct loss_view){.is_known = true, .sample_age_ns = -1};
    } else if (!stream->is_promoted) {
        const struct mirror_row *mirror = &ctx->model->mirrors[other->mirror];
        struct loss_writes writes;
        loss_writes_read(ctx->model, &writes);
        loss_of_mirror(ctx->model, mirror, &writes, &stream->loss);
        stream->holes = loss_of_holes(ctx->model, mirror);
    }
    struct plan_raws raws = plan_raws_of(ctx, stream);
    stream->subjects = plan_read_subjects(plan, is_after_failover ? raws.copy : raws.own);
    if (strategy_erases_origins(plan->strategy) && verb_has(plan->verb, VERB_LOSES_MESSAGES)) {
        plan_lend_subject(plan, stream, raws.own);
    }
    stream->retention = read_text(plan, raws.own, "retention");
    plan_take_unseen(ctx, stream, &raws);
    stream->unseen.is_asked |=
        !stream->is_promoted && (may_be_orphan(ctx, row) || died_in_a_move(ctx, row));
    stream->again = other->msgs > row->msgs ? other->msgs - row->msgs : 0;
    const struct mirror_scope scope = mirror_scope_of(raws.copy, raws.own);
    stream->is_partial = scope.skips || scope.renames;
    plan_take_drain(ctx, stream);
    stream->config_age_ns = stream->unseen.is_from_file ? -1 : raws.age_ns;
    stream->is_unread = (verb_has(plan->verb, VERB_DEMOTES) ||
                         (verb_has(plan->verb, VERB_PROMOTES) && !stream->is_promoted)) &&
                        raws.copy == NULL;
    if (verb_has(plan->verb, VERB_MOVES_LIVE)) {
        plan_take_readers(ctx, stream);
    }
    stream->lack = plan_why_left_out(ctx, stream);
    stream->is_left_out = stream->lack != NULL;
    stream->lack = stream->is_left_out ? stream->lack : plan_obstacle_of_stream(ctx, stream, &raws);
    bool is_new = !stream->is_promoted && stream->recipe == RECIPE_SOURCES;
    stream->successor = is_new ? JOIN(plan, stream->mirror, SOURCED) : stream->mirror;
    take_naming(ctx, stream, &raws);
    plan_record_swap(ctx, stream);
}

/*
 * A fenced stream that --streams names, and that has no counterpart left: its mirror is in a snapshot,
 * or it is the former mirror itself. G8 stops the unfence if another stream has taken its subjects.
 */
static void add_lone_stream(struct plan_ctx *ctx, const struct stream_row *row)
{
    struct plan *plan = ctx->plan;
    if (ctx->request->stream_count == 0 || row->gone_mono_ns != NEVER ||
        !config_is_parked(row->raw_config) ||
        life_next(plan->strategy, plan->verb, LIFE_IN_SNAPSHOT) == NULL) {
        return;
    }
    struct plan_stream *stream = plan_new_origin(ctx, row->account, row->stream);
    if (stream == NULL) {
        return;
    }
    stream->mirror = stream->successor = stream->origin;
    FS_ASSERT(stream->origin != NULL);
    stream->loss = (struct loss_view){.is_known = true, .sample_age_ns = -1, .rpo_ns = -1};
    plan_set_state(plan, stream, LIFE_IN_SNAPSHOT);
    const struct plan_raws raws = plan_raws_of(ctx, stream);
    stream->subjects = plan_read_subjects(plan, raws.own);
    stream->config_age_ns = raws.age_ns;
    stream->lack = plan_obstacle_of_stream(ctx, stream, &raws);
}

/* ---- selection ---- */

/* The stream that the `sources` recipe created from this mirror, if it exists; otherwise the
 * mirror. */
static uint32_t sourced_of(const struct plan_ctx *ctx, uint32_t mirror)
{
    const struct model *model = ctx->model;
    const struct stream_row *row = &model->streams[mirror];
    uint32_t successor =
        model_find_stream_in(model, ctx->to, row->account, JOIN(ctx->plan, row->stream, SOURCED));
    return successor != ROW_NONE && model->streams[successor].sources != NULL ? successor : mirror;
}

/* Across domains, the operator may fence either of two writers by name. The other one, or ROW_NONE. */
static uint32_t rival_of(const struct plan_ctx *ctx, const struct stream_row *row)
{
    const struct model *model = ctx->model;
    if (!strategy_is_across_domains(ctx->plan->strategy) || ctx->request->stream_count == 0 ||
        row->mirror != ROW_NONE ||
        !verb_has(ctx->plan->verb, VERB_ONLY_FENCES | VERB_ONLY_UNFENCES) ||
        !plan_is_asked(ctx, row)) {
        return ROW_NONE;
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *other = &model->streams[i];
        if (other->region == ctx->to && text_equal(other->account, row->account) &&
            other->gone_mono_ns == NEVER &&
            text_equal(other->successor != NULL ? other->successor : other->stream, row->stream)) {
            return i;
        }
    }
    return ROW_NONE;
}

/* The origin's counterpart in `to`: its promoted stream if there is one, else the best mirror. */
static uint32_t copy_of(const struct plan_ctx *ctx, const struct stream_row *origin)
{
    const struct model *model = ctx->model;
    uint32_t successor = moved_successor_of(model, origin);
    if (successor != ROW_NONE && model->streams[successor].region == ctx->to) {
        return successor;
    }
    const struct fate_options options = plan_fate_options(ctx, origin->stream);
    uint32_t copy = fate_choose_mirror(model, origin, ctx->to, &options).best;
    copy = copy != ROW_NONE ? copy : rival_of(ctx, origin);
    return copy != ROW_NONE && verb_has(ctx->request->verb, VERB_AFTER_FAILOVER)
               ? sourced_of(ctx, copy)
               : copy;
}

static bool is_of_region(const struct plan_ctx *ctx, const struct stream_row *row)
{
    return row->account != NULL && ctx->plan->strategy->planner->is_origin(ctx, row);
}

/* ---- unknown stream names ---- */

static const char *nearest(const struct plan_ctx *ctx, const char *name)
{
    const char *names[NAMES_MOST];
    size_t count = 0;
    for (uint32_t i = 0; i < ctx->model->stream_count && count < NAMES_MOST; i++) {
        const struct stream_row *row = &ctx->model->streams[i];
        uint32_t copy = is_of_region(ctx, row) ? copy_of(ctx, row) : ROW_NONE;
        if (copy != ROW_NONE && strcmp(ctx->model->streams[copy].stream, name) == 0) {
            return row->stream; /* the mirror was named instead of its origin */
        }
        if (copy != ROW_NONE) {
            names[count++] = row->stream;
        }
    }
    return suggest_nearest(name, names, count);
}

/* True if the region has not listed its streams, and the model knows none of them. */
static bool is_unlisted(const struct model *model, uint32_t region)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        if (model->streams[i].region == region) {
            return false;
        }
    }
    return !judge_has_reported(model, region);
}

const char *plan_lack_of_news(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    bool is_from_needed =
        verb_has(plan->verb, VERB_AFTER_FAILOVER | VERB_MOVES_LIVE | VERB_ONLY_UNFENCES);
    const char *unreported =
        is_from_needed && is_unlisted(ctx->model, ctx->from) ? plan->from : NULL;
    unreported = is_unlisted(ctx->model, ctx->to) ? plan->to : unreported;
    if (unreported == NULL) {
        return NULL;
    }
    uint32_t region = unreported == plan->to ? ctx->to : ctx->from;
    const char *reason = region != ROW_NONE ? ctx->model->regions[region].conn_reason : NULL;
    if (reason != NULL && login_refusal_of(reason) == LOGIN_NOT_REFUSED &&
        ctx->model->regions[region].conn != CONN_UP) {
        return JOIN(plan, "no connection to ", unreported, ": ", reason,
                    "; check its nats.urls, and your VPN or port-forward");
    }
    return login_refusal_of(reason) != LOGIN_NOT_REFUSED
               ? JOIN(plan, "no stream list from ", unreported,
                      ", whose servers refuse nats.view: ", reason)
               : JOIN(plan, "no stream list from ", unreported, ": check the connection and retry");
}

/* Why the plan lacks a chosen stream that exists; NULL if `name` may be a mistake. */
static const char *explain_existing(struct plan_ctx *ctx, const char *name)
{
    struct plan *plan = ctx->plan;
    const char *clean = plan_keep_clean(plan, name);
    bool is_in_target = false;
    for (uint32_t i = 0; i < ctx->model->stream_count; i++) {
        const struct stream_row *row = &ctx->model->streams[i];
        bool is_origin = is_of_region(ctx, row);
        uint32_t copy = is_origin ? copy_of(ctx, row) : ROW_NONE;
        if (copy != ROW_NONE && strcmp(ctx->model->streams[copy].stream, name) == 0 &&
            strcmp(row->stream, name) != 0) {
            return NULL; /* the mirror was named instead of its origin */
        }
        if (row->account == NULL || row->mirror != ROW_NONE || row->gone_mono_ns != NEVER ||
            !fate_is_named(ctx->model, name, row)) {
            continue;
        }
        if (row->region == ctx->to) {
            is_in_target = true;
        } else if (is_origin && copy == ROW_NONE && verb_has(plan->verb, VERB_FAILS_OVER) &&
                   !plan_origin_works(ctx, row)) {
            return JOIN(plan, clean, " has no mirror in ", plan->to,
                        "; to create it there without its messages, add --create-empty, ",
                        "or in the console type :", name_of(&names_plan_verb, plan->verb),
                        " create-empty ", clean);
        } else if (is_origin && copy == ROW_NONE) {
            return JOIN(plan, clean, " has no mirror in ", plan->to);
        } else if (is_origin) { /* see verb_applies() */
            bool is_promoted = ctx->model->streams[copy].mirror == ROW_NONE;
            return JOIN(plan, clean, is_promoted ? " has already" : " has not",
                        " been failed over to ", plan->to);
        }
    }
    return is_in_target ? JOIN(plan, clean, " is in ", plan->to, ", not in ", plan->from) : NULL;
}

static void report_missing(struct plan_ctx *ctx, const char *name)
{
    struct plan *plan = ctx->plan;
    plan->lack = plan_lack_of_news(ctx);
    plan->lack = plan->lack != NULL ? plan->lack : explain_existing(ctx, name);
    if (plan->lack != NULL) {
        return;
    }
    const char *near = nearest(ctx, name);
    near = near != NULL && strcmp(near, name) != 0 ? near : NULL;
    plan->lack = JOIN(plan, "no stream ", plan_keep_clean(plan, name), " of ", plan->from,
                      " has a mirror in ", plan->to, near != NULL ? "; did you mean " : "",
                      near != NULL ? near : "", near != NULL ? "?" : "");
}

/* A name has its account only if the plan has several. */
static const char *name_in_plan(struct plan *plan, const char *account, const char *stream)
{
    bool has_accounts =
        strcmp(plan->streams[0].account, plan->streams[plan->stream_count - 1].account) != 0;
    return has_accounts ? JOIN(plan, account, "/", stream) : stream;
}

void plan_name_streams(struct plan *plan)
{
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        struct plan_stream *stream = &plan->streams[i];
        stream->name = name_in_plan(plan, stream->account, stream->origin);
    }
}

void plan_name_mirrors(struct plan *plan)
{
    table_sort(plan->streams, plan->stream_count, sizeof(*plan->streams), plan_is_mirror_before);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        struct plan_stream *stream = &plan->streams[i];
        stream->name = name_in_plan(plan, stream->account, stream->mirror);
    }
}

/* Narrow the default selection if only some streams were failed over. TRI_YES: only those, to fence
 * a live region. TRI_NO: only the others, to unfence. TRI_UNKNOWN: all streams. */
static enum tri promoted_filter(const struct plan_ctx *ctx)
{
    enum plan_verb verb = ctx->request->verb;
    bool is_fence = verb_has(verb, VERB_ONLY_FENCES);
    bool may_narrow =
        is_fence ? judge_answers(ctx->model, ctx->from) : verb_has(verb, VERB_ONLY_UNFENCES);
    uint32_t counts[2] = {0}; /* [0] not promoted, [1] promoted */
    if (!may_narrow || ctx->request->stream_count > 0) {
        return TRI_UNKNOWN;
    }
    for (uint32_t i = 0; i < ctx->model->stream_count; i++) {
        const struct stream_row *row = &ctx->model->streams[i];
        uint32_t copy =
            is_of_region(ctx, row) && plan_is_asked(ctx, row) ? copy_of(ctx, row) : ROW_NONE;
        if (copy != ROW_NONE) {
            counts[ctx->model->streams[copy].mirror == ROW_NONE ? 1 : 0]++;
        }
    }
    if (counts[0] == 0 || counts[1] == 0) {
        return TRI_UNKNOWN;
    }
    return is_fence ? TRI_YES : TRI_NO;
}

/* True if the verb applies to this origin. A switchover needs an unpromoted mirror; verbs that
 * follow a failover need a promoted one. */
static bool verb_applies(const struct plan_ctx *ctx, const struct stream_row *row, uint32_t copy,
                         enum tri filter)
{
    bool is_promoted = ctx->model->streams[copy].mirror == ROW_NONE;
    enum plan_verb verb = ctx->request->verb;
    if (verb_has(verb, VERB_RECLAIMS)) { /* also buckets, which a plain failover skips */
        return row->mirror == ROW_NONE &&
               (is_promoted || may_be_orphan(ctx, row) ||
                (stream_is_bucket(row->stream) && !judge_answers(ctx->model, ctx->from)));
    }
    if (filter != TRI_UNKNOWN) {
        return is_promoted == (filter == TRI_YES);
    }
    return verb_has(verb, VERB_AFTER_FAILOVER) ? is_promoted && row->mirror == ROW_NONE
                                               : !verb_has(verb, VERB_MOVES_LIVE) || !is_promoted;
}

/* A stopped run may have moved all other streams, and left DNS and the steps after it. */
static bool has_moved_streams(const struct plan_ctx *ctx)
{
    if (!verb_has(ctx->plan->verb, VERB_MOVES_LIVE)) {
        return ctx->model->regions[ctx->from].displaced > 0;
    }
    uint32_t target = verb_has(ctx->plan->verb, VERB_RETURNS_HOME) ? ctx->from : ctx->to;
    for (uint32_t i = 0; i < ctx->model->stream_count; i++) {
        if (writer_state_of(ctx->model, i, target, false) == WRITER_READY) {
            return true;
        }
    }
    return false;
}

/* The remedy for a stream that an evacuation has left down, or NULL if there is none. */
static const char *explain_left_down(struct plan_ctx *ctx)
{
    for (uint32_t i = 0; i < ctx->model->stream_count; i++) {
        const struct stream_row *row = &ctx->model->streams[i];
        struct stream_fate fate;
        if (is_of_region(ctx, row) && !plan_origin_works(ctx, row) &&
            plan_fate_of(ctx, row, &fate) && fate.action == FATE_LOSE) {
            return explain_existing(ctx, row->stream);
        }
    }
    return NULL;
}

/* Why the plan has no stream; NULL if it needs none. foreign is an account without a login, or NULL. */
static const char *explain_empty(struct plan_ctx *ctx, const char *foreign)
{
    struct plan *plan = ctx->plan;
    const char *lack = plan_lack_of_news(ctx);
    lack = lack == NULL && foreign != NULL ? plan_obstacle_of_login(ctx, foreign) : lack;
    if (lack == NULL && verb_has(plan->verb, VERB_RECLAIMS)) {
        return JOIN(plan, "nothing to reclaim: no stream of ", plan->from,
                    " runs under its mirror's name in ", plan->to);
    }
    if (lack != NULL || plan_has_cancels(ctx)) {
        return lack;
    }
    if (ctx->request->excepted_count > 0) {
        return has_moved_streams(ctx) ? NULL
               : verb_has(plan->verb, VERB_FAILS_OVER)
                   ? "without the excepted streams, none is left to fail over"
                   : "without the excepted streams, none is left to move";
    }
    lack = verb_has(plan->verb, VERB_EVACUATES) ? explain_left_down(ctx) : NULL;
    if (lack != NULL) {
        return lack;
    }
    if (verb_has(plan->verb, VERB_FAILS_OVER) && ctx->model->regions[ctx->from].displaced > 0) {
        return JOIN(plan, "no stream of ", plan->from, " is left to fail over to ", plan->to,
                    "; the verb flip moves only DNS");
    }
    return verb_has(plan->verb, VERB_AFTER_FAILOVER)
               ? JOIN(plan, "no stream of ", plan->from, " was failed over to ", plan->to,
                      ": there is nothing to ",
                      plan->verb == VERB_RECONCILE ? "reconcile" : "fail back")
               : JOIN(plan, "no stream of ", plan->from, " has a mirror in ", plan->to);
}

static bool names_drop(const struct plan *plan, const char *ref)
{
    bool is_named = false;
    for (uint32_t i = 0; i < plan->drop_count; i++) {
        const struct plan_drop *drop = &plan->drops[i];
        is_named =
            is_named || stream_ref_matches(ref, drop->account, drop->account_key, drop->stream);
    }
    return is_named;
}

static void sort_streams(struct plan *plan)
{
    table_sort(plan->streams, plan->stream_count, sizeof(*plan->streams), plan_is_origin_before);
}

void plan_take_streams(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const struct plan_request *request = ctx->request;
    enum tri filter = promoted_filter(ctx);
    const char *foreign = NULL; /* an account without a login */
    plan_take_deleted(ctx);
    plan_take_unfinished(ctx);
    sort_streams(plan);
    empty_take_streams(ctx, plan->stream_count);
    sort_streams(plan);
    uint32_t taken = plan->stream_count;
    for (uint32_t i = 0; i < ctx->model->stream_count; i++) {
        const struct stream_row *row = &ctx->model->streams[i];
        uint32_t displaced = plan_find_displaced(ctx, i, ctx->from, ctx->to);
        displaced = displaced != ROW_NONE ? displaced : plan_find_unrecovered(ctx, row);
        if ((displaced != ROW_NONE || is_of_region(ctx, row)) && plan_is_asked(ctx, row) &&
            plan_find_sorted(plan, taken, row) == NULL && !plan_drops(plan, row)) {
            uint32_t copy = displaced != ROW_NONE ? displaced : copy_of(ctx, row);
            if (copy == ROW_NONE) {
                add_lone_stream(ctx, row);
            }
            if (copy == ROW_NONE || (copy != displaced && !verb_applies(ctx, row, copy, filter))) {
                continue;
            }
            if (request->stream_count == 0 && plan_is_foreign(ctx, row->account)) {
                foreign = row->account;
            } else {
                add_stream(ctx, i, copy);
            }
        }
    }
    sort_streams(plan);
    plan_take_unpaired(ctx);
    sort_streams(plan);
    plan_name_streams(plan);
    empty_check_options(ctx);
    for (size_t i = 0; i < request->stream_count && plan->lack == NULL; i++) {
        if (!plan_resolve(plan, request->streams[i]) && !plan_has_cancels(ctx) &&
            !names_drop(plan, request->streams[i])) {
            report_missing(ctx, request->streams[i]);
        }
    }
    if (plan->stream_count + plan->drop_count == 0 && plan->lack == NULL) {
        plan->lack = explain_empty(ctx, foreign);
    }
    plan_check_mirrors(ctx);
    plan_take_inventory(ctx);
    plan_check_exceptions(ctx);
    plan_share_space(ctx);
}
