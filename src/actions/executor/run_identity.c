/*
 * run_identity.c - register with the API client which stream each name of a run refers to.
 *
 * How:   a name means the stream that it had when the run was planned. After a step that creates a
 *        stream, it means the one that this step left, whose creation time is journaled for a resume.
 * See:   api_identity.c, which refuses every change to another stream
 */
#include <stdio.h>
#include <string.h>

#include "actions/client/api_identity.h"
#include "executor.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/step_subjects.h"

#define CREATED "created_ns"
#define SKEW_NS NS_PER_S /* between two servers, where a journal has no creation time */

static int64_t journaled_creation(const struct journal_step *step)
{
    int64_t created_ns = 0;
    for (size_t i = 0; i < step->value_count; i++) {
        if (strcmp(step->values[i].name, CREATED) == 0) {
            (void)json_get_i64(json_span_text(step->values[i].json), "", &created_ns);
        }
    }
    return created_ns;
}

/* A rollback creates again what its step had deleted. */
static bool was_recreated(const struct journal_step *step)
{
    return step->undone_at_ns != 0 && step_subjects_of(step->plan.kind)->deletes_stream;
}

/* No run is older than its lock bucket, whose creation time the journal has as `cluster`. */
static bool has_wrong_clock(const struct journal_state *logged)
{
    char quoted[64];
    int64_t bucket_ns = 0;
    (void)snprintf(quoted, sizeof(quoted), "\"%.40s\"",
                   logged->head.cluster != NULL ? logged->head.cluster : "");
    return json_get_time(json_span_text(quoted), "", &bucket_ns) &&
           bucket_ns > logged->begun_at_ns + SKEW_NS;
}

void run_identity_begin(struct executor *exec)
{
    const struct run_options *options = exec->options;
    const struct journal_state *logged = options->logged;
    if (logged == NULL) {
        exec->planned_ns = options->planned_ns != 0 ? options->planned_ns : clock_wall_ns();
        api_trust_plan(options->api, exec->planned_ns);
        return;
    }
    if (has_wrong_clock(logged)) { /* its times prove nothing, so only later streams are refused */
        exec->planned_ns = clock_wall_ns();
        return;
    }
    exec->planned_ns = logged->begun_at_ns;
    for (size_t i = 0; i < logged->step_count; i++) {
        const struct journal_step *step = &logged->steps[i];
        struct api *api = api_in_account(options->api, plan_step_key(&step->plan));
        char stream[STREAM_NAME_BYTES];
        int64_t created_ns = journaled_creation(step);
        if (step->state == STEP_DONE && api_creates_stream(step->plan.subject, stream)) {
            (void)api_mean_stream(api, step->plan.region, stream,
                                  step->ended_at_ns + (created_ns == 0 ? SKEW_NS : 0), created_ns);
        } else if (step->state == STEP_DONE && step->plan.kind == DO_ERASE) {
            api_note_origin_deleted(api, step->plan.region, step->plan.stream, step->ended_at_ns);
        } else if (was_recreated(step)) {
            (void)api_mean_stream(api, step->plan.region, step->plan.stream,
                                  step->undone_at_ns + SKEW_NS, 0);
        }
    }
}

void run_identity_open(const struct step_ctx *ctx)
{
    char stream[STREAM_NAME_BYTES];
    if (api_creates_stream(ctx->step->subject, stream)) {
        (void)api_mean_stream(ctx->api, ctx->step->region, stream, API_ANY_STREAM, 0);
    }
    if (step_has_planned(ctx, PLAN_INTERIM)) { /* another run may have deleted the origin */
        api_note_origin_deleted(ctx->api, ctx->step->region, ctx->step->stream, clock_wall_ns());
        api_note_origin_deleted(ctx->api, ctx->step->region, ctx->step->expect, clock_wall_ns());
    }
}

void run_identity_close(const struct step_ctx *ctx, bool is_done)
{
    char stream[STREAM_NAME_BYTES], number[NUMBER_TEXT_BYTES];
    if (is_done && ctx->step->kind == DO_ERASE) {
        api_note_origin_deleted(ctx->api, ctx->step->region, ctx->step->stream, clock_wall_ns());
    }
    if (!api_creates_stream(ctx->step->subject, stream)) {
        return;
    }
    int64_t created_ns = api_mean_stream(ctx->api, ctx->step->region, stream, clock_wall_ns(), 0);
    if (is_done && created_ns != 0) {
        number_print_i64(number, created_ns);
        (void)journal_value(ctx->right.journal, ctx->step->id, CREATED, number, NULL);
    }
}
