/*
 * step_limits.c - account and stream limits; CONFIGURE, which sets a stream's final limits; and
 * INTEREST.
 *
 * Facts: a stream with discard new may hold more than a lowered max_msgs or max_bytes, but a new
 *        replica or mirror of it refuses the excess. Servers check an account's usage only at each
 *        write. An update that raises max_bytes, also from unlimited, must fit into the meta
 *        leader's own store, which an arbiter lacks. So a copy is created with the space that it
 *        needs, and its limit is only lowered.
 * Rules: such a stream keeps a higher limit rather than lose a message, and the step reports that.
 * See:   core/plan/plan_step.h; tests/integration/keep_names/matrix.py
 */
#include <inttypes.h>
#include <string.h>

#include "actions/steps/step.h"
#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/overrides.h"
#include "farshore/core/formats/reduced_mirror.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/wide.h"

#define LIMITS 2
#define SPARE_BYTES 65536

/* max_msgs or max_bytes. 0 is no limit. */
struct limit {
    const char *name;
    uint64_t wanted, present;
    uint64_t lowest; /* that has space for what the stream holds */
};

struct step_configure {
    struct api_reply info;  /* the latest STREAM.INFO */
    bool has_edited_limits; /* the last request had other limits than the plan */
    bool has_sent;
};

static struct step_configure *state_of(const struct step_ctx *ctx)
{
    return ctx->state;
}

/* ---- the account ---- */

bool step_is_over_limit(const struct api_reply *reply)
{
    static const int64_t codes[] = {JS_ERR_ACCOUNT_FULL, JS_ERR_MAX_STREAMS, JS_ERR_NO_MEMORY,
                                    JS_ERR_NO_STORAGE, JS_ERR_MAX_BYTES_TOO_LARGE};
    bool is_over = false;
    for (size_t i = 0; i < ARRAY_COUNT(codes); i++) {
        is_over = is_over || reply->code == codes[i];
    }
    return is_over && reply->outcome == OUTCOME_REFUSED;
}

enum fs_status step_check_account_space(struct step_ctx *ctx, int64_t replicas, int64_t bytes,
                                        bool is_in_memory, struct account_tier *tier,
                                        struct err *err)
{
    char size[NUMBER_TEXT_BYTES];
    API_REPLY(reply);
    enum step_check checked = step_query(ctx, JS_ACCOUNT_INFO, NULL, &reply);
    *tier = account_tier_of(json_span_buf(&reply.body), replicas);
    if (checked != STEP_CHECK_YES) {
        return err_set(err, api_was_denied(ctx->api, ctx->text) ? ST_REFUSED : ST_TIMEOUT,
                       "cannot read the account's limits: %.300s", ctx->text);
    }
    if (account_tier_has_space(tier, bytes, is_in_memory)) {
        return ST_OK;
    }
    number_print_bytes(size, bytes);
    return err_set(err, ST_REFUSED,
                   "the account's JetStream storage limit leaves no space for %" PRId64
                   " more replicas of %.100s (%s each): raise the limit",
                   replicas, ctx->step->stream, size);
}

/* ---- the stream ---- */

int64_t step_copy_room(const struct plan_step *step, struct json_span config, uint64_t held_bytes)
{
    const struct stream_config view = stream_config_of(config);
    uint64_t own = view.max_bytes;
    uint64_t bytes = json_u64(json_span_text(plan_step_value(step, "bytes")), "");
    bytes = held_bytes > bytes ? held_bytes : bytes;
    int64_t reduced = stream_limit_read(json_span_text(plan_step_value(step, REDUCED_BYTES)), "");
    if (reduced > 0) { /* its origin may have grown since the plan */
        reduced = wide_later(reduced, reduced_limit(wide_signed(bytes), SPARE_BYTES));
        return reduced < wide_signed(own) ? reduced : 0;
    }
    if (own == 0 || plan_step_value(step, PLAN_NEEDS_ROOM) == NULL || bytes > INT64_MAX / 2) {
        return 0;
    }
    uint64_t room = bytes + bytes / 10 + SPARE_BYTES; /* headroom for ongoing writes */
    /* A copy that may drop old messages needs space only for ALIGN's marker. */
    if (!view.discards_new && bytes <= own && room > own + SPARE_BYTES) {
        room = own + SPARE_BYTES;
    }
    return room > own ? (int64_t)room : 0;
}

static struct limit limit_of(size_t index, const struct stream_config *wanted,
                             const struct stream_info *info)
{
    /* A store refuses the message that would reach max_bytes exactly. */
    const struct limit limits[LIMITS] = {
        {"max_msgs", wanted->max_msgs, info->config.max_msgs, info->state.messages},
        {"max_bytes", wanted->max_bytes, info->config.max_bytes, info->state.bytes + 1}};
    return limits[index];
}

static bool is_exceeded(struct limit limit)
{
    return limit.wanted > 0 && limit.lowest > limit.wanted;
}

