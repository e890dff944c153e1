/*
 * summary_guards.c - the guards' findings as rows of a plan's summary.
 *
 * Rules: each kind of warning has one row, whatever the number of its streams. A STOP that follows
 *        from another one has none. The last row counts every guard, so nothing is left out unseen.
 * See:   guard_briefs.c; tests/unit/report/plan/test_plan_summary.c
 */
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/report/guard_groups.h"
#include "guard_briefs.h"
#include "summary_impl.h"

#define NAMES_ALWAYS 3 /* up to so many streams of a finding are named */
#define NAMES_BYTES 24 /* more streams are named only if their list is this short */
#define OFFER_NAMES_BYTES 120
#define REMEDIES_MOST 3 /* rows for the STOPs of one group */

/* True if the finding is the first of a group with this severity. */
static bool begins_group(const struct guard_report *report, uint32_t at, enum severity severity)
{
    return guard_severity(&report->rows[at]) == severity && guard_is_listed(&report->rows[at]) &&
           guard_group_size(report, at) > 0;
}

/* The finding's own words, for itself and `more` others like it. */
static void put_evidence(const struct guard_finding *finding, uint32_t more, struct strbuf *out)
{
    STRBUF_PUT(out, finding->title, ": ", finding->text);
    if (more > 0) {
        strbuf_put(out, " (and ");
        plan_put_range(more, more, out);
        strbuf_put(out, " more like it)");
    }
}

static bool has_same_stream(const struct guard_reason *a, const struct guard_reason *b)
{
    return text_equal(a->subject, b->subject) && text_equal(a->account, b->account);
}

static bool is_named_before(const struct guard_report *report, uint32_t first, uint32_t row)
{
    uint32_t at = first;
    while (at < row && !has_same_stream(&report->rows[at].reason, &report->rows[row].reason)) {
        at = guard_group_next(report, at);
    }
    return at < row;
}

/*
 * Append "ORDERS, JOBS" or "201 streams" to an empty text. A stream's findings are adjacent, except
 * those about folders, which go by server.
 */
static void put_streams(struct summary *summary, uint32_t first)
{
    const struct guard_report *report = summary->report;
    struct strbuf *out = &summary->text;
    const struct guard_reason *last = NULL;
    uint32_t count = 0;
    for (uint32_t at = first; at < report->count; at = guard_group_next(report, at)) {
        const struct guard_reason *reason = &report->rows[at].reason;
        if ((last != NULL && has_same_stream(last, reason)) ||
            (verb_has(summary->plan->verb, VERB_ONLY_CLEARS) &&
             is_named_before(report, first, at))) {
            continue;
        }
        last = reason;
        count++;
        if (count <= NAMES_ALWAYS || out->length <= NAMES_BYTES) {
            summary_separate(", ", out);
            summary_put_stream(summary->plan, reason->account, reason->subject, out);
        }
    }
    if (count > NAMES_ALWAYS && out->length > NAMES_BYTES) {
        strbuf_reset(out);
        phase_put_count(count, "stream", out);
    }
}

static void put_amount(const struct summary *summary, uint32_t first, struct strbuf *out)
{
    const struct guard_report *report = summary->report;
    int64_t sum = 0;
    for (uint32_t at = first; at < report->count; at = guard_group_next(report, at)) {
        if (!report->rows[at].has_risk || report->rows[at].amount < 0) {
            strbuf_put(out, "an UNKNOWN number of messages");
            return;
        }
        sum = wide_add(sum, report->rows[at].amount);
    }
    if (guard_has_number(&report->rows[first], "G33")) { /* not all streams reach their own bound */
        int64_t total = summary_count_unrecoverable(summary->plan);
        sum = total > 0 ? wide_least(sum, total) : sum;
    }
    strbuf_put(out, "up to ");
    phase_put_count(sum, "message", out);
}

