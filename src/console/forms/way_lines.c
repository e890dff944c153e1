/*
 * way_lines.c - a line for each other way: its loss and time, or why it cannot help.
 *
 * Rules: the plan's own rows matter more, so a small screen drops these first.
 * See:   farshore/core/advice/view_ways.h; tests/unit/console/forms/test_way_lines.c
 */
#include "way_lines.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/advice/view_outage.h"
#include "farshore/core/advice/view_ways.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/report/plan_summary.h"

/* The first clause of each row is enough to choose a way. Its own form has the rest. */
static void put_cost(void *context, const struct summary_row *row)
{
    int length = (int)strcspn(row->text, ";");

    if (strcmp(row->label, SUMMARY_LOSS_LABEL) == 0) {
        strbuf_printf(context, "you lose %.*s", length, row->text);
    } else if (strcmp(row->label, SUMMARY_TIME_LABEL) == 0) {
        strbuf_printf(context, "; takes %.*s", length, row->text);
    }
}

static void put_plan(const struct plan_job *job, const struct ways_view *ways, enum plan_verb verb,
                     struct strbuf *out)
{
    const struct plan_request *shown = &job->request;
    const struct plan_request request = {
        .verb = verb,
        .streams = &ways->server,
        .stream_count = verb_has(verb, VERB_NAMES_SERVER) ? 1 : 0,
        .from = verb_has(verb, VERB_PROMOTES) ? ways->region : NULL,
        .keeps_names = verb_has(verb, VERB_TAKES_KEEP_NAMES) && ways->keeps_names,
        .priority = shown->priority,
        .accept = shown->accept,
        .max_sequence_gap = shown->max_sequence_gap,
        .link = shown->link,
        .kube = shown->kube};
    AUTO(plan_destroy_at) struct plan *plan =
        plan_make(job->model, &job->facts, &request, alloc_heap());

    if (plan == NULL || plan->has_failed) {
        strbuf_put(out, "out of memory for its plan");
    } else if (plan->lack != NULL) {
        strbuf_put(out, plan->lack);
    } else {
        plan_summarize(plan, &(struct guard_report){.alloc = alloc_heap()}, put_cost, out);
    }
}

static void describe(const struct plan_job *job, const struct ways_view *ways, enum way way,
                     struct ui_form_line *out)
{
    const char *name = name_of(&names_way, way);
    bool helps = ways->obstacles[way][0] == '\0';
    enum plan_verb verb;

    TEXT_BUF(text);
    if (!helps) {
        STRBUF_PUT(&text, name, ": ", ways->obstacles[way]);
    } else if (way_has_verb(way, &verb)) {
        STRBUF_PUT(&text, ":", name, way == WAY_RELIEVE ? " " : "",
                   way == WAY_RELIEVE ? ways->server : "", ": ");
        put_plan(job, ways, verb, &text);
    } else {
        strbuf_put(&text, "wait: you lose no messages; takes as long as the repair");
    }
    *out = (struct ui_form_line){.severity = SEV_INFO, .age_ns = -1, .is_optional = true};
    text_copy(out->mark, sizeof(out->mark), helps ? "Or" : "No help");
    text_copy(out->text, sizeof(out->text), text.text);
}

/* The blank line after the plan's facts, which its warnings follow. */
static size_t find_end_of_facts(const struct ui_form *form)
{
    size_t at = 0;

    while (at < form->line_count && strcmp(form->lines[at].mark, SUMMARY_EFFECTS_LABEL) != 0) {
        at++;
    }
    while (at < form->line_count && form->lines[at].text[0] != '\0') {
        at++;
    }
    return at;
}

static bool is_way_out(enum plan_verb shown)
{
    enum plan_verb verb;

    for (enum way way = 0; way < WAYS; way++) {
        if (way_has_verb(way, &verb) && verb == shown) {
            return true;
        }
    }
    return false;
}

/* A dead region leaves no choice, and neither does a failover that has moved some of its streams. */
static bool is_failover_only_way(const struct model *model, const struct ways_view *ways)
{
    struct next_view step;
    struct alarms_view alarms;
    struct outage_view outage;

    view_situation(model, &step, &alarms, &outage);
    return ways->cheapest == WAY_FAILOVER ||
           (ways->cheapest == WAY_WAIT && outage.failed_over_to != NULL);
}

void way_lines_add(const struct plan_job *job, struct ui_form *summary)
{
    struct ways_view ways = {0};
    struct ui_form_line lines[1 + WAYS] = {{.severity = SEV_INFO, .age_ns = -1}};
    size_t count = 1;

    if (is_way_out(job->request.verb)) {
        view_ways(job->model, &ways);
    }
    bool is_only_way =
        job->request.verb == VERB_FAILOVER && is_failover_only_way(job->model, &ways);
    if (ways.region == NULL || is_only_way || summary->line_count + 1 + WAYS >= FORM_LINES) {
        return;
    }
    /* Those that help come first, because the last lines are the first to be dropped. */
    for (int pass = 0; pass < 2; pass++) {
        for (enum way way = 0; way < WAYS; way++) {
            enum plan_verb verb;
            bool is_shown = way_has_verb(way, &verb) && verb == job->request.verb;
            if (!is_shown && (ways.obstacles[way][0] == '\0') == (pass == 0)) {
                describe(job, &ways, way, &lines[count++]);
            }
        }
    }
    size_t at = find_end_of_facts(summary);
    memmove(&summary->lines[at + count], &summary->lines[at],
            (summary->line_count - at) * sizeof(lines[0]));
    memcpy(&summary->lines[at], lines, count * sizeof(lines[0]));
    summary->line_count += count;
}
