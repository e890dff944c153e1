/*
 * plan_reclaim.c - steps that give a promoted stream its original name back, and the verb
 * `reclaim`.
 *
 * Why:   applications refer to streams by name, and a name is unique in its account across all
 *        regions.
 * How:   a trial proves that the servers accept the new X. The dead origin X is then deleted, and
 *        recreated in the standby as a mirror of the promoted (interim) stream. When it has caught
 *        up, the two swap as in a switchover. The interim stream then becomes X's mirror again, so
 *        that a failback only has to move X.
 * Rules: all steps are built from the stream's move record (core/formats/move.h), so a plan that continues
 *        an earlier run has the same steps, from the state that was reached.
 *        X ends with its owner's config, unless the standby cannot satisfy its placement or
 *        replicas. Work queue retention is set at creation, because no update can change it.
 *        Applications may declare X and its consumers at any moment, and their update promotes X.
 *        So X is created together with its consumers, and the interim stream reserves the subjects
 *        until X has all its messages: the servers refuse such an update while it would do harm.
 * See:   plan_naming.c; docs/guide/fail-over.md "Keeping stream names";
 *        tests/unit/core/plan/names/test_plan_reclaim.c
 */
#include <string.h>

#include "core/health/mirrors/origin_break.h"
#include "core/plan/limits/plan_space.h"
#include "core/plan/mirrors/plan_queue_copy.h"
#include "core/plan/mirrors/plan_quiet.h"
#include "core/plan/moves/plan_move_copy.h"
#include "core/plan/moves/plan_relocate.h"
#include "core/plan/moves/plan_unfinished.h"
#include "core/plan/promotion/plan_evacuate.h"
#include "core/plan/promotion/plan_schedules.h"
#include "core/plan/sourcing/plan_carry.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/formats/placement.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/plan/relocate.h"
#include "farshore/core/util/wide.h"
#include "plan_bridge.h"
#include "plan_holes.h"
#include "plan_watches.h"

#define KEEPS_PLACEMENT "keeps_placement" /* records of 0.3.0 and older lack it */

static bool has_retention(const struct plan_stream *stream, const char *retention)
{
    return text_equal(stream->retention, retention);
}

/* ---- the record ---- */

/* The name of the origin's consumer if it has exactly one, without a filter; else NULL. */
static const char *sole_consumer(const struct model *model, const struct stream_row *origin)
{
    uint32_t at = origin != NULL ? origin->first_consumer : ROW_NONE;
    const struct consumer_row *row = at != ROW_NONE ? &model->consumers[at] : NULL;
    if (row == NULL || row->next != ROW_NONE || row->raw == NULL) {
        return NULL;
    }
    return plan_sets(row->raw, "filter_subject") || plan_sets(row->raw, "filter_subjects")
               ? NULL
               : row->name;
}

static bool is_lower_limit(const struct plan_raws *raws, const char *name)
{
    int64_t own = plan_read_number(raws->own, name), copy = plan_read_number(raws->copy, name);
    return copy > 0 && (own <= 0 || copy < own);
}

static bool is_at_lower_limit(const struct plan_raws *raws, const struct stream_row *mirror)
{
    int64_t max_bytes = plan_read_number(raws->copy, "max_bytes");
    int64_t max_msgs = plan_read_number(raws->copy, "max_msgs");
    bool is_near_msgs = is_lower_limit(raws, "max_msgs") && mirror->msgs >= max_msgs / 2;
    bool is_near_bytes =
        is_lower_limit(raws, "max_bytes") && mirror->bytes >= max_bytes - max_bytes / 10;
    return is_near_msgs || is_near_bytes || is_lower_limit(raws, "max_age") ||
           is_lower_limit(raws, "max_msgs_per_subject");
}

/*
 * Will the mirror have dropped messages that the origin kept? A later first sequence alone does not show
 * that, because the origin's sample may be older, and its own limits may have removed them since.
 */
static bool may_drop_oldest(const struct plan_ctx *ctx, const struct plan_stream *stream,
                            const struct stream_row *origin, const struct stream_row *mirror)
{
    const struct plan_raws raws = plan_raws_of(ctx, stream);
    bool is_plain_copy =
        has_retention(stream, "limits") && !stream->is_partial && !stream->is_promoted &&
        mirror->mirror != ROW_NONE &&
        origin_break_of(ctx->model, &ctx->model->mirrors[mirror->mirror]) < ORIGIN_THROWN_BACK;
    if (!is_plain_copy || origin->msgs <= 0 || origin->first_seq == 0 || raws.own == NULL ||
        raws.copy == NULL) {
        return false;
    }
    const struct stream_config own = stream_config_of_text(raws.own);
    bool expires = own.max_age_ns > 0 || own.allow_msg_ttl;
    bool displaces = own.replaces_messages || plan_read_number(raws.own, "max_msgs") > 0 ||
                     plan_read_number(raws.own, "max_bytes") > 0;
    bool is_sample_behind = origin->last_seq < mirror->last_seq;
    bool is_explained = expires || (displaces && is_sample_behind);
    return is_at_lower_limit(&raws, mirror) ||
           (origin->first_seq < mirror->first_seq && !is_explained);
}

