/*
 * step_consumer.c - recreate a consumer on the promoted stream, starting after the old one's ack
 * floor.
 *
 * How:   if the origin is up, the old consumer's current ack floor is used, and the old consumer is
 *        deleted as soon as the new one exists. That keeps duplicate deliveries brief.
 * Rules: after a region's failure, a consumer that a client has created first is moved to the floor
 *        (step_adopt.c), unless it is a reader of the mirror. While both regions are up, the server
 *        refuses the create, and the operator decides.
 * Facts: up to 2.11, a consumer starts no later than the end of its own server's replica. Right
 *        after a restore that replica may be empty, and everything would be redelivered (seen on
 *        2.9.10, never on 2.12.15).
 * See:   core/plan/plan_step.h
 */
#include <string.h>

#include "consumer_lists.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/plan/plan_origin.h"
#include "farshore/core/util/stream_ref.h"
#include "step_adopt.h"

#define ORIGIN "origin" /* planned: the stream of the old consumer, unless that is dead */
#define OLD_SILENT "the consumer resumes at its old position; the old one does not respond"
#define MOVED "the consumer resumes at its old position, and the old one is deleted"

/* True if both objects have the same number under this name, or both lack it. */
static bool has_same(struct json_span a, struct json_span b, const char *name)
{
    return json_has(a, name) == json_has(b, name) && json_u64(a, name) == json_u64(b, name);
}

static enum step_check query_old(struct step_ctx *ctx, struct api_reply *reply)
{
    char origin[STREAM_NAME_BYTES];
    return step_planned_text(ctx, ORIGIN, origin, sizeof(origin))
               ? step_query_consumer(ctx, origin, ctx->step->consumer, reply)
               : STEP_CHECK_NO_RESPONSE;
}

/* A consumer without pending acks is done with everything that it delivered. A new leader reports
 * none until it has read its state, so the acknowledged deliveries are counted too. */
bool step_read_done(struct json_span info, uint64_t *out)
{
    if (!json_has(info, "ack_floor") || !json_has(info, "delivered")) {
        return false;
    }
    uint64_t acked = json_u64(info, "ack_floor.stream_seq");
    uint64_t given = json_u64(info, "delivered.stream_seq");
    bool is_settled =
        json_u64(info, "num_ack_pending") == 0 &&
        json_u64(info, "ack_floor.consumer_seq") >= json_u64(info, "delivered.consumer_seq");
    *out = is_settled && given > acked ? given : acked;
    return true;
}

/* Render the request with this JSON as its start sequence. */
static enum fs_status fill_start(const struct step_ctx *ctx, const char *start, struct strbuf *out,
                                 struct err *err)
{
    const struct plan_step *step = ctx->step;
    const struct plan_value value = {"start_seq", start};
    return plan_fill(step->body, step->values, step->value_count, &value, 1, out, err);
}

/* Render the request so that the new consumer starts after the old one's current ack floor. */
static enum fs_status fill_moved(struct step_ctx *ctx, struct strbuf *out, struct err *err)
{
    const char *known = step_own_value(ctx, "start_seq");
    if (known != NULL && ctx->was_sent) {
        return fill_start(ctx, known, out, err);
    }
    API_REPLY(reply);
    char start[NUMBER_TEXT_BYTES];
    uint64_t done = 0;
    enum step_check checked = query_old(ctx, &reply);
    bool is_deleted = checked == STEP_CHECK_NO && reply.code == JS_ERR_NO_CONSUMER;
    bool is_read = checked == STEP_CHECK_YES && step_read_done(json_span_buf(&reply.body), &done);
    if (!is_deleted && !is_read) {
        return err_set(err, checked == STEP_CHECK_NO_RESPONSE ? ST_TIMEOUT : ST_REFUSED,
                       "cannot read the ack floor of %s: %.300s", ctx->step->consumer, ctx->text);
    }
    number_print_u64(start, done + 1);
    TRY(step_keep(ctx, "start_seq", start, err));
    return fill_start(ctx, start, out, err);
}

/* A reader of a recreated mirror starts at the position that REMOVE recorded. */
static enum fs_status fill_reader(struct step_ctx *ctx, struct strbuf *out, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct json_span starts = json_span_text(step_value(ctx, STEP_STARTS));
    char text[NUMBER_TEXT_BYTES];
    uint64_t from = json_u64(json_member(starts, step->consumer), "");
    const char *recorded = plan_step_value(step, "ack_seq");
    if (from == 0 && recorded != NULL) { /* another process ran REMOVE: use the planned floor */
        from = json_u64(json_span_text(recorded), "") + 1;
    }
    if (from == 0) { /* REMOVE has not run, or did not find the consumer */
        return err_set(err, ST_NOT_FOUND, "the position of consumer %s is unknown", step->consumer);
    }
    number_print_u64(text, from);
    return fill_start(ctx, text, out, err);
}

