/*
 * step_unreserve.c - UNRESERVE: let a reclaimed stream have its subjects, once it has all messages.
 *
 * Why:   an application's create-or-update promotes the copy as soon as the servers allow it, and a
 *        promoted stream copies nothing more. So the interim stream's fence keeps a reserving subject
 *        (core/formats/move.h) until the drain has ended.
 * How:   normally this step only replaces that subject with the mark of the drain (drain_mark.h). But
 *        nothing can reserve subjects without wildcards, and a fence may have let a write through
 *        after another run's drain. The messages that only the interim stream has are then published
 *        to the promoted copy first.
 * Rules: while the reserving subject exists, the drain counts as unfinished, on any machine. A queue
 *        cannot show which messages it has had, so they may be published again, under their ids.
 * See:   plan_reclaim.c; tests/integration/keep_names/declaring.py
 */
#include "step_unreserve.h"

#include <inttypes.h>
#include <string.h>

#include "actions/steps/moves/drain_mark.h"
#include "actions/steps/step_state.h"
#include "actions/streams/stream_reader.h"
#include "farshore/actions/run.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/carry.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/move.h"
#include "farshore/core/formats/stream_info.h"

/* ---- messages that interest retention has dropped ---- */

static bool is_adoption_on_successor(const struct plan_step *step, const struct plan_step *other)
{
    return other->kind == DO_ADOPT && other->consumer != NULL &&
           text_equal(other->stream, step->expect) && text_equal(other->account, step->account);
}

/* Lower *floor to the consumer's ack floor if it can never get all of its messages after that. */
static enum fs_status check_backlog(struct step_ctx *ctx, const struct plan_step *adoption,
                                    int64_t stream_created_ns, uint64_t *floor, struct err *err)
{
    const char *subject = JS_SUBJECT(JS_CONSUMER_INFO, adoption->stream, adoption->consumer);
    API_REPLY(reply);
    int64_t created_ns = 0;
    uint64_t acked = json_u64(json_span_text(plan_step_value(adoption, "ack_seq")), ""), owed = 0;
    enum step_check checked = step_query(ctx, subject, NULL, &reply);
    struct json_span info = json_span_buf(&reply.body);
    const struct stream_range backlog = {.region = ctx->step->region,
                                         .stream = ctx->step->stream,
                                         .first = acked + 1,
                                         .filters_of = json_get(info, "config")};
    enum fs_status status = checked == STEP_CHECK_NO_RESPONSE
                                ? err_set(err, ST_TIMEOUT, "%.200s: %.250s", subject, ctx->text)
                                : ST_OK;
    /* A consumer that came with the stream has the older creation time. */
    if (checked == STEP_CHECK_YES && json_get_time(info, "created", &created_ns) &&
        created_ns >= stream_created_ns) {
        status = stream_reader_count(ctx->api, &backlog, &owed, err);
    }
    if (json_u64(info, "num_pending") + json_u64(info, "delivered.consumer_seq") < owed &&
        acked < *floor) {
        *floor = acked;
    }
    return status;
}

enum fs_status step_find_dropped(struct step_ctx *ctx, struct json_span successor, uint64_t *floor,
                                 struct err *err)
{
    const struct stream_info info = stream_info_of(successor);
    *floor = UINT64_MAX;
    if (info.config.retention != RETENTION_INTEREST || !info.has_created) {
        return ST_OK;
    }
    for (size_t i = 0; i < ctx->options->step_count; i++) {
        if (is_adoption_on_successor(ctx->step, &ctx->options->steps[i])) {
            TRY(check_backlog(ctx, &ctx->options->steps[i], info.created_ns, floor, err));
        }
    }
    return ST_OK;
}

/* ---- a copy that was promoted without this run's drain ---- */

/* The last sequence that a step of this run saw the copy mirror, or that the plan counts on. */
static uint64_t last_seen_mirrored(const struct step_ctx *ctx)
{
    const char *const seen[] = {plan_step_value(ctx->step, PLAN_SUCCESSOR_SEQ),
                                step_value_of(ctx, ctx->step->expect, STEP_MIRRORED),
                                step_value(ctx, STEP_MIRRORED)};
    uint64_t last = 0;
    for (size_t i = 0; i < sizeof(seen) / sizeof(*seen); i++) {
        uint64_t seq = json_u64(json_span_text(seen[i]), "");
        last = seq > last ? seq : last;
    }
    return last;
}

