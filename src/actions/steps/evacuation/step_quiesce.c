/*
 * step_quiesce.c - QUIESCE: wait until no quorum of a fenced origin can accept a write, and drain it.
 *
 * Rules: a replica that lacks the fence may be elected later, so each one that reports must show it.
 *        If the silent ones are a quorum, the guards must confirm their death.
 *        A slow leader may still acknowledge a write after the drain. ERASE copies such messages.
 *        An application's update may lift the fence. The run then renews it, and repeats this step.
 * See:   origin_replicas.c; core/plan/promotion/plan_evacuate.c
 */
#include "step_quiesce.h"

#include <inttypes.h>

#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/core/health/view_subjects.h"
#include "origin_replicas.h"

#define STILL_NS (500 * NS_PER_MS) /* for the writes that were accepted before the fence */

struct step_quiesce {
    int64_t since_ns; /* since when the fenced origin is known to end at last_seq; 0 never */
    uint64_t last_seq;
    bool is_lifted;
    struct origin_replicas replicas;
};

bool step_found_fence_lifted(const struct step_ctx *ctx)
{
    const struct step_quiesce *state = ctx->state;
    return ctx->step->kind == DO_QUIESCE && state != NULL && state->is_lifted;
}

static enum step_check check_dead(struct step_ctx *ctx)
{
    const struct run_hooks *hooks = &ctx->options->hooks;
    struct err err = {0};
    if (hooks->judge_death != NULL &&
        hooks->judge_death(hooks->context, step_index(ctx), &err) != ST_OK) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    return STEP_CHECK_YES;
}

static enum step_check check_drained(struct step_ctx *ctx, const struct origin_replicas *replicas,
                                     int64_t asked_ns)
{
    struct step_quiesce *state = ctx->state;
    struct stream_state mirror = {0};
    struct err err = {0};
    if (!replicas->has_leader) {
        return step_report(ctx, STEP_CHECK_NO, "the origin has no leader to drain it");
    }
    if (state->since_ns == 0 || state->last_seq != replicas->last_seq) {
        state->since_ns = clock_mono_ns();
        state->last_seq = replicas->last_seq;
    }
    if (step_query_expected_state(ctx, &mirror) != STEP_CHECK_YES) {
        return STEP_CHECK_NO_RESPONSE;
    }
    ctx->progress = mirror.last_seq;
    ctx->again_ns =
        clock_mono_ns() + STILL_NS / 2; /* each check makes a sick server list its streams */
    if (replicas->leader_seq < replicas->last_seq ||
        step_has_copied(ctx, ctx->step->stream, mirror.last_seq, replicas->last_seq) !=
            STEP_CHECK_YES) {
        return step_report(ctx, STEP_CHECK_NO,
                           "%.100s has only the messages up to %" PRIu64 " of %" PRIu64,
                           ctx->step->expect, mirror.last_seq, replicas->last_seq);
    }
    if (asked_ns < state->since_ns + STILL_NS) {
        ctx->again_ns = state->since_ns + STILL_NS;
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "both streams are equal; checking again");
    }
    const struct stream_state origin = {.last_seq = replicas->last_seq};
    if (step_keep_drained(ctx, &origin, mirror.last_seq, &err) != ST_OK) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    return step_report(ctx, STEP_CHECK_YES, "%.200s has all messages up to %" PRIu64,
                       ctx->step->expect, replicas->last_seq);
}

/* Has FILL ended the mirroring since a drain? That drain's end then stays, and ERASE copies what follows it. */
static enum step_check query_filled(struct step_ctx *ctx)
{
    if (step_value(ctx, STEP_DRAINED) == NULL) {
        return STEP_CHECK_NO;
    }
    API_REPLY(reply);
    return step_query_expected(ctx, &reply) == STEP_CHECK_YES
               ? step_check_of(!step_info_of(&reply).config.is_mirror)
               : STEP_CHECK_NO_RESPONSE;
}

/* An origin that has regained its quorum since the plan has fed its mirror, and its consumers have gone on. */
static enum step_check keep_revived(struct step_ctx *ctx)
{
    API_REPLY(reply);
    struct err err = {0};
    char last[NUMBER_TEXT_BYTES];
    if (step_query_expected(ctx, &reply) != STEP_CHECK_YES) {
        return STEP_CHECK_NO_RESPONSE;
    }
    const struct stream_info mirror = step_info_of(&reply);
    number_print_u64(last, mirror.state.last_seq);
    return !mirror.config.is_mirror || step_keep(ctx, STEP_REVIVED, last, &err) == ST_OK
               ? STEP_CHECK_YES
               : step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
}

static enum step_check check_quiet(struct step_ctx *ctx)
{
    struct step_quiesce *state = ctx->state;
    struct origin_replicas *replicas = &state->replicas;
    int64_t asked_ns = clock_mono_ns();
    enum step_check checked = origin_query_fenced(ctx, replicas);
    state->is_lifted = replicas->unfenced[0] != '\0' &&
                       step_query_listed(ctx, SUBJECT_PARKING ">") == STEP_CHECK_NO;
    if (state->is_lifted) {
        state->since_ns = 0;
        return step_report(ctx, STEP_CHECK_NO,
                           "an update of %.200s has lifted its fence: stop the applications that "
                           "update it, and resume the run",
                           ctx->step->stream);
    }
    if (checked != STEP_CHECK_YES) {
        return checked;
    }
    checked = step_has_planned(ctx, PLAN_CATCH_UP) ? query_filled(ctx) : STEP_CHECK_YES;
    if (checked != STEP_CHECK_YES) {
        return checked == STEP_CHECK_NO ? check_drained(ctx, replicas, asked_ns) : checked;
    }
    if (replicas->may_be_cut_off && check_dead(ctx) != STEP_CHECK_YES) {
        return STEP_CHECK_NO_RESPONSE;
    }
    if (replicas->has_leader && ctx->step->expect != NULL) {
        TRY_CHECK(keep_revived(ctx));
    }
    return step_report(ctx, STEP_CHECK_YES,
                       "%zu replica%s the fence, and no other one leads the stream",
                       replicas->holding.count, replicas->holding.count == 1 ? " shows" : "s show");
}

const struct step_ops step_ops_quiesce = {
    .check = check_quiet,
    .timeout_ns = 20 * NS_PER_S,
    .pause_ns = 50 * NS_PER_MS,
    .state_bytes = sizeof(struct step_quiesce),
};