static void put_positions(struct plan_ctx *ctx, const struct plan_stream *stream,
                          struct json_out *out)
{
    const struct stream_row *origin = plan_origin_of(ctx->model, stream);
    uint64_t replicated = plan_replicated_seq(ctx, stream);
    bool consumes = has_retention(stream, "workqueue") || has_retention(stream, "interest");
    uint64_t unconsumed = consumes && origin != NULL ? origin->first_seq : 0;
    json_uint(out, "replicated_seq", replicated);
    /* The origin's messages up to this one need no reconciling: they were replicated, or consumed. */
    uint64_t settled = unconsumed > replicated ? unconsumed - 1 : replicated;
    json_uint(out, "settled_seq", settled);
    if (origin != NULL) {
        int64_t later = wide_signed(origin->last_seq) - wide_signed(settled);
        json_int(out, "lost_at_least", wide_clamp(later, 0, wide_count(origin->msgs)));
        json_int(out, "origin_created_ns", origin->created_ns);
    }
    const struct stream_row *mirror = plan_mirror_of(ctx->model, stream);
    if (origin != NULL && mirror != NULL && may_drop_oldest(ctx, stream, origin, mirror)) {
        json_uint(out, "origin_first_seq", origin->first_seq);
        json_uint(out, "mirror_first_seq", mirror->first_seq);
    }
    json_uint(out, "first_seq", plan_first_copied(ctx, stream, plan_raws_of(ctx, stream).own));
    /* Both let the run leave messages out, so they need a sample from the time of the outage. */
    bool is_current = origin != NULL && stream->unseen.outdated_ns == 0;
    json_bool(out, "was_caught_up",
              is_current && origin->last_seq > 0 && origin->last_seq <= replicated);
    json_text_if_any(out, "sole_consumer",
                     is_current && unconsumed > 0 ? sole_consumer(ctx->model, origin) : NULL);
}

void plan_put_placement(const struct plan_ctx *ctx, const struct plan_stream *stream,
                        const char *config, struct json_out *out)
{
    json_bool(out, KEEPS_PLACEMENT,
              placement_fit_in(json_span_text(config), ctx->plan->to, ctx->facts->room.servers,
                               stream->naming.replicas) == PLACEMENT_KEPT);
}

bool plan_keeps_placement(const struct plan_stream *stream)
{
    struct json_span record = json_span_text(stream->record);
    return json_type(record, "config.placement") != JSON_OBJECT ||
           json_is_true(record, KEEPS_PLACEMENT);
}

void plan_put_tail(struct plan_ctx *ctx, const struct plan_stream *stream, struct json_out *out)
{
    const char *config = NULL;
    bool has_tail_mirror = plan_tail_mirror(ctx, stream, &config) != NULL;
    JSON_ADD(out, JSON_IF(has_tail_mirror, JSON_RAW("tail_config", config)),
             JSON_INT("recoverable", stream->naming.recoverable),
             JSON_INT("unrecoverable", stream->naming.unrecoverable));
}

void plan_record_reclaim(struct plan_ctx *ctx, struct plan_stream *stream)
{
    const struct plan_naming *naming = &stream->naming;
    struct strbuf text;
    if (stream->lack != NULL) {
        return;
    }
    struct json_out out = plan_begin_record(ctx, stream, MOVE_RECLAIM, &text);
    put_positions(ctx, stream, &out);
    json_int(&out, "replicas", naming->replicas);
    plan_put_placement(ctx, stream, plan_raws_of(ctx, stream).own, &out);
    bool lacks_tail_mirror = !naming->has_tail_mirror && naming->tail != PLAN_TAIL_MISSING;
    json_int(&out, "bytes", naming->bytes);
    JSON_ADD(&out, JSON_IF(naming->is_drained, JSON_BOOL("is_drained", true)));
    json_text(&out, "tail", name_of(&names_plan_tail_state, naming->tail));
    JSON_ADD(&out, JSON_IF(lacks_tail_mirror, JSON_BOOL("lacks_tail_mirror", true)));
    plan_put_tail(ctx, stream, &out);
    JSON_ADD(&out, JSON_IF(naming->has_skipped, JSON_BOOL("has_skipped", true)),
             JSON_RAW(PLAN_COPIES, naming->copies));
    plan_put_superseded(ctx, stream, &out);
    plan_put_bridge(ctx, stream, &out);
    plan_put_holes(ctx, stream, &out);
    plan_put_watches(ctx, stream, &out);
    plan_put_consumers(ctx, stream, &out);
    plan_put_readers(ctx, stream, true, "mirror_consumers", &out);
    plan_end_record(ctx->plan, stream, &out);
}

void plan_recall_naming(struct plan_stream *stream)
{
    struct json_span record = json_span_text(stream->record);
    struct plan_naming *naming = &stream->naming;
    char tail[16] = "";
    unsigned state = PLAN_TAIL_UNKNOWN;
    (void)json_get_text(record, "tail", tail, sizeof(tail));
    (void)name_value(&names_plan_tail_state, tail, &state);
    bool has_tail_mirror = state != PLAN_TAIL_MISSING && !json_is_true(record, "lacks_tail_mirror");
    bool has_skipped = state == PLAN_TAIL_GAPS || json_is_true(record, "has_skipped");
    *naming = (struct plan_naming){
        .is_reclaimed = true,
        .has_name = true,
        .tail = (enum plan_tail_state)state,
        .has_tail_mirror = has_tail_mirror,
        .has_skipped = has_skipped,
        .is_drained = json_is_true(record, "is_drained") && stream->is_promoted,
        .recoverable = -1,
        .unrecoverable = -1,
        .is_in_memory = plan_recorded_origin(stream).is_in_memory,
        .replicas = wide_clamp(wide_signed(plan_recorded(stream, "replicas")), 1, 5)};
    (void)json_get_i64(record, "recoverable", &naming->recoverable);
    (void)json_get_i64(record, "unrecoverable", &naming->unrecoverable);
    plan_recall_gap(stream);
    /* later, the space is already in use */
    if (plan_has_steps(stream, STEPS_COPY)) {
        naming->bytes = wide_signed(plan_recorded(stream, "bytes"));
        naming->max_bytes = wide_signed(plan_recorded(stream, "config.max_bytes"));
    }
}