/* True if this CONSUMER.INFO shows a position before the requested start sequence. */
static bool is_too_early(const struct step_ctx *ctx, struct json_span info)
{
    return json_has(info, "delivered") && json_u64(info, "delivered.stream_seq") + 1 <
                                              json_u64(step_body(ctx), "config.opt_start_seq");
}

/* True if the consumer's start does not depend on when it was created. */
static bool starts_by_sequence(struct json_span config)
{
    return !json_has(config, "deliver_policy") || json_is_text(config, "deliver_policy", "all") ||
           json_is_text(config, "deliver_policy", "by_start_sequence");
}

/* For a consumer that has the planned start. */
static const char *describe_start(const struct step_ctx *ctx, struct json_span info,
                                  struct json_span wants)
{
    if (step_has_planned(ctx, PLAN_FLOOR)) {
        return "the consumer exists, and starts as set by --unknown-floors";
    }
    if (!json_has(wants, "opt_start_seq")) {
        return "the consumer exists, and starts at the first message";
    }
    if (is_too_early(ctx, info)) {
        return "the consumer exists, but redelivers acknowledged messages: its server had fewer "
               "messages of the stream";
    }
    return "the consumer exists, and resumes where the old one stopped";
}

/* Does this CONSUMER.INFO show the planned start? After a region's failure, a consumer is also accepted
 * unchanged if it is a reader of the mirror, or has got past that start without skipping. */
static enum step_check check_info(struct step_ctx *ctx, struct json_span info)
{
    struct json_span has = json_get(info, "config"), wants = json_get(step_body(ctx), "config");
    bool has_same_start = has_same(has, wants, "opt_start_seq") &&
                          starts_by_sequence(has) == starts_by_sequence(wants);
    if (adopt_is_left_closed(info)) {
        return step_report(ctx, STEP_CHECK_NO, "an interrupted run has left the consumer closed");
    }
    if (has.length > 0 && wants.length > 0 && has_same_start) {
        return step_report(ctx, STEP_CHECK_YES, "%s", describe_start(ctx, info, wants));
    }
    bool is_after_failure = step_has_planned(ctx, "ack_seq");
    bool has_passed_start = starts_by_sequence(has) && !is_too_early(ctx, info);
    if (is_after_failure && (step_has_planned(ctx, "has_reader") || has_passed_start)) {
        return step_report(
            ctx, STEP_CHECK_YES,
            "a consumer with that name already existed and is unchanged: check its position");
    }
    return step_report(ctx, STEP_CHECK_NO,
                       "a consumer with that name exists, but starts at a different sequence");
}

/* Does the consumer exist on the new stream with the planned start? The shared list serves only the
 * first look, and is enough for a create that the servers refuse if the consumer exists. */
static enum step_check check_new(struct step_ctx *ctx)
{
    const struct plan_step *step = ctx->step;
    API_REPLY(reply);
    struct json_span info = {0};
    enum step_check checked =
        ctx->lists != NULL && !ctx->was_sent
            ? consumer_list_find(consumer_lists_of(ctx->lists, ctx, step->stream), step->consumer,
                                 &info)
            : STEP_CHECK_NO_RESPONSE;
    ctx->lists = NULL;
    if (checked == STEP_CHECK_NO_RESPONSE ||
        (checked == STEP_CHECK_YES && step_has_planned(ctx, ORIGIN))) {
        checked = step_query_consumer(ctx, step->stream, step->consumer, &reply);
        info = json_span_buf(&reply.body);
    }
    TRY_CHECK(checked);
    return check_info(ctx, info);
}

static enum fs_status delete_from(struct step_ctx *ctx, const char *stream, struct api_reply *reply,
                                  struct err *err)
{
    const char *subject = JS_SUBJECT(JS_CONSUMER_DELETE, stream, ctx->step->consumer);
    return step_change(ctx, subject, NULL, reply, err);
}

/* Create the consumer, and recreate it while it starts too early. That skips nothing: every earlier
 * message was acknowledged. */
static enum fs_status create_new(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    TRY(step_send(ctx, reply, err));
    struct wait wait = wait_begin(WAIT_CONSUMER_POSITION);
    while (reply->outcome == OUTCOME_OK && is_too_early(ctx, json_span_buf(&reply->body)) &&
           !wait_is_over(&wait)) {
        /* The start is in the plan or the journal, so a resume creates the same consumer. */
        TRY(delete_from(ctx, ctx->step->stream, reply, err));
        if (reply->outcome == OUTCOME_OK) {
            (void)wait_pause(&wait);
            TRY(step_send(ctx, reply, err));
        }
    }
    return ST_OK;
}