/* Does the successor still reach `seq`, and begin with the interim stream's message? It does not if its
 * servers have restarted it empty, or if a client has deleted it and created it again. */
static enum step_check is_still_copy(struct step_ctx *ctx, const struct stream_state *interim,
                                     const struct stream_state *successor, uint64_t seq)
{
    TRY_CHECK(step_has_copied(ctx, ctx->step->stream, successor->last_seq, seq));
    bool has_first = interim->messages > 0 && interim->first_seq <= seq;
    return has_first ? step_is_copied(ctx, interim->first_seq) : STEP_CHECK_YES;
}

/* The sequence up to which the promoted copy has received the interim stream's messages. */
static enum fs_status find_mirrored(struct step_ctx *ctx, const struct stream_info *interim,
                                    const struct stream_info *successor, uint64_t *out,
                                    struct err *err)
{
    const struct plan_step *step = ctx->step;
    uint64_t marked = 0, seen = last_seen_mirrored(ctx);
    bool is_marked = drain_mark_read(interim->config.raw, &marked);
    seen = marked > seen ? marked : seen;
    TRY(step_find_boundary(ctx, false, out, err));
    enum step_check is_copy = STEP_CHECK_YES;
    if (seen > *out) {
        *out = seen;
        is_copy = is_still_copy(ctx, &interim->state, &successor->state, *out);
    } else if (!is_marked && !step_has_planned(ctx, PLAN_SUCCESSOR_SEQ)) {
        /* A promotion by restore frees the name for a moment. After a finished drain, the successor
         * may have dropped every message that would show a common history. */
        bool has_dropped = !move_is_reserving(interim->config.raw) &&
                           successor->state.first_seq > interim->state.first_seq;
        is_copy = step_check_of(*out > 0 || interim->state.messages == 0 || has_dropped);
    }
    return is_copy != STEP_CHECK_NO
               ? step_require(ctx, is_copy, err)
               : err_set(
                     err, ST_REFUSED,
                     "%.120s lacks the messages of %.120s, because another client has created it "
                     "or it has restarted empty: save what it holds, delete it, and plan again",
                     step->expect, step->stream);
}

/* REMOVE verifies that the successor still reaches the copies. */
static enum fs_status keep_copied_to(struct step_ctx *ctx, struct err *err)
{
    char json[NUMBER_TEXT_BYTES];
    struct stream_state successor = {0};
    enum fs_status status = step_require(ctx, step_query_expected_state(ctx, &successor), err);
    number_print_u64(json, successor.last_seq);
    TRY(status);
    return step_keep(ctx, STEP_COPIED_TO, json, err);
}

static enum fs_status copy_rest(struct step_ctx *ctx, const struct stream_info *interim,
                                const struct stream_info *successor, struct err *err)
{
    const struct plan_step *step = ctx->step;
    struct step_copy *copy = ctx->state;
    const struct stream_state held = interim->state;
    uint64_t mirrored = 0, dropped = 0;
    TRY(find_mirrored(ctx, interim, successor, &mirrored, err));
    TRY(step_require(ctx, step_keep_mirrored(ctx, mirrored), err));
    TRY(step_find_dropped(ctx, successor->raw, &dropped, err));
    uint64_t after = dropped < mirrored ? dropped : mirrored;
    if (after < held.last_seq) {
        step_end_copying(ctx);
        copy->copying = copying_new(&(struct copying_options){.api = ctx->api,
                                                              .stream = step->stream,
                                                              .region = step->region,
                                                              .successor = step->expect,
                                                              .successor_region = step->region,
                                                              .successor_seq = after,
                                                              .reads_queues = true,
                                                              .has_dropped = dropped < mirrored,
                                                              .is_stopping = ctx->is_stopping,
                                                              .on_status = ctx->on_status,
                                                              .context = ctx->listener});
        if (copy->copying == NULL) {
            return err_no_memory(err);
        }
        TRY(step_copy_all(ctx, err));
        TRY(keep_copied_to(ctx, err));
    }
    /* REMOVE compares the streams at this sequence, so it must be one that they share. */
    return step_keep_drained(ctx, &held, after < held.last_seq ? 0 : after, err);
}

