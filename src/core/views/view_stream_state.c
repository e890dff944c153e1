/*
 * view_stream_state.c - each application stream's state, its progress in a run, and its history.
 *
 * See: tests/unit/core/health/test_stream_states.c
 */
#include "farshore/core/views/view_stream_state.h"

#include "core/health/mirrors/trends.h"
#include "core/health/sourcing/sourcing.h"
#include "core/health/sourcing/sourcing_rows.h"
#include "core/health/stream_life.h"
#include "core/health/stream_states.h"

static bool is_reclaimed_copy(const struct model *model, size_t index)
{
    const struct stream_row *row = &model->streams[index];
    if (!row->is_interim) {
        return false;
    }
    for (uint32_t m = row->first_mirror; m != ROW_NONE; m = model->mirrors[m].sibling) {
        if (stream_copied_from(model, &model->streams[model->mirrors[m].stream]) != ROW_NONE) {
            return true;
        }
    }
    return row->first_mirror == ROW_NONE && stream_state_of(model, (uint32_t)index).is_handing_over;
}

bool view_stream_is_interim(const struct model *model, size_t index)
{
    const struct stream_row *row = &model->streams[index];
    return row->account != NULL && (is_reclaimed_copy(model, index) || stream_is_move_copy(row));
}

/* For a moment in a switchover two streams seem to mirror each other. The later report is right. */
static bool has_become_mirror(const struct model *model, size_t index)
{
    const struct stream_row *row = &model->streams[index];
    const struct mirror_row *own = row->mirror != ROW_NONE ? &model->mirrors[row->mirror] : NULL;
    uint32_t reverse = own != NULL ? model->streams[own->origin].mirror : ROW_NONE;
    return reverse != ROW_NONE && model->mirrors[reverse].origin == index &&
           own->report_mono_ns > model->mirrors[reverse].report_mono_ns;
}

bool view_stream_state(const struct model *model, size_t index, struct stream_state_view *out)
{
    const struct stream_row *row = &model->streams[index];
    streams_read_ahead(model, index);
    if (!stream_has_state(model, row) || is_reclaimed_copy(model, index) ||
        has_become_mirror(model, index)) {
        return false;
    }
    const struct stream_state_row state = stream_state_of(model, (uint32_t)index);
    bool is_open = state.done < state.steps;
    *out = (struct stream_state_view){
        .account = row->account,
        .stream = row->stream,
        .region = row->region != ROW_NONE ? model->regions[row->region].name : NULL,
        .successor = row->successor != NULL && stream_stand_in(model, row) != ROW_NONE
                         ? row->successor
                         : NULL,
        .life = state.life,
        .is_paired = stream_is_paired(model, row),
        .is_unprotected = row->is_unprotected,
        .has_lagged = state.lagged_mono_ns != 0,
        .loss_key = state.loss_key,
        .lag_key = state.lag_key,
        .progress = {.steps = state.steps,
                     .done = state.done,
                     .action = is_open ? stream_progress_action(state.phase) : NULL,
                     .state = is_open ? state.step_state : ACT_STEP_DONE}};
    if (stream_progress_is_partial(model)) {
        out->progress.steps = out->progress.done = 0;
        out->progress.state = is_open ? state.step_state : ACT_STEP_NOT_STARTED;
    }
    return !state.is_successor || row->first_mirror != ROW_NONE;
}

size_t view_source_origin(const struct model *model, size_t source_index)
{
    const struct stream_row *origin = sourcing_origin(model, &model->sourcing.rows[source_index]);
    return origin != NULL ? (size_t)(origin - model->streams) : VIEW_NO_STREAM;
}

static bool has_ended(const struct model *model, const struct trend_row *row)
{
    return model_age(model, row->sampled.mono_ns) > 2 * model->interval_ns;
}

void view_trend(const struct model *model, size_t index, enum trend_span span,
                struct trend_view *out)
{
    const struct trend_row *row = index != VIEW_NO_STREAM  ? trend_of(model, index)
                                  : model->trend_count > 0 ? &model->trends[0]
                                                           : NULL;
    for (size_t i = 0; i < TREND_STEPS; i++) {
        out->lag.steps[i] = row != NULL ? (int64_t)row->spans[span].lag[i] - 1 : -1;
        out->writes.steps[i] = row != NULL ? (int64_t)row->spans[span].writes[i] - 1 : -1;
    }
    out->span_ns = TREND_STEPS * trend_step_ns(span);
    out->ended_at_ns = row != NULL && has_ended(model, row) ? row->sampled.at_ns : 0;
}

uint32_t view_trends_unsampled(const struct model *model)
{
    uint32_t count = 0;
    for (uint32_t i = 1; i < model->trend_count; i++) {
        count += has_ended(model, &model->trends[i]) ? 1 : 0;
    }
    return count;
}
