/*
 * plan_move.c - steps that swap the roles of a stream and its mirror while both regions are up.
 *
 * Why:   planned maintenance must lose no message, and the same command must be able to reverse it.
 * How:   fence, drain, promote and recreate consumers, one stream at a time, to keep each write
 *        outage short. The old origin is then deleted and recreated as a mirror of its successor,
 *        because servers cannot convert a stream into a mirror. A failback uses the same steps in
  * the opposite direction. Across JetStream domains, plan_domain_move.c orders these steps.
 * Rules: an origin is deleted only after a quorum check, and only if its successor has all its
 *        messages.
 * See:   plan.c; step_remove.c; tests/unit/core/plan/test_plan_move.c
 */
#include <string.h>

#include "core/health/stream_life.h"
#include "core/health/stream_quorum.h"
#include "core/plan/limits/plan_space.h"
#include "core/plan/mirrors/plan_quiet.h"
#include "core/plan/recovery/plan_clear.h"
#include "core/plan/sourcing/plan_carry.h"
#include "core/plan/sourcing/plan_sources.h"
#include "core/util/store.h"
#include "core/util/versions.h"
#include "farshore/base/array.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/closed_mirror.h"
#include "farshore/core/formats/promoted.h"
#include "plan_relocate.h"
#include "plan_unfinished.h"
#include "plan_unpaired.h"

/* Servers reject allow_rollup_hdrs together with deny_purge, and deny_purge cannot be unset. */
bool plan_wants_member(const char *mirror, const char *name)
{
    return !plan_sets(mirror, name) &&
           (strcmp(name, "allow_rollup_hdrs") != 0 || !plan_sets(mirror, "deny_purge"));
}

bool plan_drops_member(const char *mirror, size_t mirror_bytes, const char *name)
{
    return strcmp(name, "no_ack") == 0 && plan_is_set(mirror, mirror_bytes, name);
}

/* ---- why a stream cannot move ---- */

const char *plan_obstacle_of_move(const struct plan_stream *stream, const struct plan_raws *raws)
{
    if (stream->is_partial) {
        return "its mirror copies only some of its messages";
    }
    if (plan_sets(raws->own, "sources")) {
        return "it also sources other streams, which a mirror cannot do";
    }
    if (plan_sets(raws->own, "allow_msg_counter")) {
        return "it has counters, which a mirror cannot have";
    }
    if (stream->retention != NULL && strcmp(stream->retention, "limits") != 0 &&
        !plan_spans_domains(stream)) {
        return "it deletes consumed messages, so farshore cannot verify that its mirror is "
               "complete";
    }
    if (stream->recipe == RECIPE_SOURCES) {
        return "--recipe sources creates a third stream, and the three would form a replication "
               "cycle";
    }
    return NULL;
}

/* True if the config `raw` has any limit that is stricter than in the config `than`. */
static bool has_stricter_limits(const char *raw, const char *than)
{
    static const char *const limits[] = {"max_age", "max_msgs", "max_bytes",
                                         "max_msgs_per_subject"};
    bool is_less = false;
    for (size_t i = 0; i < ARRAY_COUNT(limits); i++) {
        int64_t most = plan_read_number(raw, limits[i]);
        int64_t other = plan_read_number(than, limits[i]);
        is_less = is_less || (most > 0 && (other <= 0 || most < other));
    }
    return is_less;
}

/* Does the promoted stream hold messages that the limits of its origin would drop? */
static bool exceeds_limits(const struct stream_row *promoted, const struct stream_row *origin,
                           const struct plan_raws *raws)
{
    int64_t msgs = plan_read_number(raws->now, "max_msgs");
    int64_t bytes = plan_read_number(raws->now, "max_bytes");
    int64_t age_ns = plan_read_number(raws->now, "max_age");
    int64_t own_age_ns = plan_read_number(raws->copy, "max_age");
    bool is_too_large =
        (msgs > 0 && promoted->msgs > msgs) || (bytes > 0 && promoted->bytes > bytes);
    bool keeps_longer = age_ns > 0 && (own_age_ns <= 0 || age_ns < own_age_ns);
    bool has_older = promoted->msgs > 0 && promoted->first_seq < origin->first_seq;
    return is_too_large || (keeps_longer && has_older);
}

