/*
 * plan_consumers.c - steps that create a consumer again on the stream that replaces its own.
 */
#include <string.h>

#include "core/util/store.h"
#include "farshore/core/stream_ref.h"
#include "plan_impl.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/*
 * The last message that it is done with. A consumer of "new" messages that had none yet has no floor
 * (seen on 2.15.3), but it stands behind what was there when it was made.
 */
static uint64_t done_of(const struct consumer_row *row)
{
    bool has_all = row->is_from_leader && row->unacked == 0;
    return has_all && row->delivered_seq > row->ack_seq ? row->delivered_seq : row->ack_seq;
}

/*
 * Where it goes on. What it acknowledged beyond the mirror's end is lost, and its numbers will be
 * those of new messages: they must be delivered.
 */
static uint64_t start_of(const struct plan_ctx *ctx, const struct plan_stream *stream,
                         uint64_t done_seq)
{
    const struct model *model = ctx->model;
    uint32_t origin = model_find_stream(model, stream->account, stream->origin);
    uint32_t copy = model_find_stream(model, stream->account, stream->mirror);
    uint64_t end = 0;
    if (origin != ROW_NONE && copy != ROW_NONE) {
        end = stream->is_promoted ? model->streams[origin].heir_seq : model->streams[copy].last_seq;
    }
    return (done_seq < end ? done_seq : end) + 1;
}

/* All that it was, but for where it begins. */
static const char *consumer_body(struct plan *plan, const char *target, const char *raw)
{
    struct edit edits[] = {{"opt_start_time", NULL},
                           {"opt_start_seq", NULL},
                           {"deliver_policy", "\"by_start_sequence\""}};
    const char *config = plan_edit(plan, raw, edits, COUNT(edits));
    return JOIN(plan, "{\"stream_name\":", plan_quote(plan, target),
                ",\"config\":", plan_with_placeholder(plan, config, "opt_start_seq", "start_seq"),
                ",\"action\":\"create\"}");
}

/* CONSUMER.CREATE, starting after the last message that the old consumer acknowledged. */
DEFINE_STEP_KIND(consumer, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_CREATES_CONSUMER);

struct plan_step *plan_add_consumer(struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const char *target, const char *name, const char *raw)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = plan_add_step_of(
        ctx, stream, DO_CONSUMER, "consumer",
        JOIN(plan, "make consumer ", name, " on ", target, ", behind what it acknowledged"));
    step->id = JOIN(plan, step->id, ".", name);
    step->stream = target;
    step->consumer = plan_keep(plan, name);
    step->subject = JOIN(plan, "$JS.API.CONSUMER.DURABLE.CREATE.", target, ".", name);
    step->body = consumer_body(plan, target, raw);
    step->expect = step->consumer;
    step->undo = "delete it";
    step->undo_subject = JOIN(plan, "$JS.API.CONSUMER.DELETE.", target, ".", name);
    return step;
}

static struct plan_step *plan_add_lost_consumer(struct plan_ctx *ctx,
                                                const struct plan_stream *stream, const char *name,
                                                const char *raw, uint64_t done_seq)
{
    struct plan *plan = ctx->plan;
    const char *target = stream->heir;
    const char *copy = plan_raws_of(ctx, stream).copy;
    bool is_copied = json_has(json_span_text(copy), "sources");
    uint64_t start_seq = start_of(ctx, stream, done_seq);
    struct plan_step *step = plan_add_consumer(ctx, stream, target, name, raw);
    plan_add_number(plan, step, "ack_seq", done_seq == UINT64_MAX ? start_seq - 1 : done_seq);
    if (strcmp(target, stream->mirror) == 0 &&
        !is_copied) { /* else its messages have other numbers */
        plan_add_number(plan, step, "start_seq", start_seq);
    }
    return step;
}

struct planned_consumer {
    const struct consumer_row *row;
};

static bool is_consumer_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct planned_consumer *consumers = rows;
    return strcmp(consumers[a].row->name, consumers[b].row->name) < 0;
}

