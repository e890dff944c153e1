/*
 * export_markdown.c - a post-mortem draft: recorded facts, and placeholders for the rest.
 *
 * Why:   rebuilding a timeline from memory and chat is slow and inaccurate. Only people can
 *        describe user impact, causes and follow-ups, so the page prompts for those with OPEN_MARK.
 * How:   a first page that stands alone, a rule, the timeline and the runs, and then folded details.
 * Rules: at most 300 lines are outside the folded sections, and nothing is listed by stream; the JSON has
 *        that. All untrusted text goes through markdown.h. Times are UTC.
 * See:   docs/tasks/review.md; tests/unit/report/incident/test_export.c
 */
#include "export_markdown.h"

#include "farshore/base/array.h"
#include "farshore/base/number.h"

#define OUTAGES_SHOWN 10
#define PROBLEMS_SHOWN 20

/* ---- small parts ---- */

void markdown_clock(struct strbuf *out, struct instant when)
{
    char text[DURATION_TEXT_BYTES] = "-";
    if (is_set(when)) {
        (void)time_print_clock(text, when.at_ns);
    }
    strbuf_put(out, text);
}

void markdown_length(struct strbuf *out, int64_t ns)
{
    char text[DURATION_TEXT_BYTES] = "-";
    if (ns >= 0) {
        (void)duration_print_lag(text, ns);
    }
    strbuf_put(out, text);
}

static void put_count(struct strbuf *out, int64_t count)
{
    char text[NUMBER_TEXT_BYTES];
    (void)number_print_grouped(text, count);
    strbuf_put(out, text);
}

void markdown_range(struct strbuf *out, struct message_range range)
{
    if (range.low == 0 && range.high < 0) {
        strbuf_put(out, "unknown");
        return;
    }
    put_count(out, range.low);
    strbuf_put(out, range.high < 0 ? " or more" : range.high > range.low ? "-" : "");
    if (range.high > range.low) {
        put_count(out, range.high);
    }
}

void markdown_date(struct strbuf *out, struct instant when)
{
    char text[DURATION_TEXT_BYTES];
    size_t length = time_print_iso(text, when.at_ns);
    strbuf_put_bytes(out, text, length < 19 ? length : 19); /* without the milliseconds */
    strbuf_put(out, "Z");
}

void markdown_fold(struct strbuf *out, const char *title)
{
    STRBUF_PUT(out, "<details><summary>", title, "</summary>\n\n");
}

void markdown_fold_end(struct strbuf *out)
{
    strbuf_put(out, "</details>\n\n");
}

void markdown_more(struct strbuf *out, uint64_t count, const char *what)
{
    if (count > 0) {
        strbuf_printf(out, "Further %s are not shown: %llu.\n\n", what, (unsigned long long)count);
    }
}

/* ---- problems ---- */

static void put_problems(const struct review_incident *incident, struct strbuf *out)
{
    size_t count = incident->problem_tally.count;
    size_t shown = count < PROBLEMS_SHOWN ? count : PROBLEMS_SHOWN;
    if (count == 0) {
        return;
    }
    strbuf_put(out,
               "## Problems\n\n| From | To | Problem | Cause | Hurt |\n|---|---|---|---|---|\n");
    for (const struct review_problem *row = incident->problems; row < incident->problems + shown;
         row++) {
        const char *const cells[] = {row->text, row->cause, row->hurts};
        strbuf_put(out, "| ");
        markdown_clock(out, row->start);
        strbuf_put(out, " | ");
        markdown_clock(out, row->end);
        for (size_t i = 0; i < ARRAY_COUNT(cells); i++) {
            strbuf_put(out, " | ");
            markdown_text(out, cells[i] != NULL ? cells[i] : "");
        }
        strbuf_put(out, " |\n");
    }
    strbuf_put(out, "\n");
    markdown_more(out, count - shown + incident->problem_tally.more, "problems");
}

/* ---- times and outages ---- */

