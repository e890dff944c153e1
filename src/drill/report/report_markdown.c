/*
 * report_markdown.c - a drill's report for people: what happened in the first line, then the figures.
 *
 * How:   Markdown whose tables are aligned, so that a terminal shows them, too, in 80 columns.
 * See:   docs/tasks/drills.md "The report"; tests/golden/drill
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/drill/report.h"
#include "farshore/report/markdown.h"
#include "grid.h"

/* "13.9s"; "?" when it is unknown. */
static const char *time_text(char out[DURATION_TEXT_BYTES], int64_t ns)
{
    if (ns < 0) {
        return "?";
    }
    (void)duration_print_lag(out, ns);
    return out;
}

static void put_count(struct strbuf *out, int64_t count)
{
    char text[NUMBER_TEXT_BYTES];
    (void)number_print_grouped(text, count);
    strbuf_put(out, count < 0 ? "?" : text);
}

/* ---- the first lines ---- */

static void put_head(const struct drill_report *report, struct strbuf *out)
{
    char time[DURATION_TEXT_BYTES], reason[DRILL_REASON_BYTES];
    const struct drill_phase *problem = drill_first_problem(report);
    strbuf_printf(out, "# Drill: %s: %s\n", report->title,
                  drill_result_heading(drill_result(report)));
    if (problem != NULL) {
        strbuf_printf(out, "\n**%s**", problem->name);
        markdown_text(out, drill_reason(report, reason) + strlen(problem->name));
        strbuf_put(out, "\n");
    }
    if (report->conclusion[0] != '\0') {
        strbuf_put(out, "\n");
        markdown_text(out, report->conclusion);
        strbuf_put(out, "\n");
    }
    (void)time_print_iso(time, report->at_ns);
    strbuf_put(out, "\nnats-server ");
    markdown_text(out, report->server[0] != '\0' ? report->server : "?");
    if (report->rate_per_s > 0) {
        strbuf_printf(out, ", %lld messages per second", (long long)report->rate_per_s);
    }
    strbuf_printf(out, ", %s\n", time);
    if (report->names != DRILL_NAMES_UNUSED) {
        strbuf_printf(out, "\n%s\n", drill_names_text(report->names));
    }
}

/* ---- tables ---- */

/* measurement is NULL for a phase without any. */
static void add_phase_row(struct grid *grid, const struct drill_phase *phase, bool is_first,
                          const struct drill_measurement *measurement)
{
    char value[DRILL_VALUE_BYTES], text[DRILL_NAME_BYTES + DRILL_VALUE_BYTES] = "";
    bool has_times = is_first && phase->state != DRILL_NOT_REACHED;
    bool has_objective = measurement != NULL && measurement->objective.is_set;
    grid_add(grid, is_first ? phase->name : "");
    grid_add(grid, has_times ? time_text(value, phase->begin_ns) : "");
    grid_add(grid, has_times ? time_text(value, phase->took_ns) : "");
    if (measurement != NULL) {
        (void)snprintf(text, sizeof(text), "%s %s", measurement->name,
                       drill_value_text(value, measurement->unit, measurement->value));
    }
    grid_add(grid, text);
    if (has_objective) {
        (void)snprintf(text, sizeof(text), "%s%s", measurement->better == DRILL_HIGHER ? ">= " : "",
                       drill_value_text(value, measurement->unit, measurement->objective.value));
    }
    grid_add(grid, has_objective ? text : "");
    grid_add(grid, phase->state == DRILL_FAILED        ? "FAIL"
                   : phase->state == DRILL_NOT_REACHED ? "-"
                   : phase->state == DRILL_UNMEASURED  ? "?"
                   : !has_objective                    ? ""
                   : drill_is_met(measurement)         ? "yes"
                                                       : "NO");
}

