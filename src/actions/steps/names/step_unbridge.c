/*
 * step_unbridge.c - UNBRIDGE: hand each interim consumer's position over to the copy's consumer.
 *
 * How:   the interim consumer is paused, and gets a moment for its acks. The copy's consumer is then
 *        reset to that ack floor, and resumed. A work queue's finished jobs are purged first, which is
 *        all that a server without CONSUMER.RESET needs.
 * Rules: the step reads each consumer's state from the servers, so any process can repeat it. An
 *        interim consumer is deleted only when no request waits there, because the delete would end that
 *        client's loop. It stays, paused, for ADOPT if the copy's consumer is not the bridge's.
 * See:   core/plan/names/plan_bridge.c; tests/integration/keep_names/bridge.py
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "actions/steps/consumers/step_adopt.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/small_json.h"
#include "step_bridge.h"

static struct json_span info_of(const struct bridge_task *task)
{
    return json_span_buf(&task->reply.body);
}

static bool is_paused(struct json_span info)
{
    return json_is_true(info, "paused");
}

static bool is_running(struct json_span info)
{
    return !bridge_has_paused(info);
}

static bool is_acknowledged(struct json_span info)
{
    return json_u64(info, "num_ack_pending") == 0;
}

static bool takes_requests(struct json_span info)
{
    return json_u64(info, "num_waiting") <= json_u64(info, "config.max_waiting") / 2;
}

static bool has_no_requests(struct json_span info)
{
    return json_u64(info, "num_waiting") == 0;
}

/* Poll the consumer on that stream. NO if the time is over, and task->reply has its last state. */
static enum step_check await(struct bridge_task *task, const char *stream,
                             bool (*is_reached)(struct json_span info), struct wait wait)
{
    bool is_read = false;
    while (wait_next(&wait)) {
        is_read = bridge_query(task, stream) == STEP_CHECK_YES;
        if (is_read && is_reached(info_of(task))) {
            return STEP_CHECK_YES;
        }
    }
    return is_read ? STEP_CHECK_NO : STEP_CHECK_NO_RESPONSE;
}

static enum fs_status fail(struct bridge_task *task, const char *stream, const char *problem)
{
    return err_set(&task->err, task->reply.is_denied ? ST_REFUSED : ST_TIMEOUT,
                   "consumer %.100s of %.100s %s: %.200s", task->name, stream, problem,
                   task->reply.outcome != OUTCOME_OK ? task->reply.text : "it has not changed");
}

/* The reply precedes the effect, so the consumer is read back. */
static enum fs_status set_paused(struct bridge_task *task, const char *stream, bool wants_pause)
{
    struct step_ctx *ctx = &task->ctx;
    enum fs_status status = stream_bridge_pause(ctx->api, &ctx->right, ctx->step->region, stream,
                                                task->name, wants_pause, &task->reply, &task->err);
    ctx->was_sent = ctx->was_sent || (status == ST_OK && !task->reply.is_unsent);
    TRY(status);
    if (task->reply.outcome == OUTCOME_REFUSED ||
        await(task, stream, wants_pause ? is_paused : is_running,
              wait_begin(WAIT_BRIDGE_SETTLED)) != STEP_CHECK_YES) {
        return fail(task, stream, wants_pause ? "was not paused" : "was not resumed");
    }
    return ST_OK;
}

/* Pause the interim consumer, and raise the floor to its own. ST_NOT_FOUND if it does not exist. */
static enum fs_status stop_interim(struct bridge_task *task, uint64_t *floor)
{
    const char *interim = task->ctx.step->expect;
    uint64_t done = 0;
    enum step_check checked = bridge_query(task, interim);
    if (checked != STEP_CHECK_YES) {
        return checked == STEP_CHECK_NO ? ST_NOT_FOUND : fail(task, interim, "does not respond");
    }
    stream_bridge_advance(task->bridge, task->name, BRIDGE_PAUSED);
    enum fs_status status = is_paused(info_of(task)) ? ST_OK : set_paused(task, interim, true);
    wait_sleep(DELAY_DELIVERY_NS);
    if (status == ST_OK && await(task, interim, is_acknowledged, wait_begin(WAIT_BRIDGE_ACKS)) ==
                               STEP_CHECK_NO_RESPONSE) {
        return fail(task, interim, "does not respond");
    }
    if (status == ST_OK && step_read_done(info_of(task), &done) && done > *floor) {
        *floor = done;
    }
    task->unacked = json_u64(info_of(task), "num_ack_pending");
    return status;
}

