/*
 * trends.c - the lag and write rate of each paired stream, over a minute, ten minutes and an hour.
 *
 * Rules: only a sample moves a series on, so that it keeps the time before an outage until the stream
 *        works again. No rate spans a silence, or the copying that precedes a promotion.
 * See:   tests/unit/core/health/test_stream_states.c
 */
#include "trends.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/health/stream_states.h"

/* -1: not measured. */
struct sample {
    int64_t lag, milli_writes;
};

int64_t trend_step_ns(enum trend_span span)
{
    static const int64_t spans_ns[TREND_SPANS] = {NS_PER_MINUTE, 10 * NS_PER_MINUTE,
                                                  60 * NS_PER_MINUTE};
    return spans_ns[span] / TREND_STEPS;
}

static uint32_t stored(int64_t sample)
{
    return (uint32_t)(wide_clamp(sample, -1, UINT32_MAX - 1) + 1);
}

/* Steps that are shorter than the polling interval repeat the sample before them. */
static void move_to(struct trend_series *series, int64_t step, bool is_contiguous)
{
    const size_t last = TREND_STEPS - 1;

    for (int n = 0; series->step < step && n < TREND_STEPS; n++) {
        bool is_skipped = ++series->step < step;
        memmove(series->lag, series->lag + 1, last * sizeof(series->lag[0]));
        memmove(series->writes, series->writes + 1, last * sizeof(series->writes[0]));
        if (!is_skipped || !is_contiguous) {
            series->lag[last] = series->writes[last] = 0;
        }
        series->milli_writes = series->rates = 0;
    }
    series->step = step;
}

static void add_sample(struct trend_row *row, struct sample sample, int64_t mono_ns,
                       int64_t silence_ns)
{
    bool is_contiguous =
        row->sampled.mono_ns != NEVER && mono_ns - row->sampled.mono_ns <= silence_ns;

    for (enum trend_span span = 0; span < TREND_SPANS; span++) {
        struct trend_series *series = &row->spans[span];
        uint32_t *lag = &series->lag[TREND_STEPS - 1];
        move_to(series, mono_ns / trend_step_ns(span), is_contiguous);
        *lag = stored(sample.lag) > *lag ? stored(sample.lag) : *lag;
        if (sample.milli_writes >= 0 && series->rates < UINT32_MAX) {
            series->milli_writes = wide_add(series->milli_writes, sample.milli_writes);
            series->writes[TREND_STEPS - 1] =
                stored(wide_add(series->milli_writes / ++series->rates, 500) / 1000);
        }
    }
    row->sampled.mono_ns = mono_ns;
}

static bool add_now(const struct model *model, struct trend_row *row, struct sample sample)
{
    if (sample.lag < 0 && sample.milli_writes < 0) {
        return false;
    }
    add_sample(row, sample, model->mono_ns, MISSES * model->interval_ns);
    row->sampled.at_ns = model->at_ns;
    return true;
}

/* ---- measuring ---- */

static int64_t measure_writes(const struct model *model, struct trend_row *trend)
{
    uint32_t stand_in = stream_stand_in(model, &model->streams[trend->stream]);
    uint32_t writer = stand_in != ROW_NONE ? stand_in : trend->stream;
    const struct stream_row *row = &model->streams[writer];
    int64_t silence_ns = MISSES * judge_streams_interval(model, row->region);

    if (trend->writer != writer) {
        trend->writer = writer;
        trend->writer_mono_ns = model->mono_ns;
    }
    if (!row->is_from_leader || row->is_past || row->prev_mono_ns == NEVER ||
        row->prev_mono_ns < trend->writer_mono_ns || row->prev_mono_ns >= row->sample_mono_ns ||
        row->sample_mono_ns - row->prev_mono_ns > silence_ns ||
        model_age(model, row->sample_mono_ns) > silence_ns || row->prev_seq > row->last_seq) {
        return -1;
    }
    return wide_scale(wide_signed(row->last_seq - row->prev_seq), 1000 * NS_PER_S,
                      row->sample_mono_ns - row->prev_mono_ns);
}

static int64_t measure_lag(const struct model *model, uint32_t mirror)
{
    int64_t lag_ns = 0;
    bool is_at_least = false;

    if (mirror == ROW_NONE || model->mirrors[mirror].state == MIRROR_UNKNOWN ||
        model->mirrors[mirror].state == MIRROR_LAST_KNOWN) {
        return -1;
    }
    return judge_lag(model, &model->mirrors[mirror], &lag_ns, &is_at_least);
}

