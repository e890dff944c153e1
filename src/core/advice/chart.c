/*
 * chart.c - collects a chart from the model, as it changes.
 *
 * How:   each row is a list of spans with exact times, and columns are computed only when it is drawn.
 *        Verdicts and stages are followed at every event; the curves are sampled once a second.
 * Rules: the stages are those of view_incident(), so they have the console's names and times.
 * See:   include/farshore/core/advice/chart.h; tests/unit/core/advice/test_chart.c
 */
#include "farshore/core/advice/chart.h"

#include "chart_impl.h"
#include "core/model/model_impl.h"
#include "core/util/line.h"
#include "farshore/base/duration.h"
#include "farshore/core/events/event.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_run.h"
#include "incident_read.h"

#define SPANS_MOST ((size_t)1 << 18) /* of a track: three days of samples */
#define NOTES_MOST 1024
#define OUTAGES_MOST 256
#define HOLE_NS (5 * NS_PER_S) /* a longer time without events was not recorded */
#define SAME_NS (2 * NS_PER_S) /* two reports of one moment may differ by this much */
#define STREAMS_PER_SECOND                                                                         \
    1000 /* a sample reads all streams, so more of them space the samples out */

struct chart *chart_create(const struct fs_alloc *alloc)
{
    struct chart *chart = alloc_zeroed(alloc, 1, sizeof(*chart));
    if (chart != NULL) {
        chart->alloc = alloc;
        chart->taken_ns = -1;
    }
    return chart;
}

static void release_track(const struct chart *chart, const struct chart_track *track)
{
    alloc_release(chart->alloc, track->spans, track->capacity * sizeof(*track->spans));
}

void chart_destroy(struct chart *chart)
{
    if (chart == NULL) {
        return;
    }
    for (size_t i = 0; i < chart->lane_count; i++) {
        release_track(chart, &chart->lanes[i].taken);
        release_track(chart, &chart->lanes[i].outline);
    }
    for (size_t i = 0; i < CHART_CURVES; i++) {
        release_track(chart, &chart->curves[i]);
    }
    alloc_release(chart->alloc, chart->outages, chart->outage_capacity * sizeof(*chart->outages));
    alloc_release(chart->alloc, chart->notes, chart->note_capacity * sizeof(*chart->notes));
    alloc_release(chart->alloc, chart, sizeof(*chart));
}

bool chart_is_full(const struct chart *chart)
{
    return chart->is_full;
}

/* ---- tracks ---- */

/* The array with room for one more row, or NULL. */
static void *with_room(struct chart *chart, void *rows, size_t count, size_t *capacity,
                       size_t row_bytes, size_t most)
{
    if (count < *capacity) {
        return rows;
    }
    size_t more = count == 0 ? 8 : 2 * count;
    void *larger = count >= most ? NULL
                                 : chart->alloc->resize(chart->alloc->context, rows,
                                                        count * row_bytes, more * row_bytes);
    *capacity = larger != NULL ? more : *capacity;
    chart->is_full = chart->is_full || larger == NULL;
    return larger;
}

/* Add a span. It replaces what the newest spans said about that time. */
static void put_span(struct chart *chart, struct chart_track *track, struct chart_span span)
{
    if (span.from_ns < 0 || span.to_ns <= span.from_ns || span.to_ns > CHART_TIME_MOST_NS) {
        return;
    }
    for (; track->count > 0; track->count--) {
        struct chart_span *last = &track->spans[track->count - 1];
        if (last->to_ns < span.from_ns || last->to_ns > span.to_ns) {
            break;
        }
        if (last->from_ns < span.from_ns && last->value == span.value) {
            last->to_ns = span.to_ns;
            return;
        }
        if (last->from_ns < span.from_ns) {
            last->to_ns = span.from_ns;
            break;
        }
    }
    struct chart_span *spans =
        with_room(chart, track->spans, track->count, &track->capacity, sizeof(span), SPANS_MOST);
    if (spans != NULL) {
        track->spans = spans;
        spans[track->count++] = span;
    }
}

