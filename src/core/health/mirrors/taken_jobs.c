/*
 * taken_jobs.c - see taken_jobs.h.
 *
 * How:   a subject is uncovered if no consumer of the last complete round of lists has it. A consumer
 *        that was deleted and created between two rounds shows in its creation time. The jobs at risk
 *        follow the ack floor that it had last. So the consumers are listed with their floors when the
 *        alarm begins. No consumer is added later, because its floor passes the jobs that were taken.
 *        Neither raises the alarm if the hold was armed meanwhile, unless its position reports taken jobs.
 *        A queue with a hold has that list at all times, as its *baseline*, which the observer saves.
 *        A subject whose consumer is younger than the baseline has had a release, however long ago.
 * Rules: a baseline is renewed only after it was compared with the consumers, and never during a release
 *        or its audit.
 *        Runs delete and create consumers too, so nothing is concluded near one. Nor is it while a queue
 *        is being created or deleted. A new queue may inherit an old mirror, but not its alarm.
 * See:   src/actions/upkeep/requeue.c; tests/unit/core/health/mirrors/test_orphans.c
 */
#include "taken_jobs.h"

#include "core/health/stream_alarms.h"
#include "farshore/base/hash.h"
#include "farshore/core/formats/queue_floors.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/health/hold_keeper.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"

#define SAME_ROUND_NS (2 * NS_PER_S)
#define DECLARING_NS (2 * NS_PER_S)    /* from the creation of a queue to that of its consumers */
#define HOLD_REPORT_NS (30 * NS_PER_S) /* three rounds of a console */
#define PARKING_NS (10 * NS_PER_S) /* from a hold's creation until all its replicas are parked */
#define BLUR_NS (2 * NS_PER_S)     /* between what the replicas of a queue report */
#define LISTS_OF_DELETED 2         /* consumer_row.lists, once a list has left the consumer out */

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

/* ---- the hold ---- */

static bool has_hold(const struct stream_row *queue)
{
    return queue->taken.hold_at_ns != 0 && queue->taken.hold_at_ns >= queue->created_ns;
}

/* A new hold looks armed until its creator has parked it. */
void taken_jobs_note_hold(const struct model *model, struct stream_row *queue, uint64_t ack_floor,
                          int64_t created_ns)
{
    if (has_hold(queue) || !queue_hold_position(ack_floor).is_armed ||
        wide_minus(model->at_ns, created_ns) >= PARKING_NS) {
        queue->taken.hold_floor = ack_floor;
        queue->taken.hold_at_ns = model->at_ns;
    }
}

static bool is_hold_reported(const struct model *model, const struct stream_row *queue)
{
    return has_hold(queue) && wide_minus(model->at_ns, queue->taken.hold_at_ns) < HOLD_REPORT_NS;
}

/* A hold that is no longer reported counts as one that was never armed. */
static struct hold_position hold_of(const struct model *model, const struct stream_row *queue)
{
    return is_hold_reported(model, queue) ? queue_hold_position(queue->taken.hold_floor)
                                          : (struct hold_position){0};
}

/* Was the hold armed at some time since then? Its position then tells whether that was in time. */
static bool was_held(const struct model *model, const struct stream_row *queue, int64_t since_ns)
{
    const struct hold_position hold = hold_of(model, queue);
    return hold.is_armed || (hold.parked_ns != 0 && hold.parked_ns >= since_ns);
}

bool taken_jobs_is_undecided(const struct model *model, const struct stream_row *queue)
{
    const struct hold_position hold = hold_of(model, queue);
    return hold.is_armed || hold.is_unaudited || queue->taken.is_suspect;
}

bool view_held_queue(const struct model *model, size_t *index, struct held_queue *out)
{
    while (*index < model->stream_count) {
        const struct stream_row *row = &model->streams[(*index)++];
        if (row->account != NULL && is_mirrored_queue(model, row) && has_hold(row) &&
            row->raw_config != NULL) {
            *out = (struct held_queue){.account_key = view_account_key(model, row->account),
                                       .stream = row->stream,
                                       .config = row->raw_config,
                                       .first_seq = row->first_seq,
                                       .removed = row->last_seq - (uint64_t)row->msgs,
                                       .hold = hold_of(model, row),
                                       .acknowledged_ns = model->acknowledged_ns,
                                       .has_workers = row->first_consumer != ROW_NONE,
                                       .is_uncovered = row->taken.is_suspect};
            return true;
        }
    }
    return false;
}