const char *plan_obstacle_of_schedules(const struct plan_ctx *ctx, const char *config)
{
    return plan_sets(config, "allow_msg_schedules") && !plan_servers_have(ctx, 15)
               ? "it allows message schedules, at which its new mirror would stall before "
                 "nats-server 2.15: upgrade the servers, or choose only other streams"
               : NULL;
}

const char *plan_obstacle_of_return(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const struct plan_raws *raws)
{
    const struct model *model = ctx->model;
    const struct stream_row *origin = &model->streams[plan_origin_row(model, stream)];
    uint32_t successor = plan_mirror_row(model, stream);
    if (verb_has(ctx->request->verb, VERB_RETURNS_HOME) && stream->recipe == RECIPE_RESTORE &&
        stream_config_of_text(raws->now).is_in_memory) {
        return "it is stored in memory, and a server before 2.12 cannot promote such a mirror: "
               "choose only other streams, or use demote";
    }
    const char *stalls = plan_obstacle_of_schedules(ctx, raws->now);
    if (stalls != NULL) {
        return stalls;
    }
    bool is_queue = stream->retention != NULL &&
                    !text_equal(stream->retention, "limits"); /* its first sequence says nothing */
    if (!is_queue && has_stricter_limits(raws->copy, raws->now) &&
        model->streams[successor].first_seq > origin->first_seq) {
        return "its promoted stream has smaller limits, so its oldest messages exist nowhere else: "
               "if they are not needed, first lower its limits to match";
    }
    if (exceeds_limits(&model->streams[successor], origin, raws)) {
        return "its promoted stream holds more than its own limits allow: first raise its limits, "
               "or lower those of the promoted stream";
    }
    for (uint32_t m = origin->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *other = &model->streams[model->mirrors[m].stream];
        if (!model->mirrors[m].is_gone && model->mirrors[m].stream != successor &&
            other->last_seq > origin->successor_seq) {
            return JOIN(ctx->plan, "its mirror ", other->stream,
                        " is ahead of the promoted stream, and would get different messages under "
                        "the same sequences: delete that mirror first");
        }
    }
    return NULL;
}

/* ---- steps for one stream ---- */

bool plan_swaps(const struct plan_stream *stream)
{
    return stream->lack == NULL && !stream->is_relocated && !plan_continues(stream);
}

void plan_write_swap_record(struct plan_ctx *ctx, struct plan_stream *stream)
{
    struct strbuf text;
    struct json_out out = plan_begin_record(ctx, stream, MOVE_SWAP, &text);
    plan_put_readers(ctx, stream, false, "consumers", &out);
    plan_put_readers(ctx, stream, true, "mirror_consumers", &out);
    plan_end_record(ctx->plan, stream, &out);
}

void plan_record_swap(struct plan_ctx *ctx, struct plan_stream *stream)
{
    const struct plan_raws raws = plan_raws_of(ctx, stream);
    if (!verb_has(ctx->plan->verb, VERB_MOVES_LIVE | VERB_DEMOTES) || !plan_swaps(stream) ||
        raws.copy == NULL) {
        return;
    }
    if (ctx->plan->strategy->planner->obstacle_of_swap != NULL) {
        stream->lack = ctx->plan->strategy->planner->obstacle_of_swap(ctx, stream, &raws);
    }
    if (stream->lack == NULL) {
        plan_write_swap_record(ctx, stream);
    }
}