bool step_read_mirrored(const struct stream_config *successor, uint64_t *seq)
{
    char text[NUMBER_TEXT_BYTES];
    return move_is_being_filled(successor->raw) &&
           json_get_text(json_member(successor->metadata, CARRY_MIRRORED_KEY), "", text,
                         sizeof(text)) &&
           number_parse_u64(text, strlen(text), seq);
}

enum fs_status step_complete_drain(struct step_ctx *ctx, const struct stream_info *fenced,
                                   struct err *err)
{
    API_REPLY(reply);
    TRY(step_require(ctx, step_query_replicas(ctx, fenced->raw), err));
    TRY(step_require(ctx, step_query_expected(ctx, &reply), err));
    const struct stream_info successor = step_info_of(&reply);
    struct stream_state drained = fenced->state;
    if (step_read_mirrored(&successor.config, &drained.last_seq)) {
        /* REMOVE finds any later message. */
        TRY(step_keep_drained(ctx, &drained, drained.last_seq, err));
    } else if (successor.config.is_mirror || successor.config.is_half_restored) {
        return err_set(err, ST_REFUSED, "this run has not drained %.255s: plan again",
                       ctx->step->stream);
    } else {
        TRY(copy_rest(ctx, fenced, &successor, err));
    }
    return ST_OK;
}

void step_append_completion(struct step_ctx *ctx)
{
    const struct step_copy *copy = ctx->state;
    struct copying_state state = {0};
    if (copy != NULL && copy->copying != NULL) {
        copying_state(copy->copying, &state);
    }
    if (state.copied > 0) {
        step_append(ctx,
                    "; %" PRIu64 " messages that may have missed the drain were added at the end "
                    "of %.150s",
                    state.copied, ctx->step->expect);
    }
}

/* ---- the step ---- */

static void describe(struct step_ctx *ctx)
{
    step_note(ctx, "%.150s has all messages of %.150s", ctx->step->expect, ctx->step->stream);
    step_append_completion(ctx);
}

/* The last sequence that the successor is known to have mirrored. */
static uint64_t drained_seq(const struct step_ctx *ctx)
{
    uint64_t drained = json_u64(json_span_text(step_value(ctx, STEP_DRAINED)), PLAN_SUCCESSOR_SEQ);
    uint64_t seen = last_seen_mirrored(ctx);
    return drained > seen ? drained : seen;
}

static enum step_check check_unreserved(struct step_ctx *ctx)
{
    if (step_take_handoff(ctx) == 0 && step_check_stream(ctx) != STEP_CHECK_YES) {
        return STEP_CHECK_NO_RESPONSE;
    }
    if (move_is_reserving(step_info_of(&ctx->info).config.raw) ||
        step_value(ctx, STEP_DRAINED) == NULL) {
        return step_report(ctx, STEP_CHECK_NO, "%.255s still reserves the subjects",
                           ctx->step->stream);
    }
    describe(ctx);
    return STEP_CHECK_YES;
}

static enum fs_status execute_unreserve(struct step_ctx *ctx, struct api_reply *reply,
                                        struct err *err)
{
    API_REPLY(info);
    struct json_span config = {0};
    TEXT_BUF(body);
    TRY(step_query_config(ctx, &info, &config, err));
    if (step_value(ctx, STEP_DRAINED) == NULL) {
        const struct stream_info interim = step_info_of(&info);
        TRY(step_complete_drain(ctx, &interim, err));
    }
    /* The reserving subject goes last. A run that dies before this update leaves it in place, so
     * the next run knows that the drain is unfinished, and the interim stream is not deleted. */
    TRY(drain_mark_put(ctx->step->stream, config, drained_seq(ctx), &body, err));
    TRY(step_send_body(ctx, body.text, reply, err));
    reply->is_confirmed = reply->outcome == OUTCOME_OK;
    if (reply->is_confirmed) {
        describe(ctx);
    }
    return ST_OK;
}

const struct step_ops step_ops_unreserve = {
    .check = check_unreserved,
    .execute = execute_unreserve,
    .cleanup = step_end_copying,
    .timeout_ns = 20 * NS_PER_S,
    .is_one_request = true,
    .state_bytes = sizeof(struct step_copy),
};