/* ---- the dead origin ---- */

/* STREAM.UPDATE that stops a tail mirror, and records where reconcile must start. */
DEFINE_STEP_KIND(hold, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_UPDATES_DEAD | STEP_KEEPS_NAMES | STEP_BEFORE_STREAMS);

/* A config without limits for a tail mirror whose config is unknown, so that nothing is dropped. */
static const char *unlimited_tail_config(struct plan *plan, const struct plan_stream *stream,
                                         const char *name)
{
    const struct tail_mirror_spec spec = {
        .name = name, .origin = stream->origin, .placement = json_span_text("{}"), .max_bytes = -1};
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    tail_mirror_put_config(&spec, &text);
    return EDITED(plan, plan_keep_end(plan, &text), {"placement", NULL});
}

void plan_add_hold(struct plan_ctx *ctx, const struct plan_stream *stream, const char *id)
{
    struct plan *plan = ctx->plan;
    const char *config = NULL;
    const char *name = plan_tail_mirror(ctx, stream, &config);
    if (name == NULL || tail_mirror_is_held(json_span_text(config), NULL)) {
        return;
    }
    config = config != NULL ? config : unlimited_tail_config(plan, stream, name);
    config = EDITED(plan, config, {"sources", NULL}, {"subjects", NULL});
    struct plan_step *step = STEP_OF(ctx, stream, DO_HOLD, id, "stop the tail mirror of ",
                                     stream->origin, ", so that it keeps its messages");
    struct strbuf subjects;
    strbuf_init(&subjects, plan->alloc);
    tail_mirror_put_held_subjects(name, plan_recorded(stream, "settled_seq"), &subjects);
    step_add_json(plan, step, "held", plan_keep_end(plan, &subjects));
    step_sends(plan, step, JS_STREAM_UPDATE, name,
               plan_with_placeholder(plan, config, "subjects", "held"));
    step->expect = name;
    step->undo = "delete the tail mirror, and create it again with `farshore setup --tail-mirrors`";
}

/* STREAM.DELETE of a fenced origin whose region is dead, or that was reconciled a moment before. */
DEFINE_STEP_KIND(erase, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_DELETES_ORIGIN | STEP_KEEPS_NAMES | STEP_NEEDS_RECORD);

static void add_erase(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const char *config = NULL;
    const char *tail = plan_tail_mirror(ctx, stream, &config);
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_ERASE, "erase", "delete the origin ", stream->origin, " in ",
                plan->from, "; if that region responds, reconcile the origin first");
    step_sends(plan, step, JS_STREAM_DELETE, stream->origin, NULL);
    step->expect = stream->mirror;
    step_add_number(plan, step, PLAN_SUCCESSOR_SEQ, plan_replicated_seq(ctx, stream));
    step_add_text(plan, step, "home", plan->from);
    step_add_text(plan, step, PLAN_TAIL, tail);
    /* A plan without a meta leader cannot see how far an evacuation has come (plan_unfinished.c). */
    step_add_flag(plan, step, "may_be_recreated",
                  plan_continues(stream) && json_is_text(json_span_text(stream->record), "verb",
                                                         name_of(&names_plan_verb, VERB_EVACUATE)));
    plan_put_origin_servers(ctx, stream, step);
}

/* ---- configs ---- */

/* The placement that puts the new stream into the standby, whichever region asks. */
static const char *standby_placement(struct plan *plan, const struct plan_raws *raws)
{
    const char *placement = plan_read_set(plan, raws->copy, "placement");
    return placement != NULL ? placement : plan_placement(plan, plan->to);
}

/* The new stream's final config: its owner's, as far as the standby allows. Its sources are
 * attached later. */
static const char *final_config(struct plan_ctx *ctx, const struct plan_stream *stream,
                                const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    const char *own = plan_read_set(plan, raws->own, "placement");
    const struct edit edits[] = {
        {"placement", plan_keeps_placement(stream) ? own : standby_placement(plan, raws)},
        {"num_replicas", plan_print(plan, (uint64_t)stream->naming.replicas)},
        {"sources", NULL},
        {"subjects", stream->subjects}};
    return plan_edit(plan, raws->own, edits, ARRAY_COUNT(edits));
}

/* The final config without the settings that the CONFIGURE step applies later. */
static const char *open_config(struct plan *plan, const struct plan_stream *stream,
                               const char *config)
{
    const struct stream_config final = stream_config_of_text(config);
    /* Once deny_purge is set, no update can unset it. */
    return EDITED(plan, config, {"first_seq", NULL}, EDIT_IF(final.sealed, "sealed", NULL),
                  EDIT_IF(has_retention(stream, "interest"), "retention", "\"limits\""),
                  EDIT_IF(final.deny_purge, "deny_purge", "false"),
                  EDIT_IF(plan_postpones_deny_delete(stream), "deny_delete", "false"));
}

/* True if the copy might exceed this limit of the origin, and so stall or drop messages. */
static bool may_outgrow(const struct plan_stream *stream, const struct plan_raws *raws,
                        const char *limit)
{
    int64_t own = plan_read_number(raws->own, limit), mirror = plan_read_number(raws->copy, limit);
    return own > 0 &&
           (mirror <= 0 || mirror > own || stream_is_kv(stream->origin) ||
            stream_config_of_text(raws->own).discards_new ||
            stream->naming.is_in_memory != stream_config_of_text(raws->copy).is_in_memory);
}

/*
 * The open config with limits relaxed to fit the mirror's contents. The mirror still has messages
 * that the origin deleted, and may have stored some under older limits. step_copy_room() raises
 * max_bytes at creation. It always has a placement; removing that later moves no replica.
 */