/* The create was refused, because a client has created the consumer. */
static enum fs_status move_existing(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    API_REPLY(found);
    uint64_t start = json_u64(step_body(ctx), "config.opt_start_seq");
    enum fs_status status = ST_OK;
    reply->code = 0;
    reply->outcome = OUTCOME_UNKNOWN; /* the step looks again */
    if (step_query_consumer(ctx, ctx->step->stream, ctx->step->consumer, &found) ==
            STEP_CHECK_YES &&
        check_info(ctx, json_span_buf(&found.body)) != STEP_CHECK_YES) {
        /* Closing has overwritten the client's settings, and would otherwise last. */
        struct json_span info = json_span_buf(&found.body);
        status = adopt_existing(
            ctx, json_get(adopt_is_left_closed(info) ? step_body(ctx) : info, "config"),
            start > 0 ? start - 1 : 0, reply, err);
        reply->is_confirmed = status == ST_OK;
        step_note(ctx, "%s", reply->text);
    }
    return status;
}

static enum fs_status execute_consumer(struct step_ctx *ctx, struct api_reply *reply,
                                       struct err *err)
{
    char origin[STREAM_NAME_BYTES];
    bool is_proved = true;
    /* An interrupted run may have sent the create but not the delete. */
    if (!ctx->was_sent || check_new(ctx) != STEP_CHECK_YES) {
        TRY(create_new(ctx, reply, err));
        if (reply->code == JS_ERR_CONSUMER_EXISTS && step_has_planned(ctx, "ack_seq")) {
            return move_existing(ctx, reply, err);
        }
        if (reply->outcome != OUTCOME_OK) {
            return ST_OK;
        }
        ctx->was_sent = true; /* pins the start sequence, even if the old consumer advances */
        struct json_span info = json_span_buf(&reply->body);
        is_proved = json_has(info, "delivered") && check_info(ctx, info) == STEP_CHECK_YES;
    }
    enum fs_status status = ST_OK;
    /* The old consumer goes only once the new one exists, so one of them always has the position. A
     * crash in between leaves both, which can repeat deliveries but skips none. */
    if (step_planned_text(ctx, ORIGIN, origin, sizeof(origin))) {
        status = delete_from(ctx, origin, reply, err);
        step_note(ctx, MOVED);
    }
    reply->is_confirmed = is_proved && status == ST_OK && reply->outcome == OUTCOME_OK;
    return status;
}

static enum step_check check_consumer(struct step_ctx *ctx)
{
    API_REPLY(reply);
    enum step_check checked = check_new(ctx);
    bool is_unmoved = checked == STEP_CHECK_NO && !ctx->was_sent;
    if (!step_has_planned(ctx, ORIGIN) || (checked != STEP_CHECK_YES && !is_unmoved)) {
        return checked;
    }
    enum step_check old = query_old(ctx, &reply);
    bool is_deleted = old == STEP_CHECK_NO && reply.code == JS_ERR_NO_CONSUMER;
    if (checked == STEP_CHECK_YES) {
        if (old == STEP_CHECK_YES) {
            return step_report(ctx, STEP_CHECK_NO, "the old consumer still exists");
        }
        return step_report(ctx, STEP_CHECK_YES, "%s", old == STEP_CHECK_NO ? MOVED : OLD_SILENT);
    }
    if (is_deleted) {
        return step_report(ctx, STEP_CHECK_YES,
                           "the consumer was deleted by its owner: nothing to move");
    }
    return old == STEP_CHECK_NO_RESPONSE ? old : STEP_CHECK_NO;
}

/* start_seq belongs to one consumer, so values from other steps of the stream are not used. */
static enum fs_status fill_consumer(struct step_ctx *ctx, struct strbuf *out, struct err *err)
{
    const struct plan_step *step = ctx->step;
    const char *done = plan_step_value(step, "ack_seq");
    if (step_has_planned(ctx, ORIGIN)) {
        return fill_moved(ctx, out, err);
    }
    if (step_has_planned(ctx, PLAN_READER)) {
        return fill_reader(ctx, out, err);
    }
    char text[NUMBER_TEXT_BYTES];
    uint64_t number = 0;
    if (step_has_planned(ctx, "start_seq")) {
        return plan_fill(step->body, step->values, step->value_count, NULL, 0, out, err);
    }
    if (done == NULL || !number_parse_u64(done, strlen(done), &number)) {
        return err_set(err, ST_NOT_FOUND, "the ack floor of %s is unknown", step->consumer);
    }
    TRY(step_map_floor(ctx, number, &number, err));
    number_print_u64(text, number);
    TRY(journal_value(ctx->right.journal, step->id, "start_seq", text, err));
    return fill_start(ctx, text, out, err);
}

const struct step_ops step_ops_consumer = {
    .check = check_consumer,
    .execute = execute_consumer,
    .render = fill_consumer,
    .timeout_ns = 20 * NS_PER_S,
    .is_one_request = true,
};
