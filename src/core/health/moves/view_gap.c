/*
 * view_gap.c - for how long a stream's writes are paused while it moves.
 *
 * How:   from the times of the run's steps, so that it also works in a replay. Streams move in
 *        parallel, so a stream's steps are looked up by role and name.
 * See:   include/farshore/core/health/view_gap.h; tests/unit/core/query/test_gap.c
 */
#include "farshore/core/health/view_gap.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "core/util/line.h"
#include "core/util/store.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"

static const struct run_row *pausing_run(const struct model *model, enum run_place place)
{
    const struct run_row *row = run_at(model, place == RUN_HERE);
    return row != NULL && (row->traits & RUN_PAUSES_WRITES) != 0 ? row : NULL;
}

/* The stream whose writes the step stops or resumes, or NULL. Of a failover's, only the drained ones were in use. */
static const char *paused_stream(const struct run_row *row, uint32_t step)
{
    struct step_class class = row->steps[step].class;
    if (class.role != STEP_ROLE_STOPS_WRITES && class.role != STEP_ROLE_RESUMES_WRITES) {
        return NULL;
    }
    const char *stream = row->steps[step].id + class.object_at;
    bool was_in_use = (row->traits & RUN_RECLAIMS_NAMES) == 0 ||
                      run_find_step(row, STEP_ROLE_DRAINS, stream) != ROW_NONE;
    return was_in_use ? stream : NULL;
}

/* When the fence step began, just before its request; NEVER if unknown or not fenced. */
static int64_t fence_start_ns(const struct run_step_row *fence)
{
    if (fence->since.mono_ns == NEVER || fence->state == ACT_STEP_NOT_STARTED ||
        fence->state == ACT_STEP_REFUSED) {
        return NEVER;
    }
    return fence->since.mono_ns - (fence->state != ACT_STEP_RUNNING ? fence->took_ns : 0);
}

/* -1 if unknown, or if the writes were not paused. */
static int64_t gap_of(const struct model *model, const struct run_row *row, uint32_t fence,
                      uint32_t resume, bool *is_open)
{
    const struct run_step_row *last = resume != ROW_NONE ? &row->steps[resume] : NULL;
    int64_t from_ns = fence_start_ns(&row->steps[fence]);
    *is_open = last == NULL || last->state != ACT_STEP_DONE;
    if (from_ns == NEVER || last == NULL || (!*is_open && last->since.mono_ns == NEVER)) {
        return -1;
    }
    return wide_count((*is_open ? model->mono_ns : last->since.mono_ns) - from_ns);
}

struct closed_gap {
    int64_t ns;
    const char *stream;
};

static bool is_shorter(const void *rows, uint32_t a, uint32_t b)
{
    const struct closed_gap *first = (const struct closed_gap *)rows + a;
    const struct closed_gap *second = (const struct closed_gap *)rows + b;
    return first->ns != second->ns ? first->ns < second->ns
                                   : strcmp(first->stream, second->stream) < 0;
}

static bool read_reported(const struct model *model, const struct run_totals *totals,
                          struct gap_view *out)
{
    out->open = (uint32_t)wide_clamp(totals->paused, 0, RUN_STEPS_MOST);
    out->over = (uint32_t)wide_clamp(totals->resumed, 0, RUN_STEPS_MOST);
    if (out->open > 0) {
        out->open_ns = wide_count(wide_count(model->at_ns) - wide_count(totals->paused_at_ns));
    }
    out->median_ns = wide_count(totals->median_ns);
    out->worst_ns = wide_count(totals->worst_ns);
    out->worst = out->over > 0 ? totals->worst : NULL;
    return out->open + out->over > 0;
}

