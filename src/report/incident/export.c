/*
 * export.c - plays a time range of a recording through a format and writes the output.
 *
 * Rules: output is flushed in chunks, so memory does not grow with the recording. Missing events
 *        are counted here for all formats.
 * See:   export.h; docs/reference/formats.md "Exports"
 */
#include "farshore/report/export.h"

#include <errno.h>
#include <stdlib.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/core/health/witness.h"
#include "farshore/replay/replay_strip.h"
#include "review_gap.h"

#define OUT_BYTES 65536
#define PROGRESS_EVENTS 200000
#define SKIP_CHECK_NS (60 * NS_PER_S) /* between attempts to skip a quiet period */

const struct export_format export_formats[] = {
    {.name = "markdown",
     .help = "a post-mortem draft: times, objectives, loss and timeline",
     .print = export_markdown},
    {.name = "json", .help = "the same facts as one JSON object", .print = export_json},
    {.name = "csv",
     .help = "series for spreadsheets: time, subject, field, value, trust",
     .begin = export_csv_begin,
     .take = export_csv_take,
     .end = export_csv_end},
    {.name = "asciicast",
     .help = "an asciinema recording of the console, with a marker at each key event",
     .begin = export_cast_begin,
     .take = export_cast_take,
     .end = export_cast_end},
};
const size_t export_format_count = ARRAY_COUNT(export_formats);

/* Write the buffered text if it has at least `least` bytes. 0 also flushes the stream. */
static enum fs_status flush_text(struct export_job *job, size_t least, struct err *err)
{
    if (job->text.has_failed) {
        return err_set(err, ST_NO_MEMORY, "out of memory while writing the export");
    }
    if (job->text.length < least || job->text.length == 0) {
        return ST_OK;
    }
    errno = 0;
    if (fwrite(job->text.text, 1, job->text.length, job->out) != job->text.length ||
        (least == 0 && fflush(job->out) != 0)) {
        return err_set_errno(err, ST_IO, errno, "cannot write the output");
    }
    strbuf_reset(&job->text);
    return ST_OK;
}

static void print_progress(const struct export_job *job, uint64_t events)
{
    if (!job->has_progress || events % PROGRESS_EVENTS != 0) {
        return;
    }
    int64_t done_ns = player_place(job->player).mono_ns - job->from_ns;
    int64_t length_ns = job->to_ns - job->from_ns;
    int64_t per_cent = length_ns > 100 ? done_ns / (length_ns / 100) : 100;
    fprintf(stderr, "\rfarshore: %lld %%", (long long)(per_cent < 100 ? per_cent : 100));
    (void)fflush(stderr);
}

/* ---- summary formats ---- */

static enum fs_status begin_review(struct export_job *job, const struct model *model,
                                   struct err *err)
{
    struct review *review = calloc(1, sizeof(*review));
    job->state = review;
    if (review == NULL || review_begin(review, model) != ST_OK) {
        return err_set(err, ST_NO_MEMORY, "out of memory while reading the recording");
    }
    return ST_OK;
}

static void end_review(struct export_job *job, const struct model *model)
{
    struct export_source source = {
        .file = job->file, .lost = job->lost, .report = job->report, .context = job->context};
    struct review *review = job->state;
    review_end(review, model);
    if (job->incident_at_ns != 0) {
        review_choose(review, job->incident_at_ns);
    }
    /* The index has the verdicts of what was skipped or is damaged. */
    replay_strip_outline(player_recording(job->player), review->chart);
    job->format->print(&source, job->state, &job->text);
}

/* The index lists verdicts, harms, faults and marks, so quiet periods need not be read. If the model's
 * verdict count shows that the index omitted one, skip_calm() goes back and reads every event. */
static int64_t next_incident(const struct export_job *job, int64_t after_ns)
{
    const struct recording *recording = player_recording(job->player);
    for (size_t i = recording_find(recording, after_ns); i < recording_frame_count(recording);
         i++) {
        const struct recording_frame *frame = recording_frame(recording, i);
        if (frame->is_open || frame->incidents_more > 0) {
            return frame->first_mono_ns;
        }
        for (size_t k = 0; k < frame->incident_count; k++) {
            if (frame->incidents[k].mono_ns > after_ns) {
                return frame->incidents[k].mono_ns;
            }
        }
    }
    return job->to_ns;
}

/* The time of the next incident or reviewer's mark, or the end of the time range. */
static int64_t next_notable_time(const struct export_job *job, int64_t after_ns)
{
    int64_t news_ns = next_incident(job, after_ns);
    if (job->marks != NULL && job->next_mark < marks_count(job->marks)) {
        int64_t mark_ns = marks_get(job->marks, job->next_mark)->mono_ns;
        news_ns = mark_ns < news_ns ? mark_ns : news_ns;
    }
    return news_ns < job->to_ns ? news_ns : job->to_ns;
}

/* Count the events between two sequence numbers that no readable frame holds. */
static uint64_t missing_between(const struct recording *recording, uint64_t from, uint64_t to)
{
    uint64_t held = 0;
    for (size_t i = 0; i < recording_frame_count(recording); i++) {
        const struct recording_frame *frame = recording_frame(recording, i);
        uint64_t first = frame->first_seq > from ? frame->first_seq : from + 1;
        uint64_t last = frame->last_seq < to ? frame->last_seq : to;
        held += last >= first && !frame->is_bad ? last - first + 1 : 0;
    }
    return to - from > held ? to - from - held : 0;
}

