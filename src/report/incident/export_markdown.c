/*
 * export_markdown.c - a post-mortem draft: recorded facts, and placeholders for the rest.
 *
 * Why:   rebuilding a timeline from memory and chat is slow and inaccurate. Only people can
 *        describe user impact, causes and follow-ups, so the page prompts for those with OPEN_MARK.
 * How:   sections follow the Google SRE book, with the times that PagerDuty and incident.io use.
 * Rules: all untrusted text goes through markdown.h. Times are UTC.
 * See:   docs/FORMATS.md "Exports"; tests/unit/report/incident/test_export.c
 */
#include "export_markdown.h"

#include "farshore/base/number.h"
#include "farshore/core/view_account.h"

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

void markdown_range(struct strbuf *out, const struct review_loss *loss)
{
    if (!loss->is_known) {
        strbuf_put(out, "unknown");
        return;
    }
    put_count(out, loss->low);
    strbuf_put(out, "-");
    if (loss->high < 0) {
        strbuf_put(out, "unknown");
    } else {
        put_count(out, loss->high);
    }
}

static void put_date(struct strbuf *out, struct instant when)
{
    char text[DURATION_TEXT_BYTES];
    size_t length = time_print_iso(text, when.at_ns);
    strbuf_put_bytes(out, text, length < 19 ? length : 19); /* without the milliseconds */
    strbuf_put(out, "Z");
}

static void put_placeholder(struct strbuf *out, const char *question)
{
    strbuf_put(out, OPEN_MARK);
    strbuf_put(out, question);
    strbuf_put(out, "\n\n");
}

static const struct review_region *worst_region(const struct review_incident *incident)
{
    return &incident->regions[incident->main];
}

/* ---- the head ---- */

static void put_head(const struct export_source *source, const struct review *review,
                     const struct review_incident *incident, struct strbuf *out)
{
    strbuf_put(out, incident == NULL ? "# Review: " : "# Post-mortem: ");
    if (incident != NULL) {
        strbuf_put(out, "region ");
        markdown_text(out, worst_region(incident)->name);
        strbuf_printf(out, " %s, ", name_of(&names_verdict, worst_region(incident)->worst));
    }
    put_date(out, incident != NULL ? incident->fault : review->begin);
    strbuf_put(out, "\n\n");
    if (incident != NULL) {
        markdown_picture(review, incident, out);
    }
    strbuf_put(out, "- Status: " OPEN_MARK "draft, reviewed or final\n- Severity: " OPEN_MARK
                    "by your own scale\n- Authors: " OPEN_MARK "names\n- Deployment: ");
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
    put_date(out, review->begin);
    strbuf_put(out, " to ");
    put_date(out, review->end);
    strbuf_put(out, "\n\n");
}

/* ---- summary and impact ---- */

static void put_loss_summary(const struct review_incident *incident, struct strbuf *out)
{
    struct review_loss total = {.is_known = true};
    size_t unknown = 0;
    for (size_t i = 0; i < incident->loss_tally.count; i++) {
        const struct review_loss *row = &incident->losses[i];
        unknown += row->is_known ? 0 : 1;
        total.low += row->is_known ? row->low : 0;
        total.high = total.high < 0 || row->high < 0 ? -1 : total.high + row->high;
    }
    if (incident->loss_tally.count == 0) {
        return;
    }
    strbuf_put(out, " A promotion at ");
    markdown_clock(out, incident->losses_at);
    strbuf_put(out, " would have lost ");
    markdown_range(out, &total);
    strbuf_printf(out, " messages of %zu stream%s", incident->loss_tally.count - unknown,
                  incident->loss_tally.count - unknown == 1 ? "" : "s");
    if (unknown > 0) {
        strbuf_printf(out, "; the loss of %zu more is unknown", unknown);
    }
    strbuf_put(out, ".");
}

/* Report the longest write outage, if there was one. */
static void put_writes_summary(const struct review_incident *incident, struct strbuf *out)
{
    int64_t longest_ns = 0;
    bool is_back = true;
    for (size_t i = 0; i < incident->outage_tally.count; i++) {
        const struct review_outage *row = &incident->outages[i];
        if (row->is_write) {
            longest_ns = row->out_ns > longest_ns ? row->out_ns : longest_ns;
            is_back = is_back && is_set(row->to);
        }
    }
    if (longest_ns > 0) {
        strbuf_put(out, is_back ? " Writes stopped for up to " : " Writes had stopped for ");
        markdown_length(out, longest_ns);
        strbuf_put(out, is_back ? "." : " by then.");
    }
}