static const char *relaxed_config(struct plan *plan, const struct plan_stream *stream,
                                  const struct plan_raws *raws, const char *config)
{
    bool has_rollups = stream_config_of_text(raws->copy).allow_rollup_hdrs;
    return EDITED(
        plan, config,
        EDIT_IF(!plan_sets(config, "placement"), "placement", standby_placement(plan, raws)),
        EDIT_IF(may_outgrow(stream, raws, "max_msgs"), "max_msgs", "-1"),
        EDIT_IF(plan_read_number(config, "max_msg_size") > 0, "max_msg_size", "-1"),
        EDIT_IF(has_rollups, "allow_rollup_hdrs", "true"), {"discard_new_per_subject", NULL});
}

/*
 * The config while copying. Direct gets are off, because they would return old values. It must not
 * look like a KV bucket either: a client that opened it now would permanently write its keys under
 * the interim stream's name.
 */
static const char *copying_config(struct plan *plan, const struct plan_stream *stream,
                                  const char *config)
{
    return EDITED(plan, plan_mirror_config(plan, config, stream->mirror), {"allow_direct", "false"},
                  EDIT_IF(stream_is_kv(stream->origin), "max_msgs_per_subject", "-1"));
}

/* The new stream's config at each of its stages. */
struct configs {
    const char *copying, *relaxed, *open, *final;
    const char *postponed; /* what only the final config has, for a title; NULL if nothing */
};

static const char *name_postponed(const struct plan_stream *stream, const struct plan_raws *raws,
                                  const char *final)
{
    if (plan_sets(final, "sealed")) {
        return "the seal";
    }
    if (has_retention(stream, "interest")) {
        return "the interest retention";
    }
    if (plan_sets(final, "first_seq")) {
        return "first_seq";
    }
    if (plan_sets(final, "deny_purge")) {
        return "deny_purge";
    }
    if (plan_postpones_deny_delete(stream)) {
        return "deny_delete";
    }
    if (may_outgrow(stream, raws, "max_bytes") || may_outgrow(stream, raws, "max_msgs")) {
        return "the limits";
    }
    /* An older version may have promoted it with a placement of its own. */
    return json_has(json_span_text(stream->record), KEEPS_PLACEMENT) ? NULL : "the placement";
}

static struct configs configs_of(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_raws raws = plan_raws_of(ctx, stream);
    struct configs configs = {.final = final_config(ctx, stream, &raws)};
    configs.open = open_config(ctx->plan, stream, configs.final);
    configs.relaxed = relaxed_config(ctx->plan, stream, &raws, configs.open);
    configs.copying = copying_config(ctx->plan, stream, configs.relaxed);
    configs.postponed = name_postponed(stream, &raws, configs.final);
    if (configs.postponed != NULL) {
        configs.open = plan_edit_metadata(ctx->plan, configs.open, PLAN_PROVISIONAL, "\"true\"");
    }
    return configs;
}

/*
 * The mirror's config, with no limit below its origin's. A team's own mirror keeps its limits, unless it
 * refuses messages when it is full: a new mirror goes on without those, and reports no lag.
 */
static const char *with_enough_room(struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const struct plan_raws *raws)
{
    if (!auto_mark_was_set(json_span_text(raws->copy)) &&
        !stream_config_of_text(raws->copy).discards_new) {
        return raws->copy;
    }
    const char *config = plan_corrected_mirror(ctx, stream, raws);
    if (stream->naming.inheritance.mirror_bytes > 0) { /* the space was shared by the old limit */
        return EDITED(ctx->plan, config,
                      {"max_bytes", plan_read_set(ctx->plan, raws->copy, "max_bytes")});
    }
    return config;
}

/* The config for recreating the mirror, with the origin's placement in PLAN_HOME. */
static const char *mirror_config(struct plan_ctx *ctx, const struct plan_stream *stream,
                                 const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    const char *home =
        EDITED(plan, plan_home_placement(ctx, raws),
               {RELOCATE_TAIL_BYTES, plan_read_set(plan, stream->record, RELOCATE_TAIL_BYTES)});
    const char *config = plan_keep_quiet(
        plan, plan_mirror_config(plan, with_enough_room(ctx, stream, raws), stream->origin),
        raws->copy);
    if (!plan_sets(config, "placement")) {
        config = EDITED(plan, config, {"placement", plan_placement(plan, plan->to)});
    }
    /* The mirror may start with one replica, which rejects roll-ups that three would store. */
    if (stream_config_of_text(raws->own).allow_rollup_hdrs &&
        plan_wants_member(config, "allow_rollup_hdrs")) {
        config = EDITED(plan, config, {"allow_rollup_hdrs", "true"});
    }
    const char *name = plan_final_mirror(plan, stream);
    if (!text_equal(name, stream->mirror)) { /* a move copy was promoted */
        config = EDITED(plan, config, {"name", plan_quote(plan, name)});
        config = plan_edit_metadata(plan, config, MOVE_COPY_KEY, NULL);
    }
    if (queue_copy_is_or_was(json_span_text(raws->copy))) {
        config = plan_copy_config(plan, stream, config, name);
    }
    return plan_edit_metadata(plan, config, PLAN_HOME, plan_quote(plan, home));
}

/* ---- the new stream ---- */

static void add_size(struct plan_ctx *ctx, const struct plan_stream *stream, struct plan_step *step)
{
    const struct plan_raws raws = plan_raws_of(ctx, stream);
    step_add_number(ctx->plan, step, "bytes", plan_recorded(stream, "bytes"));
    step_add_flag(ctx->plan, step, PLAN_NEEDS_ROOM, may_outgrow(stream, &raws, "max_bytes"));
}

