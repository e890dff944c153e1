/*
 * step_resize.c - remove a promoted mirror's max_bytes; and RESIZE, which restores a reduced mirror's.
 *
 * Facts: an update that raises max_bytes must fit into the meta leader's own store, wherever the stream
 *        is. An arbiter has none, and the origin's servers have reserved theirs for the origin.
 * Rules: a mirror that cannot get its limit back does not stop the run. The step and `check` report it.
 * See:   include/farshore/core/formats/reduced_mirror.h; tests/integration/keep_names/reservation.py
 */
#include "step_resize.h"

#include <inttypes.h>

#include "farshore/actions/run.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/reduced_mirror.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/wide.h"

#define SERVER_NAME_BYTES 256

/* ---- the promoted mirror ---- */

static enum fs_status send_limit(struct step_ctx *ctx, struct json_span config, int64_t max_bytes,
                                 struct err *err)
{
    const char *subject = JS_SUBJECT(JS_STREAM_UPDATE, ctx->step->expect);
    char number[NUMBER_TEXT_BYTES];
    API_REPLY(reply);
    TEXT_BUF(fresh);
    TEXT_BUF(body);
    number_print_i64(number, max_bytes);
    TRY(plan_read_config(config.text, config.length, &fresh, err));
    TRY(edit_object(fresh.text, fresh.length, &(struct edit){"max_bytes", number}, 1, &body, err));
    TRY(step_change(ctx, subject, body.text, &reply, err));
    if (reply.outcome != OUTCOME_OK) {
        bool is_final = reply.outcome == OUTCOME_REFUSED && !reply.is_unsent &&
                        reply.code != JS_ERR_NO_META_LEADER;
        TRY(err_set(err, is_final ? ST_REFUSED : ST_TIMEOUT,
                    "cannot change the max_bytes of %.100s: %.200s", ctx->step->expect,
                    reply.text));
    }
    return ST_OK;
}

static enum fs_status set_limit(struct step_ctx *ctx, int64_t max_bytes, int64_t *had,
                                struct err *err)
{
    API_REPLY(info);
    enum fs_status status = ST_OK;
    if (step_query_stream(ctx, ctx->step->expect, &info) != STEP_CHECK_YES) {
        status = err_set(err, ST_TIMEOUT, "cannot read the config of %.100s: %.300s",
                         ctx->step->expect, ctx->text);
    }
    const struct stream_config config = step_info_of(&info).config;
    int64_t present = wide_signed(config.max_bytes);
    TRY(status);
    if (present != wide_count(max_bytes)) {
        status = send_limit(ctx, config.raw, max_bytes, err);
        if (had != NULL && status != ST_REFUSED) {
            *had = present;
        }
    }
    return status;
}

enum fs_status step_lift_reservation(struct step_ctx *ctx, int64_t *had, struct err *err)
{
    return step_has_planned(ctx, REDUCED_LIFTS) ? set_limit(ctx, -1, had, err) : ST_OK;
}

enum fs_status step_restore_reservation(struct step_ctx *ctx, int64_t max_bytes, struct err *err)
{
    return set_limit(ctx, max_bytes, NULL, err);
}

/* ---- RESIZE ---- */

struct step_resize {
    char refusal[ERR_TEXT_BYTES /
                 4]; /* why the servers refuse it; "" unless the step has given up */
};

static enum step_check check_resized(struct step_ctx *ctx)
{
    const struct step_resize *state = ctx->state;
    enum step_check checked = step_check_stream(ctx);
    const struct stream_config config = step_info_of(&ctx->info).config;
    int64_t full = reduced_read_full(config.raw);
    if (checked != STEP_CHECK_YES) {
        return checked;
    }
    if (full > 0 && state->refusal[0] != '\0') {
        return step_report(ctx, STEP_CHECK_YES,
                           "ITS max_bytes IS %" PRIu64 " INSTEAD OF %" PRId64
                           ": %s. Free space on its servers, and run `farshore plan repair`",
                           config.max_bytes, full, state->refusal);
    }
    return full > 0 ? step_report(ctx, STEP_CHECK_NO, "the mirror still has a lower max_bytes")
                    : step_report(ctx, STEP_CHECK_YES, "the mirror has its max_bytes");
}

/* The mirror's leader has the space if any server has. Before 2.11, only its region can be chosen. */
static void move_meta_leader(struct step_ctx *ctx)
{
    const struct stream_cluster cluster = step_info_of(&ctx->info).cluster;
    char region[SERVER_NAME_BYTES] = "", server[SERVER_NAME_BYTES] = "";
    API_REPLY(reply);
    (void)json_get_text(cluster.name, "", region, sizeof(region));
    (void)json_get_text(cluster.leader, "", server, sizeof(server));
    const char *body = JSON_BODY(
        JSON_NESTED("placement", JSON_TEXT("cluster", region), JSON_TEXT("preferred", server)));
    const struct api_request request = {
        .region = ctx->step->region, .is_system = true, .subject = JS_META_STEPDOWN, .body = body};
    if (ctx->options == NULL || !ctx->options->has_no_system_account) {
        (void)api_change(ctx->api, &ctx->right, &request, &reply, NULL);
    }
}

static enum fs_status send_full(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct json_span config = step_info_of(&ctx->info).config.raw;
    TEXT_BUF(fresh);
    TEXT_BUF(body);
    TRY(plan_read_config(config.text, config.length, &fresh, err));
    TRY(reduced_restore(json_span_buf(&fresh), &body, err));
    return step_send_body(ctx, body.text, reply, err);
}

static enum fs_status execute_resize(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct step_resize *state = ctx->state;
    struct wait wait = step_wait(ctx, WAIT_RESIZE);
    if (ctx->info_checked != STEP_CHECK_YES) {
        return err_set(err, ST_TIMEOUT, "cannot read the config of %.100s: %.300s",
                       ctx->step->stream, ctx->text);
    }
    TRY(send_full(ctx, reply, err));
    if (!step_is_over_limit(reply)) {
        return ST_OK;
    }
    move_meta_leader(ctx);
    enum fs_status status = ST_OK;
    while (status == ST_OK && reply->outcome != OUTCOME_OK && wait_retry(&wait)) {
        enum step_check checked = check_resized(ctx);
        if (checked == STEP_CHECK_YES) {
            reply->outcome = OUTCOME_OK;
        } else if (checked == STEP_CHECK_NO) {
            status = send_full(ctx, reply, err);
        }
    }
    if (status == ST_OK && step_is_over_limit(reply) && !step_is_stopping(ctx)) {
        text_copy(state->refusal, sizeof(state->refusal), reply->text);
        reply->outcome = OUTCOME_OK;
    }
    reply->code = reply->outcome == OUTCOME_OK ? 0 : reply->code;
    return status;
}

const struct step_ops step_ops_resize = {.check = check_resized,
                                         .execute = execute_resize,
                                         .timeout_ns = 20 * NS_PER_S,
                                         .state_bytes = sizeof(struct step_resize)};