static void put_summary(const struct export_source *source, const struct review *review,
                        const struct review_incident *incident, struct strbuf *out)
{
    const struct review_region *region = worst_region(incident);
    strbuf_put(out, "## Summary\n\n");
    markdown_missing(source, review, out);
    strbuf_put(out, "Region ");
    markdown_code(out, region->name);
    strbuf_printf(out, " (%s) was %s from ", name_of(&names_region_role, region->role),
                  name_of(&names_verdict, region->worst));
    markdown_clock(out, region->worst_at);
    strbuf_put(out, ", ");
    markdown_length(out, instant_after(region->worst_at, incident->fault));
    strbuf_put(out, " after the fault.");
    if (is_set(incident->end)) {
        strbuf_put(out, " All regions were healthy again ");
        markdown_length(out, instant_after(incident->end, incident->fault));
        strbuf_put(out, " after the fault.");
    } else {
        strbuf_put(out, " The incident was still open at the end of the recording, ");
        markdown_length(out, instant_after(review->end, incident->fault));
        strbuf_put(out, " after the fault.");
    }
    if (incident->basis == FAULT_BEFORE) {
        strbuf_put(out, " The outage began before the recording, so all durations from the fault "
                        "are lower bounds.");
    }
    put_writes_summary(incident, out);
    if (incident->failover != NULL) {
        markdown_failover_summary(review, incident, out);
    }
    if (incident->failover == NULL && review->cannot_see_runs) {
        strbuf_put(out,
                   " **This recording could not see farshore runs**, so it does not show whether a "
                   "failover ran, or what it lost. Export a console's or an observer's recording.");
    } else if (incident->failover == NULL || !is_set(incident->failover_loss.at)) {
        put_loss_summary(incident, out);
    }
    size_t others = review->incident_tally.count - 1 + (size_t)review->incident_tally.more;
    if (others > 0) {
        strbuf_printf(out,
                      "\n\nThe recording has %zu other incident%s: see \"Supporting information\".",
                      others, others == 1 ? "" : "s");
    }
    strbuf_put(out, "\n\n");
    put_placeholder(out, "two sentences for a reader who was not there: what users noticed, why it "
                         "happened, what ended it.");
}

static void put_outage(const struct review *review, const struct review_outage *row,
                       struct strbuf *out)
{
    strbuf_put(out, row->is_write ? "| No stream accepted writes to " : "| Probe ");
    markdown_code(out, row->name);
    if (!row->is_write) {
        strbuf_put(out, " of ");
        markdown_text(out, row->region);
        strbuf_put(out, " failed");
    }
    strbuf_put(out, " | ");
    markdown_clock(out, row->from);
    strbuf_put(out, " | ");
    markdown_clock(out, row->to);
    strbuf_put(out, " | ");
    markdown_length(out, row->out_ns);
    strbuf_put(out, " | ");
    if (row->is_older) {
        strbuf_put(out, "already failing when the recording began");
        strbuf_put(out, row->after != NULL || !is_set(row->to) ? "; " : "");
    }
    if (row->after != NULL) {
        strbuf_put(out, "then accepted by ");
        markdown_code(out, row->after);
    } else if (!is_set(row->to)) {
        strbuf_put(out, is_set(review->missing_from) ? "still failing when last seen"
                                                     : "still failing at the end");
    }
    strbuf_put(out, " |\n");
}

static void put_impact(const struct review *review, const struct review_incident *incident,
                       struct strbuf *out)
{
    const struct review_region *region = worst_region(incident);
    struct instant end = is_set(region->well) ? region->well : review->end;
    strbuf_put(out, "## Impact\n\n| What | From | To | For | |\n|---|---|---|---|---|\n| Region ");
    markdown_code(out, region->name);
    strbuf_put(out, " not OK | ");
    markdown_clock(out, region->unhealthy);
    strbuf_put(out, " | ");
    markdown_clock(out, region->well);
    strbuf_put(out, " | ");
    markdown_length(out, instant_after(end, region->unhealthy));
    strbuf_put(out, is_set(region->well) ? " | |\n" : " | still not OK at the end |\n");
    for (size_t i = 0; i < incident->outage_tally.count; i++) {
        put_outage(review, &incident->outages[i], out);
    }
    strbuf_put(out, incident->outage_tally.count > 0
                        ? "\n"
                          "Probes and writes are counted from their last success, which may be "
                          "shortly before the fault.\n"
                          "\n"
                        : "\n");
    if (region->clients >= 0) {
        strbuf_put(out, "Client connections to the region before the fault: ");
        put_count(out, region->clients);
        strbuf_put(out, ".\n\n");
    }
    put_placeholder(out, "users, requests and money affected; error budget used.");
}

/* ---- times ---- */

static void put_objective(struct strbuf *out, const char *name, int64_t ns,
                          enum objective_result result)
{
    static const char *const words[] = {[OBJECTIVE_NONE] = "-",
                                        [OBJECTIVE_OPEN] = "unknown",
                                        [OBJECTIVE_MET] = "met",
                                        [OBJECTIVE_MISSED] = "**missed**"};
    if (name != NULL && ns > 0) {
        strbuf_printf(out, "`%s` ", name);
        markdown_length(out, ns);
        strbuf_put(out, ": ");
        strbuf_put(out, result == OBJECTIVE_NONE ? "not measured" : words[result]);
    } else {
        strbuf_put(out, "-");
    }
}