void plan_continue_move(struct plan_ctx *ctx, struct plan_stream *stream)
{
    if (stream->is_relocated) {
        plan_continue_relocation(ctx, stream);
    } else if (plan_has_steps(stream, STEPS_REMOVE)) {
        bool is_home = verb_has(ctx->plan->verb, VERB_RETURNS_HOME);
        stream->has_unreported_consumers = !plan_knows_consumers(ctx, stream, is_home);
        stream->lack =
            stream->has_unreported_consumers ? "its consumers were not reported yet" : NULL;
    }
}

static const char *with_mark(struct plan *plan, const char *config)
{
    struct strbuf marked;
    strbuf_init(&marked, plan->alloc);
    plan->has_failed =
        auto_mark_put(json_span_text(config), &marked, NULL) != ST_OK || plan->has_failed;
    return plan_keep_end(plan, &marked);
}

/* Members that servers reject on a mirror are removed. */
const char *plan_mirror_config(struct plan *plan, const char *raw, const char *of)
{
    struct edit edits[PLAN_MIRROR_EDITS];
    size_t count = plan_mirror_edits(edits);
    edits[0].value = PLAN_JSON(plan, JSON_TEXT("name", of));
    if (mirror_is_closed(json_span_text(raw))) {
        struct strbuf open;
        strbuf_init(&open, plan->alloc);
        (void)closed_undo(json_span_text(raw), &open, NULL);
        raw = plan_keep_end(plan, &open);
    }
    raw = plan_edit_mark(plan, plan_edit(plan, raw, edits, count), NULL);
    return auto_mark_was_set(json_span_text(raw)) ? with_mark(plan, raw) : raw;
}

#define ORIGIN_LABEL(plan, pair) plan_label((plan), (pair)->origin, (pair)->origin_region)
#define SUCCESSOR_LABEL(plan, pair) plan_label((plan), (pair)->successor, (pair)->mirror_region)

static struct plan_step *add_step(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  enum plan_kind kind, const char *id, const char *title)
{
    struct plan_step *step = STEP_OF(ctx, stream, kind, id, title);
    step_goes_to_origin(step, stream);
    step->stream = stream->origin;
    step->expect = stream->successor;
    step->expect_region = stream->mirror_region;
    plan_pin_domains(ctx, step);
    return step;
}

/* Poll until the mirror has all of its origin's messages. */
DEFINE_STEP_KIND(drain, STEP_SENDS_NOTHING, STEP_KEEPS_META, STEP_REVERSIBLE, .traits = 0);

/* Compare before the fence, to find a mirror that can never match while writes still work. */
static void add_comparison(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step =
        add_step(ctx, stream, DO_DRAIN, "compare",
                 JOIN(plan, "check that ", SUCCESSOR_LABEL(plan, stream), " matches ",
                      ORIGIN_LABEL(plan, stream), " message by message"));
    step_only_reads(step, "nothing changes");
    step_add_bool(plan, step, PLAN_BEFORE, true);
}

/* Advance a mirror's sequence: publish a message to its fenced origin, then purge the copy. */
DEFINE_STEP_KIND(align, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = 0);

static bool may_end_in_gap(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    return stream_config_of_text(plan_raws_of(ctx, stream).own).allow_msg_ttl ||
           json_has(json_span_text(stream->record), PLAN_COPIES);
}

/* With TTLs, a consumer's floor may be among the sequences that only the marker carries over. */
bool plan_holds_consumers_for_marker(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    bool pauses =
        json_is_true(json_span_text(stream->record), PLAN_COPIES "." PLAN_PAUSES_CONSUMERS);
    return stream_config_of_text(plan_raws_of(ctx, stream).own).allow_msg_ttl ||
           (may_end_in_gap(ctx, stream) && !(pauses && stream->recipe == RECIPE_IN_PLACE));
}

/* A new mirror's sequence stops at the last message that it could copy. If later messages have
 * expired, their sequences would be reused, so advance it. */
