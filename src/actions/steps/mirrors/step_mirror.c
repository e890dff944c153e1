/*
 * step_mirror.c - MIRROR: recreate an old origin as a mirror of the promoted stream.
 *
 * Facts: a server before 2.12.14 or 2.14.4 that was down may mistake a deleted and recreated stream
 *        for the old one with a new config.
 * Rules: the mirror is created once no server lists the old stream. The step is done when
 *        the mirror has caught up.
 * See:   step_remove.c; core/plan/plan_step.h; tests/unit/actions/steps/test_mirror.c
 */
#include <inttypes.h>
#include <string.h>

#include "actions/steps/step.h"
#include "farshore/actions/job_copier.h"
#include "farshore/actions/mirror_link.h"
#include "farshore/actions/pair_store.h"
#include "farshore/base/duration.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/promoted.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/edit.h"

#define LISTS_NS (300 * NS_PER_MS) /* for all servers' JSZ replies */
#define CREATES_MOST 3

/* Across domains the mirror also gets the plan's retention, and loses the records of its time as a writer. */
static enum fs_status renew_across(const char *fresh, const char *planned, struct strbuf *out,
                                   struct err *err)
{
    TEXT_BUF(mirror);
    TEXT_BUF(retained);
    TRY(plan_renew_mirror(fresh, strlen(fresh), planned, strlen(planned), &mirror, err));
    TRY(plan_renew_retention(mirror.text, mirror.length, planned, strlen(planned), &retained, err));
    return promoted_strip(json_span_buf(&retained), out, err);
}

static enum fs_status fill_mirror(struct step_ctx *ctx, struct strbuf *out, struct err *err)
{
    const char *fresh = step_value(ctx, STEP_CONFIG);
    const char *planned = ctx->step->body;
    if (fresh == NULL) {
        return step_fill_later(ctx, out, err);
    }
    return step_is_across_domains(ctx)
               ? renew_across(fresh, planned, out, err)
               : plan_renew_mirror(fresh, strlen(fresh), planned, strlen(planned), out, err);
}

/* True if the step's stream responds, and is a mirror of the promoted stream. */
static bool has_mirror(struct step_ctx *ctx)
{
    API_REPLY(reply);
    bool is_read = step_query_stream(ctx, ctx->step->stream, &reply) == STEP_CHECK_YES;
    const struct stream_info info = step_info_of(&reply);
    return is_read && stream_config_mirrors(&info.config, ctx->step->expect);
}

/* True if the promoted stream has no message before first_seq; false if it does not reply. */
static bool begins_with(struct step_ctx *ctx, uint64_t first_seq)
{
    struct stream_state successor = {0};
    return step_query_expected_state(ctx, &successor) == STEP_CHECK_YES &&
           successor.first_seq >= first_seq;
}

/* True if the promoted stream has messages before first_seq; false if it does not reply. */
static bool keeps_older(struct step_ctx *ctx, uint64_t first_seq)
{
    struct stream_state successor = {0};
    return step_query_expected_state(ctx, &successor) == STEP_CHECK_YES &&
           successor.first_seq < first_seq;
}

static enum step_check evaluate_mirror(struct step_ctx *ctx, const struct stream_info *info,
                                       const struct stream_state *successor)
{
    const struct stream_state *copy = &info->state;
    if (!stream_config_mirrors(&info->config, ctx->step->expect) || !info->has_state) {
        return step_report(ctx, STEP_CHECK_NO, "the stream is not a mirror of the promoted stream");
    }
    bool has_end =
        step_has_copied_expected(ctx, copy->last_seq, successor->last_seq) == STEP_CHECK_YES;
    bool is_whole =
        has_end && (copy->messages >= successor->messages || begins_with(ctx, copy->first_seq));
    /* Progress extends the wait, and no wait gives a mirror its missing replicas. */
    bool is_scaled = info->config.num_replicas >= stream_config_of_text(ctx->body).num_replicas;
    ctx->progress = is_scaled ? copy->last_seq : ctx->progress;
    return step_report(ctx, step_check_of(is_whole && is_scaled),
                       "%" PRIu64 " of %" PRIu64 " messages", copy->messages, successor->messages);
}

/* Query the promoted stream first: it keeps growing, so a later state might never be reached. */
static enum step_check check_mirrored(struct step_ctx *ctx)
{
    struct stream_state successor = {0};
    API_REPLY(reply);
    TRY_CHECK(step_query_expected_state(ctx, &successor));
    TRY_CHECK(step_query_stream(ctx, ctx->step->stream, &reply));
    const struct stream_info info = step_info_of(&reply);
    return evaluate_mirror(ctx, &info, &successor);
}