static bool is_any_exceeded(const struct stream_config *wanted, struct json_span reply)
{
    const struct stream_info info = stream_info_of(reply);
    return is_exceeded(limit_of(0, wanted, &info)) || is_exceeded(limit_of(1, wanted, &info));
}

/* A queue's copy may have finished jobs that its origin had removed. They must not push out waiting ones. */
static bool must_keep_all(const struct stream_config *config)
{
    return config->discards_new || config->removes_acked;
}

/* A mirror that never reached its origin begins at sequence 1, whatever the origin's first_seq. */
static bool is_before_first_seq(struct json_span wanted, struct json_span info)
{
    struct drop_stream stream;
    return drop_read_stream(info, &stream) && drop_starts_too_late(&stream, wanted);
}

/* How the limits of a config are adapted to the stream that gets it. */
enum fit {
    FIT_PRESENT, /* keep the stream's current limits */
    FIT_HELD,    /* raise exceeded limits to what the stream holds */
    FIT_WRITING, /* as FIT_HELD, but never below the current limit: clients are writing */
};

/* is_edited, unless NULL, receives whether the request has other limits than the plan. */
static enum fs_status send_limits(struct step_ctx *ctx, const char *config,
                                  struct json_span reported, enum fit fit, bool *is_edited,
                                  struct api_reply *reply, struct err *err)
{
    const struct stream_config wanted = stream_config_of_text(config);
    const struct stream_info info = stream_info_of(reported);
    char numbers[LIMITS][NUMBER_TEXT_BYTES];
    struct edit edits[LIMITS + 2];
    size_t count = 0;
    for (size_t i = 0; i < LIMITS; i++) {
        const struct limit limit = limit_of(i, &wanted, &info);
        if (fit == FIT_PRESENT || (is_exceeded(limit) && must_keep_all(&wanted))) {
            bool stays = fit == FIT_PRESENT || (fit == FIT_WRITING && limit.present > limit.lowest);
            uint64_t fitted = stays ? limit.present : limit.lowest;
            number_print_u64(numbers[i], fitted);
            edits[count++] = (struct edit){limit.name, fitted > 0 ? numbers[i] : "-1"};
        }
    }
    if (fit == FIT_PRESENT) {
        edits[count++] = (struct edit){"sealed", NULL};
    }
    if (is_edited != NULL) {
        *is_edited = count > 0;
    }
    if (is_before_first_seq(wanted.raw, reported)) {
        edits[count++] = (struct edit){"first_seq", NULL};
    }
    TEXT_BUF(body);
    TRY(edit_object(wanted.raw.text, wanted.raw.length, edits, count, &body, err));
    if (count > 0 && fit != FIT_PRESENT && !step_is_across_domains(ctx)) {
        overrides_record_limits(wanted.raw, &body);
        TRY(strbuf_check(&body, err));
    }
    return step_send_body(ctx, body.text, reply, err);
}

/* A queue that drops its oldest messages may do so only after its consumers have skipped the finished ones. */
enum fs_status step_send_fitted(struct step_ctx *ctx, struct json_span info,
                                struct api_reply *reply, struct err *err)
{
    bool discards_new = stream_config_of_text(ctx->body).discards_new;
    ctx->right.drop.claim = DROP_ACCEPTED; /* the owner's limits */
    TRY(send_limits(ctx, ctx->body, info, discards_new ? FIT_HELD : FIT_PRESENT, NULL, reply, err));
    return discards_new && step_is_over_limit(reply)
               ? send_limits(ctx, ctx->body, info, FIT_PRESENT, NULL, reply, err)
               : ST_OK;
}

/* ---- CONFIGURE ---- */

/* Compares what a copy lacks of its origin's config, apart from the limits and first_seq. */
static bool has_settings(const struct stream_config *config, const struct stream_config *wanted)
{
    enum stream_retention retention =
        wanted->retention != RETENTION_UNSTATED ? wanted->retention : RETENTION_LIMITS;
    return config->retention == retention && config->sealed == wanted->sealed &&
           config->deny_purge == wanted->deny_purge &&
           (config->placement.raw.length > 0) == (wanted->placement.raw.length > 0);
}

/* True if each limit is the wanted one, or had to be raised. ctx->text then reports the latter. */
static bool has_limits(struct step_ctx *ctx, const struct stream_config *wanted,
                       const struct stream_info *info)
{
    step_note(ctx, "the stream has its origin's config");
    for (size_t i = 0; i < LIMITS; i++) {
        const struct limit limit = limit_of(i, wanted, info);
        bool is_higher = limit.wanted > 0 && limit.present > limit.wanted;
        bool needs_space = state_of(ctx)->has_edited_limits || is_exceeded(limit);
        if (is_higher && needs_space && must_keep_all(wanted)) {
            step_note(ctx,
                      "ITS %s IS %" PRIu64 " INSTEAD OF %" PRIu64
                      ", because the stream holds more: lower it once messages are removed",
                      limit.name, limit.present, limit.wanted);
        } else if (limit.present != limit.wanted) {
            return false;
        }
    }
    return true;
}

