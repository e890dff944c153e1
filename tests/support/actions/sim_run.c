/*
 * sim_run.c - see sim_run.h.
 */
#include "sim_run.h"

#include <stdio.h>
#include <string.h>

#include "actions/executor/executor.h"
#include "actions/reconcile/copying.h"
#include "actions/steps/moves/drain_mark.h"
#include "actions/steps/step_state.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/step_subjects.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "support/cmocka_all.h"

/* ---- simulated steps ---- */

static bool send_change(struct step_ctx *ctx, const char *prefix, const char *body)
{
    struct api_reply reply = {0};
    struct err err = {0};
    const struct api_request request = {.subject = JS_SUBJECT(prefix, ctx->step->stream),
                                        .body = body,
                                        .is_unanswered =
                                            step_kind_has(ctx->step->kind, STEP_UPDATES_DEAD)};
    bool is_applied = api_change(NULL, &ctx->right, &request, &reply, &err) == ST_OK &&
                      reply.outcome != OUTCOME_REFUSED;
    step_note(ctx, "%s%s", err.text, reply.text);
    api_reply_end(&reply);
    return is_applied;
}

static bool send_edited(struct step_ctx *ctx, const char *prefix, const char *config,
                        struct edit edit)
{
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    assert_int_equal(edit_object(config, strlen(config), &edit, 1, &body, NULL), ST_OK);
    bool is_applied = send_change(ctx, prefix, body.text);
    strbuf_destroy(&body);
    return is_applied;
}

/* The text of a member of the step's body, until the next call. NULL if it is absent or null. */
static const char *text_of(struct json_span member)
{
    static char text[SIM_CONFIG_BYTES];
    (void)snprintf(text, sizeof(text), "%.*s", (int)member.length,
                   member.length > 0 ? member.text : "");
    return member.length > 0 && !text_equal(text, "null") ? text : NULL;
}

/* The body has only the members that change. A new placement moves the stream at once. */
static bool patch(struct step_ctx *ctx, struct sim_stream *stream)
{
    static const char *const names[] = {"retention", "placement"};
    struct json_span body = step_body(ctx);
    bool is_applied = stream != NULL;
    for (size_t i = 0; i < ARRAY_COUNT(names) && is_applied; i++) {
        const struct edit edit = {names[i], text_of(json_get(body, names[i]))};
        is_applied = edit.value == NULL || send_edited(ctx, JS_STREAM_UPDATE, stream->config, edit);
    }
    if (is_applied && json_has(body, "metadata")) {
        const struct edit home = {PLAN_HOME, text_of(plan_find_home(body))};
        struct strbuf config;
        strbuf_init(&config, alloc_heap());
        (void)edit_metadata(stream->config, strlen(stream->config), &home, 1, &config, NULL);
        is_applied = send_change(ctx, JS_STREAM_UPDATE, config.text);
        strbuf_destroy(&config);
    }
    if (is_applied && ctx->step->kind == DO_MOVE) {
        stream->place = text_equal(ctx->step->expect, "rg1") ? SIM_PRIMARY : SIM_STANDBY;
    }
    return is_applied;
}

/* The product decides which of the owner's limits may apply to what the copy holds. */
static bool send_fitted(struct step_ctx *ctx)
{
    struct api_reply info = {0}, reply = {0};
    bool is_applied = step_query_stream(ctx, ctx->step->stream, &info) == STEP_CHECK_YES &&
                      step_send_fitted(ctx, json_span_buf(&info.body), &reply, NULL) == ST_OK &&
                      reply.outcome == OUTCOME_OK;
    api_reply_end(&info);
    api_reply_end(&reply);
    return is_applied;
}

/* The gap that the lane's FILL has planned appears with the promotion. */
static bool promote(struct step_ctx *ctx, struct sim_stream *stream)
{
    const struct plan_step *before = ctx->step - 1;
    bool was_open = stream == NULL || stream->view.is_open;
    bool is_applied = step_has_planned(ctx, PLAN_INTERIM)
                          ? send_fitted(ctx)
                          : send_change(ctx, JS_STREAM_UPDATE, ctx->body);
    if (is_applied && !was_open && ctx->step > ctx->options->steps && before->kind == DO_FILL) {
        stream->last_seq += json_u64(json_span_text(plan_step_value(before, "gap")), "");
    }
    if (is_applied) {
        drain_mark_origin(ctx);
    }
    return is_applied;
}

