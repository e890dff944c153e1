/*
 * unfed_copy.c - see unfed_copy.h.
 *
 * Rules: an observer that returns meanwhile does no harm, because each write expects the pages' last sequence.
 * See:   tests/integration/keep_names/queue_copy.py
 */
#include "unfed_copy.h"

#include "farshore/actions/job_copier.h"
#include "farshore/base/clock.h"

void unfed_copy_attend(struct step_ctx *ctx, struct unfed_copy *self, const char *queue,
                       const struct stream_info *copy, int64_t delay_ns)
{
    char name[STREAM_NAME_BYTES];
    struct err err = {0};
    if (self->since_ns == 0 || copy->state.last_seq != self->last_seq) {
        self->last_seq = copy->state.last_seq;
        self->since_ns = clock_mono_ns();
    }
    self->is_taken_over = self->is_taken_over || clock_mono_ns() - self->since_ns >= delay_ns;
    if (!self->is_taken_over || !json_get_text(copy->config.name, "", name, sizeof(name))) {
        return;
    }
    const struct copier_round round = {.api = ctx->api,
                                       .permit = ctx->right.permit,
                                       .queue = queue,
                                       .queue_region = ctx->step->region,
                                       .copy = name,
                                       .region = ctx->step->region,
                                       .free_bytes = -1};
    AUTO(job_copier_close_at) struct job_copier *copier = job_copier_open();
    if (copier != NULL && job_copier_catch_up(copier, &round, &err) != ST_OK) {
        step_note(ctx, "%.200s gets no new jobs: %.250s", name, err.text);
    }
}
