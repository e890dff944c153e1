/*
 * step_admit.c - close a mirror to new consumers at its promotion, and ADMIT, which opens it again.
 *
 * Rules: the placeholder has the config of an ordered consumer, so nothing saves or moves it. It is
 *        deleted first, because only the stream's config shows that the step is still needed.
 * See:   core/formats/closed_mirror.h; tests/integration/keep_names/subscribers.py
 */
#include "step_admit.h"

#include "farshore/base/duration.h"
#include "farshore/core/formats/closed_mirror.h"
#include "farshore/core/util/small_json.h"

#define PLACEHOLDER_NS (NS_PER_MINUTE * 60 * 24 * 30) /* it outlasts a run that has stopped */

/* ---- closing ---- */

/* False if the servers refuse it. One whose outcome is unknown may exist. */
static bool create_placeholder(struct step_ctx *ctx, struct json_span config, uint64_t replicas)
{
    const char *stream = ctx->step->stream;
    bool inherits_threshold = json_u64(config, "consumer_limits.inactive_threshold") > 0;
    const char *body = JSON_BODY(
        JSON_TEXT("stream_name", stream),
        JSON_NESTED("config", JSON_TEXT("name", CLOSED_PLACEHOLDER),
                    JSON_TEXT("deliver_policy", "new"), JSON_TEXT("ack_policy", "none"),
                    JSON_BOOL("mem_storage", true), JSON_UINT("num_replicas", replicas),
                    JSON_INT("inactive_threshold", inherits_threshold ? 0 : PLACEHOLDER_NS)));
    API_REPLY(reply);
    enum fs_status status = step_change(
        ctx, JS_SUBJECT(JS_CONSUMER_CREATE, stream, CLOSED_PLACEHOLDER), body, &reply, NULL);
    return status == ST_OK && reply.outcome != OUTCOME_REFUSED;
}

struct json_span step_close_mirror(struct step_ctx *ctx, struct json_span config,
                                   struct strbuf *room)
{
    if (!step_has_planned(ctx, CLOSED_BY_STEP)) {
        return config;
    }
    struct step_ctx own = *ctx;
    own.api = api_for_step(ctx->api, DO_ADMIT);
    /* An account with tiers may have none for one replica. */
    uint64_t replicas = stream_config_of(config).num_replicas;
    bool has_placeholder = create_placeholder(&own, config, 1) ||
                           (replicas > 1 && create_placeholder(&own, config, replicas));
    return has_placeholder && closed_put(config, room, NULL) == ST_OK ? json_span_buf(room)
                                                                      : config;
}

/* ---- opening ---- */

static enum fs_status send_open(struct step_ctx *ctx, const char *stream, struct json_span config,
                                struct api_reply *reply, struct err *err)
{
    TEXT_BUF(fresh);
    TEXT_BUF(body);
    /* The placeholder has no client. A run that dies after its delete leaves the config closed, so
     * the resume sends both requests again. */
    TRY(step_change(ctx, JS_SUBJECT(JS_CONSUMER_DELETE, stream, CLOSED_PLACEHOLDER), NULL, reply,
                    err));
    TRY(plan_read_config(config.text, config.length, &fresh, err));
    TRY(closed_undo(json_span_buf(&fresh), &body, err));
    return step_change(ctx, JS_SUBJECT(JS_STREAM_UPDATE, stream), body.text, reply, err);
}

enum fs_status step_admit_consumers(struct step_ctx *ctx, const char *stream, struct err *err)
{
    struct step_ctx own = *ctx;
    API_REPLY(read);
    API_REPLY(reply);
    struct stream_info info;
    own.api = api_for_step(ctx->api, DO_ADMIT);
    TRY(step_require(&own, step_query_info(&own, stream, &read, &info), err));
    if (mirror_is_closed(info.config.raw)) {
        TRY(send_open(&own, stream, info.config.raw, &reply, err));
        if (reply.outcome != OUTCOME_OK) {
            return err_set(err, ST_TIMEOUT, "%s", reply.text);
        }
    }
    return ST_OK;
}

static enum step_check check_admitting(struct step_ctx *ctx)
{
    TRY_CHECK(step_check_stream(ctx));
    return mirror_is_closed(step_info_of(&ctx->info).config.raw)
               ? step_report(ctx, STEP_CHECK_NO, "the stream still refuses new consumers")
               : step_report(ctx, STEP_CHECK_YES, "the stream accepts new consumers");
}

static enum fs_status execute_admit(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    API_REPLY(info);
    struct json_span config = {0};
    TRY(step_query_config(ctx, &info, &config, err));
    return send_open(ctx, ctx->step->stream, config, reply, err);
}

const struct step_ops step_ops_admit = {
    .check = check_admitting, .execute = execute_admit, .timeout_ns = 20 * NS_PER_S};
