/*
 * step_bridge.c - BRIDGE: consumers on the interim stream, which serve clients during the copy.
 *
 * Rules: the step never fails. A consumer that cannot be bridged waits for the copy, and the step's
 *        text says why. One whose creation has an unknown outcome counts as bridged, because it may
 *        deliver. A consumer that the copy already serves is never bridged again.
 * See:   core/plan/names/plan_bridge.c; step_unbridge.c; tests/integration/keep_names/bridge.py
 */
#include "step_bridge.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/steps/consumers/step_adopt.h"
#include "actions/steps/evacuation/step_end_pulls.h"
#include "actions/steps/step_each.h"
#include "farshore/actions/run.h"
#include "farshore/base/array.h"
#include "farshore/core/formats/closed_mirror.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/json_out.h"

#define BRIDGED "bridged" /* the step's value: the names of the consumers that it has bridged */
#define DEAD_NS (2 * NS_PER_S) /* the consumers of a dead origin never respond */

/* ---- tasks ---- */

struct task_run {
    struct bridge_task *tasks;
    enum fs_status (*work)(struct bridge_task *task);
};

static bool run_task(void *context, size_t item)
{
    const struct task_run *run = context;
    struct bridge_task *task = &run->tasks[item];
    task->status = run->work(task);
    api_reply_end(&task->reply);
    return true;
}

enum fs_status bridge_run_tasks(struct step_ctx *ctx, struct stream_bridge *bridge,
                                enum fs_status (*work)(struct bridge_task *task),
                                struct bridge_tasks *out, struct err *err)
{
    struct json_list rows = json_list(step_planned(ctx, PLAN_BRIDGED), "");
    *out = (struct bridge_tasks){.rows = calloc(BRIDGE_CONSUMERS_MOST, sizeof(*out->rows))};
    if (out->rows == NULL) {
        return err_no_memory(err);
    }
    while (out->count < BRIDGE_CONSUMERS_MOST && json_list_object(&rows)) {
        struct bridge_task *task = &out->rows[out->count++];
        *task = (struct bridge_task){.ctx = *ctx, .bridge = bridge, .row = rows.item};
        task->ctx.info = (struct api_reply){0};
        (void)json_get_text(rows.item, "name", task->name, sizeof(task->name));
    }
    (void)step_each(ctx->spare_threads, out->count, run_task, &(struct task_run){out->rows, work});
    for (size_t i = 0; i < out->count; i++) {
        ctx->was_sent = ctx->was_sent || out->rows[i].ctx.was_sent;
    }
    return ST_OK;
}

enum step_check bridge_query(struct bridge_task *task, const char *stream)
{
    enum step_check checked = step_query_consumer(&task->ctx, stream, task->name, &task->reply);
    bool is_absent = task->reply.code == JS_ERR_NO_CONSUMER || task->reply.code == JS_ERR_NO_STREAM;
    return checked == STEP_CHECK_NO && !is_absent ? STEP_CHECK_NO_RESPONSE : checked;
}

enum fs_status bridge_send(struct bridge_task *task, const char *prefix, const char *stream,
                           const char *body)
{
    const char *subject = JS_SUBJECT(prefix, stream, task->name);
    enum fs_status status = step_change(&task->ctx, subject, body, &task->reply, &task->err);
    task->ctx.was_sent = task->ctx.was_sent || (status == ST_OK && !task->reply.is_unsent);
    return status;
}

/* ---- the step ---- */

static enum fs_status create_interim(struct bridge_task *task)
{
    const char *interim = task->ctx.step->expect;
    struct json_span config = json_get(task->row, "config");
    char start[NUMBER_TEXT_BYTES], inactive[NUMBER_TEXT_BYTES];
    number_print_u64(start,
                     step_final_floor(&task->ctx, task->name, json_u64(task->row, "ack_seq")) + 1);
    /* Without a threshold, a consumer that is not durable would expire after 5 s. */
    bool is_durable = json_has(config, "durable_name");
    number_print_u64(inactive, is_durable ? 0 : json_u64(config, "inactive_threshold"));
    const struct edit edits[] = {
        {"deliver_policy", "\"by_start_sequence\""},
        {"opt_start_seq", start},
        {"opt_start_time", NULL},
        {"inactive_threshold", inactive},
        {"num_replicas", "0"},
        {"description", "\"" BRIDGE_MARK "\""},
        {CLOSED_EXEMPTION, step_has_planned(&task->ctx, CLOSED_BY_STEP) ? "true" : NULL}};
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    json_text(&out, "stream_name", interim);
    json_text(&out, "action", "create");
    TRY(edit_object(config.text, config.length, edits, ARRAY_COUNT(edits),
                    json_out_key(&out, "config"), &task->err));
    json_close(&out, '}');
    TRY(bridge_send(task, consumer_create_prefix(config), interim, body.text));
    return task->reply.outcome == OUTCOME_REFUSED
               ? err_set(&task->err, ST_REFUSED, "%s", task->reply.text)
               : ST_OK;
}