static void add_alignment(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    if (may_end_in_gap(ctx, stream) && verb_has(ctx->plan->verb, VERB_LOSES_MESSAGES)) {
        struct plan_step *step =
            add_step(ctx, stream, DO_ALIGN, "align",
                     JOIN(ctx->plan, "if the newest messages of ", stream->origin,
                          " have expired, advance ", stream->successor, " past their sequences"));
        step->undo = "not needed: no message remains";
        plan_put_newest(ctx->plan, stream, step);
    }
}

void plan_add_drain(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    /* The fence gives the origin a last message, and the drain waits until the mirror has it, so
     * the promotion loses nothing. Writes fail in between: a run that stops there tries to unfence
     * the origin (rollback.c), and one that is killed leaves it fenced until the resume. */
    plan_add_fence(ctx, stream, false);
    add_alignment(ctx, stream);
    struct plan_step *step = add_step(ctx, stream, DO_DRAIN, "drain",
                                      JOIN(plan, "wait until ", SUCCESSOR_LABEL(plan, stream),
                                           " has all messages of ", ORIGIN_LABEL(plan, stream)));
    step_only_reads(step, "nothing changes");
    if (stream->recipe == RECIPE_RESTORE) {
        plan_add_snapshot(ctx, stream);
    }
}

/* Move the writes and the consumers to the successor. */
static void add_move(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    plan_add_drain(ctx, stream);
    ctx->plan->strategy->planner->add_switch(ctx, stream, NULL);
}

/* STREAM.DELETE of an origin whose messages are all in its successor. */
DEFINE_STEP_KIND(remove, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_NEEDS_OLD_REGION);

/* STREAM.CREATE of a mirror that replaces the deleted origin; waits until it has caught up. */
DEFINE_STEP_KIND(mirror, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_COPIES_DATA);

void plan_add_removal(struct plan_ctx *ctx, const struct plan_stream *stream,
                      const struct plan_value *had, const char *readers)
{
    struct plan *plan = ctx->plan;
    /* The restore recipe has already added the proof. In-place plans skip the slow search. */
    if (stream->recipe == RECIPE_IN_PLACE ||
        plan_find_step(plan, plan_step_id(plan, "prove", stream)) == SIZE_MAX) {
        plan_add_proof(ctx, stream);
    }
    struct plan_step *step =
        add_step(ctx, stream, DO_REMOVE, "remove",
                 JOIN(plan, "delete ", ORIGIN_LABEL(plan, stream), ", whose messages are all in ",
                      SUCCESSOR_LABEL(plan, stream)));
    step_sends(plan, step, JS_STREAM_DELETE, stream->origin, NULL);
    if (had != NULL) {
        step_add_json(plan, step, had->name, had->json);
    }
    step_add_json(plan, step, PLAN_READERS_OF, readers);
}

static struct plan_step *add_mirror(struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const char *raw)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = add_step(ctx, stream, DO_MIRROR, "mirror",
                                      JOIN(plan, "recreate ", ORIGIN_LABEL(plan, stream),
                                           " as a mirror of ", SUCCESSOR_LABEL(plan, stream)));
    const char *config = plan->strategy->planner->mirror_config(ctx, stream, raw);
    /* The pair's new mirror is farshore's if its former one was. */
    bool is_ours = auto_mark_was_set(json_span_text(plan_raws_of(ctx, stream).copy));
    step_sends(plan, step, JS_STREAM_CREATE, stream->origin,
               is_ours ? with_mark(plan, config) : config);
    step_undoes(plan, step, "delete the mirror; it is only a copy", JS_STREAM_DELETE, NULL);
    return step;
}

void plan_add_first_mirrors(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (!stream->is_unpaired || stream->lack != NULL) {
            continue;
        }
        bool is_home = plan->verb != VERB_SWITCHOVER;
        const struct plan_raws raws = plan_raws_of(ctx, stream);
        const struct plan_stream pair = is_home ? *stream : plan_reverse_pair(plan, stream);
        struct plan_step *step = add_mirror(ctx, &pair, is_home ? raws.now : raws.copy);
        step->id = plan_step_id(plan, "new-mirror", stream);
        step->title =
            JOIN(plan, plan_gives_first_mirror(stream) ? "create " : "wait for ",
                 ORIGIN_LABEL(plan, &pair), ", the mirror of ", SUCCESSOR_LABEL(plan, &pair));
        step_add_json(plan, step, PROMOTED_SUBJECTS,
                      stream->subjects != NULL ? stream->subjects : "[]");
        step_add_bool(plan, step, PLAN_BEFORE, true);
    }
}

