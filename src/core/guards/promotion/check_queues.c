/*
 * check_queues.c - see check_queues.h.
 *
 * See: core/formats/queue_mirror.h; tests/integration/keep_names/queue_copy.py
 */
#include "check_queues.h"

#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/tail_mirror.h"

enum queue_fault {
    NEEDS_COPY,
    NEEDS_NAMES,
    HAS_LEFTOVER,
    QUEUE_FAULTS,
};

#define HARMS "Even without a failover, {mirrors} can make a queue lose or repeat jobs."

static const struct ready_cause causes[QUEUE_FAULTS] = {
    [NEEDS_COPY] = {.consequence = HARMS,
                    .fix = "run `farshore setup --mirrors`, and for a mirror of your own add "
                           "`--adopt ACCOUNT/MIRROR`"},
    [NEEDS_NAMES] = {.consequence = HARMS, .fix = QUEUE_NAMES_FIX},
    [HAS_LEFTOVER] =
        {.consequence =
             "Finished jobs pile up in {queues}, because a deleted mirror's consumer is left.",
         .fix = "delete that consumer with `nats consumer rm`"},
};

struct queue_ctx {
    struct ready_ctx *ready;
    const struct ready_stream *origin;
    bool has_fault[QUEUE_FAULTS]; /* in any queue */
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

/* Returns how many mirrors and tail mirrors read the queue. */
static size_t judge_mirrors(struct queue_ctx *ctx)
{
    const struct ready_facts *facts = ctx->ready->facts;
    const struct stream_config config = stream_config_of_text(ctx->origin->hazard.config);
    char name[STREAM_NAME_BYTES];
    size_t count = 0;
    for (uint32_t row = ctx->origin->first_copy; row != 0;
         row = facts->streams[row - 1].next_copy) {
        const struct ready_stream *mirror = &facts->streams[row - 1];
        count += mirror->is_queue_copy ? 0 : 1;
        if (ready_is_mirror(ctx->ready, mirror) && !mirror->is_filtered && !mirror->is_queue_copy &&
            (facts->keeps_names || !queue_accepts_mirror(&config))) {
            report(ctx, facts->keeps_names ? NEEDS_COPY : NEEDS_NAMES, mirror,
                   "unlike a copy, it can take or hold back the jobs of ", ctx->origin->name);
        }
    }
    bool has_tail = tail_mirror_name(ctx->origin->name, name) &&
                    ready_find_stream(facts, ctx->origin->account, name) != NULL;
    return count + (has_tail ? 1 : 0);
}

/* The stream that reads a window subscribes to its deliveries, also while it is behind. */
static void judge_queue(struct queue_ctx *ctx)
{
    char name[STREAM_NAME_BYTES], unread[STREAM_NAME_BYTES] = "";
    size_t readers = judge_mirrors(ctx), windows = 0;
    for (struct json_list rows = json_list(json_span_text(ctx->origin->hazard.consumers), "");
         json_list_object(&rows);) {
        if (json_get_text(rows.item, "name", name, sizeof(name)) && queue_is_own_consumer(name) &&
            json_is_text(rows.item, "config.ack_policy", "flow_control")) {
            windows++;
            if (unread[0] == '\0' || !json_is_true(rows.item, "push_bound")) {
                text_copy(unread, sizeof(unread), name);
            }
        }
    }
    if (windows > readers) {
        report(ctx, HAS_LEFTOVER, ctx->origin, "no known mirror reads its consumer ", unread);
    }
}

void ready_judge_queues(struct ready_ctx *ctx)
{
    struct queue_ctx queue = {.ready = ctx};
    for (uint32_t i = 0; i < ctx->facts->stream_count && !strategy_is_across_domains(ctx->strategy);
         i++) {
        queue.origin = &ctx->facts->streams[i];
        const struct stream_config config = stream_config_of_text(queue.origin->hazard.config);
        if (config.removes_acked && !config.is_mirror && !config.is_fenced) {
            judge_queue(&queue);
        }
    }
}
