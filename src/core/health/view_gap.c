/*
 * view_gap.c - how long nobody takes a stream's writes while it changes its place.
 *
 * How:   by the times of the run's own steps, so that a recording has it, too. Streams move side by
 *        side, so a stream's steps are found by their ids.
 * See:   include/farshore/core/view_gap.h; tests/unit/core/query/test_gap.c
 */
#include "farshore/core/view_gap.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "core/util/line.h"
#include "core/util/store.h"
#include "core/util/wide.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define TAKES "fence."
#define DRAINS "drain."

/* Behind the kind, if the step is of that kind. */
static const char *stream_of(const struct run_step_row *step, const char *kind)
{
    size_t length = strlen(kind);
    return step->id != NULL && strncmp(step->id, kind, length) == 0 ? step->id + length : NULL;
}

/* The stream that a step gives its writes back to. */
static const char *given_by(const struct run_step_row *step)
{
    const char *stream = stream_of(step, "promote.");
    return stream != NULL ? stream : stream_of(step, "open.");
}

static bool has_dead_origins(const struct run_row *row)
{
    return text_equal(row->verb, "failover") || text_equal(row->verb, "reclaim");
}

static const struct run_row *moving_run(const struct model *model, enum run_place place)
{
    const struct run_row *row = run_at(model, place == RUN_HERE);
    bool is_moving = row != NULL && (text_equal(row->verb, "switchover") ||
                                     text_equal(row->verb, "failback") || has_dead_origins(row));
    return is_moving ? row : NULL;
}

/* Did the stream take writes until its fence? A failover drains only those that it fences in the standby. */
static bool was_living(const struct run_row *row, const char *stream)
{
    return !has_dead_origins(row) || run_find_step(row, DRAINS, stream) != ROW_NONE;
}

/* When a fence's request left, within the moment that its step looked before; NEVER unknown, or not. */
static int64_t taken_ns(const struct run_step_row *fence)
{
    if (fence->since.mono_ns == NEVER || fence->state == ACT_STEP_NOT_STARTED ||
        fence->state == ACT_STEP_REFUSED) {
        return NEVER;
    }
    return fence->since.mono_ns - (fence->state != ACT_STEP_RUNNING ? fence->took_ns : 0);
}

/* The step that gives a stream its writes back; ROW_NONE. */
static uint32_t find_giver(const struct run_row *row, const char *stream)
{
    uint32_t promote = run_find_step(row, "promote.", stream);
    uint32_t open = run_find_step(row, "open.", stream);
    return promote < open ? promote : open;
}

/* -1: unknown, or no writes were taken. */
static int64_t gap_of(const struct model *model, const struct run_row *row, uint32_t fence,
                      uint32_t giver, bool *is_open)
{
    const struct run_step_row *last = giver != ROW_NONE ? &row->steps[giver] : NULL;
    int64_t from_ns = taken_ns(&row->steps[fence]);
    *is_open = last == NULL || last->state != ACT_STEP_DONE;
    if (from_ns == NEVER || last == NULL || (!*is_open && last->since.mono_ns == NEVER)) {
        return -1;
    }
    return wide_count((*is_open ? model->mono_ns : last->since.mono_ns) - from_ns);
}

struct ended {
    int64_t ns;
    const char *stream;
};

static bool is_shorter(const void *rows, uint32_t a, uint32_t b)
{
    const struct ended *first = (const struct ended *)rows + a;
    const struct ended *second = (const struct ended *)rows + b;
    return first->ns != second->ns ? first->ns < second->ns : a < b;
}

bool view_gap(const struct model *model, enum run_place place, struct gap_view *out)
{
    const struct run_row *row = moving_run(model, place);
    struct ended *ended = NULL;
    uint32_t capacity = 0;
    bool has_memory = true;
    *out = (struct gap_view){.is_swap = row != NULL && has_dead_origins(row)};
    for (uint32_t i = 0; row != NULL && i < row->step_count; i++) {
        const char *stream = stream_of(&row->steps[i], TAKES);
        if (stream == NULL || !was_living(row, stream)) {
            continue;
        }
        bool is_open = false;
        int64_t gap_ns = gap_of(model, row, i, find_giver(row, stream), &is_open);
        if (gap_ns >= 0 && is_open) {
            out->open++;
            out->open_ns = wide_later(out->open_ns, gap_ns);
        } else if (gap_ns >= 0 && has_memory) {
            has_memory = table_add(model->alloc, (void **)&ended, &out->over, &capacity,
                                   sizeof(*ended)) != NULL;
            if (has_memory) {
                ended[out->over - 1] = (struct ended){gap_ns, stream};
            }
        }
    }
    out->over = has_memory ? out->over : 0; /* the median of a part would be wrong */
    if (out->over > 0 && ended != NULL) {
        table_sort(ended, out->over, sizeof(ended[0]), is_shorter);
        out->median_ns = (ended[(out->over - 1) / 2].ns + ended[out->over / 2].ns) / 2;
        out->worst_ns = ended[out->over - 1].ns;
        out->worst = ended[out->over - 1].stream;
    }
    alloc_release(model->alloc, ended, capacity * sizeof(*ended));
    return out->open + out->over > 0;
}

int64_t view_step_gap(const struct model *model, enum run_place place, uint32_t step, bool *is_open)
{
    const struct run_row *row = moving_run(model, place);
    *is_open = false;
    if (row == NULL || step >= row->step_count) {
        return -1;
    }
    const char *taken = stream_of(&row->steps[step], TAKES);
    const char *stream = taken != NULL ? taken : given_by(&row->steps[step]);
    if (stream == NULL || !was_living(row, stream)) {
        return -1;
    }
    uint32_t fence = taken != NULL ? step : run_find_step(row, TAKES, stream);
    if (fence == ROW_NONE) {
        return -1;
    }
    int64_t gap_ns =
        gap_of(model, row, fence, taken != NULL ? find_giver(row, stream) : step, is_open);
    return *is_open == (taken != NULL) ? gap_ns : -1;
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
            line_add(out, GAP_TEXT_BYTES, " streams; ");
            (void)duration_print_rtt(time, gap->worst_ns);
            line_add(out, GAP_TEXT_BYTES, time);
            line_add(out, GAP_TEXT_BYTES, " at most");
        }
        line_add(out, GAP_TEXT_BYTES, " (");
        line_add(out, GAP_TEXT_BYTES, gap->worst);
        line_add(out, GAP_TEXT_BYTES, ")");
    }
}