static bool create_copy(struct step_ctx *ctx, const struct sim_stream *found)
{
    const struct plan_step *step = ctx->step;
    const struct edit mirror = {
        "mirror", JSON_BODY(JSON_TEXT("name", step->expect),
                            JSON_UINT("opt_start_seq", step_planned_u64(ctx, PLAN_FIRST_SEQ)))};
    if (found != NULL && found->view.is_half_restored &&
        !send_change(ctx, JS_STREAM_DELETE, NULL)) {
        return false;
    }
    if (sim_find(step->stream) == NULL && !send_edited(ctx, JS_STREAM_CREATE, ctx->body, mirror)) {
        return false;
    }
    struct sim_stream *copy = sim_find(step->stream);
    if (step_has_planned(ctx, PLAN_CATCH_UP) || step->kind == DO_MIRROR) {
        sim_replicate(copy, SIM_MESSAGES);
    }
    return stream_config_mirrors(&copy->view, step->expect);
}

static bool align(const struct sim_stream *interim, struct sim_stream *copy)
{
    if (interim != NULL && copy != NULL && copy->view.is_mirror) {
        sim_replicate(copy, SIM_MESSAGES);
        copy->last_seq = interim->last_seq;
    }
    return true;
}

static struct sim_stream *find_snapshot(const char *name)
{
    for (struct sim_stream *stream = sim.streams; stream < sim.streams + SIM_STREAMS; stream++) {
        if (stream->place == SIM_DISK && text_equal(stream->name, name)) {
            return stream;
        }
    }
    return NULL;
}

static bool delete_saved(struct step_ctx *ctx, const struct sim_stream *mirror)
{
    if (mirror == NULL) {
        return true;
    }
    struct sim_stream *snapshot = find_snapshot(mirror->name);
    snapshot = snapshot != NULL ? snapshot : sim_find("");
    sim_replicate(sim_find(mirror->name), SIM_MESSAGES);
    *snapshot = *mirror;
    snapshot->place = SIM_DISK;
    snapshot->view = (struct stream_config){0};
    return send_change(ctx, JS_STREAM_DELETE, NULL);
}

static bool restore(struct step_ctx *ctx)
{
    struct sim_stream *snapshot = find_snapshot(ctx->step->stream);
    const struct plan_value state = {"state", "{}"};
    struct strbuf body;
    if (sim_find(ctx->step->stream) != NULL || snapshot == NULL) {
        return snapshot == NULL;
    }
    strbuf_init(&body, alloc_heap());
    assert_int_equal(plan_fill(ctx->step->body, &state, 1, NULL, 0, &body, NULL), ST_OK);
    snapshot->place = SIM_STANDBY;
    snapshot->created_ns = sim.now_ns;
    sim_configure(snapshot, text_of(json_get(json_span_buf(&body), "config")));
    strbuf_destroy(&body);
    return true;
}

/* Without a name, the step takes those that clients have created on the interim stream. */
static bool create_consumers(struct step_ctx *ctx, struct sim_stream *stream)
{
    char name[SIM_NAME_BYTES] = "";
    const struct sim_stream *interim =
        step_planned_text(ctx, PLAN_INTERIM, name, sizeof(name)) ? sim_find(name) : NULL;
    if (stream != NULL && ctx->step->consumer != NULL) {
        stream->consumers |= 1U << (ctx->step->consumer[1] - '0');
    } else if (stream != NULL && interim != NULL) {
        stream->consumers |= interim->consumers;
    }
    return stream != NULL;
}

