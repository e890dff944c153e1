/*
 * step_watches.c - HOLD_WATCHES and RELEASE_WATCHES: a bucket's watchers wait while its copy is closed.
 *
 * Rules: the steps never fail. The copy is closed also if a watcher cannot be held, because a listing that lacks
 *        keys does more harm than a watcher that ends with an error. The step's text then says why.
 *        All that a later process needs is in the consumers of the interim stream.
 * See:   include/farshore/core/formats/bucket_watch.h; core/plan/names/plan_watches.c
 */
#include <inttypes.h>

#include "actions/client/stream_bridge.h"
#include "actions/client/watch_listener.h"
#include "actions/steps/step_each.h"
#include "farshore/base/clock.h"
#include "farshore/core/formats/bucket_watch.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/util/small_json.h"

#define PERIOD_NS (11 * NS_PER_S)             /* nats.go and nats.py retry every 10 s */
constexpr int64_t PROMPTED_NS = 2 * NS_PER_S; /* by then a prompted watcher has retried */

#define OF_OTHER_LIBRARY "a watcher is not of nats.go or nats.py"

typedef enum fs_status put_config(struct json_span from, struct strbuf *out, struct err *err);

static enum fs_status create_consumer(struct step_ctx *ctx, const char *stream, put_config *put,
                                      struct json_span from, struct err *err)
{
    char name[STREAM_NAME_BYTES] = "";
    API_REPLY(reply);
    TEXT_BUF(config);
    TEXT_BUF(body);
    enum fs_status status = put(from, &config, err);
    (void)json_get_text(json_span_buf(&config), "name", name, sizeof(name));
    JSON_PUT(&body, JSON_TEXT("stream_name", stream), JSON_SPAN("config", json_span_buf(&config)));
    TRY(status);
    TRY(strbuf_check(&body, err));
    TRY(step_change(ctx, JS_SUBJECT(JS_CONSUMER_CREATE, stream, name), body.text, &reply, err));
    if (reply.outcome != OUTCOME_OK) {
        bool may_pass = reply.outcome == OUTCOME_UNKNOWN || reply.code == JS_ERR_NO_META_LEADER;
        return err_set(err, may_pass ? ST_TIMEOUT : ST_REFUSED, "%s", reply.text);
    }
    return ST_OK;
}

/* Is this row of the interim stream's consumers one whose watcher gets its heartbeats? */
static bool is_holding(struct json_span row)
{
    return json_is_text(row, "config.description", WATCH_MARK) && json_is_true(row, "push_bound");
}

/* The caller destroys `list`. */
static enum fs_status list_holding(struct step_ctx *ctx, struct strbuf *list, uint64_t *count,
                                   struct err *err)
{
    bool is_named = false;
    strbuf_init(list, alloc_heap());
    enum fs_status status =
        api_list_consumers(ctx->api, ctx->step->region, ctx->step->expect, list, &is_named, err);
    for (struct json_list rows = json_list(json_span_buf(list), ""); json_list_object(&rows);) {
        *count += is_holding(rows.item) ? 1 : 0;
    }
    return status;
}

/* ---- HOLD_WATCHES ---- */

/* A server that returns can cause an election. The delete has to wait for its end too. */
static enum fs_status hold_one(struct step_ctx *ctx, struct json_span config, void *,
                               struct err *err)
{
    struct wait wait = wait_begin_stoppable(WAIT_WATCHES, ctx->is_stopping);
    enum fs_status status = ST_OK;
    do {
        err_reset(err);
        status = create_consumer(ctx, ctx->step->expect, watch_put_holding, config, err);
    } while (status == ST_TIMEOUT && wait_retry(&wait));
    return status;
}

static enum fs_status prompt_one(struct step_ctx *ctx, struct json_span info, void *,
                                 struct err *err)
{
    TEXT_BUF(config);
    if (watch_kind_of(info) != WATCH_CAN_BE_HELD) {
        return ST_OK;
    }
    TRY(watch_put_retry(info, &config, err));
    return hold_one(ctx, json_span_buf(&config), NULL, err);
}

/* Make the watchers retry that the origin still serves. Those that have received nothing are held by this. */
static enum fs_status prompt_served(struct step_ctx *ctx, bool *has_prompted, struct err *err)
{
    TEXT_BUF(list);
    bool is_named = false, has_others = false;
    struct wait wait = wait_begin_stoppable(WAIT_WATCHES, ctx->is_stopping);
    enum fs_status status = ST_OK;
    do {
        err_reset(err);
        strbuf_reset(&list);
        status = api_list_consumers(ctx->api, ctx->step->region, ctx->step->stream, &list,
                                    &is_named, err);
    } while (status == ST_TIMEOUT && wait_retry(&wait));
    TRY(status);
    for (struct json_list rows = json_list(json_span_buf(&list), ""); json_list_object(&rows);) {
        enum watch_retry kind = watch_kind_of(rows.item);
        *has_prompted = *has_prompted || kind == WATCH_CAN_BE_HELD;
        has_others = has_others || kind == WATCH_CANNOT_BE_HELD;
    }
    TRY(step_each_row(ctx, &(struct step_rows){json_span_buf(&list), prompt_one, NULL, true}, err));
    return has_others ? err_set(err, ST_REFUSED, OF_OTHER_LIBRARY) : ST_OK;
}