static enum step_check check_configured(struct step_ctx *ctx)
{
    TRY_CHECK(step_query_stream(ctx, ctx->step->stream, &state_of(ctx)->info));
    const struct stream_info info = step_info_of(&state_of(ctx)->info);
    const struct stream_config wanted = stream_config_of_text(ctx->body);
    bool is_provisional = json_member(info.config.metadata, PLAN_PROVISIONAL).length > 0;
    if (!is_provisional && step_has_planned(ctx, PLAN_PROVISIONAL) && !state_of(ctx)->has_sent) {
        return step_report(ctx, STEP_CHECK_YES, "the stream already has its owner's config");
    }
    bool lacks_first_seq = is_before_first_seq(wanted.raw, info.raw);
    bool starts_right = lacks_first_seq || info.config.first_seq == wanted.first_seq;
    if (is_provisional || !starts_right || !has_settings(&info.config, &wanted) ||
        !has_limits(ctx, &wanted, &info)) {
        return step_report(ctx, STEP_CHECK_NO,
                           "the stream's config still differs from its origin's");
    }
    if (lacks_first_seq) {
        step_note(ctx,
                  "IT HAS NO first_seq, because its sequences are lower: remove that setting from "
                  "its application, or the servers will delete its messages");
    }
    return STEP_CHECK_YES;
}

bool step_refuses_own_messages(struct json_span info)
{
    const struct stream_info view = stream_info_of(info);
    return stream_config_refuses(&view.config, view.state.messages, view.state.bytes);
}

/* Switch to interest retention under the current limits first, so that acknowledged messages are
 * removed before the new limits apply. */
static enum fs_status remove_acknowledged(struct step_ctx *ctx, const struct stream_config *wanted,
                                          struct api_reply *reply, struct err *err)
{
    static const struct edit mark = {PLAN_PROVISIONAL, "\"true\""};
    struct step_configure *state = state_of(ctx);
    TEXT_BUF(marked);
    TRY(edit_metadata(ctx->body, strlen(ctx->body), &mark, 1, &marked, err));
    TRY(send_limits(ctx, marked.text, json_span_buf(&state->info.body), FIT_PRESENT,
                    &state->has_edited_limits, reply, err));
    if (reply->outcome != OUTCOME_OK) {
        return ST_OK;
    }
    struct wait wait = wait_begin(WAIT_CLEANUP);
    do {
        if (step_query_stream(ctx, ctx->step->stream, &state->info) != STEP_CHECK_YES) {
            return err_set(err, ST_TIMEOUT, "%s", ctx->text);
        }
    } while (is_any_exceeded(wanted, json_span_buf(&state->info.body)) && wait_retry(&wait));
    return ST_OK;
}

static enum fs_status execute_configure(struct step_ctx *ctx, struct api_reply *reply,
                                        struct err *err)
{
    const struct stream_config wanted = stream_config_of_text(ctx->body);
    state_of(ctx)->has_sent = true;
    /* Acknowledged messages go before the lower limits apply, or those would drop open ones. A run
     * that dies in between leaves the config marked as provisional, and the resume sets the limits.
     */
    if (wanted.retention == RETENTION_INTEREST &&
        is_any_exceeded(&wanted, json_span_buf(&state_of(ctx)->info.body))) {
        TRY(remove_acknowledged(ctx, &wanted, reply, err));
        if (reply->outcome != OUTCOME_OK) {
            return ST_OK;
        }
    }
    return send_limits(ctx, ctx->body, json_span_buf(&state_of(ctx)->info.body), FIT_WRITING,
                       &state_of(ctx)->has_edited_limits, reply, err);
}

static void drop_info(struct step_ctx *ctx)
{
    api_reply_end(&state_of(ctx)->info);
}

const struct step_ops step_ops_configure = {
    .check = check_configured,
    .execute = execute_configure,
    .cleanup = drop_info,
    .timeout_ns = 20 * NS_PER_S,
    .state_bytes = sizeof(struct step_configure),
    .drops = DROP_ACCEPTED,
};

/* ---- INTEREST ---- */

static enum step_check check_retention(struct step_ctx *ctx)
{
    char wanted[32] = "";
    API_REPLY(reply);
    (void)json_get_text(step_body(ctx), "retention", wanted, sizeof(wanted));
    TRY_CHECK(step_query_stream(ctx, ctx->step->stream, &reply));
    bool has_it =
        step_info_of(&reply).config.retention == stream_config_of_text(ctx->body).retention;
    return step_report(ctx, step_check_of(has_it), "the stream's retention is %s%s",
                       has_it ? "" : "not ", wanted);
}

static enum fs_status execute_retain(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    return step_update(ctx, plan_renew_retention, reply, err);
}

const struct step_ops step_ops_interest = {.check = check_retention,
                                           .execute = execute_retain,
                                           .timeout_ns = 20 * NS_PER_S,
                                           .drops = DROP_ACCEPTED};