/* From a tail mirror, which is then purged, or from an old origin. */
static bool reconcile(struct step_ctx *ctx, const struct sim_stream *from, struct sim_stream *to)
{
    struct api_reply reply = {0};
    if (from == NULL || to == NULL) {
        return from == NULL;
    }
    bool is_tail = tail_mirror_origin(from->name) != NULL;
    const struct stream_state state = {.messages = from->count, .last_seq = from->last_seq};
    sim_reconcile(from, is_tail ? 0 : step_planned_u64(ctx, PLAN_SUCCESSOR_SEQ), to);
    bool is_done =
        step_keep_drained(ctx, &state, to->last_seq, NULL) == ST_OK &&
        (!is_tail || step_empty_tail(ctx, from->name, from->last_seq, &reply, NULL) == ST_OK);
    api_reply_end(&reply);
    return is_done;
}

static bool simulate(struct step_ctx *ctx)
{
    const struct plan_step *step = ctx->step;
    struct sim_stream *stream = sim_find(step->stream);
    enum plan_kind kind = step->kind;
    if (kind == DO_FENCE || kind == DO_HOLD || kind == DO_CONFIGURE) {
        return send_change(ctx, JS_STREAM_UPDATE, ctx->body);
    }
    if (kind == DO_PROMOTE || kind == DO_OPEN_RESTORED) {
        return promote(ctx, stream);
    }
    if (kind == DO_HOME || kind == DO_MOVE || kind == DO_INTEREST) {
        return patch(ctx, stream);
    }
    if (kind == DO_ADOPT || kind == DO_CONSUMER) {
        return create_consumers(ctx, stream);
    }
    if (kind == DO_CLONE || kind == DO_MIRROR) {
        return create_copy(ctx, stream);
    }
    if (kind == DO_ALIGN) {
        return align(stream, sim_find(step->expect));
    }
    if (kind == DO_COPY) {
        return reconcile(ctx, stream, sim_find(step->expect));
    }
    if (kind == DO_DELETE || kind == DO_RESTORE) {
        return kind == DO_DELETE ? delete_saved(ctx, stream) : restore(ctx);
    }
    sim_require(kind == DO_TRIAL || !step_subjects_of(kind)->deletes_stream,
                "%s can delete a stream: add its kind to is_real() in sim_run.c", step->id);
    return true;
}

/* ---- the product's steps ---- */

static bool is_real(enum plan_kind kind)
{
    return kind == DO_DRAIN || kind == DO_UNRESERVE || kind == DO_ERASE || kind == DO_REMOVE ||
           kind == DO_DELETE_MIRROR || kind == DO_RENEW_TAIL || kind == DO_END_COPY;
}

/* As settle() in run_step.c. */
static bool execute(struct step_ctx *ctx)
{
    const struct step_ops *ops = step_ops_of(ctx->step->kind);
    struct api_reply reply = {0};
    struct err err = {0};
    bool only_waits = ops->execute == NULL;
    enum step_check checked = run_find(ctx, ops, only_waits ? ops->timeout_ns : 0, !only_waits);
    if (checked != STEP_CHECK_NO || only_waits) {
        return checked == STEP_CHECK_YES;
    }
    bool is_sent = ops->execute(ctx, &reply, &err) == ST_OK && reply.outcome != OUTCOME_REFUSED;
    bool is_confirmed = reply.is_confirmed && ops->is_one_request;
    step_note(ctx, "%s%s", err.text, reply.text);
    api_reply_end(&reply);
    ctx->was_sent = is_sent;
    return is_sent && (is_confirmed || run_find(ctx, ops, 0, false) == STEP_CHECK_YES);
}