/* What an earlier process has left. ST_NOT_FOUND: the interim consumer must be created.
 * ST_END: the copy serves the consumer. */
static enum fs_status find_earlier(struct bridge_task *task)
{
    const struct plan_step *step = task->ctx.step;
    task->ctx.query_wait_ns = DEAD_NS;
    if (bridge_query(task, step->stream) == STEP_CHECK_YES &&
        !bridge_has_paused(json_span_buf(&task->reply.body))) {
        return ST_END;
    }
    if (bridge_query(task, step->expect) != STEP_CHECK_YES) {
        return ST_NOT_FOUND;
    }
    task->is_bridged = true;
    return json_is_true(json_span_buf(&task->reply.body), "paused")
               ? err_set(&task->err, ST_REFUSED, "an earlier run has taken it off the bridge")
               : ST_OK;
}

bool bridge_may_exist(const struct step_ctx *ctx)
{
    return ctx->options->logged != NULL || step_has_planned(ctx, PLAN_CONTINUES);
}

static enum fs_status bridge_consumer(struct bridge_task *task)
{
    enum fs_status status = bridge_may_exist(&task->ctx) ? find_earlier(task) : ST_NOT_FOUND;
    if (status == ST_NOT_FOUND) {
        status = create_interim(task);
        task->is_bridged = status == ST_OK;
        if (status == ST_OK && task->reply.outcome != OUTCOME_OK &&
            bridge_query(task, task->ctx.step->expect) != STEP_CHECK_YES) {
            status = err_set(&task->err, ST_TIMEOUT, "the servers did not confirm its creation");
        }
    }
    stream_bridge_advance(task->bridge, task->name,
                          status == ST_OK ? BRIDGE_SERVING : BRIDGE_ENDED);
    return status;
}

static enum fs_status open_bridge(struct step_ctx *ctx, struct stream_bridge **out, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct stream_bridge_options options = {.kind = BRIDGE_OF_PULLS,
                                            .api = api_for_step(ctx->api, DO_UNBRIDGE),
                                            .region = step->region,
                                            .stream = step->stream,
                                            .interim = step->expect,
                                            .consumers = step_planned(ctx, PLAN_BRIDGED),
                                            .right = ctx->right};
    char id[STEP_SUBJECT_BYTES];
    /* A later request under this step's id would make its outcome unknown again. */
    (void)snprintf(id, sizeof(id), PLAN_UNBRIDGE "%s", strchr(step->id, '.'));
    options.right.step = id;
    return stream_bridge_open(ctx->bridges, &options, out, err);
}

/* Journal the names, and describe the result. */
static enum fs_status record_bridged(struct step_ctx *ctx, const struct bridge_tasks *tasks,
                                     struct api_reply *reply, struct err *err)
{
    const struct bridge_task *failed = NULL;
    struct strbuf names;
    size_t served = 0, failures = 0;
    strbuf_init(&names, alloc_heap());
    struct json_out out = json_out(&names);
    json_open(&out, NULL, '[');
    for (const struct bridge_task *task = tasks->rows; task < tasks->rows + tasks->count; task++) {
        if (task->is_bridged) {
            json_text(&out, NULL, task->name);
        }
        served += task->status == ST_OK ? 1 : 0;
        if (task->status != ST_OK && task->status != ST_END && failures++ == 0) {
            failed = task;
        }
    }
    json_close(&out, ']');
    if (failed == NULL && served == 0) {
        (void)snprintf(reply->text, sizeof(reply->text), "%.200s serves its consumers itself",
                       ctx->step->stream);
    } else if (failed == NULL) {
        (void)snprintf(reply->text, sizeof(reply->text),
                       "%zu consumer%s on %.200s for as long as this process runs", served,
                       served == 1 ? " works" : "s work", ctx->step->expect);
    } else {
        (void)snprintf(reply->text, sizeof(reply->text),
                       "WARN: %zu of %zu consumers are not bridged; %.100s: %.300s", failures,
                       tasks->count, failed->name, failed->err.text);
    }
    return step_keep_built(ctx, BRIDGED, &names, err);
}

static enum fs_status execute_bridge(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct stream_bridge *bridge = NULL;
    struct bridge_tasks tasks = {0};
    struct err why = {0};
    reply->outcome = OUTCOME_OK;
    /* Only the record lets another machine distinguish the interim consumers from readers. */
    if (step_await_record(ctx, &why) != ST_OK || open_bridge(ctx, &bridge, &why) != ST_OK) {
        return step_done(reply, "WARN: the consumers wait for the copy: %.400s", why.text);
    }
    enum fs_status status = bridge_run_tasks(ctx, bridge, bridge_consumer, &tasks, err);
    if (status == ST_OK) {
        status = record_bridged(ctx, &tasks, reply, err);
    }
    free(tasks.rows);
    return status;
}

const struct step_ops step_ops_bridge = {.execute = execute_bridge};

bool bridge_pauses(const struct step_ctx *ctx, const char *consumer)
{
    return json_lists_text(json_span_text(step_value(ctx, BRIDGED)), "", consumer);
}