/* Create and update a temporary empty stream, to test each config that the new stream will have. */
DEFINE_STEP_KIND(trial, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = STEP_KEEPS_NAMES);

static void add_trial(struct plan_ctx *ctx, const struct plan_stream *stream,
                      const struct configs *configs)
{
    struct plan *plan = ctx->plan;
    const char *own = plan_raws_of(ctx, stream).own;
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_TRIAL, "trial", "prove that the servers accept a new ",
                stream->origin, " in ", plan->to,
                "; if they do not, keep the origin, and create its consumers on ", stream->mirror);
    step->stream = stream->origin;
    step->expect = stream->mirror;
    step->body = PLAN_JSON(plan, JSON_RAW("copying", configs->copying),
                           JSON_RAW("open", configs->open), JSON_RAW("final", configs->final));
    step->undo = "not needed: the step deletes its trial stream";
    add_size(ctx, stream, step);
    plan_mark_lifting(plan, stream, step);
    step_add_number(plan, step, "origin_replicas", stream_config_of_text(own).num_replicas);
    step_add_bool(plan, step, "in_place", stream->recipe == RECIPE_IN_PLACE);
    const char *consumers =
        plan_keep_json(plan, json_get(json_span_text(stream->record), "consumers"));
    step_add_json(plan, step, "consumers", consumers != NULL ? consumers : "[]");
    step_add_flag(plan, step, PLAN_CAN_RESET, plan_survivors_have(ctx, 14));
}

/* STREAM.CREATE of a mirror whose own limits may leave it fewer messages than its origin. */
DEFINE_STEP_KIND(clone, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_COPIES_DATA);

static struct plan_step *add_clone(struct plan_ctx *ctx, const struct plan_stream *stream,
                                   const char *config, const char *title)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = STEP_OF(ctx, stream, DO_CLONE, "mirror", title);
    step_sends(plan, step, JS_STREAM_CREATE, stream->origin, config);
    step->expect = stream->mirror;
    step_undoes(plan, step, "delete the stream; it is only a copy", JS_STREAM_DELETE, NULL);
    return step;
}

static void add_copying(struct plan_ctx *ctx, const struct plan_stream *stream, const char *config)
{
    struct plan *plan = ctx->plan;
    bool restores = plan_has_queue_copy(ctx, stream);
    struct plan_step *step = add_clone(ctx, stream, config,
                                       JOIN(plan, "create ", stream->origin, " in ", plan->to,
                                            restores ? " with its saved jobs" : "", ", and copy ",
                                            stream->mirror, " into it"));
    step_add_flag(plan, step, COPY_RESTORES, restores);
    const char *consumer = plan_read_name(plan, json_span_text(stream->record), "sole_consumer");
    /* Clients must not see a copy that is deleted for its promotion, or ALIGN's marker. */
    bool serves =
        stream->recipe == RECIPE_IN_PLACE && !plan_holds_consumers_for_marker(ctx, stream);
    const char *presets = plan_list_presets(plan, stream, serves, plan_list_bridged(ctx, stream));
    step_add_bool(plan, step, PLAN_CATCH_UP, true);
    step_add_flag(plan, step, PLAN_NOTES_START, plan_recorded(stream, "origin_first_seq") > 0);
    if (presets != NULL) {
        step_add_json(plan, step, PLAN_PRESETS, presets);
        step_add_bool(plan, step, PLAN_SERVES, serves);
        /* Consumers that do not serve are then held, unless their copy is going to be deleted. */
        step_add_flag(plan, step, PLAN_CAN_RESET,
                      !serves && stream->recipe == RECIPE_IN_PLACE && plan_survivors_have(ctx, 14));
    }
    add_size(ctx, stream, step);
    if (plan_recorded(stream, "first_seq") > 0) {
        step_add_number(plan, step, PLAN_FIRST_SEQ, plan_recorded(stream, "first_seq"));
    }
    if (consumer[0] != '\0' && stream->is_promoted) {
        step_add_text(plan, step, PLAN_SOLE_CONSUMER, consumer);
    }
}

/* STREAM.PURGE of unreferenced object chunks, which remain because mirrors ignore purges. */
DEFINE_STEP_KIND(prune, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_KEEPS_NAMES);

void plan_add_prune(struct plan_ctx *ctx, const struct plan_stream *stream, const char *id)
{
    struct plan *plan = ctx->plan;
    if (!stream_is_bucket(stream->origin) || stream_is_kv(stream->origin)) {
        return;
    }
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_PRUNE, id, "purge the chunks of replaced and deleted objects from ",
                stream->origin);
    step->stream = stream->origin;
    step->expect = stream->mirror;
    step_add_number(plan, step, PLAN_SUCCESSOR_SEQ, plan_recorded(stream, "replicated_seq"));
    step_add_flag(plan, step, "was_caught_up",
                  json_is_true(json_span_text(stream->record), "was_caught_up"));
    plan_add_pruned_holes(ctx, stream, step);
}

/* The pair with its roles reversed: the interim stream is the origin, and the new one its mirror. */
static struct plan_stream reversed(struct plan *plan, const struct plan_stream *stream)
{
    struct plan_stream pair = plan_reverse_pair(plan, stream);
    pair.unseen = (struct plan_unseen){0};
    return pair;
}

/* STREAM.UPDATE that removes the interim stream's reserving subject (core/formats/move.h). If an
 * application has promoted the new stream early, the messages that it lacks are copied first. */
DEFINE_STEP_KIND(unreserve, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES);