/* The copy must hold the finished jobs before they are purged, or it would get them afterwards. */
static enum fs_status purge_finished(struct bridge_task *task, uint64_t floor)
{
    struct step_ctx *ctx = &task->ctx;
    struct adoption adoption = {.ctx = ctx,
                                .name = task->name,
                                .config = json_get(task->row, "config"),
                                .floor = floor,
                                .is_queue = true,
                                .reply = &task->reply,
                                .err = &task->err};
    for (struct wait wait = wait_begin(WAIT_BRIDGE_SETTLED); wait_next(&wait);) {
        if (step_query_state(ctx, ctx->step->stream, &adoption.state) == STEP_CHECK_YES &&
            adoption.state.last_seq >= floor) {
            return adopt_purge_finished(&adoption);
        }
    }
    return err_set(&task->err, ST_TIMEOUT, "%.200s has not copied message %" PRIu64 " yet",
                   ctx->step->stream, floor);
}

/* The copy may reuse the sequences of messages that expired before it had them. */
static enum fs_status lower_floor(struct bridge_task *task, uint64_t *floor)
{
    struct adoption adoption = {.ctx = &task->ctx,
                                .name = task->name,
                                .floor = *floor,
                                .may_reuse = true,
                                .err = &task->err};
    text_copy(adoption.interim, sizeof(adoption.interim), task->ctx.step->expect);
    enum fs_status status = adopt_find_floor(&adoption, true);
    *floor = adoption.floor;
    return status;
}

static enum fs_status move_copy(struct bridge_task *task, uint64_t floor)
{
    const struct plan_step *step = task->ctx.step;
    if (plan_step_value(step, PLAN_IS_QUEUE) != NULL) {
        TRY(purge_finished(task, floor));
    }
    if (plan_step_value(step, PLAN_CAN_RESET) == NULL) {
        return ST_OK;
    }
    TRY(bridge_send(task, JS_CONSUMER_RESET, step->stream, JSON_BODY(JSON_UINT("seq", floor + 1))));
    return task->reply.outcome != OUTCOME_OK ? fail(task, step->stream, "was not reset") : ST_OK;
}

/* Give a preset consumer its own config. ADOPT would take its new position for a fault. */
static enum fs_status unmark(struct bridge_task *task)
{
    struct json_span config = json_get(task->row, "config");
    TEXT_BUF(body);
    JSON_PUT(&body, JSON_TEXT("stream_name", task->ctx.step->stream), JSON_SPAN("config", config));
    if (body.has_failed) {
        return err_no_memory(&task->err);
    }
    TRY(bridge_send(task, consumer_create_prefix(config), task->ctx.step->stream, body.text));
    return task->reply.outcome != OUTCOME_OK ? fail(task, task->ctx.step->stream, "was not updated")
                                             : ST_OK;
}

/* If this fails, REMOVE deletes the consumer with its stream. */
static void delete_interim(struct bridge_task *task)
{
    const char *interim = task->ctx.step->expect;
    wait_sleep(task->bridge != NULL ? DELAY_TRANSIT_NS : 0);
    const struct wait wait = wait_begin_for(WAIT_BRIDGE_ACKS, 2 * BRIDGE_EXPIRES_NS);
    if (await(task, interim, has_no_requests, wait) == STEP_CHECK_YES) {
        (void)bridge_send(task, JS_CONSUMER_DELETE, interim, NULL);
    }
}