static void put_outage(const struct review *review, const struct review_outage *row,
                       struct strbuf *out)
{
    strbuf_put(out, row->is_write ? "| Writes to " : "| Probe ");
    markdown_code(out, row->name);
    if (!row->is_write) {
        strbuf_put(out, " of ");
        markdown_text(out, row->region);
    }
    strbuf_put(out, row->is_older ? " | before " : " | ");
    markdown_clock(out, row->from);
    strbuf_put(out, " | ");
    if (is_set(row->to)) {
        markdown_clock(out, row->to);
    } else {
        strbuf_put(out, is_set(review->missing_from) ? "still failing when last seen"
                                                     : "still failing at the end");
    }
    strbuf_put(out, " | ");
    markdown_length(out, row->out_ns);
    strbuf_put(out, " |\n");
}

/* Each probe, and of the subjects the one that failed longest. */
static void put_outages(const struct review *review, const struct review_incident *incident,
                        struct strbuf *out)
{
    const struct review_outage *longest = NULL;
    uint64_t probes = 0;
    strbuf_put(out, "Outages count from the last success, which may be shortly before the fault. "
                    "Of the subjects, only the one that failed longest is shown.\n\n"
                    "| What failed | From | To | For |\n|---|---|---|---|\n");
    for (size_t i = 0; i < incident->outage_tally.count; i++) {
        const struct review_outage *row = &incident->outages[i];
        if (row->is_write) {
            longest = longest == NULL || row->out_ns > longest->out_ns ? row : longest;
        } else if (probes++ < OUTAGES_SHOWN) {
            put_outage(review, row, out);
        }
    }
    if (longest != NULL) {
        put_outage(review, longest, out);
    }
    strbuf_put(out, "\n");
    markdown_more(out, probes > OUTAGES_SHOWN ? probes - OUTAGES_SHOWN : 0, "probes");
}

static void put_times(const struct review *review, const struct review_incident *incident,
                      struct strbuf *out)
{
    struct review_time times[REVIEW_TIMES];
    char offset[DURATION_TEXT_BYTES];
    size_t count = review_times(review, incident, times);
    markdown_fold(out, "Further times, and what failed");
    strbuf_put(out, "| Moment | Time (UTC) | From the fault | Source |\n|---|---|---|---|\n");
    for (size_t i = 0; i < count; i++) {
        const struct review_time *time = &times[i];
        strbuf_put(out, "| ");
        markdown_text(out, time->words);
        strbuf_put(out, " | ");
        markdown_clock(out, time->when);
        strbuf_printf(out, " | %s | ",
                      is_set(time->when)
                          ? offset_text(offset, instant_after(time->when, incident->fault))
                          : "-");
        markdown_text(out, time->how);
        strbuf_put(out, " |\n");
    }
    strbuf_put(out, "\n");
    if (incident->outage_tally.count > 0) {
        put_outages(review, incident, out);
    }
    markdown_fold_end(out);
}

/* ---- Kubernetes ---- */

static void put_kubernetes(const struct review *review, const struct review_incident *incident,
                           struct strbuf *out)
{
    if (review->kube_end == NULL) {
        return;
    }
    markdown_fold(out, "Kubernetes");
    if (incident != NULL) {
        review_kube_markdown(incident->kube_begin, "the start of the incident", out);
    }
    if (incident != NULL && is_set(incident->end) && incident->kube_end != NULL) {
        review_kube_markdown(incident->kube_end, "the close of the incident", out);
    } else {
        review_kube_markdown(review->kube_end, "the end of the time range", out);
    }
    markdown_fold_end(out);
}

/* ---- the recording itself ---- */

static void put_others(const struct review *review, const struct review_incident *shown,
                       struct strbuf *out)
{
    char title[REVIEW_TITLE_BYTES];
    if (review_count_incidents(review) < 2) {
        return;
    }
    markdown_fold(out, "Other incidents");
    strbuf_put(out, "Choose one of these with `--incident` and its start.\n\n"
                    "| From | To | What |\n|---|---|---|\n");
    for (size_t i = 0; i < review->incident_tally.count; i++) {
        const struct review_incident *row = &review->incidents[i];
        if (row == shown || row->blip != BLIP_NONE) {
            continue;
        }
        strbuf_put(out, "| ");
        markdown_date(out, row->fault);
        strbuf_put(out, " | ");
        markdown_date(out, is_set(row->end) ? row->end : review->end);
        strbuf_put(out, " | ");
        review_print_title(row, title);
        markdown_text(out, title);
        strbuf_put(out, " |\n");
    }
    strbuf_put(out, "\n");
    markdown_more(out, review->incident_tally.more, "incidents");
    markdown_fold_end(out);
}