/* ---- rows ---- */

const struct trend_row *trend_of(const struct model *model, size_t stream)
{
    uint32_t link = stream < model->stream_state_count ? model->stream_states[stream].trend : 0;
    const struct trend_row *row =
        link > 1 && link <= model->trend_count ? &model->trends[link - 1] : NULL;
    return row != NULL && row->stream == stream && row->hash == model->streams[stream].hash ? row
                                                                                            : NULL;
}

static struct trend_row *add_row(struct model *model, uint32_t stream, uint64_t hash)
{
    if (model->trend_count >= model->limits.streams ||
        !model_make_room(model, (void **)&model->trends, model->trend_count, &model->trend_capacity,
                         sizeof(*model->trends))) {
        return NULL;
    }
    struct trend_row *row = &model->trends[model->trend_count++];
    *row = (struct trend_row){.stream = stream,
                              .hash = hash,
                              .sampled = {NEVER, 0},
                              .writer = stream,
                              .writer_mono_ns = NEVER};
    return row;
}

/* A snapshot from before 0.5.0 has the last minute of lag in the mirror's row. */
static void take_old_lags(const struct model *model, struct trend_row *row,
                          const struct mirror_row *mirror)
{
    bool is_past = mirror->lag_step >= 0 && mirror->lag_step <= model->mono_ns / STEP_NS;

    for (int64_t i = 0; is_past && i < STEPS; i++) {
        int64_t step = mirror->lag_step - (STEPS - 1) + i;
        if (mirror->lags[i] >= 0 && step >= 0) {
            add_sample(row, (struct sample){mirror->lags[i], -1}, step * STEP_NS, STEP_NS);
            row->sampled.at_ns = wide_add(model->at_ns, step * STEP_NS - model->mono_ns);
        }
    }
}

static void add_rows(struct model *model, uint32_t standby)
{
    bool is_first = model->trend_count == 0;

    for (uint32_t i = 0; i < model->stream_state_count; i++) {
        const struct stream_row *stream = &model->streams[i];
        if (model->stream_states[i].hash == 0 || trend_of(model, i) != NULL || stream->is_interim ||
            !stream_is_paired(model, stream)) {
            continue;
        }
        bool has_total = model->trend_count > 0 || add_row(model, ROW_NONE, 0) != NULL;
        struct trend_row *row = has_total ? add_row(model, i, stream->hash) : NULL;
        uint32_t mirror = stream_main_mirror(model, stream, standby);
        model->stream_states[i].trend = row != NULL ? model->trend_count : 0;
        if (is_first && row != NULL && mirror != ROW_NONE) {
            take_old_lags(model, row, &model->mirrors[mirror]);
        }
    }
}

static void remove_unused_rows(struct model *model)
{
    for (uint32_t i = model->trend_count; i-- > 1;) {
        struct trend_row *row = &model->trends[i];
        if (trend_of(model, row->stream) == row) {
            continue;
        }
        *row = model->trends[--model->trend_count];
        if (i < model->trend_count) {
            model->stream_states[row->stream].trend = i + 1;
        }
    }
}

void trends_evaluate(struct model *model)
{
    uint32_t standby = model_roles(model).standby;
    struct sample total = {-1, -1};
    uint32_t sampled = 0, down = 0;

    remove_unused_rows(model);
    add_rows(model, standby);
    for (uint32_t i = 1; i < model->trend_count; i++) {
        struct trend_row *row = &model->trends[i];
        const struct stream_row *stream = &model->streams[row->stream];
        const struct stream_state_row *state = &model->stream_states[row->stream];
        const struct sample sample = {
            measure_lag(model, stream_main_mirror(model, stream, standby)),
            measure_writes(model, row)};
        bool has_sample = add_now(model, row, sample);
        sampled += has_sample ? 1 : 0;
        down += !has_sample && state->life == LIFE_DOWN ? 1 : 0;
        total.lag = wide_later(total.lag, sample.lag);
        if (sample.milli_writes >= 0 && model->streams[row->writer].mirror == ROW_NONE &&
            !state->is_successor) {
            total.milli_writes = wide_add(wide_count(total.milli_writes), sample.milli_writes);
        }
    }
    /* A few survivors of an outage do not push the time before it off the chart. */
    if (model->trend_count > 0 && sampled > down) {
        (void)add_now(model, &model->trends[0], total);
    }
}
