/*
 * plan_evacuate.c - the verb `evacuate`: a failover from a region that is sick but responds.
 *
 * How:   the failover's steps, with four more. SHED_LEADERS precedes each fence. QUIESCE follows
 *        it, and replaces the proof of death.
 *        END_PULLS precedes each delete, because the origin's clients are still connected. So does
 *        AWAIT_SOURCING, because a living stream reads a recreated source from its start.
 * Rules: an origin that works is drained, and loses nothing. If its mirror has stalled, the plan states
 *        the loss instead, and G76 stops it. So does the plan after a drain that has left the origin
 *        fenced, but without a STOP, because that stream no longer works.
 * See:   plan_promote.c; docs/guide/evacuate.md; tests/unit/core/plan/promotion/test_plan_evacuate.c
 */
#include "plan_evacuate.h"

#include <string.h>

#include "core/health/origin_quorum.h"
#include "core/plan/mirrors/plan_leader.h"
#include "core/plan/plan_index.h"
#include "core/plan/sourcing/plan_sources.h"
#include "core/util/store.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/carry.h"
#include "farshore/core/plan/plan_source_values.h"
#include "farshore/core/views/view_watchers.h"

constexpr int64_t NO_CONTACT_NS = 10 * NS_PER_S; /* a mirror reconnects sooner after an election */

static bool evacuates(const struct plan_ctx *ctx)
{
    return verb_has(ctx->plan->verb, VERB_EVACUATES);
}

bool plan_leaves_living(const struct plan *plan, const struct model *model, uint32_t from)
{
    if (!verb_has(plan->verb, VERB_EVACUATES) || from == ROW_NONE) {
        return false;
    }
    const struct region_row *row = &model->regions[from];
    bool is_apart = row->verdict == VERDICT_PARTITION ||
                    (row->verdict == VERDICT_UNREACHABLE && row->was_apart);
    return judge_answers(model, from) && !is_apart;
}

static bool is_living(const struct plan_ctx *ctx)
{
    return plan_leaves_living(ctx->plan, ctx->model, ctx->from);
}

/* ---- streams ---- */

bool plan_origin_works(const struct plan_ctx *ctx, const struct stream_row *origin)
{
    return is_living(ctx) && origin_quorum_of(ctx->model, origin).works;
}

static bool has_lost_contact(const struct model *model, const struct stream_row *mirror)
{
    if (mirror->mirror == ROW_NONE) {
        return false;
    }
    const struct mirror_row *row = &model->mirrors[mirror->mirror];
    return (row->state == MIRROR_STALLED || row->state == MIRROR_ASLEEP) &&
           (row->contact_mono_ns == NEVER ||
            model_age(model, row->contact_mono_ns) > NO_CONTACT_NS);
}

bool plan_cannot_drain(const struct model *model, const struct plan_stream *stream)
{
    const struct stream_row *origin = plan_origin_of(model, stream);
    const struct stream_row *mirror = plan_mirror_of(model, stream);
    if (origin == NULL || mirror == NULL || stream->is_promoted || plan_promotes_orphan(stream)) {
        return false;
    }
    bool is_working = !origin->is_parked && origin_quorum_of(model, origin).works;
    return is_working && mirror->last_seq < origin->last_seq && has_lost_contact(model, mirror);
}

void plan_take_drain(struct plan_ctx *ctx, struct plan_stream *stream)
{
    const struct stream_row *origin = plan_origin_of(ctx->model, stream);
    const struct stream_row *mirror = plan_mirror_of(ctx->model, stream);
    if (origin == NULL || mirror == NULL || stream->is_partial || plan_promotes_orphan(stream) ||
        !plan_origin_works(ctx, origin)) {
        return;
    }
    bool has_stalled = (origin->is_parked && mirror->last_seq < origin->last_seq) ||
                       plan_cannot_drain(ctx->model, stream);
    stream->naming.is_drained = stream->is_promoted || !has_stalled;
    /* A drain does not bring what the mirror has skipped. */
    if (stream->naming.is_drained && stream->holes <= 0) {
        stream->loss = (struct loss_view){.is_known = true, .sample_age_ns = -1};
    }
}