static void put_origin(const struct export_source *source, const struct review *review,
                       struct strbuf *out)
{
    strbuf_put(out, "- Deployment: ");
    markdown_code(out, review->context != NULL ? review->context : "?");
    if (review->operator_name != NULL && review->host != NULL) {
        strbuf_put(out, ", seen by ");
        markdown_code(out, review->operator_name);
        strbuf_put(out, " on ");
        markdown_code(out, review->host);
    }
    strbuf_put(out, " (farshore ");
    markdown_text(out, review->version);
    strbuf_put(out, ", ");
    markdown_text(out, review->mode);
    strbuf_put(out, ")\n- Recording: ");
    markdown_code(out, source->file);
    strbuf_put(out, ", ");
    markdown_date(out, review->begin);
    strbuf_put(out, " to ");
    markdown_date(out, review->end);
    strbuf_put(out, "\n\n");
}

/* The hash lets a reader prove later that the recording is unchanged. */
static void put_hash(const struct recording_report *report, struct strbuf *out)
{
    if (report->last_sha256[0] != '\0') {
        strbuf_put(out, " The recording's last hash is ");
        markdown_code(out, report->last_sha256);
        strbuf_put(out, "; `farshore verify` prints the same hash while the file is unchanged.");
    }
}

static void put_recording(const struct export_source *source, const struct review *review,
                          struct strbuf *out)
{
    const struct recording_report *report = source->report;
    uint64_t kept = report->problems < RECORDING_PROBLEMS ? report->problems : RECORDING_PROBLEMS;
    strbuf_put(out, "## Recording\n\n");
    put_origin(source, review, out);
    put_count(out, (int64_t)review->events);
    strbuf_put(out, " events were recorded in this time range. ");
    if (source->lost > 0) {
        strbuf_put(out, "**The recording is incomplete**, so this page may be too: ");
        put_count(out, (int64_t)source->lost);
        strbuf_put(out, " events in the time range are missing.");
    } else if (report->verdict == RECORDING_BROKEN) {
        strbuf_put(out, "**The recording is damaged**, so this page may be incomplete.");
    } else {
        strbuf_put(out, "No event is damaged or missing.");
    }
    put_hash(report, out);
    strbuf_put(out, " Replay it with `farshore replay`.\n");
    for (uint64_t i = 0; i < kept; i++) {
        strbuf_put(out, i == 0 ? "\n- " : "- ");
        markdown_text(out, report->problem[i]);
        strbuf_put(out, "\n");
    }
}

static void put_calm_head(const struct export_source *source, const struct review *review,
                          struct strbuf *out)
{
    strbuf_put(out, "# Review: ");
    markdown_date(out, review->begin);
    strbuf_put(out, "\n\n");
    markdown_missing(source, review, out);
    strbuf_put(out, source->lost > 0
                        ? "No region was unhealthy in the readable part of the recording"
                        : "No region was unhealthy in this time range");
    strbuf_put(out, review->incident_tally.count > 0 ? ", except briefly as a run intended.\n\n"
                                                     : ".\n\n");
}

void export_markdown(const struct export_source *source, const struct review *review,
                     struct strbuf *out)
{
    const struct review_incident *incident =
        review_count_incidents(review) > 0 ? review_worst(review) : NULL;
    if (incident != NULL) {
        markdown_first_page(source, review, incident, out);
        strbuf_put(out, "---\n\n## Review\n\n"
                        "- " OPEN_MARK "status (draft, reviewed or final), severity and authors.\n"
                        "- " OPEN_MARK "what went well, what went wrong, and where we were lucky."
                        "\n\n");
        put_problems(incident, out);
    } else {
        put_calm_head(source, review, out);
    }
    markdown_runs(review, incident, out);
    markdown_timeline(review, incident, out);
    strbuf_put(out, "## Details\n\n`farshore export --format json` has each stream and step.\n\n");
    if (incident != NULL) {
        if (incident->lead == NULL) {
            markdown_loss_details(review, incident, out);
        }
        put_times(review, incident, out);
        markdown_evidence(incident, out);
    }
    put_kubernetes(review, incident, out);
    markdown_steps(review, incident, out);
    markdown_log(review, incident, out);
    put_others(review, incident, out);
    put_recording(source, review, out);
}
