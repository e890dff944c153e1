/*
 * chart_columns.c - a chart's time axis, and its lanes and curves as columns.
 *
 * Rules: a column shows what held for at least half of it, so a bar is as long as its verdict lasted.
 *        Trouble that is too short for that is marked as brief: neither hidden nor stretched.
 * See:   tests/unit/core/advice/test_chart.c
 */
#include <string.h>

#include "chart_impl.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"

#define VERDICTS (VERDICT_RETIRED + 1)
#define CUTS 3 /* each is more than a quarter of the time */
#define CUT_COLUMNS 2
#define CUT_AXIS_COLUMNS 40 /* a narrower axis is not cut */
#define IDLE_LEAST_NS (10 * NS_PER_MINUTE)
#define IDLE_SHOWN_NS (30 * NS_PER_S) /* on each side of a cut */

/* ---- the axis ---- */

static void add_columns(struct chart_axis *axis, int64_t to_ns, int columns, bool is_cut)
{
    int64_t from_ns = axis->edges_ns[axis->columns];

    for (int i = 1; i <= columns; i++) {
        axis->is_cut[axis->columns++] = is_cut;
        axis->edges_ns[axis->columns] = from_ns + wide_scale(to_ns - from_ns, i, columns);
    }
}

void chart_axis_even(struct chart_axis *out, int64_t from_ns, int64_t to_ns, int columns)
{
    out->columns = 0;
    out->edges_ns[0] = wide_clamp(from_ns, 0, CHART_TIME_MOST_NS - CHART_COLUMNS);
    add_columns(out, wide_clamp(to_ns, out->edges_ns[0] + CHART_COLUMNS, CHART_TIME_MOST_NS),
                (int)wide_clamp(columns, 1, CHART_COLUMNS), false);
}

static int64_t next_in_track(const struct chart_track *track, int64_t after_ns, int64_t next_ns)
{
    for (size_t i = 0; i < track->count; i++) {
        int64_t from_ns = track->spans[i].from_ns;
        next_ns = from_ns > after_ns && from_ns < next_ns ? from_ns : next_ns;
    }
    return next_ns;
}

/* The next change of a verdict or run, or the next chapter; to_ns at the latest. */
static int64_t next_change(const struct chart *chart, int64_t after_ns, int64_t to_ns)
{
    struct chart_chapter chapters[CHART_CHAPTERS];
    int64_t next_ns = next_in_track(&chart->curves[CHART_RUNS], after_ns, to_ns);

    for (size_t i = 0; i < chart->lane_count; i++) {
        next_ns = next_in_track(&chart->lanes[i].taken, after_ns, next_ns);
    }
    return chart_chapters(chart, after_ns + 1, next_ns, chapters) > 0 ? chapters[0].mono_ns
                                                                      : next_ns;
}

void chart_axis_cut(struct chart_axis *axis, const struct chart *chart, int64_t keep_ns)
{
    int64_t from_ns = axis->edges_ns[0], to_ns = axis->edges_ns[axis->columns];
    int64_t least_ns = wide_later(IDLE_LEAST_NS, (to_ns - from_ns) / (CUTS + 1));
    int64_t shown_ns = to_ns - from_ns;
    struct chart_span cuts[CUTS];
    int count = 0;

    for (int64_t at_ns = wide_later(keep_ns, from_ns);
         at_ns < to_ns - least_ns && count < CUTS && axis->columns >= CUT_AXIS_COLUMNS;) {
        int64_t next_ns = next_change(chart, at_ns, to_ns);
        if (next_ns - at_ns > least_ns) {
            cuts[count++] = (struct chart_span){at_ns + IDLE_SHOWN_NS, next_ns - IDLE_SHOWN_NS, 0};
            shown_ns -= next_ns - at_ns - 2 * IDLE_SHOWN_NS;
        }
        at_ns = next_ns;
    }
    int all = axis->columns;
    int shared = all - count * (CUT_COLUMNS + 1) - 1; /* each part has one column at least */
    axis->columns = 0;
    for (int i = 0; i < count; i++) {
        int64_t part_ns = cuts[i].from_ns - axis->edges_ns[axis->columns];
        add_columns(axis, cuts[i].from_ns, 1 + (int)wide_scale(part_ns, shared, shown_ns), false);
        add_columns(axis, cuts[i].to_ns, CUT_COLUMNS, true);
    }
    add_columns(axis, to_ns, all - axis->columns, false);
}

int chart_column_of(const struct chart_axis *axis, int64_t mono_ns)
{
    int low = 0, high = axis->columns;

    while (high - low > 1) {
        int middle = (low + high) / 2;
        *(axis->edges_ns[middle] <= mono_ns ? &low : &high) = middle;
    }
    return low;
}

static int64_t overlap(const struct chart_span *span, const struct chart_axis *axis, int column)
{
    return wide_minus(wide_least(span->to_ns, axis->edges_ns[column + 1]),
                      wide_later(span->from_ns, axis->edges_ns[column]));
}

/* ---- lanes ---- */

size_t chart_lanes(const struct chart *chart)
{
    return chart->lane_count;
}

const char *chart_lane_name(const struct chart *chart, size_t lane)
{
    return chart->lanes[lane].name;
}

/* The verdicts in one column. */
struct shares {
    int64_t ns[VERDICTS], all_ns;
    enum verdict begun; /* the worst that began there */
};