/* A server before 2.9.12 may still have the promoted stream's old config, as a mirror of the stream
 * being created, and report a cycle (seen on 2.9.10 after a region's return). Resending the current
 * config fixes that. */
static enum fs_status resend_promoted_config(struct step_ctx *ctx, struct err *err)
{
    const struct plan_step *step = ctx->step;
    API_REPLY(reported);
    API_REPLY(reply);
    TEXT_BUF(body);
    enum step_check checked = step_query_expected(ctx, &reported);
    const struct stream_config config = step_info_of(&reported).config;
    if (checked != STEP_CHECK_YES || config.raw.length == 0 || config.is_mirror) {
        return err_set(err, ST_REFUSED, "cannot confirm that %.100s accepts writes", step->expect);
    }
    TRY(plan_read_config(config.raw.text, config.raw.length, &body, err));
    const struct api_request request = {.region = step_expect_region(step),
                                        .subject = JS_SUBJECT(JS_STREAM_UPDATE, step->expect),
                                        .body = body.text};
    return api_change(ctx->api, &ctx->right, &request, &reply, err);
}

/* Retries: a just-deleted stream may still hold its name, or a new server may not be ready. */
static enum fs_status send_create(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct wait wait = wait_begin(WAIT_MIRROR_CREATE);
    TRY(step_send_with_presets(ctx, reply, err));
    enum fs_status status = ST_OK;
    while (reply->outcome == OUTCOME_REFUSED && !wait_is_over(&wait)) {
        bool is_cycle =
            reply->code == JS_ERR_INVALID_CONFIG && strstr(reply->text, "cycle") != NULL;
        if (!is_cycle && reply->code != JS_ERR_NAME_IN_USE && reply->code != JS_ERR_NO_PEERS) {
            break;
        }
        status = is_cycle ? resend_promoted_config(ctx, err) : ST_OK;
        (void)wait_pause(&wait);
        TRY(status);
        TRY(step_send_with_presets(ctx, reply, err));
    }
    return ST_OK;
}

enum fs_status step_create_mirror(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    TRY(job_copier_create_pages(ctx->api, &ctx->right, ctx->step->region, json_span_text(ctx->body),
                                err));
    return send_create(ctx, reply, err);
}

/* True if the promoted stream's server is older than 2.10, which added `ts` to a stream's info. */
static bool is_before_2_10(struct step_ctx *ctx)
{
    API_REPLY(reply);
    return step_query_expected(ctx, &reply) == STEP_CHECK_YES &&
           json_has(json_span_buf(&reply.body), "type") && !step_info_of(&reply).has_ts;
}

/* Scale the mirror from one replica to the planned number. A new follower that finds a false cycle
 * reports no error and never joins, so on old servers the promoted stream's config is resent first. */
static enum fs_status add_replicas(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct plan_step *step = ctx->step;
    step_await_mirror_start(ctx, WAIT_MIRROR_CREATE.limit_ns);
    api_reply_end(reply);
    TRY(step_await_direct_copy(ctx, NULL, err));
    if (is_before_2_10(ctx)) {
        TRY(resend_promoted_config(ctx, err));
    }
    TRY(step_change(ctx, JS_SUBJECT(JS_STREAM_UPDATE, step->stream), ctx->body, reply, err));
    return reply->outcome != OUTCOME_REFUSED
               ? mirror_link_restore(ctx->api, &ctx->right, step->region, step->stream, err)
               : ST_OK;
}

/* ---- leftovers of the old stream ---- */

/* Wait until no server lists the stream. Servers that do not reply are ignored. */
static void wait_gone(struct step_ctx *ctx)
{
    struct wait wait = wait_begin(WAIT_MIRROR_GONE);
    while (step_is_on_a_server(ctx, LISTS_NS, NULL) && wait_retry(&wait)) {
    }
}

/* True if the mirror starts after messages that the promoted stream still has. */
static bool has_gap(struct step_ctx *ctx)
{
    struct stream_state copy = {0};
    step_await_mirror_start(ctx, WAIT_MIRROR_START.limit_ns);
    if (step_query_state(ctx, ctx->step->stream, &copy) != STEP_CHECK_YES || copy.messages == 0) {
        return false;
    }
    for (struct wait wait = wait_begin(WAIT_MIRROR_GAP); wait_next(&wait);) {
        if (!keeps_older(ctx, copy.first_seq)) {
            return false;
        }
    }
    return true;
}

/* Delete the stream, but only while it is a mirror, and only after a quorum proof: a delete that
 * waits for a quorum could apply after the mirror has been promoted. */
