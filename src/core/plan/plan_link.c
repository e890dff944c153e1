/*
 * plan_link.c - find the steps that send data between the regions, and how much.
 *
 * Facts: a mirror's messages cross the link once, whatever its replicas. Each new replica of a moving
 *        stream copies from the leader by itself.
 * Rules: nothing may hold back a failover, so its steps are never marked. Nor are those across JetStream
 *        domains, which no gateway joins.
 * See:   include/farshore/actions/link_pace.h; tests/unit/core/plan/test_estimate_link.c
 */
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/wide.h"
#include "plan_impl.h"

/* All readers of a run divide one window (stream_reader.c), so each has only a part of it in flight. */
#define READER_BYTES (INT64_C(1) << 20)

static const struct stream_row *find_row(const struct plan_ctx *ctx, const struct plan_step *step,
                                         const char *name)
{
    const struct stream_row *row =
        name != NULL ? plan_row_named(ctx->model, step->account, name) : NULL;
    return row != NULL && row->sample_mono_ns != NEVER && row->region != ROW_NONE ? row : NULL;
}

static const char *other_region(const struct plan *plan, const char *region)
{
    return text_equal(region, plan->to) ? plan->from : plan->to;
}

static void send(struct plan_step *step, const char *region, int64_t bytes, int64_t copies)
{
    step->link_to = region;
    step->link_bytes = bytes < 0 ? -1 : wide_scale(bytes, wide_later(copies, 1), 1);
}

/* The region of the step's new stream; NULL if its placement names neither of the plan's. */
static const char *placed_region(const struct plan *plan, const struct plan_step *step)
{
    const struct stream_config config = stream_config_of_text(step->body);
    return stream_config_is_placed_in(&config, plan->to)     ? plan->to
           : stream_config_is_placed_in(&config, plan->from) ? plan->from
                                                             : NULL;
}

/* Where the stream that the step mirrors is by then. A stream's steps are adjacent in a move. */
static const char *source_region(const struct plan_ctx *ctx, const struct plan_step *step,
                                 const struct stream_row *source)
{
    for (const struct plan_step *before = step; before > ctx->plan->steps;) {
        before--;
        if (before->kind == DO_MOVE && text_equal(before->stream, step->expect) &&
            text_equal(before->account, step->account)) {
            return before->expect;
        }
    }
    return source != NULL ? ctx->model->regions[source->region].name : NULL;
}

static void size_clone(const struct plan_ctx *ctx, struct plan_step *step)
{
    const struct stream_row *source = find_row(ctx, step, step->expect);
    const char *from = source_region(ctx, step, source), *to = placed_region(ctx->plan, step);
    if (from != NULL && to != NULL && !text_equal(from, to)) {
        send(step, to, source != NULL ? source->bytes : -1, 1);
    }
}

static void size_follow(const struct plan_ctx *ctx, struct plan_step *step)
{
    const struct stream_row *row = find_row(ctx, step, step->stream);
    if (row != NULL && !text_equal(ctx->model->regions[row->region].name, step->expect)) {
        send(step, step->expect, row->bytes, row->replicas);
    }
}

/* Only the run finds out how much it must read. The stream's size gives an estimate the mean message. */
static void size_reader(const struct plan_ctx *ctx, struct plan_step *step)
{
    const struct stream_row *row = find_row(ctx, step, step->stream);
    row = row != NULL ? row : find_row(ctx, step, step->expect);
    if (row != NULL) {
        step->copy = (struct copy_size){.bytes = row->bytes, .messages = row->msgs};
    }
    send(step, ctx->plan->to, row != NULL ? wide_least(row->bytes, READER_BYTES) : READER_BYTES, 1);
}

static void size_step(const struct plan_ctx *ctx, struct plan_step *step)
{
    if (step->kind == DO_MOVE && step->copy.replicas > 0) {
        send(step, step->expect, step->copy.bytes, step->copy.replicas);
    } else if (step->kind == DO_MIRROR) { /* it replaces an origin, opposite the promoted stream */
        const char *to = placed_region(ctx->plan, step);
        send(step, to != NULL ? to : other_region(ctx->plan, plan_next_primary(ctx->plan)),
             step->copy.bytes, 1);
    } else if (step->kind == DO_CLONE) {
        size_clone(ctx, step);
    } else if (step->kind == DO_FOLLOW) {
        size_follow(ctx, step);
    } else if (step->kind == DO_COPY || step->kind == DO_REPAIR) {
        size_reader(ctx, step);
    }
}

void plan_take_link(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    plan->rates.link = ctx->request->link;
    if (plan->has_failed || plan->from == NULL || plan->to == NULL ||
        verb_has(plan->verb, VERB_LOSES_MESSAGES) || strategy_is_across_domains(plan->strategy)) {
        return;
    }
    for (uint32_t i = 0; i < plan->step_count; i++) {
        if (plan->steps[i].account != NULL) {
            size_step(ctx, &plan->steps[i]);
        }
    }
}