static struct shares shares_of(const struct chart_track *track, const struct chart_axis *axis,
                               int column)
{
    struct shares shares = {.begun = VERDICT_OK};

    for (size_t i = 0; i < track->count; i++) {
        const struct chart_span *span = &track->spans[i];
        enum verdict verdict = (enum verdict)span->value;
        int64_t ns = overlap(span, axis, column);
        shares.ns[verdict] = wide_add(shares.ns[verdict], ns);
        shares.all_ns = wide_add(shares.all_ns, ns);
        if (ns > 0 && span->from_ns >= axis->edges_ns[column] &&
            severity_of_verdict(verdict) > severity_of_verdict(shares.begun)) {
            shares.begun = verdict;
        }
    }
    return shares;
}

/* The longest verdict of the worst severity that was reached for half of the time. */
static enum verdict median_of(const struct shares *shares)
{
    int64_t so_bad_ns = 0;

    for (int severity = SEV_CRIT; severity > SEV_OK; severity--) {
        enum verdict longest = VERDICT_OK;
        for (enum verdict verdict = 0; verdict < VERDICTS; verdict++) {
            if ((int)severity_of_verdict(verdict) == severity) {
                so_bad_ns = wide_add(so_bad_ns, shares->ns[verdict]);
                longest = longest == VERDICT_OK || shares->ns[verdict] > shares->ns[longest]
                              ? verdict
                              : longest;
            }
        }
        if (so_bad_ns > 0 && so_bad_ns >= shares->all_ns - so_bad_ns) {
            return longest;
        }
    }
    return VERDICT_OK;
}

int64_t chart_lane(const struct chart *chart, size_t lane, const struct chart_axis *axis,
                   struct chart_cell *out)
{
    enum verdict next = VERDICT_OK; /* of the bar in the following column */
    int64_t trouble_ns = 0;

    for (int column = axis->columns; column-- > 0;) {
        struct shares shares = shares_of(&chart->lanes[lane].taken, axis, column);
        struct shares outline = shares_of(&chart->lanes[lane].outline, axis, column);
        shares = outline.all_ns / 2 > shares.all_ns ? outline : shares;
        enum verdict verdict = median_of(&shares);
        enum severity begun = severity_of_verdict(shares.begun);
        enum severity own = severity_of_verdict(verdict);
        /* The end of a neighbour's bar is not a blip of its own. */
        bool is_brief = begun >= SEV_WARN && begun > own && begun > severity_of_verdict(next);
        if (column + 1 < axis->columns && out[column + 1].is_brief &&
            severity_of_verdict(out[column + 1].verdict) <= own) {
            out[column + 1] = (struct chart_cell){true, false, next};
        }
        out[column] =
            (struct chart_cell){shares.all_ns > 0, is_brief, is_brief ? shares.begun : verdict};
        next = verdict;
        for (enum verdict each = 0; each < VERDICTS; each++) {
            trouble_ns =
                wide_add(trouble_ns, severity_of_verdict(each) >= SEV_WARN ? shares.ns[each] : 0);
        }
    }
    return trouble_ns;
}

/* ---- curves ---- */

/* The samples in one column. */
struct samples {
    int64_t value; /* the highest; of the writes, their sum over time */
    int64_t known_ns, unknown_ns, no_mirror_ns;
};

static void add_sample(struct samples *samples, enum chart_curve curve, int64_t value, int64_t ns)
{
    int64_t *time_ns = value >= 0               ? &samples->known_ns
                       : value == CHART_UNKNOWN ? &samples->unknown_ns
                                                : &samples->no_mirror_ns;
    *time_ns = wide_add(*time_ns, ns);
    if (ns > 0 && value > 0) {
        samples->value = curve == CHART_WRITES
                             ? wide_add(samples->value, wide_scale(value, ns, NS_PER_MS))
                             : wide_later(samples->value, value);
    }
}

static int64_t value_of(const struct samples *samples, enum chart_curve curve)
{
    if (samples->known_ns <= wide_later(samples->unknown_ns, samples->no_mirror_ns)) {
        return samples->no_mirror_ns > samples->unknown_ns ? CHART_NO_MIRROR
               : samples->unknown_ns > 0                   ? CHART_UNKNOWN
                                                           : CHART_UNRECORDED;
    }
    if (curve != CHART_WRITES) {
        return samples->value;
    }
    /* Rounded up, so that only a standstill is 0. */
    return wide_add(wide_scale(samples->value, NS_PER_MS, samples->known_ns), 999) / 1000;
}

void chart_curve(const struct chart *chart, enum chart_curve curve, const struct chart_axis *axis,
                 int64_t *out)
{
    const struct chart_track *track = &chart->curves[curve];
    struct samples samples[CHART_COLUMNS];

    memset(samples, 0, sizeof(samples));
    for (size_t i = 0; i < track->count; i++) {
        const struct chart_span *span = &track->spans[i];
        for (int column = chart_column_of(axis, span->from_ns);
             column < axis->columns && axis->edges_ns[column] < span->to_ns; column++) {
            add_sample(&samples[column], curve, span->value, overlap(span, axis, column));
        }
    }
    for (int column = 0; column < axis->columns; column++) {
        out[column] = value_of(&samples[column], curve);
    }
}