/* The brief of the group that begins at `first`, after the streams that it is about. */
static void put_brief(struct summary *summary, uint32_t first, const char *brief)
{
    const char *amount = strstr(brief, BRIEF_AMOUNT);
    struct strbuf *out = &summary->text;
    if (summary->report->rows[first].reason.subject != NULL) {
        put_streams(summary, first);
        strbuf_put(out, ": ");
    }
    if (amount != NULL) {
        strbuf_put_bytes(out, brief, (size_t)(amount - brief));
        put_amount(summary, first, out);
    }
    strbuf_put(out, amount != NULL ? amount + strlen(BRIEF_AMOUNT) : brief);
}

/* ---- STOPs ---- */

static bool is_explained(const struct guard_report *report, const struct guard_finding *stop)
{
    for (uint32_t i = 0; i < report->count; i++) {
        if (guard_explains(&report->rows[i], stop)) {
            return true;
        }
    }
    return false;
}

/* End the row whose text is written. */
static void end_stop(struct summary *summary, const struct guard_finding *stop)
{
    const struct guard_report *report = summary->report;
    const struct guard_finding *last = stop;
    TEXT_BUF(ids);
    strbuf_put(&ids, stop->id);
    for (uint32_t i = 0; i < report->count; i++) {
        if (guard_explains(stop, &report->rows[i]) && !guard_has_number(last, report->rows[i].id)) {
            last = &report->rows[i];
            STRBUF_PUT(&ids, ", ", last->id);
        }
    }
    summary->add(summary->context, &(struct summary_row){.kind = SUMMARY_STOP,
                                                         .severity = SEV_CRIT,
                                                         .label = "STOP",
                                                         .text = summary->text.text,
                                                         .finding = stop,
                                                         .ids = ids.text});
    strbuf_reset(&summary->text);
}

/* Another remedy means another cause, unless the remedy is a waiver that names its stream. */
static void add_stop_group(struct summary *summary, uint32_t first)
{
    const struct guard_report *report = summary->report;
    const struct guard_finding *shown[REMEDIES_MOST] = {&report->rows[first]};
    uint32_t more[REMEDIES_MOST] = {0};
    size_t count = 1;
    for (uint32_t at = guard_group_next(report, first); at < report->count;
         at = guard_group_next(report, at)) {
        const struct guard_finding *stop = &report->rows[at];
        size_t k = 0;
        while (k < count && !stop->is_waivable && strcmp(shown[k]->remedy, stop->remedy) != 0) {
            k++;
        }
        if (k == count && count < REMEDIES_MOST) {
            shown[count++] = stop;
        } else {
            more[k < count ? k : count - 1]++;
        }
    }
    const char *brief = count == 1 && more[0] > 0 ? guard_brief(shown[0]) : NULL;
    for (size_t k = 0; k < count; k++) {
        if (brief != NULL) {
            put_brief(summary, first, brief);
        } else {
            put_evidence(shown[k], more[k], &summary->text);
        }
        end_stop(summary, shown[k]);
    }
}

static void add_offer(struct summary *summary, const struct guard_offer *offer)
{
    struct strbuf *out = &summary->text;
    enum plan_verb verb = summary->plan->verb;
    strbuf_put(out, verb == VERB_FAILOVER ? "fail over "
                    : verb == VERB_DEMOTE ? "protect "
                                          : "move ");
    phase_put_count(offer->moving, "other stream", out);
    strbuf_put(out, " now, and leave ");
    if (offer->staying == 1 || strlen(offer->except) <= OFFER_NAMES_BYTES) {
        strbuf_put(out, offer->except);
    } else {
        phase_put_count(offer->staying, "stream", out);
    }
    STRBUF_PUT(out, " in ", plan_present_region(summary->plan));
    summary_end_row(summary, SUMMARY_OFFER, SEV_WARN, "You can");
}