/* The track's present value has held since that time. */
static void hold(struct chart *chart, struct chart_track *track, int64_t since_ns)
{
    put_span(
        chart, track,
        (struct chart_span){wide_later(since_ns, chart->begun_ns), chart->taken_ns, track->value});
}

static struct chart_lane *find_lane(struct chart *chart, const char *region)
{
    char name[CHART_NAME_BYTES];
    text_copy(name, sizeof(name), region);
    for (size_t i = 0; i < chart->lane_count; i++) {
        if (text_equal(chart->lanes[i].name, name)) {
            return &chart->lanes[i];
        }
    }
    if (chart->lane_count == CHART_LANES) {
        chart->is_full = true;
        return NULL;
    }
    text_copy(chart->lanes[chart->lane_count].name, CHART_NAME_BYTES, name);
    return &chart->lanes[chart->lane_count++];
}

void chart_outline_clear(struct chart *chart)
{
    for (size_t i = 0; i < chart->lane_count; i++) {
        chart->lanes[i].outline.count = 0;
    }
    chart->curves[CHART_MARKS].count = 0;
}

void chart_outline_verdict(struct chart *chart, const char *region, enum verdict verdict,
                           int64_t from_ns, int64_t to_ns)
{
    struct chart_lane *lane = find_lane(chart, region);
    if (lane != NULL) {
        put_span(chart, &lane->outline, (struct chart_span){from_ns, to_ns, verdict});
    }
}

void chart_outline_mark(struct chart *chart, int64_t mono_ns)
{
    put_span(chart, &chart->curves[CHART_MARKS],
             (struct chart_span){mono_ns, wide_add(mono_ns, 1), 1});
}

/* ---- notes ---- */

/* Something happened age_ns ago. The model reports a run's end again and again, so repeats are dropped. */
static void add_note(struct chart *chart, const struct model *model, enum chapter_kind kind,
                     int64_t age_ns, const char *const *words)
{
    struct chart_note note = {kind,
                              {.mono_ns = chart->taken_ns - age_ns, .shown_ns = chart->taken_ns}};

    line_add_parts(note.chapter.name, sizeof(note.chapter.name), words);
    (void)time_print_clock(note.chapter.time, wide_add(model->at_ns, -age_ns));
    for (size_t i = chart->note_count; i-- > 0;) {
        const struct chart_chapter *other = &chart->notes[i].chapter;
        if (other->mono_ns > note.chapter.mono_ns - SAME_NS &&
            other->mono_ns < note.chapter.mono_ns + SAME_NS &&
            text_equal(other->name, note.chapter.name)) {
            return;
        }
    }
    struct chart_note *notes = with_room(chart, chart->notes, chart->note_count,
                                         &chart->note_capacity, sizeof(note), NOTES_MOST);
    if (notes != NULL) {
        chart->notes = notes;
        notes[chart->note_count++] = note;
    }
}

/* A chapter begins when the worst verdict gets worse, or all are OK again, unless a run intended that. */
static void note_trouble(struct chart *chart, const struct model *model)
{
    enum severity worst = SEV_OK;
    struct region_view region, named = {.name = ""};

    for (size_t i = 0; i < chart->regions; i++) {
        view_region(model, i, &region);
        enum severity severity = severity_of_verdict(region_news(&region));
        if (severity > worst && severity > SEV_INFO) {
            worst = severity;
            named = region;
        }
    }
    bool is_new = chart->taken_ns > chart->begun_ns;
    if (is_new && worst >= SEV_WARN && worst > chart->trouble) {
        add_note(chart, model, CHAPTER_TROUBLE, 0,
                 TEXT_PARTS(named.name, " ", name_of(&names_verdict, named.verdict)));
    } else if (is_new && worst == SEV_OK && chart->trouble >= SEV_WARN) {
        add_note(chart, model, CHAPTER_ALL_OK, 0, TEXT_PARTS("all OK"));
    }
    chart->trouble = worst == SEV_OK || worst > chart->trouble ? worst : chart->trouble;
}