static void put_phases(const struct drill_report *report, struct strbuf *out)
{
    struct grid grid;
    grid_begin(&grid, "lrrlrl");
    grid_add_all(&grid, (const char *const[]){"phase", "begin", "took", "measured", "objective",
                                              "met", NULL});
    for (size_t i = 0; i < report->phase_count; i++) {
        const struct drill_phase *phase = &report->phases[i];
        size_t rows = 0;
        for (size_t k = 0; k < report->measurement_count; k++) {
            if (strcmp(report->measurements[k].phase, phase->name) == 0) {
                add_phase_row(&grid, phase, rows++ == 0, &report->measurements[k]);
            }
        }
        if (rows == 0) {
            add_phase_row(&grid, phase, true, NULL);
        }
    }
    grid_end(&grid, out);
    const char *separator = "\n";
    for (size_t i = 0; i < report->phase_count; i++) {
        if (report->phases[i].text[0] != '\0') {
            strbuf_printf(out, "%s- %s: ", separator, report->phases[i].name);
            separator = "";
            markdown_text(out, report->phases[i].text);
            strbuf_put(out, "\n");
        }
    }
}

static void put_table(const struct drill_table *table, struct strbuf *out)
{
    char alignment[DRILL_COLUMNS + 1] = "", value[DRILL_VALUE_BYTES];
    struct grid grid;
    size_t count = 0;
    for (; count < DRILL_COLUMNS && table->columns[count].key != NULL; count++) {
        alignment[count] = table->columns[count].unit == DRILL_TEXT ? 'l' : 'r';
    }
    grid_begin(&grid, alignment);
    for (size_t i = 0; i < count; i++) {
        grid_add(&grid, table->columns[i].title);
    }
    for (size_t row = 0; row < table->row_count; row++) {
        for (size_t i = 0; i < count; i++) {
            const struct drill_cell *cell = &drill_table_row(table, row)[i];
            enum drill_unit unit = table->columns[i].unit;
            grid_add(&grid,
                     unit == DRILL_TEXT ? cell->text : drill_value_text(value, unit, cell->value));
        }
    }
    strbuf_printf(out, "\n## %s\n", table->title);
    grid_end(&grid, out);
    if (table->dropped_rows > 0) {
        strbuf_printf(out, "\nRows that did not fit: %zu.\n", table->dropped_rows);
    }
}

static void put_outages(const struct drill_report *report, struct strbuf *out)
{
    if (report->outage_count == 0) {
        return;
    }
    strbuf_put(out, "\n## Clients\n\n"
                    "| phase     | kind         | clients | longest pause | worked again at |\n"
                    "|-----------|--------------|--------:|--------------:|----------------:|\n");
    for (size_t i = 0; i < report->outage_count; i++) {
        const struct drill_outage *outage = &report->outages[i];
        char pause[DRILL_VALUE_BYTES] = "none", since[DURATION_TEXT_BYTES] = "";
        if (outage->down > 0) {
            (void)snprintf(pause, sizeof(pause), "?");
            (void)snprintf(since, sizeof(since), "%d still down", (int)outage->down);
        } else if (outage->pause_ns > 0) {
            (void)drill_value_text(pause, DRILL_TIME, outage->pause_ns);
            (void)time_text(since, outage->since_ns);
        }
        strbuf_printf(out, "| %-9s | %-12s | %7lld | %13s | %15s |\n",
                      i % DRILL_CLIENT_KINDS == 0 ? outage->phase : "", outage->kind->title,
                      (long long)outage->clients, pause, since);
    }
}

static void put_gaps(const struct drill_report *report, struct strbuf *out)
{
    char until[DURATION_TEXT_BYTES], since[DURATION_TEXT_BYTES], took[DRILL_VALUE_BYTES];
    if (report->gap_count == 0) {
        return;
    }
    strbuf_put(out,
               "\n## Writes, as clients saw them\n\n"
               "| subject    | last acknowledged by    | then by                 |    gap |\n"
               "|------------|-------------------------|-------------------------|-------:|\n");
    for (size_t i = 0; i < report->gap_count; i++) {
        const struct drill_gap *gap = &report->gaps[i];
        (void)duration_print_lag(until, gap->until_ns); /* a moment before the kill is 0.0s */
        strbuf_printf(out, "| %-10s | %-15s %7s | %-15s %7s | %6s |\n", gap->subject, gap->before,
                      until, gap->after, time_text(since, gap->since_ns),
                      drill_value_text(took, DRILL_TIME, gap->since_ns - gap->until_ns));
    }
}

