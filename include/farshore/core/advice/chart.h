/*
 * chart.h - the course of a recording: each region's verdict, the writes, the messages at risk, and
 * numbered chapters. The replay's timeline and the post-mortem's chart are both read from it.
 *
 * Call chart_take() after each event is applied. Parts of a recording may be taken in any order, but
 * each only once. Time that was not taken stays blank, and is never shown as healthy.
 * Times are those of the model's monotonic clock. Thread: one at a time.
 */
#ifndef FARSHORE_CORE_CHART_H
#define FARSHORE_CORE_CHART_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/alloc.h"
#include "farshore/core/advice/view_incident.h"
#include "farshore/core/formats/names.h"

#define CHART_LANES 16
#define CHART_CHAPTERS 9 /* one for each digit key */
#define CHART_COLUMNS 512
#define CHART_NAME_BYTES 64

struct chart;
struct event;
struct model;

/* NULL when out of memory. */
struct chart *chart_create(const struct fs_alloc *alloc);
void chart_destroy(struct chart *chart);

void chart_take(struct chart *chart, const struct model *model, const struct event *event);

/* True if something was left out, for lack of memory or after several days of samples. */
bool chart_is_full(const struct chart *chart);

/* The outline is what is known without reading the events: verdicts and marks from a recording's
 * index. Its verdicts fill the columns whose events are damaged or not read yet. */
void chart_outline_clear(struct chart *chart);
void chart_outline_verdict(struct chart *chart, const char *region, enum verdict verdict,
                           int64_t from_ns, int64_t to_ns);
void chart_outline_mark(struct chart *chart, int64_t mono_ns);

/* ---- the time axis ---- */

/* Column i covers edges_ns[i] up to edges_ns[i + 1]. */
struct chart_axis {
    int columns;
    int64_t edges_ns[CHART_COLUMNS + 1];
    bool is_cut[CHART_COLUMNS]; /* it stands for a long time in which nothing changed */
};

/* Columns of equal length. `columns` is clamped to 1..CHART_COLUMNS. */
void chart_axis_even(struct chart_axis *out, int64_t from_ns, int64_t to_ns, int columns);

/* Compress the long idle periods after keep_ns, so that a failback on the next day does not shrink
 * the outage to one column. */
void chart_axis_cut(struct chart_axis *axis, const struct chart *chart, int64_t keep_ns);

/* The column of a time; the first or last one if it is outside. */
int chart_column_of(const struct chart_axis *axis, int64_t mono_ns);

/* ---- lanes ---- */

struct chart_cell {
    bool is_recorded;
    bool is_brief;        /* the verdict lasted for less than half of the column */
    enum verdict verdict; /* unless brief: it was at least so bad for half of the column */
};

size_t chart_lanes(const struct chart *chart);
const char *chart_lane_name(const struct chart *chart, size_t lane);

/* Fill a cell for each column. Returns the exact time on the axis with a warning or critical verdict. */
int64_t chart_lane(const struct chart *chart, size_t lane, const struct chart_axis *axis,
                   struct chart_cell *out);

/* ---- curves ---- */

enum chart_curve {
    CHART_WRITES, /* the mean, in messages a second, of the streams that have or had a mirror */
    CHART_RISK,   /* the highest upper bound of the messages at risk or stranded */
    CHART_RUNS,   /* 1 if a run was in progress */
    CHART_MARKS,  /* 1 if there is a mark */
    CHART_CURVES,
};

#define CHART_UNKNOWN (-1)
#define CHART_NO_MIRROR (-2) /* CHART_RISK: the failed-over streams have no second copy */
#define CHART_UNRECORDED (-3)

/* Fill a value for each column. */
void chart_curve(const struct chart *chart, enum chart_curve curve, const struct chart_axis *axis,
                 int64_t *out);

/* ---- outages and chapters ---- */

#define CHART_OUTAGE_NAME "outage" /* of the moment from which the stages count */

/* An incident of the console's incident line, as that line last showed it. */
struct chart_outage {
    char region[CHART_NAME_BYTES];
    struct incident_view view; /* its `region` is NULL */
    int64_t began_at_ns;       /* UTC; 0 unknown */
    int64_t began_ns;          /* if that is unknown: first_ns */
    int64_t first_ns, last_ns; /* when it was first and last shown */
    int64_t shown_ns[STAGES];  /* when a stage first had its time; INT64_MAX never */
};

/* NULL after the last one. Valid until the next chart_take(). */
const struct chart_outage *chart_outage(const struct chart *chart, size_t index);

struct chart_chapter {
    int64_t mono_ns;
    int64_t shown_ns; /* the time of the event with which a replay shows it */
    bool is_stage;    /* `time` counts from the outage, and is not a time of day */
    char name[CHART_NAME_BYTES + 16];
    char time[STAGE_TEXT_BYTES];
};

/* The chapters of a time range in order; of more than fit, the most important. Returns how many. */
size_t chart_chapters(const struct chart *chart, int64_t from_ns, int64_t to_ns,
                      struct chart_chapter out[CHART_CHAPTERS]);

/* The number of the chapter that a replay shows at that time; 0 before the first. */
size_t chart_chapters_begun(const struct chart_chapter *chapters, size_t count, int64_t mono_ns);

#endif