static void put_times(const struct review *review, const struct review_incident *incident,
                      struct strbuf *out)
{
    struct review_time times[REVIEW_TIMES];
    char offset[DURATION_TEXT_BYTES];
    size_t count = review_times(review, incident, times);
    strbuf_put(out, "## Times and objectives\n"
                    "\n"
                    "| Step | Time (UTC) | From the fault | Objective | Source |\n"
                    "|---|---|---|---|---|\n");
    for (size_t i = 0; i < count; i++) {
        const struct review_time *time = &times[i];
        strbuf_printf(out, "| %s | ", time->words);
        markdown_clock(out, time->when);
        strbuf_put(out, " | ");
        strbuf_put(out, is_set(time->when)
                            ? offset_text(offset, instant_after(time->when, incident->fault))
                            : "-");
        strbuf_put(out, " | ");
        put_objective(out, time->objective, time->objective_ns, time->result);
        strbuf_put(out, " | ");
        markdown_text(out, time->how);
        strbuf_put(out, " |\n");
    }
    strbuf_put(out, "\n");
}

/* ---- loss ---- */

static void put_loss(const struct review_incident *incident, const struct review_loss *row,
                     struct strbuf *out)
{
    char name[VIEW_QUALIFIED_BYTES];
    strbuf_put(out, "| ");
    markdown_code(out,
                  view_qualified(incident->has_accounts ? row->account : NULL, row->stream, name));
    strbuf_put(out, " | ");
    markdown_code(out, row->origin);
    strbuf_put(out, " | ");
    markdown_range(out, row);
    strbuf_put(out, " | ");
    strbuf_put(out, row->is_rpo_at_least ? "at least " : "");
    markdown_length(out, row->rpo_ns);
    if (incident->failover != NULL) { /* a later mirror of that name says nothing about the loss */
        strbuf_put(out, " |\n");
        return;
    }
    strbuf_put(out, " | ");
    if (!row->is_there) {
        strbuf_put(out, "no longer a mirror");
    } else {
        strbuf_put(out, name_of(&names_mirror_state, row->state));
        if (row->lag > 0 && row->state != MIRROR_CAUGHT_UP) {
            strbuf_put(out, ", behind by ");
            put_count(out, row->lag);
        }
    }
    strbuf_put(out, " |\n");
}

static void put_losses(const struct review *review, const struct review_incident *incident,
                       struct strbuf *out)
{
    bool is_of_failover = incident->failover != NULL && incident->failover_loss.tally.count > 0;
    const struct review_loss *rows =
        is_of_failover ? incident->failover_loss.rows : incident->losses;
    const struct tally *tally =
        is_of_failover ? &incident->failover_loss.tally : &incident->loss_tally;
    enum objective_result result = OBJECTIVE_NONE;
    int64_t rpo_ns = review_rpo(review, rows, tally->count, &result);
    strbuf_put(out, "## Loss per stream\n\n");
    if (tally->count == 0) {
        strbuf_put(out, is_set(review->missing_from)
                            ? "Unknown: the readable part of the recording has no loss data.\n"
                              "\n"
                            : "No mirror of this region's streams was known.\n"
                              "\n");
        markdown_strays(incident, out);
        return;
    }
    if (is_of_failover) {
        strbuf_put(out, "What the mirrors may have lacked when the failover began, at ");
        markdown_clock(out, incident->failover_loss.at);
    } else {
        strbuf_put(out, review->cannot_see_runs
                            ? "This recording's own estimate of the messages at risk at "
                            : "What a promotion would have lost at ");
        markdown_clock(out, incident->losses_at);
        strbuf_printf(out, ", when the verdict became %s",
                      name_of(&names_verdict, incident->losses_verdict));
    }
    strbuf_put(out, ". Oldest message at risk: ");
    markdown_length(out, rpo_ns);
    strbuf_put(out, "; objective ");
    put_objective(out, "rpo", review->rpo_ns, result);
    strbuf_put(out, ".\n\n| Mirror | Origin | Messages | Oldest message |");
    strbuf_put(out, incident->failover != NULL
                        ? "\n|---|---|---|---|\n"
                        : " At the end of the incident |\n|---|---|---|---|---|\n");
    for (size_t i = 0; i < tally->count; i++) {
        put_loss(incident, &rows[i], out);
    }
    if (tally->more > 0) {
        strbuf_printf(out,
                      "\n"
                      "Mirrors with a smaller loss, not listed: %llu.\n",
                      (unsigned long long)tally->more);
    }
    strbuf_put(out, "\n");
    markdown_strays(incident, out);
}

