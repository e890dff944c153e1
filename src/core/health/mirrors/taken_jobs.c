/*
 * taken_jobs.c - see taken_jobs.h.
 *
 * How:   a subject is uncovered if no consumer of the last complete round of lists has it. A consumer
 *        that was deleted and created between two rounds shows in its creation time. The jobs at risk
 *        follow the ack floor that it had last. So the consumers are listed with their floors when the
 *        alarm begins. No consumer is added later, because its floor passes the jobs that were taken.
 * Rules: runs delete and create consumers too, so nothing is concluded near one. Nor is it while a queue
 *        is being created or deleted. A new queue may inherit an old mirror, but not its alarm.
 * See:   src/actions/upkeep/requeue.c; tests/unit/core/health/mirrors/test_orphans.c
 */
#include "taken_jobs.h"

#include "core/health/stream_alarms.h"
#include "farshore/base/hash.h"
#include "farshore/core/formats/queue_floors.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define SAME_ROUND_NS (2 * NS_PER_S)
#define DECLARING_NS (2 * NS_PER_S) /* from the creation of a queue to that of its consumers */
#define LISTS_OF_DELETED 2          /* consumer_row.lists, once a list has left the consumer out */

static const struct stream_row *find_mirror(const struct model *model,
                                            const struct stream_row *queue)
{
    for (uint32_t m = queue->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        if (mirror->gone_mono_ns == NEVER && !model->mirrors[m].is_hidden &&
            !mirror->traits.is_queue_copy) {
            return mirror;
        }
    }
    return NULL;
}

static bool is_mirrored_queue(const struct model *model, const struct stream_row *row)
{
    return row->traits.is_work_queue && row->mirror == ROW_NONE && row->gone_mono_ns == NEVER &&
           row->region != ROW_NONE && row->successor == NULL && find_mirror(model, row) != NULL;
}

/* Is this time from the life of a deleted queue of the same name? A run's new queue is the same one. */
static bool is_of_predecessor(const struct stream_row *queue, int64_t at_ns)
{
    return (queue->origin_break == ORIGIN_RECREATED || queue->replaced_from != NULL) &&
           at_ns < queue->created_ns;
}

static bool is_raised(const struct model *model, const struct stream_row *queue)
{
    return queue->taken.uncovered != NULL || (queue->taken.at_ns > model->acknowledged_ns &&
                                              !is_of_predecessor(queue, queue->taken.at_ns));
}

const struct stream_row *taken_jobs_holder(const struct model *model,
                                           const struct stream_row *queue)
{
    return is_raised(model, queue) && is_mirrored_queue(model, queue) ? find_mirror(model, queue)
                                                                      : NULL;
}

/* ---- the floors ---- */

struct floors_ctx {
    const struct model *model;
    const struct stream_row *queue;
    const struct consumer_row *replaced; /* is about to take its replacement's report; or NULL */
    struct json_out json;
    uint64_t after_seq; /* the lowest floor of the consumers that are gone */
};

static uint64_t id_of(const struct consumer_row *row)
{
    return hash_text(hash_text(hash_u64(HASH_SEED, (uint64_t)row->created_ns), row->name),
                     row->raw) |
           1;
}

static uint64_t hash_filters(struct json_span config)
{
    struct json_span one = json_get(config, "filter_subject");
    struct json_span many = json_get(config, "filter_subjects");
    return hash_bytes(hash_bytes(HASH_SEED, one.text, one.length), many.text, many.length);
}

/* row is NULL if the model no longer has the consumer. */
static void put_floor(struct floors_ctx *ctx, struct json_span config, uint64_t seq,
                      const struct consumer_row *row)
{
    bool exists = row != NULL && row != ctx->replaced && row->lists < LISTS_OF_DELETED;
    struct json_span one = json_get(config, "filter_subject");
    struct json_span many = json_get(config, "filter_subjects");
    seq = row != NULL && row->ack_seq > seq ? row->ack_seq : seq;
    JSON_ADD(&ctx->json,
             JSON_NESTED(NULL, JSON_IF(one.length > 0, JSON_SPAN("filter_subject", one)),
                         JSON_IF(many.length > 0, JSON_SPAN("filter_subjects", many)),
                         JSON_TEXT("ack_policy", "explicit"), JSON_UINT("seq", seq),
                         JSON_IF(exists, JSON_UINT("id", id_of(row)))));
    if (!exists && seq < ctx->after_seq) {
        ctx->after_seq = seq;
    }
}

/* A new consumer has no floor before its first job, so that of its predecessor still counts. */
static uint64_t find_earlier_floor(const struct stream_row *queue, struct json_span config)
{
    struct json_span floors = json_span_text(queue->taken.floors);
    bool is_same_queue = queue_floors_since_ns(floors) >= queue->created_ns;
    for (struct json_list list = json_list(floors, "consumers");
         is_same_queue && json_list_object(&list);) {
        if (hash_filters(list.item) == hash_filters(config)) {
            return json_u64(list.item, "seq");
        }
    }
    return 0;
}