/* 0 if the recorded floor must stay. A queue's floor passes the jobs that have run out of deliveries. */
static uint64_t sampled_floor(const struct plan_stream *stream, const struct consumer_set *set,
                              struct json_span recorded)
{
    if (!text_equal(stream->retention, "limits") && json_u64(recorded, "config.max_deliver") > 0) {
        return 0;
    }
    for (uint32_t i = 0; i < set->count; i++) {
        if (set->rows[i].has_position && json_is_text(recorded, "name", set->rows[i].name)) {
            return set->rows[i].done_seq;
        }
    }
    return 0;
}

/* The record's consumers. They have worked on since, as long as the origin existed and its region lived. */
static const char *advance_consumers(struct plan_ctx *ctx, const struct plan_stream *stream,
                                     uint64_t drained_seq)
{
    struct plan *plan = ctx->plan;
    struct plan_array consumers = plan_array(plan);
    struct consumer_set set;
    plan_fit_consumers(ctx->model, stream, plan->alloc, &set);
    for (struct json_list rows = json_list(json_span_text(stream->record), "consumers");
         json_list_object(&rows);) {
        const char *row = plan_keep_json(plan, rows.item);
        uint64_t floor = sampled_floor(stream, &set, rows.item);
        floor = floor < drained_seq ? floor : drained_seq;
        if (floor > json_u64(rows.item, "ack_seq")) {
            row = EDITED(plan, row, {"ack_seq", plan_print(plan, floor)}, {PLAN_START, NULL});
        }
        plan_array_add(&consumers, JSON_RAW(NULL, row));
    }
    plan->has_failed = plan->has_failed || set.has_failed;
    consumer_set_end(&set);
    return plan_array_end(&consumers);
}

void plan_recall_drain(struct plan_ctx *ctx, struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    char text[NUMBER_TEXT_BYTES];
    uint64_t drained_seq = 0;
    struct json_span metadata = stream_config_of_text(stream->earlier.mirror.config).metadata;
    if (!stream->naming.is_drained ||
        !json_get_text(json_member(metadata, CARRY_MIRRORED_KEY), "", text, sizeof(text)) ||
        !number_parse_u64(text, strlen(text), &drained_seq)) {
        return;
    }
    if (drained_seq > plan_recorded(stream, "settled_seq")) {
        stream->record =
            EDITED(plan, stream->record, {"settled_seq", plan_print(plan, drained_seq)},
                   {"lost_at_least", "0"});
    }
    const struct stream_row *origin = plan_origin_of(ctx->model, stream);
    if (stream->earlier.stream.presence == MOVE_FENCED && origin != NULL &&
        origin->region == ctx->from) {
        stream->record = EDITED(plan, stream->record,
                                {"consumers", advance_consumers(ctx, stream, drained_seq)});
    }
}

bool plan_may_be_cut_off(const struct model *model, const struct plan_stream *stream)
{
    const struct stream_row *origin = plan_origin_of(model, stream);
    return plan_takes_over(stream) && !stream->is_promoted && !plan_promotes_orphan(stream) &&
           (origin == NULL || origin_quorum_of(model, origin).may_be_cut_off);
}

bool plan_has_cut_off(const struct plan *plan, const struct model *model)
{
    uint32_t at = 0;
    while (at < plan->stream_count && !plan_may_be_cut_off(model, &plan->streams[at])) {
        at++;
    }
    return at < plan->stream_count;
}

const char *plan_find_unwatched(const struct model *model, uint32_t from)
{
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        const struct server_row *server = &model->servers[model->server_order[i]];
        struct watcher_view watcher;
        if (server->region == from && server->has_jetstream && server->state == SERVER_UP &&
            (!view_watcher(model, i, &watcher) || watcher.state != WATCHER_UP ||
             watcher.problem != NULL)) {
            return server->name;
        }
    }
    return NULL;
}

bool plan_take_stay(struct plan_ctx *ctx, const struct stream_row *origin,
                    const struct stream_fate *fate)
{
    struct plan *plan = ctx->plan;
    if (fate->mirror != NULL || fate->action == FATE_UNKNOWN || !plan_origin_works(ctx, origin)) {
        return false;
    }
    struct plan_stay *stay = table_add(plan->alloc, (void **)&plan->stays, &plan->stay_count,
                                       &plan->stay_capacity, sizeof(*plan->stays));
    plan->has_failed = plan->has_failed || stay == NULL;
    if (stay != NULL) {
        *stay = (struct plan_stay){.account = plan_keep(plan, origin->account),
                                   .stream = plan_keep(plan, origin->stream),
                                   .why = JOIN(plan, "it has no mirror in ", plan->to),
                                   .is_meant = true};
    }
    return true;
}