static bool delete_mirror(struct step_ctx *ctx, struct err *err)
{
    const char *subject = JS_SUBJECT(JS_STREAM_DELETE, ctx->step->stream);
    API_REPLY(reply);
    bool is_proven =
        has_mirror(ctx) && step_prove(ctx, &reply, err) == ST_OK && reply.outcome == OUTCOME_OK;
    /* A run that dies after the delete leaves the origin without a mirror until the resume. */
    return is_proven && step_change(ctx, subject, NULL, &reply, err) == ST_OK &&
           reply.outcome == OUTCOME_OK;
}

static enum fs_status create_single(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const char *planned = ctx->body;
    const struct edit edit = {"num_replicas", "1"};
    TEXT_BUF(body);
    TRY(edit_object(planned, strlen(planned), &edit, 1, &body, err));
    ctx->body = body.text;
    enum fs_status status = step_create_mirror(ctx, reply, err);
    ctx->body = planned;
    return status;
}

static enum fs_status create_and_scale(struct step_ctx *ctx, bool is_there, struct api_reply *reply,
                                       struct err *err)
{
    struct stream_state successor = {0};
    enum mirror_start start = MIRROR_STARTS_WHOLE;
    if (stream_config_of_text(ctx->body).num_replicas <= 1) {
        return step_create_mirror(ctx, reply, err);
    }
    if (is_there) {
        return add_replicas(ctx, reply, err);
    }
    if (step_query_mirrored(ctx, &successor, &start) && start == MIRROR_STARTS_WHOLE) {
        return step_create_mirror(ctx, reply, err);
    }
    TRY(create_single(ctx, reply, err));
    return reply->outcome == OUTCOME_OK ? add_replicas(ctx, reply, err) : ST_OK;
}

/* The name is in use, perhaps by the mirror of an earlier attempt, which had no leader to respond. */
static enum fs_status continue_existing(struct step_ctx *ctx, struct api_reply *reply,
                                        struct err *err)
{
    struct stream_state copy = {0};
    if (step_query_state(ctx, ctx->step->stream, &copy) != STEP_CHECK_YES) {
        return err_set(err, ST_TIMEOUT,
                       "%.200s exists, but no leader responds for it. Check its servers, and "
                       "resume the run",
                       ctx->step->stream);
    }
    bool may_lack_replicas = stream_config_of_text(ctx->body).num_replicas > 1;
    return may_lack_replicas && has_mirror(ctx) ? add_replicas(ctx, reply, err) : ST_OK;
}

/*
 * A create that the servers did not refuse can still leave no stream (seen on a busy 2.9.10, just
 * after the delete of the same name). Sending it again is safe, as an equal create changes nothing.
 */
static bool is_missing(struct step_ctx *ctx)
{
    struct stream_state copy = {0};
    return step_query_state(ctx, ctx->step->stream, &copy) == STEP_CHECK_NO;
}

/* Across domains, keep applications from promoting a new mirror. Like a run, it works without that. */
static void reserve_subjects(struct step_ctx *ctx)
{
    const char *subjects = plan_step_value(ctx->step, PROMOTED_SUBJECTS);
    struct pair_change change = {.stream = ctx->step->stream,
                                 .subjects = json_span_text(subjects),
                                 .is_in_memory = stream_config_of_text(ctx->body).is_in_memory,
                                 .reservation = PAIR_RESERVE};
    if (subjects != NULL) {
        pair_store_change(ctx->api, &ctx->right, ctx->step->region, &change, 1);
    }
}

static enum fs_status execute_mirror(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    bool is_there = has_mirror(ctx);
    for (int creates = 0; creates < CREATES_MOST; creates++) {
        if (is_there && has_gap(ctx)) {
            /* This mirror is only a copy of the promoted stream. A run that dies after the delete
             * finds the name free, as it was after REMOVE. */
            if (!delete_mirror(ctx, err)) {
                return err_set(err, ST_REFUSED,
                               "%.100s lacks its first messages, and could not be deleted",
                               ctx->step->stream);
            }
            is_there = false;
        }
        if (!is_there) {
            wait_gone(ctx);
        }
        TRY(create_and_scale(ctx, is_there, reply, err));
        if (reply->code == JS_ERR_NAME_IN_USE && !is_there) {
            TRY(continue_existing(ctx, reply, err));
        }
        if (reply->outcome == OUTCOME_REFUSED && reply->code != JS_ERR_NO_STREAM) {
            break;
        }
        reserve_subjects(ctx);
        is_there = has_gap(ctx);
        if (!is_there && !is_missing(ctx)) {
            break;
        }
    }
    return ST_OK;
}

const struct step_ops step_ops_mirror = {
    .check = check_mirrored,
    .execute = execute_mirror,
    .render = fill_mirror,
    .timeout_ns = 60 * NS_PER_S,
    .drops = DROP_COPY,
};