void summary_add_stops(struct summary *summary)
{
    const struct guard_report *report = summary->report;
    for (int is_root = 1; is_root >= 0; is_root--) {
        for (uint32_t i = 0; i < report->count; i++) {
            if (report->rows[i].is_root_cause == (is_root != 0) &&
                begins_group(report, i, SEV_CRIT) && !is_explained(report, &report->rows[i])) {
                add_stop_group(summary, i);
            }
        }
    }
    if (report->offer.except != NULL) {
        add_offer(summary, &report->offer);
    }
}

/* ---- warnings ---- */

static void add_warning(struct summary *summary, uint32_t first)
{
    const struct guard_finding *finding = &summary->report->rows[first];
    const char *brief = guard_brief(finding);
    struct strbuf *out = &summary->text;
    if (brief == NULL) {
        put_evidence(finding, guard_group_size(summary->report, first) - 1, out);
    } else {
        put_brief(summary, first, brief);
    }
    summary_end_row(summary, SUMMARY_WARNING, guard_severity(finding), guard_row_label(finding));
}

void summary_add_warnings(struct summary *summary)
{
    const struct guard_report *report = summary->report;
    for (uint32_t i = 0; i < report->count; i++) {
        if (begins_group(report, i, SEV_WARN)) {
            add_warning(summary, i);
        }
    }
    for (uint32_t i = 0; i < report->count; i++) {
        if (!guard_is_minor_note(&report->rows[i]) && begins_group(report, i, SEV_INFO)) {
            add_warning(summary, i);
        }
    }
}

/* ---- the count ---- */

/* The worst severity of the guard whose findings begin at *at, and advance to the next guard.
 * False if the guard is not counted: it does not apply, or no plan can check a part of it. */
static bool take_guard(const struct guard_report *report, uint32_t *at, enum severity *worst)
{
    const char *id = report->rows[*at].id;
    bool is_listed = false, is_uncheckable = false;
    *worst = SEV_OK;
    for (; *at < report->count && guard_has_number(&report->rows[*at], id); ++*at) {
        const struct guard_finding *finding = &report->rows[*at];
        is_uncheckable = is_uncheckable || finding->is_uncheckable;
        if (guard_is_listed(finding)) {
            is_listed = true;
            *worst = guard_severity(finding) > *worst ? guard_severity(finding) : *worst;
        }
    }
    return is_listed && !(is_uncheckable && *worst == SEV_OK);
}

/* True if the configuration has accepted every warning among these findings. */
static bool are_accepted(const struct guard_report *report, uint32_t first, uint32_t end)
{
    for (uint32_t at = first; at < end; at++) {
        if (guard_severity(&report->rows[at]) == SEV_WARN && report->rows[at].accepted == NULL) {
            return false;
        }
    }
    return true;
}

static void put_checks(uint32_t count, const char *result, struct strbuf *out)
{
    summary_separate(", ", out);
    strbuf_printf(out, "%u %s", count, result);
}

void summary_add_checks(struct summary *summary)
{
    static const struct {
        enum severity severity;
        const char *result;
    } results[] = {{SEV_CRIT, "failed"},
                   {SEV_WARN, "warned"},
                   {SEV_OK, "passed"},
                   {SEV_INFO, "noted"},
                   {SEV_UNKNOWN, "unchecked"}};
    uint32_t counts[SEV_CRIT + 1] = {0}, accepted = 0;
    for (uint32_t at = 0; at < summary->report->count;) {
        enum severity worst;
        uint32_t first = at;
        if (!take_guard(summary->report, &at, &worst)) {
            continue;
        }
        if (worst == SEV_WARN && are_accepted(summary->report, first, at)) {
            accepted++;
        } else {
            counts[worst]++;
        }
    }
    for (size_t i = 0; i < ARRAY_COUNT(results); i++) {
        uint32_t count = counts[results[i].severity];
        if (count > 0 || results[i].severity == SEV_OK) {
            put_checks(count, results[i].result, &summary->text);
        }
        if (accepted > 0 && results[i].severity == SEV_WARN) {
            put_checks(accepted, "accepted", &summary->text);
        }
    }
    summary_end_row(summary, SUMMARY_CHECKS, SEV_INFO, "Checks");
}