static enum fs_status judge_death(void *context, size_t step, struct err *err)
{
    (void)context, (void)step;
    return sim.primary == SIM_DEAD ? ST_OK : err_set(err, ST_REFUSED, "rg1 is alive");
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
typeof(step_copy_all) __wrap_step_copy_all, __wrap_step_save_conflicts;
typeof(copying_new) __wrap_copying_new;
typeof(copying_free) __wrap_copying_free;
typeof(copying_state) __wrap_copying_state;
typeof(journal_value) __wrap_journal_value;
typeof(step_purge_urgent_names) __wrap_step_purge_urgent_names;

struct copying {
    uint64_t after_seq;
};

struct copying *__wrap_copying_new(const struct copying_options *options)
{
    static struct copying copying;
    copying.after_seq = options->successor_seq;
    return &copying;
}

void __wrap_copying_free(struct copying *copying)
{
    (void)copying;
}

enum fs_status __wrap_step_copy_all(struct step_ctx *ctx, struct err *err)
{
    const struct step_copy *copy = ctx->state;
    (void)err;
    sim_reconcile(sim_find(ctx->step->stream),
                  copy->copying != NULL ? copy->copying->after_seq
                                        : step_planned_u64(ctx, PLAN_SUCCESSOR_SEQ),
                  sim_find(ctx->step->expect));
    return ST_OK;
}

enum fs_status __wrap_step_save_conflicts(struct step_ctx *ctx, struct err *err)
{
    (void)ctx, (void)err;
    return ST_OK;
}

void __wrap_copying_state(const struct copying *copying, struct copying_state *out)
{
    (void)copying;
    *out = (struct copying_state){0};
}

enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err)
{
    (void)journal, (void)step, (void)name, (void)json, (void)err;
    return ST_OK;
}

void __wrap_step_purge_urgent_names(struct step_ctx *ctx, const char *stream,
                                    struct api_reply *reply)
{
    (void)ctx, (void)stream, (void)reply;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

/* ---- the run ---- */

void sim_run_begin(struct sim_run *run, const struct plan *plan)
{
    *run = (struct sim_run){.plan = plan,
                            .options = {.steps = plan->steps,
                                        .step_count = plan->step_count,
                                        .hooks.judge_death = judge_death}};
    assert_true(plan->step_count < SIM_STEPS);
    assert_true(run_graph_make(&run->graph, plan->steps, plan->step_count));
}

void sim_run_end(struct sim_run *run)
{
    step_values_free(&run->values);
    run_graph_end(&run->graph);
}

size_t sim_run_choose(const struct sim_run *run)
{
    const struct run_graph *graph = &run->graph;
    bool is_lane_taken[SIM_STEPS] = {false};
    size_t chosen = RUN_NONE;
    unsigned count = 0;
    for (size_t at = 0; at < graph->batch_count; at++) {
        const struct run_batch *batch = &graph->batches[at];
        size_t lane = graph->nodes[batch->first].lane, next = batch->first;
        if (batch->begins_stage && count > 0) {
            break;
        }
        while (next < batch->end && run->is_done[next]) {
            next++;
        }
        if (next < batch->end && !is_lane_taken[lane] && !run->is_lane_stopped[lane]) {
            is_lane_taken[lane] = true;
            chosen = sim_one_in(++count) ? next : chosen;
        }
    }
    return chosen;
}

static const struct plan_step *find_proof(const struct sim_run *run, size_t index)
{
    const struct run_node *nodes = run->graph.nodes;
    for (size_t i = index; i-- > 0;) {
        if (run->plan->steps[i].kind == DO_PROVE && nodes[i].lane == nodes[index].lane) {
            return &run->plan->steps[i];
        }
    }
    return NULL;
}

bool sim_run_step(struct sim_run *run, size_t index)
{
    const struct plan_step *step = &run->plan->steps[index];
    struct step_ctx ctx = {
        .right.drop = {step_ops_of(step->kind)->drops, step->expect, step_expect_region(step)},
        .options = &run->options,
        .step = step,
        .proof = find_proof(run, index),
        .values = &run->values,
        .was_sent = run->has_sent[index]};
    unsigned changes_left = sim.changes_left;
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    sim_note("  %s", step->id);
    if (step->body != NULL && step_fill(&ctx, &body, NULL) != ST_OK) {
        strbuf_reset(&body); /* its values are known only to the product's step */
    }
    ctx.body = body.text;
    assert_int_equal(step_begin(&ctx, NULL), ST_OK);
    bool is_done = is_real(step->kind) ? execute(&ctx) : simulate(&ctx);
    run->has_sent[index] |= sim.changes_left < changes_left;
    if (!is_done) {
        sim_note("    stops: %s", ctx.text);
    }
    step_end(&ctx);
    strbuf_destroy(&body);
    return is_done;
}