/* ---- steps ---- */

void plan_put_origin_servers(struct plan_ctx *ctx, const struct plan_stream *stream,
                             struct plan_step *step)
{
    struct plan *plan = ctx->plan;
    /* Nothing else would save the messages that a dead region brings back in its files. */
    bool needs_leader = stream->naming.is_reconciled ||
                        (stream->naming.tail != PLAN_TAIL_GATE && !stream->naming.is_in_memory);
    if (!evacuates(ctx) && (step->kind != DO_ERASE || needs_leader)) {
        return;
    }
    struct plan_array servers = plan_array(plan);
    for (uint32_t i = 0; i < ctx->model->server_order_count; i++) {
        const struct server_row *row = &ctx->model->servers[ctx->model->server_order[i]];
        if (row->region == ctx->from) {
            plan_array_add(&servers, JSON_TEXT(NULL, row->name));
        }
    }
    uint64_t replicas = stream_config_of_text(plan_raws_of(ctx, stream).now).num_replicas;
    step_add_json(plan, step, evacuates(ctx) ? PLAN_ORIGIN : PLAN_DEAD_ORIGIN,
                  PLAN_JSON(plan, JSON_TEXT("region", plan->from),
                            JSON_RAW("servers", plan_array_end(&servers)),
                            JSON_UINT("replicas", replicas > 0 ? replicas : 1),
                            JSON_BOOL("is_drained", stream->naming.is_drained),
                            JSON_BOOL("needs_watchers", stream->naming.tail == PLAN_TAIL_GATE)));
}

/* Step down the leaders of the origin and its consumers, if they are on a server that is slow to report. */
DEFINE_STEP_KIND(shed_leaders, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = 0);

void plan_add_shedding(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    if (stream->naming.is_drained && !stream->is_promoted) {
        struct plan_step *step =
            STEP_OF(ctx, stream, DO_SHED_LEADERS, "shed-leaders", "move the leaders of ",
                    stream->origin, " off a slow server");
        step->stream = stream->origin;
        step->undo = "nothing to undo";
        plan_put_origin_servers(ctx, stream, step);
    }
}

/* Wait until each replica that can be elected shows the fence, and with PLAN_CATCH_UP for the mirror. */
DEFINE_STEP_KIND(quiesce, STEP_SENDS_NOTHING, STEP_KEEPS_META, STEP_REVERSIBLE, .traits = 0);

void plan_add_quiesce(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    if (stream->is_promoted) {
        return;
    }
    bool drains = stream->naming.is_drained && stream->state != LIFE_UNOPENED;
    struct plan_step *step = STEP_OF(ctx, stream, DO_QUIESCE, drains ? "drain-origin" : "quiesce",
                                     "wait until no quorum of ", stream->origin, " accepts writes",
                                     drains ? ", and " : "", drains ? stream->mirror : "",
                                     drains ? " has all its messages" : "");
    step->stream = stream->origin;
    step->expect = stream->mirror;
    step_only_reads(step, "nothing changes");
    step_add_flag(ctx->plan, step, PLAN_CATCH_UP, drains);
    plan_put_origin_servers(ctx, stream, step);
}

/* Wait until the mirror of a sourcing stream no longer copies what that stream stores. */
DEFINE_STEP_KIND(await_sourcing, STEP_SENDS_NOTHING, STEP_KEEPS_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES);

/* A source in another account is known only by its name. */
static bool has_source(const struct stream_row *row, const struct plan_stream *source)
{
    bool is_external = !text_equal(row->account, source->account);
    for (struct json_list entries = json_list(json_span_text(row->raw_config), "sources");
         json_list_object(&entries);) {
        if (json_is_text(entries.item, "name", source->origin) &&
            json_has(entries.item, "external") == is_external) {
            return true;
        }
    }
    return false;
}

static void add_sourcing_wait(struct plan_ctx *ctx, const struct plan_stream *stream,
                              const struct plan_stream *sourcing)
{
    struct plan *plan = ctx->plan;
    bool is_importer = !text_equal(sourcing->account, stream->account);
    const char *row =
        PLAN_JSON(plan, JSON_TEXT("name", sourcing->origin),
                  JSON_IF(is_importer, JSON_TEXT("account", sourcing->account)),
                  JSON_IF(is_importer, JSON_TEXT("account_key", sourcing->account_key)));
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_AWAIT_SOURCING, "await-sourcing", "wait until ", sourcing->origin,
                ", which sources ", stream->origin, ", is promoted in ", plan->to);
    step->stream = stream->origin;
    step_only_reads(step, "nothing changes");
    step_add_text(plan, step, PLAN_SOURCING_MIRROR, sourcing->mirror);
    plan_aim_at_sourcing(plan, step, json_span_text(row));
}