/* ---- the floors ---- */

/* What a baseline has besides its floors. */
struct baseline {
    int64_t known_ns;     /* it lists no consumer that was created later; 0 if it is no baseline */
    uint64_t settled_seq; /* the queue was empty after this job; 0 unknown */
};

static struct baseline read_baseline(const char *floors)
{
    struct json_span json = json_span_text(floors);
    return (struct baseline){wide_signed(json_u64(json, "known_ns")),
                             json_u64(json, "settled_seq")};
}

static const char *find_baseline(const struct stream_row *queue)
{
    const char *floors = queue->taken.floors;
    return floors != NULL && read_baseline(floors).known_ns != 0 &&
                   queue_floors_since_ns(json_span_text(floors)) >= queue->created_ns
               ? floors
               : NULL;
}

/* The next observer would raise an acknowledged alarm again from the list that it began with. */
const char *taken_jobs_baseline(const struct stream_row *queue)
{
    const char *floors = find_baseline(queue);
    return queue->taken.at_ns < queue_floors_since_ns(json_span_text(floors)) ? floors : NULL;
}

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

static void list_floors(struct floors_ctx *ctx, bool has_deleted)
{
    const struct consumer_row *rows = ctx->model->consumers;
    for (uint32_t i = ctx->queue->first_consumer; i != ROW_NONE; i = rows[i].next) {
        struct json_span config = json_span_text(rows[i].raw);
        if (queue_consumer_covers(config, NULL) &&
            (has_deleted || rows[i].lists < LISTS_OF_DELETED) &&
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

static void open_floors(struct floors_ctx *ctx, int64_t since_ns, struct baseline baseline)
{
    json_open(&ctx->json, NULL, '{');
    JSON_ADD(&ctx->json, JSON_INT("since_ns", since_ns),
             JSON_IF(baseline.known_ns != 0, JSON_INT("known_ns", baseline.known_ns)),
             JSON_IF(baseline.settled_seq != 0, JSON_UINT("settled_seq", baseline.settled_seq)));
    json_open(&ctx->json, "consumers", '[');
}

static void close_floors(struct floors_ctx *ctx)
{
    json_close(&ctx->json, ']');
    json_close(&ctx->json, '}');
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
    bool is_listed = is_known ? floors.length > 0 : find_baseline(queue) != NULL;
    TEXT_BUF_IN(text, model->alloc);
    struct floors_ctx ctx = {model, queue, replaced, json_out(&text),
                             is_known ? queue->taken.after_seq : UINT64_MAX};
    if (is_listed) {
        open_floors(&ctx, queue_floors_since_ns(floors), read_baseline(queue->taken.floors));
        advance_floors(&ctx, floors);
    } else {
        bool has_baseline = replaced != NULL && has_hold(queue);
        open_floors(&ctx, model->at_ns,
                    (struct baseline){.known_ns = has_baseline ? replaced->created_ns : 0});
        list_floors(&ctx, true);
    }
    close_floors(&ctx);
    queue->taken.after_seq = ctx.after_seq != UINT64_MAX ? ctx.after_seq : 0;
    if (is_listed || !is_known) {
        if (queue_find_uncovered(json_span_text(queue->raw_config), has_floor, &text, subject)) {
            queue->taken.after_seq = 0; /* as when the queue has got another subject */
        }
        store_floors(model, queue, text.has_failed ? NULL : text.text);
    }
}

/* ---- the baseline ---- */

static void renew_baseline(struct model *model, struct stream_row *queue)
{
    const struct consumer_row *rows = model->consumers;
    struct baseline baseline = {.settled_seq = queue->msgs == 0 ? queue->last_seq : 0};
    for (uint32_t i = queue->first_consumer; i != ROW_NONE; i = rows[i].next) {
        int64_t seen_ns = wide_minus(model->at_ns, model_age(model, rows[i].mono_ns));
        int64_t created_ns = rows[i].created_ns;
        baseline.known_ns = wide_later(
            baseline.known_ns, wide_clamp(seen_ns, created_ns, wide_add(created_ns, BLUR_NS)));
    }
    TEXT_BUF_IN(text, model->alloc);
    struct floors_ctx ctx = {model, queue, NULL, json_out(&text), UINT64_MAX};
    open_floors(&ctx, model->at_ns, baseline);
    list_floors(&ctx, false);
    close_floors(&ctx);
    store_floors(model, queue, text.has_failed ? NULL : text.text);
}

/* This process may have begun its own list after a release, so the older one counts. */
static void inherit_baseline(struct model *model, struct stream_row *queue, const char *floors)
{
    int64_t since_ns = queue_floors_since_ns(json_span_text(floors));
    if (read_baseline(floors).known_ns != 0 && since_ns >= queue->created_ns &&
        (queue->taken.floors == NULL ||
         since_ns < queue_floors_since_ns(json_span_text(queue->taken.floors)))) {
        store_floors(model, queue, floors);
    }
}

struct release_ctx {
    const struct stream_row *queue;
    const struct consumer_row *worker;
    uint64_t settled_seq;
};

/* False if the worker has taken the subject over from a consumer that may have left jobs. */
static bool is_subject_safe(void *context, const char *subject)
{
    const struct release_ctx *ctx = context;
    uint64_t floor = 0;
    return !queue_consumer_covers(json_span_text(ctx->worker->raw), subject) ||
           !queue_floors_find(json_span_text(ctx->queue->taken.floors), subject, &floor) ||
           ctx->queue->last_seq <= floor || ctx->queue->last_seq <= ctx->settled_seq;
}

/* When the last release since the baseline ended that the hold did not cover; 0 if there was none. */
static int64_t find_unheld_release(const struct model *model, const struct stream_row *queue)
{
    char subject[QUEUE_SUBJECT_BYTES];
    const struct consumer_row *rows = model->consumers;
    const struct stream_row *mirror = find_mirror(model, queue);
    const struct baseline baseline = read_baseline(find_baseline(queue));
    int64_t ended_ns = 0;
    if (baseline.known_ns == 0 || mirror == NULL) {
        return 0;
    }
    for (uint32_t i = queue->first_consumer; i != ROW_NONE; i = rows[i].next) {
        struct release_ctx ctx = {queue, &rows[i], baseline.settled_seq};
        if (rows[i].created_ns > wide_later(baseline.known_ns, mirror->created_ns) &&
            !was_held(model, queue, rows[i].created_ns) &&
            queue_find_uncovered(json_span_text(queue->raw_config), is_subject_safe, &ctx,
                                 subject)) {
            ended_ns = wide_later(ended_ns, rows[i].created_ns);
        }
    }
    return ended_ns;
}

/* The process that saw the alarm begin has the older list. */
void taken_jobs_inherit(struct model *model, struct stream_row *queue,
                        const struct evt_past_stream *event)
{
    bool is_known = queue->taken.is_suspect || is_raised(model, queue);
    if (event->taken_at_ns <= model->acknowledged_ns) {
        inherit_baseline(model, queue, event->taken_floors);
    } else if (!is_known || queue_floors_since_ns(json_span_text(event->taken_floors)) <=
                                queue_floors_since_ns(json_span_text(queue->taken.floors))) {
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

/* Will compare_with_baseline() find a release that the hold was not armed for? */
static bool is_compared(const struct model *model, const struct stream_row *queue)
{
    return is_hold_reported(model, queue) && find_baseline(queue) != NULL;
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
    /* The hold's report may be older than this one, and compare_with_baseline() waits for the next. */
    if (queue->last_seq <= row->ack_seq || was_held(model, queue, created_ns) ||
        is_compared(model, queue)) {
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
    bool has_deleted; /* a deleted consumer counts until the next list, when the model forgets it */
};

static bool is_covered(void *context, const char *subject)
{
    const struct coverage_ctx *ctx = context;
    const struct consumer_row *rows = ctx->model->consumers;
    for (uint32_t i = ctx->queue->first_consumer; i != ROW_NONE; i = rows[i].next) {
        if ((ctx->has_deleted || rows[i].lists < LISTS_OF_DELETED) &&
            (rows[i].raw == NULL || queue_consumer_covers(json_span_text(rows[i].raw), subject))) {
            return true;
        }
    }
    return false;
}

/* The list that shows a delete may have been taken just before the hold was armed. The next one decides. */
static bool awaits_hold(const struct model *model, const struct stream_row *queue)
{
    struct coverage_ctx ctx = {model, queue, .has_deleted = true};
    char subject[QUEUE_SUBJECT_BYTES];
    return is_compared(model, queue) &&
           !queue_find_uncovered(json_span_text(queue->raw_config), is_covered, &ctx, subject);
}

/* A sweep may come in the middle of a server's reply, so it takes two to raise the alarm. */
static void evaluate_queue(struct model *model, uint32_t index, struct alarm_log *log)
{
    struct stream_row *queue = &model->streams[index];
    struct coverage_ctx ctx = {model, queue, .has_deleted = false};
    char subject[QUEUE_SUBJECT_BYTES];
    bool was_suspect = queue->taken.is_suspect, was_raised = is_raised(model, queue);
    bool is_uncovered =
        queue_find_uncovered(json_span_text(queue->raw_config), is_covered, &ctx, subject);
    if (is_uncovered || was_raised) {
        note_floors(model, queue, NULL);
    }
    queue->taken.is_suspect = is_uncovered;
    const struct hold_position hold = hold_of(model, queue);
    if (hold.may_have_missed) {
        if (hold.parked_ns > wide_later(queue->taken.at_ns, model->acknowledged_ns) &&
            find_baseline(queue) != NULL) {
            note_floors(model, queue, NULL);
        }
        queue->taken.at_ns = wide_later(queue->taken.at_ns, hold.parked_ns);
    }
    /* The lists may still lack the consumer for which the hold was parked. */
    if (!is_uncovered || (!was_raised && (!was_suspect || awaits_hold(model, queue))) ||
        was_held(model, queue, model->at_ns - HOLD_REPORT_NS)) {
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

/* Return whether the baseline has been compared with every consumer, and may be renewed. */
static bool compare_with_baseline(struct model *model, uint32_t index, struct alarm_log *log)
{
    struct stream_row *queue = &model->streams[index];
    if (!is_hold_reported(model, queue) || queue->is_past || queue->raw_config == NULL) {
        return false;
    }
    int64_t ended_ns = find_unheld_release(model, queue);
    if (ended_ns <= queue->taken.at_ns) {
        return !taken_jobs_is_undecided(model, queue);
    }
    /* A replica's report from before the arming may have arrived last. */
    if (wide_minus(queue->taken.hold_at_ns, ended_ns) >= BLUR_NS) {
        bool was_raised = is_raised(model, queue);
        note_floors(model, queue, NULL);
        /* An `acknowledge` from before this moment has not shown the alarm. */
        queue->taken.at_ns = model->at_ns;
        stream_mark(model, queue);
        if (!was_raised) {
            alarms_log_each(model, log, ALARM_JOBS_TAKEN, index);
        }
    }
    return false;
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
        if (alarms_has_move(model, row) && !is_raised(model, row) && find_baseline(row) != NULL) {
            store_floors(model, row, NULL); /* the run may give the queue new consumers */
        }
        if (is_near_run || !is_mirrored_queue(model, row)) {
            row->taken.is_suspect = false;
            model_free_text(model, &row->taken.uncovered);
            continue;
        }
        bool may_renew = compare_with_baseline(model, i, &log);
        if (are_consumers_known(model, row)) {
            evaluate_queue(model, i, &log);
            if (may_renew && !row->taken.is_suspect && !is_raised(model, row)) {
                renew_baseline(model, row);
            }
        }
    }
    alarms_log_rest(model, &log);
}