static void add_unreserve(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const struct plan_stream pair = reversed(plan, stream);
    struct plan_step *step =
        STEP_OF(ctx, &pair, DO_UNRESERVE, "unreserve", "let ", stream->origin,
                " have its subjects, once it has all messages of ", stream->mirror);
    step_sends(plan, step, JS_STREAM_UPDATE, stream->mirror,
               PLAN_JSON(plan, JSON_RAW("subjects", plan_parking_subjects(plan, stream->mirror))));
    step->expect = stream->origin;
    step->undo = "unfence restores the stream's subjects";
    if (stream->recipe == RECIPE_IN_PLACE) {
        step_add_number(plan, step, PLAN_SUCCESSOR_SEQ, plan_recorded(stream, "replicated_seq"));
    }
}

/* The fence's config with a reserving subject beside the parking subject. */
static const char *reserving_config(struct plan *plan, const struct plan_stream *stream,
                                    const char *fenced)
{
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    move_put_reserving(json_span_text(stream->subjects), stream->mirror, &text);
    struct plan_array subjects = plan_array(plan);
    plan_array_add(&subjects, JSON_TEXT(NULL, JOIN(plan, SUBJECT_PARKING, stream->mirror, ".>")));
    plan_array_add(&subjects, JSON_TEXT(NULL, plan_keep_end(plan, &text)));
    return EDITED(plan, fenced, {"subjects", plan_array_end(&subjects)});
}

static void add_swap(struct plan_ctx *ctx, const struct plan_stream *stream,
                     const struct configs *configs)
{
    struct plan *plan = ctx->plan;
    struct plan_raws raws = plan_raws_of(ctx, stream);
    const struct plan_stream pair = reversed(plan, stream);
    if (stream_config_of_text(raws.copy).is_mirror) {
        raws.copy = plan_corrected_mirror(ctx, stream, &raws);
    }
    const char *interim = stream_config_of_text(raws.copy).is_mirror
                              ? plan_promoted_config(ctx, stream, stream->subjects, &raws)
                              : raws.copy;
    const struct plan_raws then = {
        .now = interim, .own = configs->relaxed, .copy = configs->relaxed};
    const struct plan_raws open = {.now = interim, .own = configs->open, .copy = configs->open};
    uint32_t first = plan->step_count;
    ctx->raws = &then;
    bool is_drained = !plan_has_steps(stream, STEPS_SWAP);
    if (!is_drained) {
        plan_add_drain(ctx, &pair);
    }
    for (uint32_t i = first; i < plan->step_count; i++) {
        step_add_flag(plan, &plan->steps[i], "deletes_marker",
                      plan->steps[i].kind == DO_ALIGN && plan_keeps_given_up(stream));
    }
    plan_add_carry(ctx, stream, &pair);
    plan_add_promotion(ctx, &pair);
    add_unreserve(ctx, stream);
    if (!plan->has_failed) {
        struct plan_step *step = &plan->steps[plan->step_count - 1], unreserve = *step;
        /* The step that enables writes also restores the limits. */
        step[-1].body = plan_promoted_config(ctx, &pair, pair.subjects, &open);
        /* The reservation ends with the drain: a promotion by restore needs the subjects free. */
        for (; step[-1].kind != DO_DRAIN && step[-1].kind != DO_FILL; step--) {
            *step = step[-1];
        }
        *step = unreserve;
    }
    if (!plan->has_failed && !is_drained) {
        plan->steps[first].body = reserving_config(plan, stream, plan->steps[first].body);
    }
    ctx->raws = NULL;
}

/* ---- consumers ---- */

/* CONSUMER.CREATE with the original deliver policy, then advance it to its ack floor. */
DEFINE_STEP_KIND(adopt, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_CREATES_CONSUMER | STEP_KEEPS_NAMES);

static struct plan_step *add_adoption(struct plan_ctx *ctx, const struct plan_stream *stream,
                                      const char *readers, const char *id, const char *title)
{
    struct plan_step *step = STEP_OF(ctx, stream, DO_ADOPT, id, title);
    step->stream = stream->origin;
    step_add_flag(ctx->plan, step, PLAN_CAN_RESET, plan_survivors_have(ctx, 14));
    step_add_json(ctx->plan, step, PLAN_READERS_OF, readers);
    step->undo = "delete the consumer";
    return step;
}

struct plan_step *plan_add_adoption(struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const char *target, const char *readers, struct json_span row,
                                    uint64_t ack_seq)
{
    struct plan *plan = ctx->plan;
    const char *name = plan_read_name(plan, row, "name");
    const char *config = plan_read_object(plan, row, "config");
    struct plan_step *step =
        add_adoption(ctx, stream, readers, "consumer",
                     JOIN(plan, "create consumer ", name, " on ", target, ", at its ack floor",
                          plan_read_name(plan, row, "note")));
    step_creates_consumer(plan, step, target, name, config);
    step->body = PLAN_JSON(plan, JSON_TEXT("stream_name", target), JSON_RAW("config", config));
    step_add_number(plan, step, "ack_seq", ack_seq);
    if (json_has(row, HOLES_GIVEN_UP_FROM)) {
        step_add_number(plan, step, HOLES_GIVEN_UP_FROM, json_u64(row, HOLES_GIVEN_UP_FROM));
    }
    if (json_has(row, PLAN_START)) {
        step_add_json(plan, step, PLAN_START, plan_read_object(plan, row, PLAN_START));
    }
    return step;
}

/* STREAM.UPDATE that applies the settings which would have blocked the earlier steps. */
DEFINE_STEP_KIND(configure, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_KEEPS_NAMES);

static void add_configure(struct plan_ctx *ctx, const struct plan_stream *stream,
                          const struct configs *configs)
{
    struct plan *plan = ctx->plan;
    if (configs->postponed == NULL) {
        return;
    }
    struct plan_step *step = STEP_OF(ctx, stream, DO_CONFIGURE, "configure", "restore ",
                                     configs->postponed, " of ", stream->origin);
    step_sends(plan, step, JS_STREAM_UPDATE, stream->origin, configs->final);
    step_add_flag(plan, step, PLAN_PROVISIONAL,
                  json_has(json_span_text(stream->record), KEEPS_PLACEMENT));
}