const struct plan_value plan_compares = {PLAN_COMPARES, "true"};

/* Replace the old origin with a mirror of its successor. raw is the origin's config, fenced or not.
 * `had` is the successor's sequence at promotion, or planner.after_drain. */
static void add_demotion(struct plan_ctx *ctx, const struct plan_stream *stream, const char *raw,
                         const struct plan_value *had)
{
    plan_add_removal(ctx, stream, had, plan_list_readers(ctx, stream));
    add_mirror(ctx, stream, raw);
    plan_add_readers(ctx, stream);
}

/* ---- messages that only a fenced origin has ---- */

/* The named value for the successor's last sequence at promotion, where the comparison starts. */
static struct plan_value successor_seq_value(const struct plan_ctx *ctx,
                                             const struct plan_stream *stream)
{
    uint32_t origin = plan_origin_row(ctx->model, stream);
    uint64_t seq = origin != ROW_NONE ? ctx->model->streams[origin].successor_seq : 0;
    return (struct plan_value){PLAN_SUCCESSOR_SEQ, plan_print(ctx->plan, seq)};
}

/* Publish the messages that only a fenced origin has to its successor. */
DEFINE_STEP_KIND(copy, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_NEEDS_OLD_REGION | STEP_COPIES_DATA);

static void add_copy(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step =
        add_step(ctx, stream, DO_COPY, "copy",
                 JOIN(plan, "copy to ", plan_label(plan, stream->mirror, stream->mirror_region),
                      " the messages that only ", ORIGIN_LABEL(plan, stream), " has"));
    step->expect = stream->mirror;
    step_add_json(plan, step, PLAN_SUCCESSOR_SEQ, successor_seq_value(ctx, stream).json);
    step_add_text(plan, step, "home", plan->from);
}

static void add_copies(struct plan_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        uint32_t before = plan->step_count;
        if (plan_swaps(&plan->streams[i])) {
            add_copy(ctx, &plan->streams[i]);
        } else if (plan->streams[i].is_relocated && plan_takes_over(&plan->streams[i])) {
            plan_add_recovery(ctx, &plan->streams[i]);
        }
        for (; before < plan->step_count; before++) {
            struct plan_step *step = &plan->steps[before];
            step_add_flag(ctx->plan, step, PLAN_SAVES_REFUSED, verb_has(plan->verb, VERB_DEMOTES));
            if (ctx->request->appends_conflicts) {
                step_add_bool(ctx->plan, step, PLAN_APPENDS, true);
                step->title =
                    JOIN(ctx->plan, step->title, "; conflicting messages are appended too");
            }
        }
    }
    plan_note_other_imports(ctx);
    plan_note_watchers(ctx);
    if (verb_has(plan->verb, VERB_DEMOTES)) {
        plan_add_clearing(ctx);
    }
}

/* ---- the verbs ---- */

/* An object store's mirror keeps the chunks that its origin has purged. */
static void add_pruning(struct plan_ctx *ctx, const struct plan_stream *pair)
{
    if (text_equal(pair->origin, pair->successor)) {
        plan_add_prune(ctx, pair, "chunks");
    }
}

void plan_add_switches(struct plan_ctx *ctx, enum swap_part part)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count && part == SWAP_WRITES; i++) {
        if (plan_swaps(&plan->streams[i])) {
            add_comparison(ctx, &plan->streams[i]);
        }
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (plan_swaps(stream) && part == SWAP_WRITES) {
            add_move(ctx, stream);
        } else if (plan_swaps(stream)) {
            add_pruning(ctx, stream);
            add_demotion(ctx, stream, plan_raws_of(ctx, stream).own,
                         plan->strategy->planner->after_drain);
        }
    }
    if (part == SWAP_WRITES) {
        plan_add_checks(ctx);
    }
}