/* ---- Kubernetes ---- */

static void put_kubernetes(const struct review *review, const struct review_incident *incident,
                           struct strbuf *out)
{
    if (review->kube_end == NULL) {
        return;
    }
    strbuf_put(out, "## Kubernetes\n\n");
    if (incident != NULL) {
        review_kube_markdown(incident->kube_begin, "the start of the incident", out);
    }
    if (incident != NULL && is_set(incident->end) && incident->kube_end != NULL) {
        review_kube_markdown(incident->kube_end, "the close of the incident", out);
    } else {
        review_kube_markdown(review->kube_end, "the end of the time range", out);
    }
}

/* ---- what people did, and what only they can write ---- */

static void put_marks(const struct review *review, const struct review_incident *incident,
                      struct strbuf *out)
{
    strbuf_put(out, "## Marks\n\n");
    if (review->mark_tally.count == 0) {
        strbuf_put(out, "No marks were set.\n\n");
        return;
    }
    markdown_lines(review->marks, review->mark_tally.count, false,
                   incident != NULL ? incident->fault : review->begin, incident != NULL, out);
    if (review->mark_tally.more > 0) {
        strbuf_printf(out, "\n%llu further marks are not shown.\n",
                      (unsigned long long)review->mark_tally.more);
    }
    strbuf_put(out, "\n");
}

static void put_questions(struct strbuf *out)
{
    strbuf_put(out, "## Causes\n\n");
    put_placeholder(
        out, "what triggered the outage, and which conditions let it become an incident. Name "
             "systems and decisions, not people.");
    strbuf_put(out, "## Lessons\n\n- What went well: " OPEN_MARK "…\n- What went wrong: " OPEN_MARK
                    "…\n- Where we were lucky: " OPEN_MARK "…\n\n"
                    "## Action items\n\n| What | Prevents, detects or repairs | Owner | Ticket "
                    "|\n|---|---|---|---|\n| " OPEN_MARK "… | | | |\n\n");
}

/* ---- the recording itself ---- */

static void put_others(const struct review *review, const struct review_incident *shown,
                       struct strbuf *out)
{
    if (review->incident_tally.count < 2) {
        return;
    }
    strbuf_put(out, "This page describes the worst incident in the time range. Choose another with "
                    "`--from` and `--to`:\n"
                    "\n"
                    "| From | To | Region | Worst verdict |\n"
                    "|---|---|---|---|\n");
    for (size_t i = 0; i < review->incident_tally.count; i++) {
        const struct review_incident *row = &review->incidents[i];
        if (row == shown) {
            continue;
        }
        strbuf_put(out, "| ");
        put_date(out, row->begin);
        strbuf_put(out, " | ");
        put_date(out, is_set(row->end) ? row->end : review->end);
        strbuf_put(out, " | ");
        markdown_code(out, worst_region(row)->name);
        strbuf_printf(out, " | %s |\n", name_of(&names_verdict, worst_region(row)->worst));
    }
    if (review->incident_tally.more > 0) {
        strbuf_printf(out, "\n%llu further incidents are not listed.\n",
                      (unsigned long long)review->incident_tally.more);
    }
    strbuf_put(out, "\n");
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
                          const struct review_incident *incident, struct strbuf *out)
{
    const struct recording_report *report = source->report;
    uint64_t kept = report->problems < RECORDING_PROBLEMS ? report->problems : RECORDING_PROBLEMS;
    strbuf_put(out, "## Supporting information\n\n");
    put_others(review, incident, out);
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

void export_markdown(const struct export_source *source, const struct review *review,
                     struct strbuf *out)
{
    const struct review_incident *incident = review_worst(review);
    put_head(source, review, incident, out);
    if (incident != NULL) {
        put_summary(source, review, incident, out);
        put_impact(review, incident, out);
        put_times(review, incident, out);
        put_losses(review, incident, out);
        markdown_recovery(review, incident, out);
    } else {
        strbuf_put(out, "## Summary\n\n");
        markdown_missing(source, review, out);
        strbuf_put(out, source->lost > 0
                            ? "No region was unhealthy in the readable part of the recording.\n"
                              "\n"
                            : "No region was unhealthy in this time range.\n"
                              "\n");
    }
    put_kubernetes(review, incident, out);
    markdown_actions(review, incident, out);
    put_marks(review, incident, out);
    if (incident != NULL) {
        markdown_timeline(incident, out);
        strbuf_put(out, "\n");
        markdown_evidence(incident, out);
        put_questions(out);
    } else {
        strbuf_put(out, "## Timeline\n\n");
        markdown_lines(review->calm, review->calm_tally.count, false, review->begin, false, out);
        strbuf_put(out, "\n");
    }
    put_recording(source, review, incident, out);
    markdown_all_steps(review, incident, out);
}
