/*
 * rehearsal_steps.c - rewrite the steps of a failover for a rehearsal's temporary streams.
 *
 * Why:   a rehearsal with steps of its own would prove neither the failover's requests nor their time.
 * Rules: only the listed kinds are rewritten; any other step of a stream is named as not rehearsed.
 * Facts: servers give a mirror mirror_direct if its origin has allow_direct, whatever was requested. A
 *        follower then answers direct gets at once, but a leader only when it has caught up.
 * See:   include/farshore/core/plan/rehearsal_plan.h; tests/unit/core/formats/test_rehearsal.c
 */
#include <string.h>

#include "core/plan/plan_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/step_stream.h"
#include "farshore/core/formats/stream_limits.h"
#include "rehearsal_impl.h"

#define NEVER_RESUMED "\"2200-01-01T00:00:00Z\""

bool rehearsal_starts_single(const struct rehearsal_stream *stream)
{
    return stream_config_of_text(stream->mirror_config).allow_direct &&
           plan_read_number(stream->mirror_config, "num_replicas") > 1;
}

static bool is_named(struct step_stream label, const char *name)
{
    return name != NULL && label.name != NULL && strlen(name) == label.name_bytes &&
           memcmp(name, label.name, label.name_bytes) == 0;
}

struct rehearsal_stream *rehearsal_stream_of(const struct rehearsal *rehearsal,
                                             const struct plan_step *step)
{
    struct step_stream label = step_stream_of(step->id);
    for (size_t i = 0; i < rehearsal->count; i++) {
        struct rehearsal_stream *stream = &rehearsal->streams[i];
        if (is_named(label, stream->copy) || is_named(label, stream->stand_in)) {
            return stream;
        }
    }
    return NULL;
}

/* ---- bodies ---- */

static const char *rename_stream(const struct rehearsal_stream *stream, const char *name)
{
    return name == NULL                             ? NULL
           : text_equal(name, stream->real->mirror) ? stream->stand_in
                                                    : stream->copy;
}

/* Both streams have the same subjects in turn. The steps know an object store by its subjects. */
static const char *subjects_of(struct plan *plan, const struct rehearsal_stream *stream,
                               const char *name, const char *config)
{
    const char *origin = stream->real->origin;
    bool is_objects = stream_is_bucket(origin) && !stream_is_kv(origin);
    return config_is_parked(config)
               ? plan_parking_subjects(plan, name)
               : ONE_SUBJECT(plan, is_objects ? "$O." : REHEARSAL_SUBJECTS, stream->copy, ".>");
}

/* The config without anything that an application could notice. source: what it mirrors, if it does. */
static const char *isolate_stream(struct plan *plan, const struct rehearsal_stream *stream,
                                  const char *name, const char *source, const char *config)
{
    bool is_mirror = stream_config_of_text(config).is_mirror;
    const struct edit edits[] = {
        {"name", plan_quote(plan, name)},
        {"mirror", is_mirror ? PLAN_JSON(plan, JSON_TEXT("name", source)) : NULL},
        {"subjects", is_mirror ? NULL : subjects_of(plan, stream, name, config)},
        {"sources", NULL},
        {"republish", NULL},
        {"allow_msg_schedules", NULL},
        {"allow_direct", "false"},
        {"mirror_direct", "false"}};
    return plan_edit(plan, config, edits, ARRAY_COUNT(edits));
}

static const char *rewrite_config(struct plan *plan, const struct rehearsal_stream *stream,
                                  const char *name, const char *config)
{
    const char *other = name == stream->copy ? stream->stand_in : stream->copy;
    return config != NULL ? isolate_stream(plan, stream, name, other, config) : NULL;
}

static const char *rewrite_trial(struct plan *plan, const struct rehearsal_stream *stream,
                                 const char *body)
{
    struct edit edits[] = {{"copying", NULL}, {"open", NULL}, {"final", NULL}};
    for (size_t i = 0; i < ARRAY_COUNT(edits); i++) {
        const char *config = plan_keep_json(plan, json_get(json_span_text(body), edits[i].name));
        edits[i].value = rewrite_config(plan, stream, stream->copy, config);
    }
    return plan_edit(plan, body, edits, ARRAY_COUNT(edits));
}

