/*
 * drill_markdown.c - a drill's report for people: what happened in the first line, then the figures.
 *
 * How:   Markdown whose tables are aligned, so that a terminal shows them, too, in 80 columns.
 * See:   docs/LAB.md "Drills"; tests/golden/drill
 */
#include <stdio.h>
#include <string.h>

#include "drill.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "report/format/markdown.h"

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

static int64_t worst_gap(const struct drill_report *report)
{
    int64_t worst_ns = -1;
    for (size_t i = 0; i < report->gap_count; i++) {
        const struct drill_gap *gap = &report->gaps[i];
        if (strcmp(gap->phase, report->gaps[0].phase) == 0 &&
            gap->since_ns - gap->until_ns > worst_ns) {
            worst_ns = gap->since_ns - gap->until_ns;
        }
    }
    return worst_ns;
}

static void put_head(const struct drill_report *report, struct strbuf *out)
{
    char time[DURATION_TEXT_BYTES];
    const struct drill_phase *trouble = drill_trouble(report);
    strbuf_printf(out, "# Drill: the loss of %s: %s\n\n", report->from,
                  trouble == NULL ? "PASSED" : "FAILED");
    if (trouble != NULL) {
        strbuf_printf(out, "**%s** ", trouble->name);
        strbuf_put(out, trouble->state == DRILL_DONE ? "missed its objective: " : "failed: ");
        markdown_text(out, trouble->text[0] != '\0' ? trouble->text : "it was not reached");
        strbuf_put(out, report->gap_count > 0 ? "\n\n" : "\n");
    }
    if (report->gap_count > 0) {
        strbuf_printf(out, "%s died under load. Clients could write again after **%s**.\n",
                      report->from, time_text(time, worst_gap(report)));
    }
    int64_t pause_ns = drill_longest_pause(report, "failover");
    if (pause_ns >= 0) {
        strbuf_printf(out, "Every kind of client worked again after **%s**.\n",
                      time_text(time, pause_ns));
    }
    if (report->messages.missing >= 0) {
        strbuf_put(out, "Missing then: **");
        put_count(out, report->messages.missing);
        strbuf_put(out, "** acknowledged messages");
        if (report->messages.missing_at_end >= 0) {
            strbuf_put(out, "; at the end: **");
            put_count(out, report->messages.missing_at_end);
            strbuf_put(out, "**");
        }
        strbuf_put(out, ".\n");
    }
    if (report->at_ns > 0) {
        (void)time_print_iso(time, report->at_ns);
        strbuf_printf(out,
                      "\n"
                      "nats-server %s, %lld messages per second, %s\n",
                      report->server, (long long)report->rate_per_s, time);
        strbuf_printf(out, "\n%s\n", drill_names_text(report->names));
    }
}

/* ---- tables ---- */

static void put_phase(const struct drill_phase *phase, struct strbuf *out)
{
    char begin[DURATION_TEXT_BYTES], took[DURATION_TEXT_BYTES], was[DURATION_TEXT_BYTES];
    char objective[DURATION_TEXT_BYTES], measured[64];
    bool is_reached = phase->state != DRILL_NOT_REACHED;
    for (size_t i = 0; i < DRILL_FIGURES; i++) {
        const struct drill_figure *figure = &phase->figures[i];
        if (i > 0 && figure->name == NULL) {
            break;
        }
        measured[0] = '\0';
        if (figure->name != NULL) {
            (void)snprintf(measured, sizeof(measured), "%s %s", figure->name,
                           time_text(was, figure->was_ns));
        }
        bool is_judged = figure->name != NULL && figure->objective_ns > 0;
        strbuf_printf(out, "| %-9s | %6s | %6s | %-18s | %9s | %-4s |\n", i == 0 ? phase->name : "",
                      i == 0 && is_reached ? time_text(begin, phase->begin_ns) : "",
                      i == 0 && is_reached ? time_text(took, phase->took_ns) : "", measured,
                      is_judged ? time_text(objective, figure->objective_ns) : "",
                      phase->state == DRILL_FAILED        ? "FAIL"
                      : phase->state == DRILL_NOT_REACHED ? "-"
                      : !drill_is_met(figure)             ? "NO"
                      : is_judged                         ? "yes"
                                                          : "");
    }
}

static void put_phases(const struct drill_report *report, struct strbuf *out)
{
    strbuf_put(out, "\n| phase     |  begin |   took | measured           | objective | met  |\n"
                    "|-----------|-------:|-------:|--------------------|----------:|------|\n");
    for (size_t i = 0; i < report->phase_count; i++) {
        put_phase(&report->phases[i], out);
    }
    strbuf_put(out, "\n");
    for (size_t i = 0; i < report->phase_count; i++) {
        if (report->phases[i].text[0] != '\0') {
            strbuf_printf(out, "- %s: ", report->phases[i].name);
            markdown_text(out, report->phases[i].text);
            strbuf_put(out, "\n");
        }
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
        char pause[DURATION_TEXT_BYTES] = "none", since[DURATION_TEXT_BYTES] = "";
        if (outage->down > 0) {
            (void)snprintf(pause, sizeof(pause), "?");
            (void)snprintf(since, sizeof(since), "%d still down", (int)outage->down);
        } else if (outage->pause_ns > 0) {
            (void)time_text(pause, outage->pause_ns);
            (void)time_text(since, outage->since_ns);
        }
        strbuf_printf(out, "| %-9s | %-12s | %7lld | %13s | %15s |\n",
                      i % DRILL_CLIENT_KINDS == 0 ? outage->phase : "", outage->kind->title,
                      (long long)outage->clients, pause, since);
    }
}

static void put_gaps(const struct drill_report *report, struct strbuf *out)
{
    char until[DURATION_TEXT_BYTES], since[DURATION_TEXT_BYTES], took[DURATION_TEXT_BYTES];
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
                      time_text(took, gap->since_ns - gap->until_ns));
    }
}

static void put_messages(const struct drill_report *report, struct strbuf *out)
{
    const struct drill_messages *messages = &report->messages;
    if (messages->missing < 0) {
        return;
    }
    strbuf_put(out, "\n## Messages\n\n- predicted loss: ");
    if (messages->is_predicted) {
        put_count(out, messages->low);
        strbuf_put(out, " to ");
    }
    put_count(out, messages->is_predicted ? messages->high : -1);
    strbuf_put(out, "; missing after the failover: ");
    put_count(out, messages->missing);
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