void plan_await_sourcing(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    uint32_t count = 0;
    const uint32_t *rows = evacuates(ctx) ? plan_sourcing_rows(ctx, &count) : NULL;
    for (uint32_t i = 0; i < count; i++) {
        const struct stream_row *row = &ctx->model->streams[rows[i]];
        const struct plan_stream *sourcing =
            row->region == ctx->from && has_source(row, stream)
                ? plan_find_stream(ctx->plan, row->account, row->stream)
                : NULL;
        if (sourcing != NULL && plan_takes_over(sourcing) && !sourcing->is_promoted &&
            sourcing->naming.emptied == EMPTY_NOT_CHOSEN) {
            add_sourcing_wait(ctx, stream, sourcing);
        }
    }
}

/* CONSUMER.PAUSE or CONSUMER.CREATE that stops the origin's pull consumers. With PLAN_AWAITS_PULLS, it
 * drops their requests or waits until none is left, and journals the ack floors. */
DEFINE_STEP_KIND(end_pulls, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_NEEDS_RECORD);

void plan_add_pull_end(struct plan_ctx *ctx, const struct plan_stream *stream, bool waits)
{
    struct plan *plan = ctx->plan;
    if (!evacuates(ctx) || (!waits && !stream->naming.is_drained)) {
        return;
    }
    struct plan_step *step =
        waits ? STEP_OF(ctx, stream, DO_END_PULLS, "await-pulls", "end the pull requests of ",
                        stream->origin, ", and read the ack floors of its consumers")
              : STEP_OF(ctx, stream, DO_END_PULLS, "close-pulls", "stop the pull consumers of ",
                        stream->origin);
    step->stream = stream->origin;
    step->undo = "resume the consumers, and restore their max_expires";
    struct plan_array names = plan_array(plan);
    for (struct json_list rows = json_list(json_span_text(stream->record), "consumers");
         json_list_object(&rows);) {
        plan_array_add(&names, JSON_SPAN(NULL, json_get(rows.item, "name")));
    }
    step_add_json(plan, step, PLAN_RECORDED, plan_array_end(&names));
    step_add_flag(plan, step, PLAN_AWAITS_PULLS, waits);
    step_add_flag(plan, step, PLAN_IS_QUEUE, !text_equal(stream->retention, "limits"));
    step_add_number(plan, step, PLAN_SUCCESSOR_SEQ, plan_replicated_seq(ctx, stream));
    plan_put_origin_servers(ctx, stream, step);
}

/* ---- the verb ---- */

static void add_evacuation(struct plan_ctx *ctx)
{
    if (!model_has_system_account(ctx->model)) {
        ctx->plan->lack = "evacuate needs the system account, and no_system_account is set";
        return;
    }
    /* Every step would wait for a sick meta leader. But a new one does not know for how long a server
     * has been silent, which the hold needs. */
    if (is_living(ctx) && !plan_has_cut_off(ctx->plan, ctx->model)) {
        plan_add_leader_move(ctx);
    }
    plan_add_failover(ctx);
}

#define UNTIL_REPAIRED                                                                             \
    "the streams are UNPROTECTED until the old region is repaired; then run `farshore "            \
    "plan failback`, or `farshore plan demote` to move only their mirrors there"

const struct verb verb_evacuate = {
    .traits = VERB_EVACUATES | VERB_FAILS_OVER | VERB_NEEDS_DEATH | VERB_PROMOTES |
              VERB_LOSES_MESSAGES | VERB_RECREATES_CONSUMERS | VERB_CHANGES_DNS |
              VERB_MOVES_WORKLOADS | VERB_TAKES_STREAM_CONFIG | VERB_TAKES_KEEP_NAMES,
    .select = plan_take_streams,
    .add_steps = add_evacuation,
    .help = "move the streams and DNS from a sick region to the standby",
    .when_done = "before a dead server starts again, run `farshore plan return`; " UNTIL_REPAIRED,
    .when_done_gated = UNTIL_REPAIRED,
    .form_help = "form: leave a region that is sick but responds",
    .button = "Evacuate",
    .undo = "not possible; a failback moves the streams back later",
};
