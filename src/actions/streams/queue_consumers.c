/*
 * queue_consumers.c - see queue_consumers.h.
 *
 * Facts: at an acknowledgement of any consumer, even of a job that it never got, the servers remove that job unless
 *        another consumer needs it. A `sourcing` consumer may overlap with a work queue's others.
 * See:   tests/integration/keep_names/queue_copy.py
 */
#include "farshore/actions/queue_consumers.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "actions/client/bulk.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define SWEEPER QUEUE_WINDOW_PREFIX "SWEEP"

constexpr uint64_t SWEPT_JOBS = 4096; /* a mirror that keeps up is less far behind */

struct queue_ctx {
    struct api *api;
    const struct api_right *right;
    const char *region;
    char queue[STREAM_NAME_BYTES], window[STREAM_NAME_BYTES];
    bool has_window, has_other_window, has_hold; /* as list_own() has found them */
    struct err *err;
};

static enum fs_status fail(const struct queue_ctx *ctx, const struct api_reply *reply,
                           const char *what)
{
    bool is_final = reply->outcome == OUTCOME_REFUSED && reply->code != JS_ERR_NO_META_LEADER;
    return err_set(ctx->err, is_final ? ST_REFUSED : ST_TIMEOUT, "%.150s: cannot %s: %.250s",
                   ctx->queue, what, reply->text);
}

/* A queue that does not exist is no error, and leaves the reply's body without a result. */
static enum fs_status query(struct queue_ctx *ctx, const char *prefix, const char *body,
                            struct api_reply *reply)
{
    const struct api_request request = {
        .region = ctx->region, .subject = JS_SUBJECT(prefix, ctx->queue), .body = body};
    TRY(api_read(ctx->api, &request, reply, ctx->err));
    return reply->outcome != OUTCOME_OK && reply->code != JS_ERR_NO_STREAM
               ? fail(ctx, reply, "query the origin")
               : ST_OK;
}

static enum fs_status list_own(struct queue_ctx *ctx)
{
    char name[STREAM_NAME_BYTES];
    API_REPLY(reply);
    enum fs_status status = ST_OK;
    for (uint64_t offset = 0, total = 1; status == ST_OK && offset < total;) {
        uint64_t before = offset;
        status = query(ctx, JS_CONSUMER_NAMES, JSON_BODY(JSON_UINT("offset", offset)), &reply);
        for (struct json_list names = json_list(json_span_buf(&reply.body), "consumers");
             json_list_string(&names); offset++) {
            bool is_own =
                json_get_text(names.item, "", name, sizeof(name)) && queue_is_own_consumer(name);
            ctx->has_hold = ctx->has_hold || (is_own && strcmp(name, QUEUE_HOLD) == 0);
            ctx->has_window = ctx->has_window || (is_own && strcmp(name, ctx->window) == 0);
            ctx->has_other_window =
                ctx->has_other_window ||
                (is_own && strcmp(name, QUEUE_HOLD) != 0 && strcmp(name, ctx->window) != 0);
        }
        total = offset > before ? json_u64(json_span_buf(&reply.body), "total") : 0;
    }
    return status;
}

/* These requests set a state, so one with an unknown outcome may be sent again. */
static enum fs_status change(struct queue_ctx *ctx, const char *prefix, const char *consumer,
                             const char *body, const char *what)
{
    API_REPLY(reply);
    const struct api_request request = {
        .region = ctx->region, .subject = JS_SUBJECT(prefix, ctx->queue, consumer), .body = body};
    struct wait wait = wait_begin(WAIT_MIRROR_CREATE);
    enum fs_status status = ST_OK;
    bool is_done = false;
    do {
        status = api_change(ctx->api, ctx->right, &request, &reply, ctx->err);
        is_done = reply.outcome == OUTCOME_OK || (body == NULL && reply.code == JS_ERR_NO_CONSUMER);
    } while (status == ST_OK && !is_done && !reply.is_denied &&
             (reply.code == 0 || reply.code == JS_ERR_NO_META_LEADER) && wait_retry(&wait));
    TRY(status);
    return !is_done ? fail(ctx, &reply, what) : ST_OK;
}