static void list_floors(struct floors_ctx *ctx)
{
    const struct consumer_row *rows = ctx->model->consumers;
    for (uint32_t i = ctx->queue->first_consumer; i != ROW_NONE; i = rows[i].next) {
        struct json_span config = json_span_text(rows[i].raw);
        if (queue_consumer_covers(config, NULL) &&
            !is_of_predecessor(ctx->queue, rows[i].created_ns)) {
            uint64_t earlier = rows[i].ack_seq == 0 ? find_earlier_floor(ctx->queue, config) : 0;
            put_floor(ctx, config, earlier, &rows[i]);
        }
    }
}

static void advance_floors(struct floors_ctx *ctx, struct json_span floors)
{
    const struct consumer_row *rows = ctx->model->consumers;
    for (struct json_list list = json_list(floors, "consumers"); json_list_object(&list);) {
        uint64_t id = json_u64(list.item, "id");
        uint32_t i = id != 0 ? ctx->queue->first_consumer : ROW_NONE;
        while (i != ROW_NONE && id_of(&rows[i]) != id) {
            i = rows[i].next;
        }
        put_floor(ctx, list.item, json_u64(list.item, "seq"), i != ROW_NONE ? &rows[i] : NULL);
    }
}

static bool has_floor(void *floors, const char *subject)
{
    uint64_t seq = 0;
    return queue_floors_find(json_span_buf(floors), subject, &seq);
}

static void store_floors(struct model *model, struct stream_row *queue, const char *floors)
{
    model_set_raw(model, &queue->taken.floors, NULL);
    model_set_raw(model, &queue->taken.floors, floors);
}

/* Call it before the cause is stored. A list that is too large for the model leaves only after_seq. */
static void note_floors(struct model *model, struct stream_row *queue,
                        const struct consumer_row *replaced)
{
    char subject[QUEUE_SUBJECT_BYTES];
    struct json_span floors = json_span_text(queue->taken.floors);
    bool is_known = queue->taken.is_suspect || is_raised(model, queue);
    bool is_listed = is_known && floors.length > 0;
    TEXT_BUF_IN(text, model->alloc);
    struct floors_ctx ctx = {model, queue, replaced, json_out(&text),
                             is_known ? queue->taken.after_seq : UINT64_MAX};
    json_open(&ctx.json, NULL, '{');
    json_int(&ctx.json, "since_ns", is_listed ? queue_floors_since_ns(floors) : model->at_ns);
    json_open(&ctx.json, "consumers", '[');
    if (is_listed) {
        advance_floors(&ctx, floors);
    } else {
        list_floors(&ctx);
    }
    json_close(&ctx.json, ']');
    json_close(&ctx.json, '}');
    queue->taken.after_seq = ctx.after_seq != UINT64_MAX ? ctx.after_seq : 0;
    if (is_listed || !is_known) {
        if (queue_find_uncovered(json_span_text(queue->raw_config), has_floor, &text, subject)) {
            queue->taken.after_seq = 0; /* as when the queue has got another subject */
        }
        store_floors(model, queue, text.has_failed ? NULL : text.text);
    }
}

/* The process that saw the alarm begin has the older list. */
void taken_jobs_inherit(struct model *model, struct stream_row *queue,
                        const struct evt_past_stream *event)
{
    bool is_known = queue->taken.is_suspect || is_raised(model, queue);
    if (event->taken_at_ns > model->acknowledged_ns &&
        (!is_known || queue_floors_since_ns(json_span_text(event->taken_floors)) <=
                          queue_floors_since_ns(json_span_text(queue->taken.floors)))) {
        queue->taken.after_seq = event->taken_after_seq;
        store_floors(model, queue, event->taken_floors);
    }
    if (event->taken_at_ns > queue->taken.at_ns) {
        queue->taken.at_ns = event->taken_at_ns;
        stream_mark(model, queue);
    }
}

/* ---- the alarm ---- */

static bool has_run_since(const struct model *model, int64_t mono_ns)
{
    for (uint32_t i = 0; i < model->run_count; i++) {
        if (model->runs[i].state != ACT_REFUSED && model->runs[i].since.mono_ns >= mono_ns) {
            return true;
        }
    }
    return alarms_is_run_active(model) || !alarms_can_see_runs(model);
}

void taken_jobs_note_consumer(struct model *model, const struct consumer_row *row,
                              int64_t created_ns)
{
    struct stream_row *queue = &model->streams[row->stream];
    if (row->sample_count == 0 || row->created_ns == 0 || !is_mirrored_queue(model, queue) ||
        created_ns <=
            wide_later(row->created_ns, wide_minus(model->at_ns, model_age(model, row->mono_ns))) ||
        queue->created_ns > row->created_ns || has_run_since(model, row->mono_ns) ||
        alarms_has_move(model, queue)) {
        return;
    }
    note_floors(model, queue, row);
    if (queue->last_seq <= row->ack_seq) {
        return;
    }
    bool was_raised = is_raised(model, queue);
    struct alarm_log log = {0};
    queue->taken.at_ns = wide_later(queue->taken.at_ns, model->at_ns);
    stream_mark(model, queue);
    if (!was_raised) {
        alarms_log_each(model, &log, ALARM_JOBS_TAKEN, row->stream);
    }
}

