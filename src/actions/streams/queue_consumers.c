/*
 * queue_consumers.c - see queue_consumers.h.
 *
 * Rules: a new copy never continues an old window, which has passed the jobs that are still waiting.
 *        An existing hold stays where it is, because the observer may have armed it.
 * See:   tests/integration/keep_names/queue_hold.py
 */
#include "farshore/actions/queue_consumers.h"

#include <string.h>

#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/queue_hold.h"
#include "farshore/core/formats/queue_window.h"
#include "farshore/core/util/small_json.h"

struct queue_ctx {
    struct api *api;
    const struct api_right *right;
    const char *region;
    char queue[STREAM_NAME_BYTES], copy[STREAM_NAME_BYTES], window[QUEUE_WINDOW_NAME_BYTES];
    bool has_window, has_other_window, has_hold; /* as list_own() has found them */
    struct api_reply info;                       /* of the queue */
    struct err *err;
};

static struct queue_ctx begin(struct api *api, const struct api_right *right, const char *region,
                              struct json_span config, struct err *err)
{
    struct queue_ctx ctx = {.api = api, .right = right, .region = region, .err = err};
    (void)queue_window_origin(config, ctx.queue, sizeof(ctx.queue));
    (void)json_get_text(config, "name", ctx.copy, sizeof(ctx.copy));
    queue_window_name(ctx.copy, ctx.window);
    return ctx;
}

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

static enum fs_status delete_window(struct queue_ctx *ctx)
{
    return ctx->has_window
               ? change(ctx, JS_CONSUMER_DELETE, ctx->window, NULL, "delete its mirror's consumer")
               : ST_OK;
}

/* The window comes first, so that it keeps the jobs that are finished before the hold is parked. */
static enum fs_status create(struct queue_ctx *ctx, bool needs_hold, int64_t jobs)
{
    TEXT_BUF(window);
    TEXT_BUF(hold);
    queue_put_window_request(ctx->queue, ctx->copy, jobs, &window);
    queue_put_hold_request(ctx->queue, &hold);
    if (window.has_failed || hold.has_failed) {
        return err_no_memory(ctx->err);
    }
    TRY(change(ctx, JS_DURABLE_CREATE, ctx->window, window.text, "create its mirror's consumer"));
    if (needs_hold && !ctx->has_hold) {
        const char *parked = JSON_BODY(JSON_UINT("seq", queue_hold_seq((struct hold_position){0})));
        TRY(change(ctx, JS_DURABLE_CREATE, QUEUE_HOLD, hold.text, "create " QUEUE_HOLD));
        TRY(change(ctx, JS_CONSUMER_RESET, QUEUE_HOLD, parked, "reset " QUEUE_HOLD));
    }
    return ST_OK;
}

static enum fs_status replace_window(struct json_span config, struct strbuf *out,
                                     struct queue_ctx *ctx, const struct stream_info *info,
                                     const struct queue_flow *flow, struct err *err)
{
    TRY(queue_put_window(config, out, err));
    TRY(list_own(ctx));
    TRY(delete_window(ctx));
    return create(ctx, info->config.is_queue, queue_window_for(&info->config, *flow));
}

/* The pages of an earlier copy of that name stay, and the observer empties them. */
static enum fs_status create_pages(struct api *api, const struct api_right *right,
                                   const char *region, struct json_span config, struct err *err)
{
    char name[STREAM_NAME_BYTES] = "";
    API_REPLY(reply);
    TEXT_BUF(pages);
    TRY(queue_copy_put_pages(config, &pages, err));
    (void)json_get_text(json_span_buf(&pages), "name", name, sizeof(name));
    const struct api_request request = {
        .region = region, .subject = JS_SUBJECT(JS_STREAM_CREATE, name), .body = pages.text};
    TRY(api_change(api, right, &request, &reply, err));
    if (reply.outcome == OUTCOME_OK || reply.code == JS_ERR_NAME_IN_USE) {
        return ST_OK;
    }
    return err_set(err, reply.outcome == OUTCOME_REFUSED ? ST_REFUSED : ST_TIMEOUT,
                   "cannot create %.200s: %.250s", name, reply.text);
}

enum fs_status queue_consumers_prepare(struct api *api, const struct api_right *right,
                                       const char *region, struct json_span config,
                                       struct strbuf *out, struct err *err)
{
    if (stream_config_of(config).is_queue_copy) {
        strbuf_put_bytes(out, config.text, config.length);
        return create_pages(api, right, region, config, err);
    }
    struct queue_ctx ctx = begin(api, right, region, config, err);
    size_t start = out->length;
    enum fs_status status = query(&ctx, JS_STREAM_INFO, NULL, &ctx.info);
    const struct stream_info info = stream_info_of(json_span_buf(&ctx.info.body));
    if (status == ST_OK && queue_takes_window(&info.config)) {
        const struct queue_flow flow =
            queue_flow_of_queue(&info.config, info.state.last_seq, info.created_ns, info.last_ns);
        status = replace_window(config, out, &ctx, &info, &flow, err);
        if (status == ST_REFUSED && out->length > start) {
            (void)queue_consumers_remove(api, right, region, json_span_text(out->text + start),
                                         NULL);
        }
    } else if (status == ST_OK) {
        strbuf_put_bytes(out, config.text, config.length);
    }
    api_reply_end(&ctx.info);
    TRY(status);
    return strbuf_check(out, err);
}

static enum fs_status repair_window(int64_t jobs, struct queue_ctx *ctx)
{
    TRY(query(ctx, JS_STREAM_INFO, NULL, &ctx->info));
    bool is_queue = stream_info_of(json_span_buf(&ctx->info.body)).config.is_queue;
    TRY(list_own(ctx));
    return create(ctx, is_queue, jobs);
}

enum fs_status queue_consumers_repair(struct api *api, const struct api_right *right,
                                      const char *region, struct json_span config, int64_t jobs,
                                      struct err *err)
{
    struct queue_ctx ctx = begin(api, right, region, config, err);
    enum fs_status status = repair_window(jobs, &ctx);
    api_reply_end(&ctx.info);
    return status;
}

enum fs_status queue_consumers_remove(struct api *api, const struct api_right *right,
                                      const char *region, struct json_span config, struct err *err)
{
    if (!queue_has_window(config)) {
        return ST_OK;
    }
    struct queue_ctx ctx = begin(api, right, region, config, err);
    TRY(list_own(&ctx));
    TRY(delete_window(&ctx));
    return ctx.has_hold && !ctx.has_other_window
               ? change(&ctx, JS_CONSUMER_DELETE, QUEUE_HOLD, NULL, "delete " QUEUE_HOLD)
               : ST_OK;
}