enum fs_status queue_consumers_remove(struct api *api, const struct api_right *right,
                                      const char *region, struct json_span config, struct err *err)
{
    struct queue_ctx ctx = {.api = api, .right = right, .region = region, .err = err};
    if (!queue_read_window(config, ctx.queue, ctx.window)) {
        return ST_OK;
    }
    TRY(list_own(&ctx));
    if (ctx.has_window) {
        TRY(change(&ctx, JS_CONSUMER_DELETE, ctx.window, NULL, "delete its mirror's consumer"));
    }
    return ctx.has_hold && !ctx.has_other_window
               ? change(&ctx, JS_CONSUMER_DELETE, QUEUE_HOLD, NULL, "delete " QUEUE_HOLD)
               : ST_OK;
}

/* ---- finished jobs ---- */

/* The sequences in which no job waits, so that even a release in this moment loses none. */
static enum fs_status find_finished(struct queue_ctx *ctx, uint64_t *first, uint64_t *last)
{
    API_REPLY(stream);
    API_REPLY(list);
    TRY(query(ctx, JS_STREAM_INFO, NULL, &stream));
    TRY(query(ctx, JS_CONSUMER_LIST, NULL, &list));
    const struct stream_info queue = stream_info_of(json_span_buf(&stream.body));
    struct json_span consumers = json_get(json_span_buf(&list.body), "consumers");
    uint64_t listed = 0, floor = queue.state.last_seq;
    for (struct json_list rows = json_list(consumers, ""); json_list_object(&rows); listed++) {
        uint64_t own = json_u64(rows.item, "ack_floor.stream_seq");
        bool is_busy =
            json_u64(rows.item, "num_pending") > 0 || json_u64(rows.item, "num_ack_pending") > 0;
        floor = is_busy && own < floor ? own : floor;
    }
    /* A source can bring jobs on subjects that no worker covers, and the config does not show those. */
    bool is_known = listed == queue.consumer_count && queue.state.messages > 0 &&
                    !queue.config.has_sources && queue_has_workers(queue.config.raw, consumers);
    *last = is_known ? floor : 0;
    *first = (uint64_t)wide_later(wide_signed(queue.state.first_seq),
                                  wide_minus(wide_signed(floor), SWEPT_JOBS) + 1);
    return ST_OK;
}

static enum fs_status acknowledge(const struct queue_ctx *ctx, uint64_t first, uint64_t last)
{
    char subject[2 * STREAM_NAME_BYTES];
    AUTO(bulk_close_at) struct bulk *bulk = NULL;
    TRY(bulk_open_writer(ctx->api, ctx->region, last - first + 1, &bulk, ctx->err));
    for (uint64_t seq = first; seq <= last; seq++) {
        (void)snprintf(subject, sizeof(subject), JS_ACK "%s." SWEEPER ".1.%" PRIu64 ".1.0.0",
                       ctx->queue, seq);
        TRY(bulk_send_ack(bulk, subject, seq - first, ctx->err));
    }
    for (uint64_t seq = first; seq <= last; seq++) {
        AUTO_FREE struct nats_event *reply = NULL;
        TRY(bulk_take(bulk, 5 * NS_PER_S, &reply, ctx->err));
    }
    return ST_OK;
}

enum fs_status queue_remove_finished(struct api *api, const struct api_right *right,
                                     const char *region, const char *queue, struct err *err)
{
    struct queue_ctx ctx = {.api = api, .right = right, .region = region, .err = err};
    uint64_t first = 0, last = 0;
    text_copy(ctx.queue, sizeof(ctx.queue), queue);
    TRY(find_finished(&ctx, &first, &last));
    if (last < first) {
        return ST_OK;
    }
    /* It needs no job, and expires if this process is killed. */
    const char *sweeper = JSON_BODY(
        JSON_TEXT("stream_name", queue),
        JSON_NESTED("config", JSON_TEXT("durable_name", SWEEPER),
                    JSON_TEXT("deliver_policy", "new"), JSON_TEXT("filter_subject", "_" SWEEPER),
                    JSON_TEXT("ack_policy", "explicit"),
                    JSON_INT("inactive_threshold", 10 * NS_PER_S), JSON_BOOL("sourcing", true)));
    TRY(change(&ctx, JS_DURABLE_CREATE, SWEEPER, sweeper, "create " SWEEPER));
    TRY(acknowledge(&ctx, first, last));
    return change(&ctx, JS_CONSUMER_DELETE, SWEEPER, NULL, "delete " SWEEPER);
}
