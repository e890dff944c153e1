/*
 * check_queues.c - see check_queues.h.
 *
 * See: core/formats/queue_window.h; tests/integration/keep_names/queue_hold.py
 */
#include "check_queues.h"

#include "farshore/core/formats/queue_hold.h"
#include "farshore/core/formats/queue_window.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/wide.h"

enum queue_fault {
    NEEDS_SETUP,
    IS_TOO_SMALL,
    HAS_LEFTOVER,
    QUEUE_FAULTS,
};

static const struct ready_cause causes[QUEUE_FAULTS] = {
    [NEEDS_SETUP] = {.consequence =
                         "Even without a failover, {mirrors} can make a queue lose or repeat jobs.",
                     .fix = "run `farshore setup --mirrors`"},
    [IS_TOO_SMALL] = {.consequence =
                          "While {standby} is down, {mirrors} can make a queue lose waiting jobs.",
                      .fix = "delete the mirror and its consumers, or " QUEUE_TOO_SMALL_FIX},
    [HAS_LEFTOVER] =
        {.consequence =
             "Finished jobs pile up in {queues}, because a deleted mirror's consumer is left.",
         .fix = "run `farshore setup --mirrors`, or delete that consumer with `nats consumer rm`"},
};

struct queue_ctx {
    struct ready_ctx *ready;
    const struct ready_stream *origin;
    struct stream_config config;
    struct queue_feeds feeds;
    bool is_used[QUEUE_WINDOWS_MOST];
    bool *has_fault; /* of each kind, in any queue */
};

static void report(struct queue_ctx *ctx, enum queue_fault fault, const struct ready_stream *stream,
                   const char *text, const char *detail)
{
    char name[READY_NAME_BYTES];
    ctx->ready->cause = causes[fault];
    ITEM(ctx->ready, READY_WARN, ready_name_item(ctx->ready, name, stream->account, stream->name),
         text, detail);
    if (!ctx->has_fault[fault]) {
        EVIDENCE(ctx->ready, "; ", name, ": ", text, detail);
        ADD_REMEDY(ctx->ready, causes[fault].fix);
    }
    ctx->has_fault[fault] = true;
}

/* NULL if the copy has none. */
static const struct queue_feed *take_window(struct queue_ctx *ctx, const struct ready_stream *copy)
{
    const struct queue_feed *window = queue_feed_of(&ctx->feeds, copy->name);
    if (window != NULL) {
        ctx->is_used[window - ctx->feeds.windows] = true;
    }
    return window;
}

static void judge_mirror(struct queue_ctx *ctx, const struct ready_stream *mirror)
{
    const struct queue_feed *window = take_window(ctx, mirror);
    const struct queue_flow flow = queue_flow_of_mirror(mirror->first_seq, mirror->last_seq,
                                                        mirror->first_ns, mirror->last_ns);
    if (!ready_is_mirror(ctx->ready, mirror) || mirror->is_filtered || mirror->is_queue_copy) {
        return;
    }
    if (window == NULL) {
        report(ctx, NEEDS_SETUP, mirror, "it lacks its window on ", ctx->origin->name);
    } else if (ctx->config.is_queue && !ctx->feeds.has_hold) {
        report(ctx, NEEDS_SETUP, mirror, "it lacks the consumer " QUEUE_HOLD " on ",
               ctx->origin->name);
    } else if (ctx->ready->facts->keeps_names) {
        report(ctx, NEEDS_SETUP, mirror, "unlike a copy, it can take or hold back the jobs of ",
               ctx->origin->name);
    } else if (queue_window_is_outgrown(&ctx->config, window->jobs, flow)) {
        report(ctx, NEEDS_SETUP, mirror, "its window is too small for the rate of ",
               ctx->origin->name);
    }
    if (ctx->ready->facts->keeps_names &&
        queue_is_too_small(&ctx->config, flow, wide_scale(mirror->bytes, 1, mirror->msgs))) {
        report(ctx, IS_TOO_SMALL, mirror, "its origin is ", QUEUE_TOO_SMALL);
    }
}

static void judge_queue(struct queue_ctx *ctx)
{
    const struct ready_facts *facts = ctx->ready->facts;
    char name[STREAM_NAME_BYTES];
    for (uint32_t row = ctx->origin->first_copy; row != 0;
         row = facts->streams[row - 1].next_copy) {
        judge_mirror(ctx, &facts->streams[row - 1]);
    }
    const struct ready_stream *tail = tail_mirror_name(ctx->origin->name, name)
                                          ? ready_find_stream(facts, ctx->origin->account, name)
                                          : NULL;
    if (tail != NULL && take_window(ctx, tail) == NULL && !tail->tail.is_held) {
        report(ctx, NEEDS_SETUP, tail, "it lacks its window on ", ctx->origin->name);
    }
    for (size_t i = 0; i < ctx->feeds.count; i++) {
        if (!ctx->is_used[i]) {
            report(ctx, HAS_LEFTOVER, ctx->origin, "no known mirror reads its consumer ",
                   ctx->feeds.windows[i].name);
        }
    }
}

void ready_judge_queues(struct ready_ctx *ctx)
{
    bool has_fault[QUEUE_FAULTS] = {false};
    for (uint32_t i = 0; i < ctx->facts->stream_count && !strategy_is_across_domains(ctx->strategy);
         i++) {
        const struct ready_stream *origin = &ctx->facts->streams[i];
        struct queue_ctx queue = {.ready = ctx,
                                  .origin = origin,
                                  .config = stream_config_of_text(origin->hazard.config),
                                  .feeds = queue_feeds_of(json_span_text(origin->hazard.consumers)),
                                  .has_fault = has_fault};
        if (origin->hazard.consumers != NULL && queue_suits_window(&queue.config) &&
            !queue.config.is_fenced) {
            judge_queue(&queue);
        }
    }
}