/* ---- all streams ---- */

/* Does the stream take these steps here? plan_empty.c adds those of a stream that is created empty. */
static bool takes(const struct plan_stream *stream, unsigned steps)
{
    return plan_has_steps(stream, steps) && stream->naming.emptied == EMPTY_NOT_CHOSEN;
}

/* Tag steps with PLAN_INTERIM, so that guards and the fence watchdog ignore the old region. */
static void mark_steps(struct plan *plan, uint32_t first, const struct plan_stream *stream)
{
    for (uint32_t i = first; i < plan->step_count; i++) {
        step_add_text(plan, &plan->steps[i], PLAN_INTERIM, stream->mirror);
    }
}

static void add_recorded_consumers(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const char *readers = plan_list_recorded_readers(ctx->plan, stream, "mirror_consumers");
    for (struct json_list rows = json_list(json_span_text(stream->record), "consumers");
         json_list_object(&rows);) {
        (void)plan_add_adoption(ctx, stream, stream->origin, readers, rows.item,
                                json_u64(rows.item, "ack_seq"));
    }
}

/* Give the new stream the interim stream's messages and subjects, and the origin's consumers. */
static void add_name_swap(struct plan_ctx *ctx, const struct plan_stream *stream,
                          const struct configs *configs)
{
    bool is_swapped = !plan_has_steps(stream, STEPS_SWAP);
    /* Interest retention drops the messages of a consumer that is missing. A copy that is promoted
     * by a restore gets its consumers with its snapshot instead. */
    bool are_consumers_first =
        has_retention(stream, "interest") && (stream->recipe == RECIPE_IN_PLACE || is_swapped);
    if (!is_swapped) {
        add_copying(ctx, stream, configs->copying);
        plan_add_prune(ctx, stream, "prune");
    }
    /* Clients must not see ALIGN's marker, which is in the copy during the swap. */
    bool is_bridged_through_swap = plan_holds_consumers_for_marker(ctx, stream);
    if (!is_bridged_through_swap) {
        plan_end_bridge(ctx, stream);
    }
    /* The copy serves the consumers already, and an evacuation's swap may wait for other copies. */
    if (verb_has(ctx->plan->verb, VERB_EVACUATES) && !is_swapped && !is_bridged_through_swap &&
        stream->recipe == RECIPE_IN_PLACE) {
        plan_add_client_wake(ctx, stream, "wake-early");
    }
    if (are_consumers_first) {
        add_recorded_consumers(ctx, stream);
    }
    if (is_swapped && !plan_may_be_carrying(stream)) {
        add_unreserve(ctx, stream);
    } else {
        add_swap(ctx, stream, configs);
        plan_end_bridge_of_gets(ctx, stream);
    }
    if (is_bridged_through_swap) {
        plan_end_bridge(ctx, stream);
    }
    if (!are_consumers_first) {
        add_recorded_consumers(ctx, stream);
    }
    plan_release_watches(ctx, stream);
    (void)add_adoption(
        ctx, stream, plan_list_recorded_readers(ctx->plan, stream, "mirror_consumers"), "consumers",
        JOIN(ctx->plan, "move consumers that were meanwhile created on ", stream->mirror, " to ",
             stream->origin));
}

static void add_renaming(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const struct configs configs = configs_of(ctx, stream);
    const struct plan_stream pair = reversed(plan, stream);
    plan_add_holes(ctx, stream, HOLES_BEFORE_COPY);
    if (plan_is_past_origin(stream)) {
        plan_add_bridge_of_gets(ctx, stream);
        plan_add_bridge(ctx, stream);
    }
    if (plan_has_steps(stream, STEPS_ERASE)) {
        /* The delete cannot be undone, so the servers must first accept the replacement. If they do
         * not, the origin stays, and the promoted stream keeps the writes under its interim
         * name. */
        add_trial(ctx, stream, &configs);
        plan_await_sourcing(ctx, stream);
        plan_add_pull_end(ctx, stream, true);
        plan_hold_watches(ctx, stream);
        plan_add_fan_in(ctx, stream, FAN_IN_BEFORE_ERASE);
        plan_add_superseded(ctx, stream);
        add_erase(ctx, stream);
        if (verb_has(plan->verb, VERB_EVACUATES)) {
            plan_add_bridge(ctx, stream);
        }
    }
    uint32_t first = plan->step_count;
    if (plan_has_steps(stream, STEPS_REMOVE)) {
        add_name_swap(ctx, stream, &configs);
    }
    if (!stream_config_of_text(configs.final).sealed) {
        ctx->raws =
            &(struct plan_raws){.now = configs.open, .own = configs.open, .copy = configs.open};
        plan_add_check(ctx, &pair);
        ctx->raws = NULL;
    }
    if (plan_has_steps(stream, STEPS_REMOVE)) {
        plan_add_newest(ctx, stream);
        add_configure(ctx, stream, &configs);
        plan_add_fan_in(ctx, stream, FAN_IN_AFTER_SWAP);
        plan_add_client_wake(ctx, stream, "wake-clients");
        plan_add_schedule_start(ctx, stream, stream->origin);
    }
    mark_steps(plan, first, stream);
}

