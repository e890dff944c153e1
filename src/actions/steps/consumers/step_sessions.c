/*
 * step_sessions.c - SESSIONS: create the consumers that stored MQTT sessions name, and that are missing.
 *
 * Facts: a session's record has the whole config of each of its consumers. A server that restores the
 *        session subscribes to their subjects, and never checks that they exist (2.10 to 2.15).
 * See:   core/plan/promotion/plan_empty.c; tests/integration/keep_names/empty.py
 */
#include "actions/steps/step.h"
#include "actions/streams/stream_reader.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/util/small_json.h"

struct repair {
    struct step_ctx *ctx;
    struct api_reply *reply;
    struct err *err;
    enum fs_status status;
    size_t sessions, created;
};

static enum fs_status create(struct repair *repair, const char *stream, const char *name,
                             struct json_span config)
{
    struct step_ctx *ctx = repair->ctx;
    const struct api_reply *reply = repair->reply;
    TEXT_BUF(body);
    JSON_PUT(&body, JSON_TEXT("stream_name", stream), JSON_SPAN("config", config));
    TRY(strbuf_check(&body, repair->err));
    TRY(step_change(ctx, JS_SUBJECT(JS_DURABLE_CREATE, stream, name), body.text, repair->reply,
                    repair->err));
    if (reply->outcome != OUTCOME_OK) {
        bool may_pass = reply->outcome == OUTCOME_UNKNOWN || reply->is_unsent ||
                        reply->code == JS_ERR_NO_META_LEADER;
        return err_set(repair->err, may_pass ? ST_TIMEOUT : ST_REFUSED, "consumer %.200s: %.250s",
                       name, reply->text);
    }
    repair->created++;
    return ST_OK;
}

static bool ensure(void *context, const char *stream, const char *name, struct json_span config)
{
    struct repair *repair = context;
    if (step_query_consumer(repair->ctx, stream, name, repair->reply) != STEP_CHECK_YES) {
        repair->status = repair->reply->code == JS_ERR_NO_CONSUMER
                             ? create(repair, stream, name, config)
                             : err_set(repair->err, ST_TIMEOUT, "consumer %.200s of %s: %.200s",
                                       name, stream, repair->ctx->text);
    }
    return repair->status == ST_OK;
}

static enum fs_status repair_all(struct repair *repair, uint64_t last_seq)
{
    const struct plan_step *step = repair->ctx->step;
    struct stream_range range = {
        .region = step->region, .stream = step->stream, .first = 1, .last = last_seq};
    AUTO(stream_reader_close_at) struct stream_reader *reader = NULL;
    struct stream_message message;
    (void)json_get_i64(step_planned(repair->ctx, PLAN_SAMPLED_NS), "", &range.after_ns);
    enum fs_status status = stream_reader_open(&reader, repair->ctx->api, &range, repair->err);
    while (status == ST_OK &&
           (status = stream_reader_next(reader, &message, repair->err)) == ST_OK) {
        struct json_span record = json_span(message.body, message.length);
        repair->sessions += mqtt_read_session(record, ensure, repair) ? 1 : 0;
        status = repair->status;
    }
    status = status == ST_IO ? ST_TIMEOUT : status;
    return status == ST_END ? ST_OK : status;
}

static enum fs_status execute_sessions(struct step_ctx *ctx, struct api_reply *reply,
                                       struct err *err)
{
    struct repair repair = {.ctx = ctx, .reply = reply, .err = err};
    struct stream_state state = {0};
    if (step_query_state(ctx, ctx->step->stream, &state) != STEP_CHECK_YES) {
        return err_set(err, ST_TIMEOUT, MQTT_SESSIONS ": %.300s", ctx->text);
    }
    if (state.messages > 0) {
        TRY(repair_all(&repair, state.last_seq));
    }
    reply->code = 0;
    (void)step_done(reply, "recently changed sessions: %zu; consumers that were missing: %zu",
                    repair.sessions, repair.created);
    return ST_OK;
}

const struct step_ops step_ops_sessions = {.execute = execute_sessions};