/* A local snapshot is saved first, in case any of an origin's messages were not copied. */
void plan_add_demotions(struct plan_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    add_copies(ctx);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (!plan_swaps(stream)) {
            continue;
        }
        struct plan_stream old = *stream;
        old.mirror = stream->origin; /* plan_add_snapshot() snapshots `mirror` */
        old.mirror_region = stream->origin_region;
        ctx->way = plan->from; /* a snapshot through a gateway starts 2 s late */
        if (!stream_config_of_text(plan_raws_of(ctx, stream).now).is_in_memory ||
            versions_all_from(ctx->model, ROW_NONE, 2, 15, 0) == TRI_YES) {
            plan_add_snapshot(ctx, &old); /* older servers cannot snapshot a stream in memory */
        }
        ctx->way = plan->to;
        const struct plan_value had = successor_seq_value(ctx, stream);
        add_demotion(ctx, stream, plan_raws_of(ctx, stream).now, &had);
    }
}

/* The pair with its roles reversed, as it will be once the old origin mirrors its successor. */
static struct plan_stream reverse_roles(struct plan_ctx *ctx, const struct plan_stream *stream,
                                        struct plan_raws *raws)
{
    const struct plan_raws then = plan_raws_of(ctx, stream);
    *raws = (struct plan_raws){
        .now = then.copy,
        .own = then.copy,
        .copy = ctx->plan->strategy->planner->mirror_config(ctx, stream, then.now),
        .age_ns = then.age_ns};
    return plan_reverse_pair(ctx->plan, stream);
}

static void add_return(struct plan_ctx *ctx, const struct plan_stream *stream, enum swap_part part)
{
    struct plan_raws raws;
    struct plan_stream back = reverse_roles(ctx, stream, &raws);
    ctx->raws = &raws;
    ctx->way = ctx->plan->from;
    if (part == SWAP_MIRRORS) {
        add_pruning(ctx, &back);
        add_demotion(ctx, &back, raws.own, ctx->plan->strategy->planner->after_drain);
    } else {
        add_move(ctx, &back);
        plan_add_check(ctx, &back);
    }
    ctx->way = ctx->plan->to;
    ctx->raws = NULL;
}

void plan_add_returns(struct plan_ctx *ctx, enum swap_part part)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan_swaps(&plan->streams[i])) {
            add_return(ctx, &plan->streams[i], part);
        }
    }
}

/* ---- finishing an interrupted run ---- */

/* Add the rest of a swap. pair->origin had the writes; record member `key` lists its readers. */
static void add_rest_of_swap(struct plan_ctx *ctx, const struct plan_stream *pair, const char *key,
                             enum swap_part parts)
{
    const struct planner *planner = ctx->plan->strategy->planner;
    bool is_drained = !plan_has_steps(pair, STEPS_SWAP); /* by another process */
    if ((parts & SWAP_WRITES) != 0 && plan_has_steps(pair, STEPS_REMOVE)) {
        if (is_drained) {
            planner->add_switch(
                ctx, pair,
                (pair->is_reversed ? pair->earlier.stream : pair->earlier.mirror).config);
        } else {
            add_move(ctx, pair);
        }
        plan_add_check(ctx, pair);
    }
    if ((parts & SWAP_MIRRORS) == 0) {
        return;
    }
    if (plan_has_steps(pair, STEPS_REMOVE)) {
        add_pruning(ctx, pair);
        plan_add_removal(ctx, pair, is_drained ? &plan_compares : planner->after_drain,
                         plan_list_readers(ctx, pair));
    }
    add_mirror(ctx, pair, ctx->raws->own);
    plan_add_recorded_readers(ctx, pair, key, pair->origin, "consumer");
}