bool view_gap(const struct model *model, enum run_place place, struct gap_view *out)
{
    const struct run_row *row = pausing_run(model, place);
    struct closed_gap *closed_gap = NULL;
    uint32_t capacity = 0;
    bool has_memory = true;
    bool reclaims = row != NULL && (row->traits & RUN_RECLAIMS_NAMES) != 0;
    bool evacuates = reclaims && strcmp(row->verb, name_of(&names_plan_verb, VERB_EVACUATE)) == 0;
    *out = (struct gap_view){.is_swap = reclaims && !evacuates, .pauses_twice = evacuates};
    if (row != NULL && row->raw_totals != NULL) {
        return read_reported(model, &row->totals, out);
    }
    for (uint32_t i = 0; row != NULL && i < row->step_count; i++) {
        const char *stream = paused_stream(row, i);
        if (stream == NULL || row->steps[i].class.role != STEP_ROLE_STOPS_WRITES) {
            continue;
        }
        bool is_open = false;
        int64_t gap_ns =
            gap_of(model, row, i, run_find_step(row, STEP_ROLE_RESUMES_WRITES, stream), &is_open);
        if (gap_ns >= 0 && is_open) {
            out->open++;
            out->open_ns = wide_later(out->open_ns, gap_ns);
        } else if (gap_ns >= 0 && has_memory) {
            has_memory = table_add(model->alloc, (void **)&closed_gap, &out->over, &capacity,
                                   sizeof(*closed_gap)) != NULL;
            if (has_memory) {
                closed_gap[out->over - 1] = (struct closed_gap){gap_ns, stream};
            }
        }
    }
    out->over = has_memory ? out->over : 0; /* the median of a part would be wrong */
    if (out->over > 0 && closed_gap != NULL) {
        table_sort(closed_gap, out->over, sizeof(closed_gap[0]), is_shorter);
        out->median_ns = (closed_gap[(out->over - 1) / 2].ns + closed_gap[out->over / 2].ns) / 2;
        out->worst_ns = closed_gap[out->over - 1].ns;
        out->worst = closed_gap[out->over - 1].stream;
    }
    alloc_release(model->alloc, closed_gap, capacity * sizeof(*closed_gap));
    return out->open + out->over > 0;
}

int64_t view_step_gap(const struct model *model, enum run_place place, uint32_t step, bool *is_open)
{
    const struct run_row *row = pausing_run(model, place);
    *is_open = false;
    const char *stream = row != NULL && step < row->step_count ? paused_stream(row, step) : NULL;
    if (stream == NULL) {
        return -1;
    }
    bool is_fence = row->steps[step].class.role == STEP_ROLE_STOPS_WRITES;
    uint32_t fence = is_fence ? step : run_find_step(row, STEP_ROLE_STOPS_WRITES, stream);
    uint32_t resume = is_fence ? run_find_step(row, STEP_ROLE_RESUMES_WRITES, stream) : step;
    int64_t gap_ns = fence != ROW_NONE ? gap_of(model, row, fence, resume, is_open) : -1;
    return *is_open == is_fence ? gap_ns : -1;
}

void gap_print(char out[GAP_TEXT_BYTES], const struct gap_view *gap)
{
    char time[DURATION_TEXT_BYTES];
    line_set(out, GAP_TEXT_BYTES, "");
    if (gap->open > 0) {
        line_count(out, GAP_TEXT_BYTES, gap->open);
        line_add(out, GAP_TEXT_BYTES,
                 gap->open == 1 ? " stream has accepted" : " streams have accepted");
        line_add(out, GAP_TEXT_BYTES, " no writes for ");
        (void)duration_print_rtt(time, gap->open_ns);
        line_add(out, GAP_TEXT_BYTES, time);
        line_add(out, GAP_TEXT_BYTES, gap->over > 0 ? "; " : "");
    }
    if (gap->over > 0) {
        (void)duration_print_rtt(time, gap->median_ns);
        line_add(out, GAP_TEXT_BYTES,
                 gap->is_swap ? "renaming paused writes for " : "writes paused for ");
        line_add(out, GAP_TEXT_BYTES, time);
        if (gap->over > 1) {
            line_add(out, GAP_TEXT_BYTES, ", the median of ");
            line_count(out, GAP_TEXT_BYTES, gap->over);
            line_add(out, GAP_TEXT_BYTES, gap->pauses_twice ? " pauses; " : " streams; ");
            (void)duration_print_rtt(time, gap->worst_ns);
            line_add(out, GAP_TEXT_BYTES, time);
            line_add(out, GAP_TEXT_BYTES, " at most");
        }
        line_add(out, GAP_TEXT_BYTES, " (");
        line_add(out, GAP_TEXT_BYTES, gap->worst);
        line_add(out, GAP_TEXT_BYTES, ")");
    }
}