/* Bring the copy's consumer, which the bridge has paused, to the floor, and resume it. */
static enum fs_status resume_copy(struct bridge_task *task, uint64_t floor, uint64_t delivered,
                                  bool is_marked)
{
    if (step_has_planned(&task->ctx, PLAN_HAS_TTLS)) {
        TRY(lower_floor(task, &floor));
    }
    /* The copy's consumer is resumed last: until then it delivers no finished job, and its pause
     * shows the next attempt that the purge and the reset may still be missing. */
    if (delivered < floor) {
        TRY(move_copy(task, floor));
    }
    if (is_marked) {
        TRY(unmark(task));
    }
    stream_bridge_advance(task->bridge, task->name, BRIDGE_RELEASING);
    return set_paused(task, task->ctx.step->stream, false);
}

static enum fs_status release_consumer(struct bridge_task *task)
{
    const char *stream = task->ctx.step->stream;
    uint64_t floor = json_u64(task->row, "ack_seq");
    enum step_check checked = bridge_query(task, stream);
    if (checked == STEP_CHECK_NO_RESPONSE) {
        return fail(task, stream, "does not respond");
    }
    bool is_ours = checked == STEP_CHECK_YES && bridge_has_paused(info_of(task));
    bool is_marked = json_is_text(info_of(task), "config.description", PRESET_MARK);
    uint64_t delivered = json_u64(info_of(task), "delivered.stream_seq");
    enum fs_status stopped = stop_interim(task, &floor);
    if (stopped != ST_NOT_FOUND) {
        TRY(stopped);
    }
    if (is_ours) {
        TRY(resume_copy(task, floor, delivered, is_marked));
    }
    task->is_bridged = is_ours;
    if (is_ours && task->bridge != NULL && !takes_requests(info_of(task))) {
        (void)await(task, stream, takes_requests, wait_begin(WAIT_BRIDGE_UNFILLED));
    }
    stream_bridge_advance(task->bridge, task->name, BRIDGE_ENDED);
    /* The interim consumer has the only current floor until the copy's has taken it over. A run
     * that dies before the delete leaves it paused, so the two never deliver side by side. */
    if (is_ours && stopped == ST_OK) {
        delete_interim(task);
    }
    return ST_OK;
}

static void describe(const struct bridge_tasks *tasks, struct stream_bridge *bridge,
                     struct api_reply *reply)
{
    const struct bridge_task *left = NULL;
    char again[96] = "", early[ERR_TEXT_BYTES / 2] = "";
    size_t count = 0, repeating = 0;
    for (const struct bridge_task *task = tasks->rows; task < tasks->rows + tasks->count; task++) {
        count += task->is_bridged ? 1 : 0;
        repeating += task->is_bridged && task->unacked > 0 ? 1 : 0;
        left = left == NULL && stream_bridge_fault(bridge, task->name) != NULL ? task : left;
    }
    if (repeating > 0) {
        (void)snprintf(again, sizeof(again),
                       "; %zu of them repeat%s from the oldest unacknowledged message", repeating,
                       repeating == 1 ? "s" : "");
    }
    if (left != NULL) {
        (void)snprintf(early, sizeof(early), "; %.100s had left the bridge, because %s", left->name,
                       stream_bridge_fault(bridge, left->name));
    }
    (void)snprintf(reply->text, sizeof(reply->text), "handed over %zu consumer%s%s%s", count,
                   count == 1 ? "" : "s", again, early);
}

static enum fs_status execute_unbridge(struct step_ctx *ctx, struct api_reply *reply,
                                       struct err *err)
{
    struct stream_bridge *bridge =
        stream_bridge_find(ctx->bridges, BRIDGE_OF_PULLS, ctx->api, ctx->step->stream);
    struct bridge_tasks tasks = {0};
    enum fs_status status = bridge_run_tasks(ctx, bridge, release_consumer, &tasks, err);
    for (size_t i = 0; status == ST_OK && i < tasks.count; i++) {
        if (tasks.rows[i].status != ST_OK) {
            status = err_set(err, tasks.rows[i].status, "%s", tasks.rows[i].err.text);
        }
    }
    if (status == ST_OK) {
        reply->outcome = OUTCOME_OK;
        describe(&tasks, bridge, reply);
        stream_bridge_close(bridge);
    }
    free(tasks.rows);
    return status;
}

const struct step_ops step_ops_unbridge = {.execute = execute_unbridge, .drops = DROP_NAMED};