/* A list that lacks the queue lacks its consumers too, and the queue counts as deleted only later. */
static bool is_still_listed(const struct model *model, const struct stream_row *queue)
{
    if (queue->sample_server == ROW_NONE) {
        return false;
    }
    const struct server_row *leader = &model->servers[queue->sample_server];
    return queue->sample_mono_ns > leader->leads_prev_mono_ns ||
           queue->sample_mono_ns > leader->consumers_mono_ns;
}

/* Has the server listed its consumers with the queue's config, and not just as the queue was created? */
static bool has_current_list(const struct model *model, const struct server_row *server,
                             const struct stream_row *queue)
{
    if (server->state != SERVER_UP || server->consumers_mono_ns == NEVER) {
        return false;
    }
    int64_t listed_ns = wide_minus(model->at_ns, model_age(model, server->consumers_mono_ns));
    return server->consumers_mono_ns >= queue->config_mono_ns - SAME_ROUND_NS &&
           listed_ns >= wide_add(queue->created_ns, DECLARING_NS);
}

/* A consumer with fewer replicas than its queue may be known to any one server of the region. */
static bool are_consumers_known(const struct model *model, const struct stream_row *queue)
{
    if (queue->raw_config == NULL || queue->config_mono_ns == NEVER || !queue->is_from_leader ||
        queue->is_past || config_is_parked(queue->raw_config) || !is_still_listed(model, queue)) {
        return false;
    }
    bool has_server = false;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        if (server->region != queue->region || !server->has_jetstream) {
            continue;
        }
        if (!has_current_list(model, server, queue)) {
            return false;
        }
        has_server = true;
    }
    return has_server;
}

struct coverage_ctx {
    const struct model *model;
    const struct stream_row *queue;
};

static bool is_covered(void *context, const char *subject)
{
    const struct coverage_ctx *ctx = context;
    const struct consumer_row *rows = ctx->model->consumers;
    for (uint32_t i = ctx->queue->first_consumer; i != ROW_NONE; i = rows[i].next) {
        if (rows[i].lists < LISTS_OF_DELETED &&
            (rows[i].raw == NULL || queue_consumer_covers(json_span_text(rows[i].raw), subject))) {
            return true;
        }
    }
    return false;
}

/* A sweep may come in the middle of a server's reply, so it takes two to raise the alarm. */
static void evaluate_queue(struct model *model, uint32_t index, struct alarm_log *log)
{
    struct stream_row *queue = &model->streams[index];
    struct coverage_ctx ctx = {model, queue};
    char subject[QUEUE_SUBJECT_BYTES];
    bool was_suspect = queue->taken.is_suspect, was_raised = is_raised(model, queue);
    bool is_uncovered =
        queue_find_uncovered(json_span_text(queue->raw_config), is_covered, &ctx, subject);
    if (is_uncovered || was_raised) {
        note_floors(model, queue, NULL);
    }
    queue->taken.is_suspect = is_uncovered;
    if (!is_uncovered || (!was_raised && !was_suspect)) {
        model_free_text(model, &queue->taken.uncovered);
    } else {
        model_set_text(model, &queue->taken.uncovered, subject);
        if (queue->last_seq > queue->taken.after_seq) {
            queue->taken.at_ns = model->at_ns;
        }
    }
    if (!is_raised(model, queue)) {
        return;
    }
    stream_mark(model, queue);
    if (!was_raised) {
        alarms_log_each(model, log, ALARM_JOBS_TAKEN, index);
    }
}

/* The owner has given up the jobs with their queue, and `requeue` puts none into a new one. */
static void forget_predecessor(struct model *model, struct stream_row *row)
{
    if (row->taken.at_ns != 0 && is_of_predecessor(row, row->taken.at_ns)) {
        model_free_text(model, &row->taken.uncovered);
        model_set_raw(model, &row->taken.floors, NULL);
        row->taken = (struct taken_jobs){0};
    }
}

void taken_jobs_evaluate(struct model *model)
{
    struct alarm_log log = {0};
    bool is_run_active = alarms_is_run_active(model);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        struct stream_row *row = &model->streams[i];
        if (row->account == NULL || (!row->traits.is_work_queue && row->taken.uncovered == NULL)) {
            continue;
        }
        bool is_near_run = is_run_active || alarms_has_move(model, row);
        if (!is_near_run) {
            forget_predecessor(model, row);
        }
        if (is_near_run || !is_mirrored_queue(model, row)) {
            row->taken.is_suspect = false;
            model_free_text(model, &row->taken.uncovered);
            continue;
        }
        if (are_consumers_known(model, row)) {
            evaluate_queue(model, i, &log);
        }
    }
    alarms_log_rest(model, &log);
}