/* ---- following the model ---- */

/* Returns whether a verdict has changed. */
static bool take_verdicts(struct chart *chart, const struct model *model)
{
    bool has_changed = false;

    chart->regions = chart->regions < model->region_count ? chart->regions : model->region_count;
    for (; chart->regions < model->region_count && chart->regions < CHART_LANES; chart->regions++) {
        chart->lane_of[chart->regions] = find_lane(chart, model->regions[chart->regions].name);
    }
    for (size_t i = 0; i < chart->regions; i++) {
        struct chart_lane *lane = chart->lane_of[i];
        if (lane != NULL && lane->taken.value != model->regions[i].verdict) {
            lane->taken.value = model->regions[i].verdict;
            has_changed = true;
        }
    }
    return has_changed;
}

static void take_runs(struct chart *chart, const struct model *model)
{
    struct chart_track *track = &chart->curves[CHART_RUNS];
    struct run_view runs[RUN_PLACES];

    view_runs(model, runs);
    track->value = 0;
    for (enum run_place place = RUN_HERE; place < RUN_PLACES; place++) {
        const struct run_view *run = &runs[place];
        if (run->run != NULL && run->state == ACT_RUNNING && !run->is_lost) {
            track->value = 1;
            hold(chart, track, chart->taken_ns - wide_count(run->for_ns));
        }
        struct run_view last;
        if (view_run(model, place, &last) && last.verb != NULL && last.for_ns >= 0 &&
            last.for_ns < chart->taken_ns - chart->begun_ns &&
            (last.state == ACT_DONE || last.state == ACT_STOPPED)) {
            bool is_done = last.state == ACT_DONE;
            enum chapter_kind kind = !is_done                              ? CHAPTER_STOPPED_RUN
                                     : (last.traits & RUN_FAILS_OVER) != 0 ? CHAPTER_FAILOVER
                                                                           : CHAPTER_RUN;
            add_note(chart, model, kind, last.for_ns,
                     TEXT_PARTS(last.verb, is_done ? "" : " STOPPED"));
        }
    }
}

/* A rate describes the time before its sample. A death is known only later, and corrects the rates since. */
static void take_curves(struct chart *chart, const struct model *model)
{
    struct chart_track *writes = &chart->curves[CHART_WRITES];
    int64_t died_ns = INT64_MAX;

    writes->value = chart_measure_writes(model, &died_ns);
    hold(chart, writes,
         chart->has_dead_writer ? chart->sampled_ns : wide_least(died_ns, chart->sampled_ns));
    chart->has_dead_writer = died_ns != INT64_MAX;
    chart->curves[CHART_RISK].value = chart_measure_risk(model);
    chart->sampled_ns = chart->taken_ns;
}

/* The outage that the model shows: the one in view, one from another part of the recording, or a new one. */
static struct chart_outage *find_outage(struct chart *chart, const struct incident_row *row)
{
    struct chart_outage fresh = {.first_ns = chart->taken_ns};

    text_copy(fresh.region, sizeof(fresh.region), row->region);
    for (size_t i = 0; i < chart->outage_count; i++) {
        struct chart_outage *outage = &chart->outages[i];
        bool is_near = wide_minus(outage->began_at_ns, wide_count(row->began_at_ns)) < SAME_NS &&
                       wide_minus(wide_count(row->began_at_ns), outage->began_at_ns) < SAME_NS;
        bool goes_on = i == chart->outage && (!outage->view.is_over || row->ended.mono_ns != NEVER);
        if ((is_near || goes_on) && text_equal(outage->region, fresh.region)) {
            chart->outage = i;
            return outage;
        }
    }
    struct chart_outage *outages = with_room(chart, chart->outages, chart->outage_count,
                                             &chart->outage_capacity, sizeof(fresh), OUTAGES_MOST);
    if (outages == NULL) {
        return NULL;
    }
    for (enum stage stage = 0; stage < STAGES; stage++) {
        fresh.shown_ns[stage] = INT64_MAX;
    }
    chart->outages = outages;
    chart->outage = chart->outage_count++;
    outages[chart->outage] = fresh;
    return &outages[chart->outage];
}