static enum fs_status skip_calm(struct export_job *job, struct err *err)
{
    struct player_place from = player_place(job->player);
    if (job->format->print == NULL || from.mono_ns < job->look_ns || !review_is_calm(job->state) ||
        job->report->verdict == RECORDING_BROKEN) {
        return ST_OK;
    }
    int64_t to_ns = next_notable_time(job, from.mono_ns) - REVIEW_LEAD_NS;
    job->look_ns = from.mono_ns + SKIP_CHECK_NS;
    if (to_ns < job->look_ns) {
        return ST_OK;
    }
    uint64_t verdicts = view_transitions(player_model(job->player));
    TRY(player_seek(job->player, to_ns, err));
    if (view_transitions(player_model(job->player)) != verdicts) {
        job->look_ns = to_ns;
        return player_seek_seq(job->player, from.seq, err);
    }
    uint64_t to = player_place(job->player).seq;
    uint64_t missing = missing_between(player_recording(job->player), from.seq, to);
    uint64_t events = to - from.seq - missing;
    review_skip(job->state, player_model(job->player), events);
    if (missing > 0) {
        review_take_gap(job->state, player_model(job->player), player_recording(job->player), from,
                        player_place(job->player));
    }
    job->skipped += events;
    job->lost += missing;
    return ST_OK;
}

/* ---- the span ---- */

static enum fs_status begin_format(struct export_job *job, struct err *err)
{
    const struct model *model = player_model(job->player);
    return job->format->print != NULL ? begin_review(job, model, err)
                                      : job->format->begin(job, model, err);
}

static enum fs_status take(struct export_job *job, const struct event *event, struct err *err)
{
    const struct model *model = player_model(job->player);
    if (job->format->print != NULL) {
        review_set_lines(job->state, player_lines_before(job->player));
        review_take(job->state, model, event);
        return ST_OK;
    }
    return job->format->take(job, model, event, err);
}

/* Apply the marks from the marks file. A cast shows them like the operator's own. */
static enum fs_status take_marks(struct export_job *job, uint64_t seq, struct err *err)
{
    size_t count = job->marks != NULL ? marks_count(job->marks) : 0;
    while (job->next_mark < count && marks_get(job->marks, job->next_mark)->seq <= seq) {
        const struct recording_incident *mark = marks_get(job->marks, job->next_mark++);
        const struct event event = {.type = EVT_MARK,
                                    .seq = mark->seq,
                                    .mono_ns = mark->mono_ns,
                                    .at_ns = mark->at_ns,
                                    .u.mark = {.text = mark->text}};
        if (job->format->print != NULL) {
            review_take_note(job->state, player_model(job->player), mark->text);
        } else {
            TRY(take(job, &event, err));
        }
    }
    return ST_OK;
}

/* Record that the events between two positions are missing. */
static void take_gap(struct export_job *job, struct player_place from, struct player_place to)
{
    job->lost += to.seq - from.seq - 1;
    if (to.mono_ns > job->to_ns) {
        to.at_ns -= to.mono_ns - job->to_ns;
        to.mono_ns = job->to_ns;
    }
    if (job->format->print != NULL) {
        review_take_gap(job->state, player_model(job->player), player_recording(job->player), from,
                        to);
    }
}

/* Record the gap after the last readable event, if there is one. */
static void take_end(struct export_job *job)
{
    struct player_place here = player_place(job->player);
    struct player_place last = player_last(job->player);
    if (last.seq > here.seq && last.mono_ns >= here.mono_ns) {
        last.seq++; /* the last event is missing too */
        take_gap(job, here, last);
    }
}

static enum fs_status play(struct export_job *job, struct err *err)
{
    const struct event *event = NULL;
    enum fs_status status = ST_OK;
    for (uint64_t events = 1; status == ST_OK; events++) {
        struct player_place before = player_place(job->player);
        status = player_next(job->player, &event, err);
        if (status == ST_OK && player_place(job->player).missing > 0) {
            take_gap(job, before, player_place(job->player));
        }
        if (status == ST_OK && player_place(job->player).mono_ns > job->to_ns) {
            return ST_OK;
        }
        if (status == ST_OK) {
            status = take(job, event, err);
            if (status == ST_OK) {
                status = take_marks(job, event->seq, err);
            }
            print_progress(job, events);
        }
        if (status == ST_OK) {
            status = flush_text(job, OUT_BYTES, err);
        }
        if (status == ST_OK) {
            status = skip_calm(job, err);
        }
    }
    if (status == ST_END) {
        take_end(job);
        status = ST_OK;
    }
    return status;
}

enum fs_status export_run(struct export_job *job, struct err *err)
{
    strbuf_init(&job->text, alloc_heap());
    bool is_whole = job->from_ns <= player_first(job->player).mono_ns;
    enum fs_status status = is_whole
                                ? player_seek_seq(job->player, player_first(job->player).seq, err)
                                : player_seek(job->player, job->from_ns, err);
    while (status == ST_OK && job->marks != NULL && job->next_mark < marks_count(job->marks) &&
           marks_get(job->marks, job->next_mark)->seq < player_place(job->player).seq) {
        job->next_mark++; /* before the span */
    }
    if (status == ST_OK) {
        status = begin_format(job, err);
    }
    if (status == ST_OK) {
        status = play(job, err);
    }
    if (job->has_progress) {
        (void)fprintf(stderr, "\r%20s\r", "");
    }
    if (job->state != NULL && job->format->print == NULL) {
        job->format->end(job, player_model(job->player));
    } else if (job->state != NULL) {
        if (status == ST_OK) {
            end_review(job, player_model(job->player));
        }
        review_destroy(job->state);
        free(job->state);
    }
    job->state = NULL;
    if (status == ST_OK) {
        status = flush_text(job, 0, err);
    }
    strbuf_destroy(&job->text);
    return status;
}