const char *plan_tail_record(struct plan *plan, const struct plan_stream *stream)
{
    uint64_t given_up_until = plan_recorded(stream, HOLES_LEFT_UNTIL);
    bool lacks_earlier = stream->naming.has_skipped || stream->is_partial || given_up_until > 0;
    const struct tail_record record = {
        .after_seq = plan_recorded(stream, "settled_seq"),
        .gap_seq = plan_recorded(stream, PLAN_COPIES "." PLAN_GAP_SEQ),
        .lost_at_least = plan_recorded(stream, "lost_at_least"),
        .origin_created_ns = wide_signed(plan_recorded(stream, "origin_created_ns")),
        .has_gates = stream->naming.tail == PLAN_TAIL_GATE,
        .given_up_until = given_up_until,
        .origin_first_seq = plan_recorded(stream, "origin_first_seq"),
        .mirror_first_seq = plan_recorded(stream, "mirror_first_seq"),
        .is_drained = stream->naming.is_drained,
        .has_earlier = !lacks_earlier};
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    tail_record_put(&record, &text);
    return plan_keep_end(plan, &text);
}

/* Replace the interim stream with a mirror of the new stream, which has all its messages. */
static void add_mirroring(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const struct plan_raws raws = plan_raws_of(ctx, stream);
    struct plan_stream pair = reversed(plan, stream);
    uint32_t first = plan->step_count;
    if (plan_has_steps(stream, STEPS_REMOVE)) {
        plan_add_removal(ctx, &pair, plan_has_steps(stream, STEPS_SWAP) ? NULL : &plan_compares,
                         plan_list_recorded_readers(plan, stream, "mirror_consumers"));
    }
    pair.origin = plan_final_mirror(plan, stream);
    struct plan_step *step =
        add_clone(ctx, &pair, mirror_config(ctx, stream, &raws),
                  JOIN(plan, "recreate ", pair.origin,
                       plan_has_queue_copy(ctx, stream) ? " as the copy of " : " as a mirror of ",
                       stream->origin));
    step_add_json(plan, step, PLAN_TAIL_RECORD, plan_tail_record(plan, stream));
    plan_mark_reducing(plan, stream, step);
    plan_add_recorded_readers(ctx, stream, "mirror_consumers", pair.origin, "reader");
    plan_add_fan_in(ctx, stream, FAN_IN_LAST);
    mark_steps(plan, first, stream);
}

/*
 * A KV watcher stops permanently if it reconnects while no stream has the name, so each delete is
 * followed at once by its create. Within a rank, KV buckets go first, because their reads fail
 * until they have their names.
 */
static void add_renamings(struct plan_ctx *ctx, bool is_past_origin)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t begin = 0, end = 0; begin < plan->stream_count; begin = end) {
        while (end < plan->stream_count && plan->streams[end].rank == plan->streams[begin].rank) {
            end++;
        }
        for (int are_kv = 1; are_kv >= 0; are_kv--) {
            for (uint32_t i = begin; i < end; i++) {
                const struct plan_stream *stream = &plan->streams[i];
                if (takes(stream, STEPS_MIRROR) && plan_is_past_origin(stream) == is_past_origin &&
                    stream_is_kv(stream->origin) == (are_kv == 1)) {
                    add_renaming(ctx, stream);
                }
            }
        }
    }
}

void plan_add_unfinished_reclaims(struct plan_ctx *ctx)
{
    add_renamings(ctx, true);
}

static bool has_fence(const struct plan *plan)
{
    for (uint32_t i = 0; i < plan->step_count; i++) {
        if (step_kind_has(plan->steps[i].kind, STEP_FENCES)) {
            return true;
        }
    }
    return false;
}

void plan_add_reclaims(struct plan_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    /* These steps take most of the planning time, and a draft's steps only show whether it fences. */
    if (ctx->request->is_draft && has_fence(plan)) {
        return;
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (takes(&plan->streams[i], STEPS_ERASE)) {
            /* A tail mirror sources by name. Unless it is held before the delete, it follows the
             * new stream of that name, whose messages can push out the unreplicated ones. */
            plan_add_hold(ctx, &plan->streams[i], "hold");
        }
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (takes(&plan->streams[i], STEPS_ERASE)) {
            plan_add_pull_end(ctx, &plan->streams[i], false);
        }
    }
    add_renamings(ctx, false);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        uint32_t first = plan->step_count;
        if (takes(&plan->streams[i], STEPS_REMOVE)) {
            plan_add_fan_in(ctx, &plan->streams[i], FAN_IN_AFTER_NAMES);
        }
        mark_steps(ctx->plan, first, &plan->streams[i]);
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (takes(&plan->streams[i], STEPS_MIRROR)) {
            add_mirroring(ctx, &plan->streams[i]);
        }
    }
}

/* ---- the verb ---- */

static void select_streams(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    plan_take_streams(ctx);
    const struct plan_stream *stopped = NULL;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan->streams[i].naming.obstacle == NULL) {
            return;
        }
        stopped = stopped != NULL ? stopped : &plan->streams[i];
    }
    if (plan->lack == NULL && stopped != NULL) {
        plan->lack =
            JOIN(plan, stopped->name, " cannot get its name back: ", stopped->naming.obstacle);
    }
}

const struct verb verb_reclaim = {
    .traits = VERB_NEEDS_DEATH | VERB_PROMOTES | VERB_LOSES_MESSAGES | VERB_RECREATES_CONSUMERS |
              VERB_TAKES_STREAM_CONFIG | VERB_RECLAIMS,
    .select = select_streams,
    .add_steps = plan_add_failover,
    .help = "give promoted streams their original names; deletes the origins",
    .when_done = "when the old region is back, run `farshore plan failback`",
    .when_done_gated = "when the old region is back, follow `farshore plan return`, then run "
                       "`farshore plan failback`",
    .form_help = "form: give promoted streams their original names",
    .button = "Reclaim",
    .undo = "not possible after an origin is deleted",
};
