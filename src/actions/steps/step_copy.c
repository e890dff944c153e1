/*
 * step_copy.c - COPY: what only a fenced stream has goes to the one that took its place.
 *
 * How:   looking is comparing both streams (copying.h), so that it is so as soon as nothing is missing,
 *        whoever copied it. What was read stays with the step while it is made: the next look reads only
 *        what is new.
 * Rules: once all is there the step keeps `drained`: what the fenced stream held. It may be deleted only
 *        while it holds exactly that.
 * See:   docs/OPERATIONS.md "Reconcile"
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "actions/reconcile/copying.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "step.h"

/* ---- what is so ---- */

static void say_left_out(struct step_ctx *ctx, uint64_t count, const char *why)
{
    char number[NUMBER_TEXT_BYTES];
    size_t length = strlen(ctx->text);
    if (count > 0) {
        number_print_grouped(number, (int64_t)count);
        (void)snprintf(ctx->text + length, sizeof(ctx->text) - length, "; %s left out, %s", number,
                       why);
    }
}

static void say(struct step_ctx *ctx, const struct copying_state *state)
{
    const struct copy_counts *counts = &state->counts;
    char all[NUMBER_TEXT_BYTES], missing[NUMBER_TEXT_BYTES], copied[NUMBER_TEXT_BYTES];
    number_print_grouped(all, (int64_t)counts->all);
    number_print_grouped(missing, (int64_t)counts->missing);
    number_print_grouped(copied, (int64_t)state->copied);
    if (counts->missing > 0) {
        (void)snprintf(ctx->text, sizeof(ctx->text), "%s of %s messages are not in %.200s", missing,
                       all, ctx->step->expect);
    } else {
        (void)snprintf(ctx->text, sizeof(ctx->text),
                       "%.200s has all %s unreplicated messages: %s copied now", ctx->step->expect,
                       all, copied);
        say_left_out(ctx, counts->old, "newer ones of their subjects are there");
        say_left_out(ctx, state->by_server, "the old region's server wrote them by itself");
        say_left_out(ctx, state->echoed, "the tail mirror took them from the new stream");
    }
    if (state->dropped > 0) {
        size_t length = strlen(ctx->text);
        number_print_grouped(all, (int64_t)state->dropped);
        (void)snprintf(ctx->text + length, sizeof(ctx->text) - length,
                       "; UP TO %s OLDER MESSAGES ARE LOST: the tail mirror was full", all);
    }
}

/* What was missing before the stream was taken over is in no tail: it is not copied, and must not be forgotten. */
static void say_history(struct step_ctx *ctx)
{
    struct err err = {0};
    if (step_check_history(ctx, &err) == ST_REFUSED) {
        size_t length = strlen(ctx->text);
        (void)snprintf(ctx->text + length, sizeof(ctx->text) - length, "; BUT %.400s", err.text);
    }
}

static enum fs_status begin_copying(struct step_ctx *ctx, struct err *err)
{
    if (ctx->copying == NULL) {
        ctx->copying =
            copying_for_step(ctx->step, &(struct copying_options){.api = ctx->api,
                                                                  .is_stopping = ctx->is_stopping,
                                                                  .tell = ctx->tell,
                                                                  .context = ctx->listener});
    }
    return ctx->copying != NULL ? ST_OK : err_set(err, ST_NO_MEMORY, "no memory");
}

static bool reads_tail_mirror(const struct step_ctx *ctx)
{
    return ctx->step->kind == DO_COPY && plan_step_value(ctx->step, PLAN_TAIL) != NULL;
}

static enum step_truth look_tail(struct step_ctx *ctx)
{
    struct copying_state state = {0};
    struct stream_state heir = {0};
    struct err err = {0};
    enum fs_status status = begin_copying(ctx, &err);
    status = status == ST_OK ? copying_compare(ctx->copying, &err) : status;
    if (ctx->copying != NULL) {
        copying_state(ctx->copying, &state);
        /* Clients go on writing to the successor: what is read of that in another look is none. */
        ctx->progress = state.copied + (status == ST_OK ? 0 : state.read);
    }
    if (status == ST_OK) {
        say(ctx, &state);
        if (state.counts.missing > 0 || (reads_tail_mirror(ctx) && state.held.messages > 0)) {
            return TRUTH_NO;
        }
        if (step_ask_state(ctx, ctx->step->expect, &heir) != TRUTH_YES) {
            return TRUTH_UNTOLD;
        }
        status = step_keep_drained(ctx, &state.held, heir.last_seq, &err);
        if (status == ST_OK && !reads_tail_mirror(ctx)) {
            say_history(ctx);
        }
    }
    if (status != ST_OK) {
        text_copy(ctx->text, sizeof(ctx->text), err.text);
        return status == ST_REFUSED || status == ST_NOT_FOUND ? TRUTH_NO : TRUTH_UNTOLD;
    }
    return TRUTH_YES;
}

/* ---- making it so ---- */

/* Until nothing is missing, or nothing more is taken. now: what was found last. */
static enum fs_status copy_missing(struct step_ctx *ctx, struct copying_state *now, struct err *err)
{
    struct copying_state before;
    enum fs_status status = ST_OK;
    do {
        before = *now;
        status = copying_compare(ctx->copying, err);
        if (status == ST_OK) {
            status = copying_send(ctx->copying, &ctx->right, err);
        }
        copying_state(ctx->copying, now);
        ctx->was_sent = ctx->was_sent || now->copied > 0;
    } while (status == ST_OK && now->counts.missing > 0 &&
             now->copied + now->renamed > before.copied + before.renamed);
    if (status == ST_OK &&
        now->counts.missing > 0) { /* by age, or by a TTL, while others were copied */
        copying_forget(ctx->copying);
    }
    return status;
}

enum fs_status step_copy_all(struct step_ctx *ctx, struct err *err)
{
    struct copying_state state = {0};
    enum fs_status status = begin_copying(ctx, err);
    status = status == ST_OK ? copy_missing(ctx, &state, err) : status;
    return status == ST_OK && state.counts.missing > 0
               ? err_set(err, ST_TIMEOUT, "%" PRIu64 " messages are not in %.255s yet",
                         state.counts.missing, ctx->step->expect)
               : status;
}

enum fs_status step_empty_tail(struct step_ctx *ctx, const char *tail, uint64_t last_seq,
                               struct api_reply *reply, struct err *err)
{
    char subject[STEP_SUBJECT_BYTES], body[48];
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.PURGE.%s", tail);
    (void)snprintf(body, sizeof(body), "{\"seq\":%" PRIu64 "}", last_seq > 0 ? last_seq + 1 : 0);
    const struct api_request request = {
        .region = ctx->step->region, .subject = subject, .body = body};
    return api_change(ctx->api, &ctx->right, &request, reply, err);
}

/* A tail mirror is emptied then: a work queue cannot show later that it had the copies. */
static enum fs_status copy_tail(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct copying_state state = {0};
    enum fs_status status = copy_missing(ctx, &state, err);
    reply->outcome = status == ST_OK ? OUTCOME_OK : OUTCOME_REFUSED;
    return status == ST_OK && reads_tail_mirror(ctx) && state.counts.missing == 0 &&
                   state.held.messages > 0
               ? step_empty_tail(ctx, ctx->step->stream, state.held.last_seq, reply, err)
               : status;
}

void step_end_copying(struct step_ctx *ctx)
{
    copying_free(ctx->copying);
    ctx->copying = NULL;
}

const struct step_ops step_ops_copy = {
    .check = look_tail,
    .execute = copy_tail,
    .timeout_ns = 10 * NS_PER_S,
    .cleanup = step_end_copying,
};
