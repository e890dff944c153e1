/*
 * taken_jobs.c - see taken_jobs.h.
 *
 * How:   a subject is uncovered if no consumer of the last complete round of lists has it. A consumer
 *        that was deleted and created between two rounds shows in its creation time. The jobs at risk
 *        follow the ack floor that it had last.
 * Rules: runs delete and create consumers too, so nothing is concluded near one.
 * See:   src/actions/upkeep/requeue.c; tests/unit/core/health/test_orphans.c
 */
#include "taken_jobs.h"

#include "farshore/core/queue_mirror.h"
#include "farshore/core/wide.h"
#include "stream_alarms.h"

#define SAME_ROUND_NS (2 * NS_PER_S)
#define LISTS_OF_DELETED 2 /* consumer_row.lists, once a list has left the consumer out */

static const struct stream_row *find_mirror(const struct model *model,
                                            const struct stream_row *queue)
{
    for (uint32_t m = queue->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        const struct stream_row *mirror = &model->streams[model->mirrors[m].stream];
        if (mirror->gone_mono_ns == NEVER && !model->mirrors[m].is_hidden) {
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

static bool is_raised(const struct model *model, const struct stream_row *queue)
{
    return queue->taken.uncovered != NULL || queue->taken.at_ns > model->acknowledged_ns;
}

const struct stream_row *taken_jobs_holder(const struct model *model,
                                           const struct stream_row *queue)
{
    return is_raised(model, queue) && is_mirrored_queue(model, queue) ? find_mirror(model, queue)
                                                                      : NULL;
}

/* Of two floors the lower one counts, but 0 is an unknown one. */
static uint64_t lower_floor(uint64_t one, uint64_t other)
{
    return one == 0 || (other != 0 && other < one) ? other : one;
}

/* Call it before the cause is stored. */
static void note_floor(const struct model *model, struct stream_row *queue, uint64_t after_seq)
{
    bool is_known = queue->taken.is_suspect || is_raised(model, queue);
    queue->taken.after_seq = is_known ? lower_floor(queue->taken.after_seq, after_seq) : after_seq;
}

void taken_jobs_inherit(struct model *model, struct stream_row *queue, int64_t at_ns,
                        uint64_t after_seq)
{
    if (at_ns > model->acknowledged_ns) {
        note_floor(model, queue, after_seq);
        queue->taken.at_ns = wide_later(queue->taken.at_ns, at_ns);
        stream_mark(model, queue);
    }
}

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
        queue->created_ns > row->created_ns || queue->last_seq <= row->ack_seq ||
        has_run_since(model, row->mono_ns) || alarms_has_move(model, queue)) {
        return;
    }
    bool was_raised = is_raised(model, queue);
    struct alarm_log log = {0};
    taken_jobs_inherit(model, queue, model->at_ns, row->ack_seq);
    if (!was_raised) {
        alarms_log_each(model, &log, ALARM_JOBS_TAKEN, row->stream);
    }
}

/* A consumer with fewer replicas than its queue may be known to any one server of the region. */
static bool are_consumers_known(const struct model *model, const struct stream_row *queue)
{
    if (queue->raw_config == NULL || queue->config_mono_ns == NEVER || !queue->is_from_leader ||
        queue->is_past || config_is_parked(queue->raw_config)) {
        return false;
    }
    bool has_server = false;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        if (server->region != queue->region || !server->has_jetstream) {
            continue;
        }
        if (server->state != SERVER_UP || server->consumers_mono_ns == NEVER ||
            server->consumers_mono_ns < queue->config_mono_ns - SAME_ROUND_NS) {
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

/* 0 if no consumer was seen to go, as when the queue has got another subject. */
static uint64_t floor_of_deleted(const struct model *model, const struct stream_row *queue)
{
    uint64_t floor = 0;
    for (uint32_t i = queue->first_consumer; i != ROW_NONE; i = model->consumers[i].next) {
        if (model->consumers[i].lists >= LISTS_OF_DELETED) {
            floor = lower_floor(floor, model->consumers[i].ack_seq);
        }
    }
    return floor;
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
    if (is_uncovered) {
        note_floor(model, queue, floor_of_deleted(model, queue));
    }
    queue->taken.is_suspect = is_uncovered;
    if (!is_uncovered || (!was_suspect && !was_raised)) {
        model_free_text(model, &queue->taken.uncovered);
        return;
    }
    model_set_text(model, &queue->taken.uncovered, subject);
    if (queue->last_seq > queue->taken.after_seq) {
        queue->taken.at_ns = model->at_ns;
    }
    stream_mark(model, queue);
    if (!was_raised) {
        alarms_log_each(model, log, ALARM_JOBS_TAKEN, index);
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
        if (is_run_active || !is_mirrored_queue(model, row) || alarms_has_move(model, row)) {
            row->taken.is_suspect = false;
            model_free_text(model, &row->taken.uncovered);
        } else if (are_consumers_known(model, row)) {
            evaluate_queue(model, i, &log);
        }
    }
    alarms_log_rest(model, &log);
}