static void put_messages(const struct drill_report *report, struct strbuf *out)
{
    const struct drill_messages *messages = &report->messages;
    if (messages->missing < 0 && messages->missing_at_end < 0) {
        return;
    }
    strbuf_put(out, "\n## Messages\n");
    if (messages->missing >= 0) {
        strbuf_put(out, "\n- predicted loss: ");
        if (messages->is_predicted) {
            put_count(out, messages->low);
            strbuf_put(out, " to ");
        }
        put_count(out, messages->is_predicted ? messages->high : -1);
        strbuf_put(out, "; missing after the failover: ");
        put_count(out, messages->missing);
    }
    if (messages->missing_at_end >= 0) {
        strbuf_put(out, "\n- acknowledged in total: ");
        put_count(out, messages->acked);
        strbuf_put(out, "; missing at the end: ");
        put_count(out, messages->missing_at_end);
        strbuf_put(out, "\n- stored twice, because the client resent them: ");
        put_count(out, messages->twice);
    }
    strbuf_put(out, "\n");
}

static void put_bucket(const char *title, const struct drill_bucket *bucket, struct strbuf *out)
{
    strbuf_printf(out, "- %s written: ", title);
    put_count(out, bucket->entries);
    strbuf_put(out, "; lost or outdated: ");
    put_count(out, bucket->lost);
    strbuf_put(out, "; stale reads: ");
    put_count(out, bucket->stale_reads);
    strbuf_put(out, "; corrupt reads: ");
    put_count(out, bucket->corrupt_reads);
    strbuf_put(out, "\n");
}

static void put_apps(const struct drill_apps *apps, struct strbuf *out)
{
    if (!apps->is_audited) {
        return;
    }
    strbuf_put(out, "- jobs acknowledged: ");
    put_count(out, apps->jobs);
    strbuf_put(out, "; lost: ");
    put_count(out, apps->jobs_lost);
    strbuf_put(out, "; run more than once: ");
    put_count(out, apps->jobs_repeated);
    strbuf_put(out, "\n");
    put_bucket("KV keys", &apps->kv, out);
    put_bucket("objects", &apps->objects, out);
}

static void put_runs(const struct drill_report *report, struct strbuf *out)
{
    strbuf_put(out, report->run_count > 0 ? "\n## Runs\n\n" : "");
    for (size_t i = 0; i < report->run_count; i++) {
        const struct drill_run *run = &report->runs[i];
        strbuf_printf(out, "- %s: ", run->phase);
        markdown_code(out, run->run);
        strbuf_put(out, "\n");
        if (report->folder[0] != '\0') {
            strbuf_put(out, "  ");
            markdown_code(out, run->journal);
            strbuf_put(out, "\n");
        }
    }
    strbuf_put(out, report->waiver_count > 0 ? "\nWarnings that were accepted:\n\n" : "");
    for (size_t i = 0; i < report->waiver_count; i++) {
        const struct drill_waiver *waiver = &report->waivers[i];
        strbuf_printf(out, "- %s %s: ", waiver->phase, waiver->id);
        markdown_text(out, waiver->text);
        strbuf_put(out, "\n");
    }
}

void drill_markdown(const struct drill_report *report, struct strbuf *out)
{
    put_head(report, out);
    put_phases(report, out);
    for (size_t i = 0; i < report->table_count; i++) {
        put_table(&report->tables[i], out);
    }
    put_outages(report, out);
    put_gaps(report, out);
    put_messages(report, out);
    put_apps(&report->apps, out);
    put_runs(report, out);
    if (report->folder[0] != '\0') {
        strbuf_put(out, "\nLogs, journals and recordings: ");
        markdown_code(out, report->folder);
        strbuf_put(out, "\n");
    }
}
