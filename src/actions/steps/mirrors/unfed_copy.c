/*
 * unfed_copy.c - see unfed_copy.h.
 *
 * Rules: an observer that returns meanwhile does no harm, because each write expects the pages' last sequence.
 * See:   tests/integration/keep_names/queue_copy.py
 */
#include "unfed_copy.h"

#include "farshore/actions/job_copier.h"
#include "farshore/base/clock.h"

static void copier_end(struct job_copier **copier)
{
    job_copier_close(*copier);
}

static enum fs_status feed(const struct copier_round *round, struct err *err)
{
    AUTO(copier_end) struct job_copier *copier = job_copier_open();
    enum copier_state state = COPIER_BEHIND;
    if (copier == NULL) {
        return err_no_memory(err);
    }
    TRY(job_copier_take_round(copier, round, &state, err)); /* which reads all pages */
    for (int64_t until_ns = clock_mono_ns() + NS_PER_S;
         state == COPIER_BEHIND && clock_mono_ns() < until_ns;) {
        TRY(job_copier_take_round(copier, round, &state, err));
    }
    return state == COPIER_NO_SPACE
               ? err_set(err, ST_FULL, "its pages have used their share of the free space")
               : ST_OK;
}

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
    if (feed(&round, &err) != ST_OK) {
        step_note(ctx, "%.200s gets no new jobs: %.250s", name, err.text);
    }
}