static void add_rest(struct plan_ctx *ctx, const struct plan_stream *stream, enum swap_part parts)
{
    struct plan *plan = ctx->plan;
    bool is_home = plan->verb != VERB_SWITCHOVER;
    struct plan_raws raws = plan_raws_of(ctx, stream), turned_raws;
    const struct plan_stream turned = reverse_roles(ctx, stream, &turned_raws);
    bool needs_mirror = (parts & SWAP_WRITES) != 0 &&
                        plan_has_steps(stream, STEPS_COPY | STEPS_SWAP) && !stream->is_unpaired;
    if (needs_mirror) { /* create the mirror that will be promoted */
        add_mirror(ctx, is_home ? stream : &turned, is_home ? raws.now : raws.copy);
    }
    if (is_home && needs_mirror) {
        plan_add_recorded_readers(ctx, stream, "consumers", stream->origin, "consumer");
    }
    if (verb_has(plan->verb, VERB_MOVES_LIVE)) {
        ctx->raws = is_home ? &turned_raws : &raws;
        ctx->way = is_home ? plan->from : plan->to;
        add_rest_of_swap(ctx, is_home ? &turned : stream,
                         is_home ? "mirror_consumers" : "consumers", parts);
        ctx->way = plan->to;
        ctx->raws = NULL;
    }
}

void plan_add_unfinished_swaps(struct plan_ctx *ctx, enum swap_part parts)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (plan_continues(stream) && !stream->is_relocated && plan_takes_over(stream)) {
            add_rest(ctx, stream, parts);
        }
    }
}

static void add_switchover_steps(struct plan_ctx *ctx)
{
    plan_add_rejoin(ctx);
    plan_add_listen(ctx);
    plan_add_custom(ctx, CUSTOM_BEFORE_FENCE);
    plan_add_kube_steps(ctx, STEP_BEFORE_STREAMS);

    plan_add_unfinished_swaps(ctx, SWAP_ALL);
    if (life_next(ctx->plan->strategy, VERB_SWITCHOVER, LIFE_PROTECTED)->steps == STEPS_SWAP) {
        plan_add_switches(ctx, SWAP_WRITES);
        plan_add_switches(ctx, SWAP_MIRRORS);
    }
    plan_add_relocations(ctx);
    plan_add_cutover(ctx); /* first, so that clients do not wait for farshore's own streams */
    plan_add_resizes(ctx);
    plan_add_follows(ctx);
    plan_await_mirrors(ctx);
}

const struct verb verb_switchover = {
    .traits = VERB_MOVES_LIVE | VERB_PROMOTES | VERB_CHANGES_DNS | VERB_MOVES_WORKLOADS |
              VERB_TAKES_KEEP_NAMES,
    .select = plan_take_streams,
    .add_steps = add_switchover_steps,
    .help = "move the streams and DNS while both regions are up",
    .form_help = "form: move writes while both regions are up",
    .button = "Switch over",
    .undo = "switch back; a stream that has not moved yet is unchanged",
};

static void add_reconcile_steps(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    uint32_t before = plan->step_count;
    bool is_any_lacking = false;
    add_copies(ctx);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        is_any_lacking = is_any_lacking || plan->streams[i].lack != NULL;
    }
    if (plan->step_count == before && !is_any_lacking) {
        plan->lack = judge_answers(ctx->model, ctx->from)
                         ? JOIN(plan, "nothing to reconcile: ", plan->from,
                                " has reported no fenced stream and no held tail mirror")
                         : JOIN(plan, plan->from, " does not respond: reconcile when it is back");
    }
}

const struct verb verb_reconcile = {
    .traits = VERB_AFTER_FAILOVER | VERB_TAKES_KEEP_NAMES,
    .select = plan_take_streams,
    .add_steps = add_reconcile_steps,
    .help = "recover the messages that the standby never received",
    .form_help = "form: copy messages that only a fenced origin has",
    .button = "Reconcile",
    .undo = "not possible: the copies are new messages",
    .promoted_prefix = "its unreplicated messages are copied to ",
};

