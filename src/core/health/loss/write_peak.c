/*
 * write_peak.c - the recent peak write rates of a stream and of a region.
 *
 * How:   a region's rate is the sum of its streams' rates in two successive polls, because the servers
 *        reply at different moments, and one burst may show in either. For steady writes, that is twice
 *        their rate. Only samples age a peak, so a dead region keeps its last one.
 * Rules: what a finished run has copied will not be written again, so it is no peak.
 * See:   tests/unit/core/health/test_loss.c
 */
#include "write_peak.h"

#include "core/health/judge.h"
#include "core/util/run_id.h"
#include "farshore/base/duration.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/util/wide.h"

#define MILLI 1000
#define SETTLED_POLLS 2  /* after a run's end, until the samples show all that it wrote */
#define MEASURED_POLLS 7 /* and until there are enough samples of the applications alone */
#define COPYING_RUNS (RUN_RECONCILES | RUN_RELOCATES_STREAMS | RUN_RECLAIMS_NAMES)

struct period {
    int64_t from_ns, to_ns;
    bool is_measured; /* the rate since its end is known */
};

/* The time in which the samples show the copies of the newest run. False unless that ended recently. */
static bool find_copying(const struct model *model, uint32_t region, struct period *out)
{
    const struct run_row *newest = NULL;
    for (uint32_t i = 0; i < model->run_count; i++) {
        const struct run_row *run = &model->runs[i];
        newest = newest == NULL || run->since.mono_ns > newest->since.mono_ns ? run : newest;
    }
    if (newest == NULL || newest->state != ACT_DONE || (newest->traits & COPYING_RUNS) == 0 ||
        model_age(model, newest->since.mono_ns) > 2 * PEAK_WINDOW_NS || region == ROW_NONE ||
        newest->run == NULL) {
        return false;
    }
    int64_t poll_ns = judge_streams_interval(model, region);
    int64_t begun_at_ns = run_id_time(newest->run);
    int64_t ended_ns = model_age(model, newest->since.mono_ns);
    *out = (struct period){.from_ns =
                               model->mono_ns - wide_minus(model->at_ns, wide_count(begun_at_ns)),
                           .to_ns = newest->since.mono_ns + SETTLED_POLLS * poll_ns,
                           .is_measured = ended_ns >= MEASURED_POLLS * poll_ns};
    return begun_at_ns > 0;
}

int64_t write_peak_of_stream(const struct model *model, const struct stream_row *row)
{
    struct history history = row->history;
    struct period copying;
    if (find_copying(model, row->region, &copying) && copying.is_measured) {
        for (uint16_t i = 1; i < history.count; i++) {
            bool is_during = history.samples[i].mono_ns > copying.from_ns &&
                             history.samples[i - 1].mono_ns < copying.to_ns;
            history.breaks |= (uint64_t)is_during << i;
        }
    }
    return history_peak_rate(&history, PEAK_WINDOW_NS);
}

static void begin_minute(const struct model *model, struct region_writes *writes)
{
    writes->earlier_peak = writes->peak;
    writes->peak = 0;
    writes->minute_mono_ns = model->mono_ns;
}

static void begin_poll(const struct model *model, uint32_t region, struct region_writes *writes)
{
    struct period copying;
    if (find_copying(model, region, &copying)) {
        /* A new minute begins after the run, and replaces the earlier ones once it has enough samples. */
        if (writes->poll_mono_ns > copying.to_ns && writes->minute_mono_ns <= copying.to_ns) {
            writes->peak = wide_later(writes->peak, writes->earlier_peak);
            begin_minute(model, writes);
        } else if (copying.is_measured && writes->minute_mono_ns > copying.to_ns &&
                   writes->minute_mono_ns < copying.to_ns + PEAK_WINDOW_NS) {
            writes->earlier_peak = 0;
        }
    }
    if (model_age(model, writes->minute_mono_ns) >= PEAK_WINDOW_NS) {
        begin_minute(model, writes);
    }
    writes->earlier_poll = writes->poll;
    writes->poll = 0;
    writes->poll_mono_ns = model->mono_ns;
}

void write_peak_note(struct model *model, const struct stream_row *row, int64_t messages,
                     int64_t span_ns)
{
    if (row->region == ROW_NONE || (row->mirror != ROW_NONE && row->first_mirror == ROW_NONE) ||
        coverage_is_own(row->stream)) {
        return;
    }
    struct region_writes *writes = &model->regions[row->region].writes;
    int64_t poll_ns = judge_streams_interval(model, row->region);
    if (model_age(model, writes->poll_mono_ns) >= poll_ns - poll_ns / 4) { /* polls have jitter */
        begin_poll(model, row->region, writes);
    }
    int64_t rate = wide_scale(messages, MILLI * NS_PER_S, wide_later(span_ns, NS_PER_S / 2));
    writes->poll = wide_add(writes->poll, rate);
    /* One more message a second is for the streams that have been idle so far. */
    writes->peak =
        wide_later(writes->peak, wide_add(wide_add(writes->poll, writes->earlier_poll), MILLI));
}

int64_t write_peak_of_region(const struct model *model, uint32_t region)
{
    if (region == ROW_NONE) {
        return 0;
    }
    const struct region_writes *writes = &model->regions[region].writes;
    return wide_add(wide_later(writes->peak, writes->earlier_peak), MILLI - 1) / MILLI;
}
