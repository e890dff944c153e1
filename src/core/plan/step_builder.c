/*
 * step_builder.c - add a step to a plan, and give it its request, its named values and its undo.
 *
 * Rules: no other file of the planners writes a step's values[].
 * See:   tests/unit/core/plan/test_step_builder.c
 */
#include "step_builder.h"

#include "core/util/store.h"
#include "farshore/core/formats/stream_limits.h"
#include "plan_impl.h"

struct plan_step *plan_copy_step(struct plan_ctx *ctx, const struct plan_step *step)
{
    struct plan *plan = ctx->plan;
    struct plan_step *copy = table_add(plan->alloc, (void **)&plan->steps, &plan->step_count,
                                       &plan->capacities[1], sizeof(*plan->steps));
    if (copy == NULL) {
        plan->has_failed = true;
        copy = &ctx->nowhere;
    }
    *copy = *step;
    return copy;
}

struct plan_step *plan_add_step(struct plan_ctx *ctx, const char *region, enum plan_kind kind,
                                const char *id, const char *const *title)
{
    const struct plan_step step = {
        .kind = kind, .id = id, .title = plan_join(ctx->plan, title), .region = region};
    return plan_copy_step(ctx, &step);
}

struct plan_step *plan_add_step_of(struct plan_ctx *ctx, const struct plan_stream *stream,
                                   enum plan_kind kind, const char *prefix,
                                   const char *const *title)
{
    const char *region = stream->mirror_region != NULL ? stream->mirror_region : ctx->way;
    struct plan_step *step =
        plan_add_step(ctx, region, kind, plan_step_id(ctx->plan, prefix, stream), title);
    step->account = stream->account;
    step->stream = stream->mirror;
    return step;
}

const char *plan_step_id(struct plan *plan, const char *prefix, const struct plan_stream *stream)
{
    bool repeats = stream->is_reversed && text_equal(stream->origin, stream->mirror);
    return JOIN(plan, prefix, ".", stream->name, repeats ? ".back" : "");
}

void step_extend_id(struct plan *plan, struct plan_step *step, const char *part)
{
    step->id = JOIN(plan, step->id, ".", part);
}

/* ---- the request ---- */

void step_sends(struct plan *plan, struct plan_step *step, const char *api, const char *stream,
                const char *body)
{
    step->stream = stream;
    step->subject = JOIN(plan, api, stream);
    step->body = body;
}

void step_creates_consumer(struct plan *plan, struct plan_step *step, const char *stream,
                           const char *name, const char *config)
{
    step_extend_id(plan, step, name);
    step->stream = stream;
    step->consumer = plan_keep(plan, name);
    step->subject = JOIN(plan, consumer_create_prefix(json_span_text(config)), stream, ".", name);
    step->undo = "delete the consumer";
    step->undo_subject = JOIN(plan, JS_CONSUMER_DELETE, stream, ".", name);
}

void step_goes_to_origin(struct plan_step *step, const struct plan_stream *stream)
{
    if (plan_spans_domains(stream)) {
        step->region = stream->origin_region;
    }
}

void step_expects_origin(struct plan_step *step, const struct plan_stream *stream)
{
    step->expect = stream->origin;
    step->expect_region = stream->origin_region;
}

void step_undoes(struct plan *plan, struct plan_step *step, const char *text, const char *api,
                 const char *body)
{
    step->undo = text;
    step->undo_subject = JOIN(plan, api, step->stream);
    step->undo_body = body;
}

void step_only_reads(struct plan_step *step, const char *undo)
{
    step->is_read = true;
    step->undo = undo;
}

/* ---- named values ---- */

void step_add_json(struct plan *plan, struct plan_step *step, const char *name, const char *json)
{
    if (json == NULL) {
        return;
    }
    if (step->value_count == PLAN_VALUES_MOST) {
        plan->has_failed = true;
        plan->lack = JOIN(plan, "the step ", step->id, " has no room for its value ", name,
                          ": this is a bug in farshore, please report it");
        return;
    }
    step->values[step->value_count++] = (struct plan_value){name, json};
}

void step_add_text(struct plan *plan, struct plan_step *step, const char *name, const char *text)
{
    step_add_json(plan, step, name, text != NULL ? plan_quote(plan, text) : NULL);
}

void step_add_number(struct plan *plan, struct plan_step *step, const char *name, uint64_t number)
{
    step_add_json(plan, step, name, plan_print(plan, number));
}

void step_add_bool(struct plan *plan, struct plan_step *step, const char *name, bool value)
{
    step_add_json(plan, step, name, value ? "true" : "false");
}

void step_add_flag(struct plan *plan, struct plan_step *step, const char *name, bool is_set)
{
    step_add_json(plan, step, name, is_set ? "true" : NULL);
}

void step_replace_value(struct plan_step *step, const char *name, const char *json)
{
    size_t count = 0;
    for (size_t i = 0; i < step->value_count; i++) {
        if (!text_equal(step->values[i].name, name)) {
            step->values[count++] = step->values[i];
        } else if (json != NULL) {
            step->values[count++] = (struct plan_value){step->values[i].name, json};
        }
    }
    step->value_count = count;
}