/* Hold the watchers until no further one retries. A watcher changes its inbox with each retry, so one
 * whose first heartbeat came too late is held in the next round. */
static enum fs_status hold_retrying(struct step_ctx *ctx, bool *has_held, struct err *err)
{
    int64_t period_ns = step_has_planned(ctx, WATCH_AWAITS) ? PERIOD_NS : 0;
    int64_t prompted_ns = clock_mono_ns() + (*has_held ? PROMPTED_NS : 0);
    enum fs_status status = ST_OK;
    struct wait wait = wait_begin_stoppable(WAIT_WATCHES, ctx->is_stopping);
    while (wait_next(&wait)) {
        struct watch_retries retries =
            watch_listener_take(ctx->bridges->listeners, ctx->api, ctx->step->stream);
        const struct step_rows rows = {json_span_buf(&retries.configs), hold_one, NULL, true};
        struct json_list first = json_list(rows.rows, "");
        bool has_new = json_list_object(&first);
        if (has_new && step_each_row(ctx, &rows, err) != ST_OK) {
            status = ST_REFUSED;
        }
        strbuf_destroy(&retries.configs);
        *has_held = *has_held || has_new;
        if (!retries.is_listening && step_planned_u64(ctx, WATCH_COUNT) > 0) {
            return err_set(err, ST_REFUSED,
                           "operator.app cannot subscribe to " JS_CONSUMER_CREATE
                           "> on a second connection");
        }
        bool has_waited = retries.listened_ns >= period_ns && clock_mono_ns() >= prompted_ns;
        if (!has_new && (!retries.is_listening || has_waited)) {
            return retries.has_others ? err_set(err, ST_REFUSED, OF_OTHER_LIBRARY) : status;
        }
    }
    return err_set(err, ST_TIMEOUT, "its watchers could not be held in time");
}

static enum fs_status hold_all(struct step_ctx *ctx, uint64_t *held, struct err *err)
{
    uint64_t known = step_planned_u64(ctx, WATCH_COUNT);
    bool has_held = false;
    enum fs_status prompted =
        step_has_planned(ctx, WATCH_PROMPTS) ? prompt_served(ctx, &has_held, err) : ST_OK;
    TRY(status_first(prompted, hold_retrying(ctx, &has_held, err)));
    if (known == 0 && !has_held) {
        return ST_OK;
    }
    /* Fewer may be held than the observer had counted, because their clients have died with the region. */
    AUTO(strbuf_destroy) struct strbuf list = {0};
    return list_holding(ctx, &list, held, err);
}

static enum fs_status execute_hold(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct err why = {0};
    uint64_t held = 0;
    if (hold_all(ctx, &held, &why) == ST_OK) {
        (void)step_done(reply, "%" PRIu64 " watcher%s; listings of %.200s fail until it is copied",
                        held, held == 1 ? " waits" : "s wait", ctx->step->stream);
    } else {
        (void)step_done(reply,
                        "WARN: watchers of %.120s may end during its copy, so check them: %.300s",
                        ctx->step->stream, why.text);
    }
    return step_keep(ctx, WATCH_CLOSES, "true", err);
}

const struct step_ops step_ops_hold_watches = {.execute = execute_hold};

/* ---- RELEASE_WATCHES ---- */

/* The holding consumer stays. Its heartbeats then disagree with what the watcher has received, so the
 * watcher replaces both with a consumer of its own. */
static enum fs_status release_one(struct step_ctx *ctx, struct json_span row, void *,
                                  struct err *err)
{
    return is_holding(row) ? create_consumer(ctx, ctx->step->stream, watch_put_serving,
                                             json_get(row, "config"), err)
                           : ST_OK;
}

static enum fs_status execute_release(struct step_ctx *ctx, struct api_reply *reply, struct err *)
{
    AUTO(strbuf_destroy) struct strbuf list = {0};
    struct err why = {0};
    uint64_t held = 0;
    enum fs_status status = list_holding(ctx, &list, &held, &why);
    if (status == ST_OK && held > 0) {
        status = step_each_row(
            ctx, &(struct step_rows){json_span_buf(&list), release_one, NULL, true}, &why);
    }
    return status == ST_OK
               ? step_done(reply, "%" PRIu64 " watcher%s on", held, held == 1 ? " goes" : "s go")
               : step_done(reply,
                           "WARN: watchers go on up to 20 s after %.120s is replaced: %.300s",
                           ctx->step->expect, why.text);
}

const struct step_ops step_ops_release_watches = {.execute = execute_release};