static const char *rewrite_consumer(struct plan *plan, const struct plan_step *step)
{
    static const struct edit silent[] = {{"deliver_subject", "\"" REHEARSAL_DELIVERY "\""},
                                         {"pause_until", NEVER_RESUMED}};
    static const struct plan_value first = {"start_seq", "1"};
    struct strbuf filled;
    strbuf_init(&filled, plan->alloc);
    plan->has_failed =
        plan_fill(step->body, step->values, step->value_count, &first, 1, &filled, NULL) != ST_OK ||
        plan->has_failed;
    const char *body = plan_keep_end(plan, &filled);
    const char *config = plan_keep_json(plan, json_get(json_span_text(body), "config"));
    const struct edit edits[] = {{"stream_name", plan_quote(plan, step->stream)},
                                 {"config", json_has(json_span_text(config), "deliver_subject")
                                                ? plan_edit(plan, config, silent, 2)
                                                : config}};
    return plan_edit(plan, body, edits, ARRAY_COUNT(edits));
}

/* ---- steps ---- */

/* The same request, for the step's new stream. */
static const char *rewrite_subject(struct plan *plan, const struct plan_step *step,
                                   const char *subject)
{
    if (subject == NULL || step->kind == DO_VERIFY) { /* a probe would need a permission */
        return NULL;
    }
    size_t end = strlen(subject) - (step->consumer != NULL ? strlen(step->consumer) + 1 : 0);
    size_t begin = end;
    while (begin > 0 && subject[begin - 1] != '.') {
        begin--;
    }
    const char *verb = plan_keep_json(plan, json_span(subject, begin));
    return JOIN(plan, verb != NULL ? verb : "", step->stream, subject + end);
}

static const char *rewrite_id(struct plan *plan, const struct rehearsal_stream *stream,
                              const char *id)
{
    struct step_stream label = step_stream_of(id);
    const char *prefix = plan_keep_json(plan, json_span(id, (size_t)(label.label - id)));
    return JOIN(plan, prefix != NULL ? prefix : "",
                is_named(label, stream->real->mirror) ? stream->stand_in : stream->copy,
                label.name + label.name_bytes);
}

/* The stand-in has none of the mirror's consumers, and a failed trial must create none. No
 * consumer is preset, because the rehearsal's permit cannot see what a snapshot contains. */
static void rewrite_values(struct plan *plan, const struct rehearsal_stream *stream,
                           struct plan_step *step)
{
    step_replace_value(step, PLAN_INTERIM, plan_quote(plan, stream->stand_in));
    step_replace_value(step, PLAN_READERS_OF, NULL);
    step_replace_value(step, "consumers", NULL);
    step_replace_value(step, PLAN_PRESETS, NULL);
    step_replace_value(step, COPY_RESTORES, NULL);
    if (step->kind == DO_PRUNE) {
        step_add_text(plan, step, REHEARSAL_OF, stream->real->origin);
    }
}

static void add_rewritten(struct plan_ctx *ctx, const struct rehearsal_stream *stream,
                          const struct plan_step *real)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = plan_copy_step(ctx, real);
    bool is_proof = real->kind == DO_PROVE; /* the real one updates the lock bucket */
    step->id = rewrite_id(plan, stream, real->id);
    step->stream = is_proof ? stream->stand_in : rename_stream(stream, real->stream);
    step->expect = is_proof                    ? step->stream
                   : real->kind == DO_CONSUMER ? real->expect
                                               : rename_stream(stream, real->expect);
    step->subject = rewrite_subject(plan, step, real->subject);
    step->undo_subject = rewrite_subject(plan, step, real->undo_subject);
    step->undo_body = rewrite_config(plan, stream, step->stream, real->undo_body);
    rewrite_values(plan, stream, step);
    if (real->body != NULL && !is_proof) {
        step->body = real->kind == DO_TRIAL ? rewrite_trial(plan, stream, real->body)
                     : real->consumer != NULL
                         ? rewrite_consumer(plan, step)
                         : rewrite_config(plan, stream, step->stream, real->body);
    }
}

static bool is_of(const struct plan_step *step, const struct plan_stream *stream)
{
    struct step_stream label = step_stream_of(step->id);
    return text_equal(step->account, stream->account) &&
           (is_named(label, stream->origin) || is_named(label, stream->mirror));
}