static void add_demote_steps(struct plan_ctx *ctx)
{
    plan_add_rejoin(ctx);
    plan_add_demotions(ctx);
    plan_add_unfinished_swaps(ctx, SWAP_ALL);
    plan_add_relocations(ctx);
    plan_add_resizes(ctx);
    plan_add_follows(ctx);
    plan_await_mirrors(ctx);
}

const struct verb verb_demote = {
    .traits = VERB_AFTER_FAILOVER | VERB_DEMOTES | VERB_NAMES_FROM | VERB_TAKES_KEEP_NAMES,
    .select = plan_take_streams,
    .add_steps = add_demote_steps,
    .help = "stay in the new region, and make the old one its standby",
    .form_help = "form: turn fenced origins into mirrors",
    .button = "Demote",
    .undo = "a snapshot of each origin stays on this disk",
    .promoted_prefix = "becomes the mirror of ",
};

static void add_failback_steps(struct plan_ctx *ctx)
{
    plan_add_rejoin(ctx);
    plan_add_listen(ctx);
    plan_add_kube_steps(ctx, STEP_BEFORE_STREAMS);
    plan_add_demotions(ctx);
    plan_add_custom(ctx, CUSTOM_BEFORE_FENCE);
    plan_add_unfinished_swaps(ctx, SWAP_ALL);
    plan_add_returns(ctx, SWAP_WRITES);
    plan_add_returns(ctx, SWAP_MIRRORS);
    plan_add_relocations(ctx);
    plan_add_cutover(ctx);
    plan_add_resizes(ctx);
    plan_add_reverts(ctx);
    plan_add_follows(ctx);
    plan_await_mirrors(ctx);
}

const struct verb verb_failback = {
    .traits = VERB_AFTER_FAILOVER | VERB_MOVES_LIVE | VERB_DEMOTES | VERB_RETURNS_HOME |
              VERB_CHANGES_DNS | VERB_MOVES_WORKLOADS | VERB_NAMES_FROM | VERB_TAKES_KEEP_NAMES,
    .select = plan_take_streams,
    .add_steps = add_failback_steps,
    .help = "move the streams and DNS home, after the old region has returned",
    .form_help = "form: reconcile, demote, then move writes back",
    .button = "Fail back",
    .undo = "run a switchover",
    .promoted_prefix = "accepts writes again, instead of ",
    .promoted_suffix = "; nothing is lost",
};

/* ---- the planner of a super-cluster ---- */

/* An origin that no server has reported may be in any region, unless it is in another domain. */
static bool is_origin(const struct plan_ctx *ctx, const struct stream_row *row)
{
    bool is_unseen = row->region == ROW_NONE && row->first_mirror != ROW_NONE &&
                     ctx->model->mirrors[row->first_mirror].external == NULL;
    bool is_stranded = verb_has(ctx->plan->verb, VERB_LOSES_MESSAGES) &&
                       stream_stranded_by(ctx->model, row) == ctx->from &&
                       !stream_needs_cancel(ctx->model, row);
    return row->region == ctx->from || is_unseen || is_stranded;
}

static void add_switch(struct plan_ctx *ctx, const struct plan_stream *pair, const char *now)
{
    if (now == NULL) {
        plan_add_promotion(ctx, pair);
    }
    plan_add_followers(ctx, pair);
}

static const char *mirror_config(struct plan_ctx *ctx, const struct plan_stream *pair,
                                 const char *raw)
{
    return plan_keep_quiet(ctx->plan, plan_mirror_config(ctx->plan, raw, pair->successor),
                           plan_raws_of(ctx, pair).copy);
}

const struct planner planner_of_super_cluster = {
    .is_origin = is_origin,
    .take_naming = plan_take_unique_name,
    .add_switch = add_switch,
    .mirror_config = mirror_config,
};