/* Those whose config is known, by name. */
static void add_sampled_consumers(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const struct model *model = ctx->model;
    uint32_t origin = model_find_stream(model, stream->account, stream->origin);
    struct planned_consumer *rows = NULL;
    uint32_t count = 0;
    uint32_t capacity = 0;
    uint32_t first = origin != ROW_NONE ? model->streams[origin].first_consumer : ROW_NONE;
    for (uint32_t c = first; c != ROW_NONE; c = model->consumers[c].next) {
        if (model->consumers[c].raw != NULL) {
            struct planned_consumer *row =
                table_add(plan->alloc, (void **)&rows, &count, &capacity, sizeof(*rows));
            if (row == NULL) {
                plan->has_failed = true;
                break;
            }
            row->row = &model->consumers[c];
        }
    }
    table_sort(rows, count, sizeof(*rows), is_consumer_before);
    for (uint32_t i = 0; i < count; i++) {
        const struct consumer_row *row = rows[i].row;
        if (stream->naming.is_reclaimed) {
            plan_add_adopted_consumer(ctx, stream, row->name, row->raw, done_of(row));
        } else {
            (void)plan_add_lost_consumer(ctx, stream, row->name, row->raw, done_of(row));
        }
    }
    alloc_release(plan->alloc, rows, capacity * sizeof(*rows));
}

/* ---- consumers whose ack floor is unknown ---- */

static bool has_policy(const char *config, const char *policy)
{
    return json_is_text(json_span_text(config), "deliver_policy", policy);
}

/*
 * The consumer's own config. "new" and "last" would be evaluated again, now, and skip what the lost
 * consumer had not processed; a start sequence means nothing in a stream that was renumbered.
 */
static const char *redelivering_body(struct plan *plan, const struct plan_stream *stream,
                                     const char *config)
{
    const struct edit edits[] = {{"deliver_policy", "\"all\""}, {"opt_start_seq", NULL}};
    bool is_renumbered = strcmp(stream->heir, stream->mirror) != 0;
    bool is_kept = has_policy(config, "all") || has_policy(config, "by_start_time") ||
                   (has_policy(config, "by_start_sequence") && !is_renumbered);
    return JOIN(plan, "{\"stream_name\":", plan_quote(plan, stream->heir),
                ",\"config\":", is_kept ? config : plan_edit(plan, config, edits, 2),
                ",\"action\":\"create\"}");
}

static void add_listed_consumer(struct plan_ctx *ctx, const struct plan_stream *stream,
                                const char *name, const char *config)
{
    struct plan *plan = ctx->plan;
    bool is_skipping = plan->floors == FLOORS_SKIP;
    if (stream->naming.is_reclaimed) {
        plan_add_adopted_consumer(ctx, stream, name, config, is_skipping ? UINT64_MAX : 0);
        return;
    }
    struct plan_step *step =
        plan_add_lost_consumer(ctx, stream, name, config, is_skipping ? UINT64_MAX : 0);
    step->title = JOIN(plan, "create consumer ", name, " on ", stream->heir,
                       is_skipping ? "; it skips every message from before the failover"
                                   : "; it gets every retained message again");
    step->values[step->value_count++] = (struct plan_value){
        PLAN_FLOOR, plan_quote(plan, name_of(&names_plan_floors, plan->floors))};
    if (!is_skipping) {
        step->body = redelivering_body(plan, stream, config);
    }
}

static void plan_add_listed_consumers(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const char *list = stream->unseen.consumers != NULL ? stream->unseen.consumers : "[]";
    for (struct json_list configs = json_list(json_span_text(list), "");
         json_list_object(&configs);) {
        char name[STREAM_NAME_BYTES];
        const char *config = plan_keep_json(ctx->plan, configs.item);
        if (config != NULL && json_get_text(configs.item, "durable_name", name, sizeof(name))) {
            add_listed_consumer(ctx, stream, name, config);
        }
    }
}

void plan_add_consumers_of(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    (stream->unseen.consumers != NULL ? plan_add_listed_consumers : add_sampled_consumers)(ctx,
                                                                                           stream);
}