static void take_step(struct plan_ctx *ctx, struct rehearsal_stream *stream,
                      const struct plan_step *step)
{
    static const enum plan_kind kinds[] = {
        DO_PROMOTE, DO_VERIFY, DO_TRIAL,    DO_CLONE,     DO_PRUNE, DO_FENCE,  DO_ALIGN,
        DO_DRAIN,   DO_ADOPT,  DO_CONSUMER, DO_CONFIGURE, DO_PROVE, DO_REMOVE, DO_UNRESERVE};
    bool is_in_primary = step->kind == DO_HOLD || step->kind == DO_ERASE ||
                         (step->kind == DO_FENCE && plan_step_value(step, PLAN_INTERIM) == NULL);
    bool is_for_clients = step->kind == DO_HOLD_WATCHES || step->kind == DO_RELEASE_WATCHES;
    if (is_in_primary || is_for_clients || plan_step_value(step, PLAN_READER) != NULL) {
        return;
    }
    if (plan_step_value(step, COPY_RESTORES) != NULL) {
        REMARK(stream, "the restore of its jobs is not rehearsed");
    }
    for (size_t i = 0; i < ARRAY_COUNT(kinds); i++) {
        if (kinds[i] == step->kind &&
            (step->kind == DO_PROVE || plan_is_about(step, stream->real))) {
            add_rewritten(ctx, stream, step);
            return;
        }
    }
    REMARK(stream, "the step ", step->id, " is not rehearsed");
}

static void add_stand_in(struct plan_ctx *ctx, const struct rehearsal_stream *stream,
                         const char *id, const char *config)
{
    struct plan *plan = ctx->plan;
    const struct plan_stream *real = stream->real;
    struct plan_step *step = STEP_IN(ctx, plan->to, DO_CLONE, JOIN(plan, id, stream->stand_in),
                                     "copy the mirror ", real->mirror);
    step->account = real->account;
    step->account_key = real->account_key;
    step_sends(plan, step, JS_STREAM_CREATE, stream->stand_in, config);
    step->expect = real->mirror;
    step_add_bool(plan, step, PLAN_CATCH_UP, true);
    step_add_bool(plan, step, REHEARSAL_UNCOUNTED, true);
}

static struct plan *new_plan(const struct plan *real)
{
    struct plan *plan = alloc_zeroed(real->alloc, 1, sizeof(*plan));
    if (plan != NULL) {
        *plan = (struct plan){
            .alloc = real->alloc, .strategy = real->strategy, .from = real->from, .to = real->to};
    }
    return plan;
}

static struct plan *unless_failed(struct plan *plan)
{
    if (plan != NULL && plan->has_failed) {
        plan_destroy(plan);
        return NULL;
    }
    return plan;
}

struct plan *rehearsal_plan_stand_ins(struct rehearsal *rehearsal)
{
    struct plan_ctx ctx = {.plan = new_plan(rehearsal->plan)};
    for (size_t i = 0; ctx.plan != NULL && i < rehearsal->count; i++) {
        const struct rehearsal_stream *stream = &rehearsal->streams[i];
        if (stream->state != REHEARSAL_RUNNING) {
            continue;
        }
        const char *config = isolate_stream(ctx.plan, stream, stream->stand_in,
                                            stream->real->mirror, stream->mirror_config);
        if (rehearsal_starts_single(stream)) {
            add_stand_in(&ctx, stream, "single.", EDITED(ctx.plan, config, {"num_replicas", "1"}));
        }
        add_stand_in(&ctx, stream, "mirror.", config);
    }
    return unless_failed(ctx.plan);
}

struct plan *rehearsal_plan_failover(struct rehearsal *rehearsal)
{
    const struct plan *real = rehearsal->plan;
    struct plan_ctx ctx = {.plan = new_plan(real)};
    for (uint32_t i = 0; ctx.plan != NULL && i < real->step_count; i++) {
        for (size_t k = 0; k < rehearsal->count; k++) {
            struct rehearsal_stream *stream = &rehearsal->streams[k];
            if (stream->state == REHEARSAL_RUNNING && is_of(&real->steps[i], stream->real)) {
                take_step(&ctx, stream, &real->steps[i]);
            }
        }
    }
    return unless_failed(ctx.plan);
}
