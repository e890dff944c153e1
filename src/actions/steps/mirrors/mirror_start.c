/*
 * mirror_start.c - when a new mirror begins with one replica, and when it may get the others.
 *
 * Facts: if an origin has dropped old messages, and more expire before the mirror has its first one, the
 *        servers stop the mirror's followers for good (2.15.3: "expected sequence does not match store").
 *        Only the leader of an empty mirror skips to its origin's first sequence.
 * See:   farshore/actions/mirror_direct.h; step_clone.c; step_mirror.c; tests/integration/keep_names/bridge.py
 */
#include "actions/steps/step.h"
#include "farshore/actions/mirror_direct.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/scaling.h"
#include "farshore/core/util/edit.h"

bool step_query_mirrored(struct step_ctx *ctx, struct stream_state *state, enum mirror_start *start)
{
    API_REPLY(reply);
    enum step_check checked = step_query_expected(ctx, &reply);
    const struct stream_info info = step_info_of(&reply);
    bool is_read = checked == STEP_CHECK_YES && info.has_state;
    if (is_read) {
        *state = info.state;
    }
    *start = state->first_seq > 1 ? MIRROR_STARTS_SINGLE : MIRROR_STARTS_WHOLE;
    if (mirror_direct_fails_alone(info.config.raw) || step_has_planned(ctx, PLAN_STARTS_WHOLE)) {
        *start = MIRROR_STARTS_WHOLE;
    } else if (!step_is_across_domains(ctx) &&
               !stream_config_of_text(ctx->step->body).mirror.is_quiet &&
               mirror_direct_copies_alone(info.config.raw, state->messages)) {
        *start = MIRROR_COPIES_SINGLE;
    }
    return is_read;
}

static bool has_started(struct step_ctx *ctx)
{
    struct stream_state origin = {0}, copy = {0};
    if (step_query_expected_state(ctx, &origin) != STEP_CHECK_YES ||
        step_query_state(ctx, ctx->step->stream, &copy) != STEP_CHECK_YES) {
        return false;
    }
    if (copy.messages > 0 || copy.last_seq >= origin.last_seq) {
        return true;
    }
    return copy.last_seq > 0 &&
           step_has_copied_expected(ctx, copy.last_seq, origin.last_seq) == STEP_CHECK_YES;
}

void step_await_mirror_start(struct step_ctx *ctx, int64_t wait_ns)
{
    struct wait wait = wait_begin_for(WAIT_MIRROR_START, wait_ns);
    while (!has_started(ctx) && wait_retry(&wait)) {
    }
}

static void report_progress(struct step_ctx *ctx, struct json_span reply)
{
    const struct stream_info info = stream_info_of(reply);
    char left[NUMBER_TEXT_BYTES];
    number_print_grouped(left, (int64_t)(info.mirror.lag & INT64_MAX));
    step_note(ctx, "%.1f MB on one replica, %s messages left", (double)info.state.bytes / 1e6,
              left);
    step_show_status(ctx, "%s", ctx->text);
}

struct copy_wait {
    struct step_ctx *ctx;
    int64_t reported_ns;
};

static bool goes_on(void *context, struct json_span info)
{
    struct copy_wait *wait = context;
    if (info.length > 0 && clock_mono_ns() - wait->reported_ns >= NS_PER_S) {
        wait->reported_ns = clock_mono_ns();
        report_progress(wait->ctx, info);
    }
    return !step_is_stopping(wait->ctx);
}

/* A mirror that has stalled is left to the step's own check, which reports it. */
enum fs_status step_await_direct_copy(struct step_ctx *ctx, bool *is_behind, struct err *err)
{
    const struct mirror_direct_wait wait = {.api = ctx->api,
                                            .region = ctx->step->region,
                                            .mirror = ctx->step->stream,
                                            .origin = ctx->step->expect,
                                            .is_brief = step_has_planned(ctx, PLAN_SYNCED) &&
                                                        step_copies_interim(ctx),
                                            .goes_on = goes_on,
                                            .context = &(struct copy_wait){ctx, clock_mono_ns()}};
    enum mirror_direct_end end = mirror_direct_await(&wait);
    if (is_behind != NULL) {
        *is_behind = end == MIRROR_DIRECT_BEHIND;
    }
    return end != MIRROR_DIRECT_INTERRUPTED
               ? ST_OK
               : err_set(err, ST_REFUSED, "interrupted while %.255s caught up with one replica",
                         ctx->step->stream);
}

bool step_copies_interim(const struct step_ctx *ctx)
{
    return json_is_text(step_planned(ctx, PLAN_INTERIM), "", ctx->step->expect);
}

enum fs_status step_allow_direct(struct step_ctx *ctx, bool is_allowed, struct err *err)
{
    const struct edit edit = {"allow_direct", is_allowed ? "true" : "false"};
    const char *subject = JS_SUBJECT(JS_STREAM_UPDATE, ctx->step->expect);
    API_REPLY(reply);
    struct stream_info info;
    TEXT_BUF(body);
    if (step_query_info(ctx, ctx->step->expect, &reply, &info) != STEP_CHECK_YES) {
        return err_set(err, ST_TIMEOUT, "%s", ctx->text);
    } else if (info.config.allow_direct != is_allowed) {
        TRY(edit_object(info.config.raw.text, info.config.raw.length, &edit, 1, &body, err));
        TRY(step_change(ctx, subject, body.text, &reply, err));
    }
    if (reply.outcome != OUTCOME_OK) {
        return err_set(err, ST_REFUSED,
                       "the servers did not confirm allow_direct on %.200s: %.200s",
                       ctx->step->expect, reply.text);
    }
    return ST_OK;
}