static void take_stages(struct chart *chart, const struct model *model)
{
    const struct incident_row *row = incident_shown(model);
    struct chart_outage *outage = row != NULL ? find_outage(chart, row) : NULL;
    struct incident_view view;

    if (outage == NULL || !incident_read(model, &view)) {
        chart->outage = SIZE_MAX;
        return;
    }
    outage->first_ns = wide_least(outage->first_ns, chart->taken_ns);
    for (enum stage stage = 0; stage < STAGES; stage++) {
        if (view.stages[stage].after_ns >= 0) {
            outage->shown_ns[stage] = wide_least(outage->shown_ns[stage], chart->taken_ns);
        }
    }
    if (chart->taken_ns < outage->last_ns) {
        return; /* a later part of the recording knows more */
    }
    if (row->began_at_ns <= 0) {
        outage->began_ns = outage->first_ns;
    } else if (row->began_at_ns != outage->began_at_ns) {
        int64_t age_ns = wide_minus(wide_count(model->at_ns), row->began_at_ns);
        outage->began_ns = chart->taken_ns - wide_least(age_ns, CHART_TIME_MOST_NS);
    }
    outage->began_at_ns = wide_count(row->began_at_ns);
    outage->last_ns = chart->taken_ns;
    outage->view = view;
    outage->view.region = NULL;
}

/* Extend every track to the model's time. False if the events before are missing. */
static bool advance(struct chart *chart, const struct model *model)
{
    int64_t before_ns = chart->taken_ns;

    chart->taken_ns = model->mono_ns;
    if (before_ns < 0 || chart->taken_ns < before_ns ||
        chart->taken_ns - before_ns >
            wide_later(HOLE_NS, wide_scale(model->interval_ns, MISSES, 1))) {
        chart->begun_ns = chart->sampled_ns = chart->taken_ns;
        chart->regions = 0;
        chart->outage = SIZE_MAX;
        chart->trouble = SEV_OK;
        return false;
    }
    for (size_t i = 0; i < chart->regions; i++) {
        if (chart->lane_of[i] != NULL) {
            hold(chart, &chart->lane_of[i]->taken, before_ns);
        }
    }
    for (enum chart_curve curve = 0; curve < CHART_MARKS; curve++) {
        hold(chart, &chart->curves[curve], before_ns);
    }
    return true;
}

void chart_take(struct chart *chart, const struct model *model, const struct event *event)
{
    if (model->mono_ns < 0 || model->mono_ns > CHART_TIME_MOST_NS) {
        return;
    }
    int64_t every_ns = (1 + model->stream_count / STREAMS_PER_SECOND) * NS_PER_S;
    bool is_due = !advance(chart, model) || chart->taken_ns - chart->sampled_ns >= every_ns;

    if (take_verdicts(chart, model) || is_due) {
        note_trouble(chart, model);
    }
    if (is_due) {
        take_curves(chart, model);
    }
    if (is_due || event->type == EVT_RUN) {
        take_runs(chart, model);
    }
    if (event->type == EVT_FAULT && event->u.fault.is_ok && event->u.fault.words != NULL) {
        add_note(chart, model, CHAPTER_LAB_FAULT, 0, TEXT_PARTS(event->u.fault.words));
    }
    if (event->type == EVT_HARM && !event->u.harm.is_over && event->u.harm.kind != NULL) {
        add_note(chart, model, CHAPTER_TROUBLE,
                 wide_clamp(event->u.harm.age_ns, 0, chart->taken_ns - chart->begun_ns),
                 TEXT_PARTS(event->u.harm.kind));
    }
    take_stages(chart, model);
}
