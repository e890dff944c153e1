/*
 * export_markdown_runs.c - the runs of a post-mortem: by phase, what they lost and recovered, and every step.
 *
 * Why:   a failover has hundreds of steps. A reviewer needs its phases and the steps that failed.
 * See:   review_recovery.h; tests/unit/report/incident/test_review_story.c
 */
#include <string.h>

#include "export_markdown.h"
#include "farshore/core/plan_phase.h"
#include "report/plan/guard_words.h"
#include "report/plan/plan_summary.h"
#include "review_recovery.h"

#define FAILED_SHOWN 10
#define RECOVERED_SHOWN 200

static void put_named(struct strbuf *out, const char *before, const char *text)
{
    if (text != NULL && text[0] != '\0') {
        strbuf_put(out, before);
        markdown_text(out, text);
    }
}

static void put_heading(const struct review_action *action, struct strbuf *out)
{
    strbuf_put(out, "### ");
    markdown_text(out, action->verb);
    put_named(out, " ", action->to);
}

/* ---- phases ---- */

struct phase_sum {
    uint32_t done, unsure, refused, running;
    struct instant begin, end; /* of the steps whose times are known */
};

static void count_step(struct phase_sum *sum, const struct review_step *step)
{
    sum->done += step->state == ACT_STEP_DONE ? 1 : 0;
    sum->unsure += step->state == ACT_STEP_UNSURE ? 1 : 0;
    sum->refused += step->state == ACT_STEP_REFUSED ? 1 : 0;
    sum->running += step->state == ACT_STEP_RUNNING ? 1 : 0;
    if (is_set(step->when)) {
        struct instant begin = instant_before(step->when, step->took_ns > 0 ? step->took_ns : 0);
        sum->begin =
            !is_set(sum->begin) || instant_after(sum->begin, begin) > 0 ? begin : sum->begin;
        sum->end =
            !is_set(sum->end) || instant_after(step->when, sum->end) > 0 ? step->when : sum->end;
    }
}

static const char *state_of(const struct phase_sum *sum, uint32_t steps)
{
    return sum->refused > 0     ? "**REFUSED**"
           : sum->unsure > 0    ? "**UNSURE**"
           : sum->running > 0   ? "RUNNING"
           : sum->done == steps ? "DONE"
           : sum->done > 0      ? "PARTLY DONE"
                                : "NOT STARTED";
}

static void put_phases(const struct review_action *action, struct strbuf *out)
{
    struct phases phases = {0};
    struct phase_sum sums[PHASES] = {0};
    for (size_t i = 0; i < action->step_tally.count; i++) {
        count_step(&sums[phases_add(&phases, action->steps[i].id)], &action->steps[i]);
    }
    strbuf_put(out, "| Phase | State | Steps done | Began (UTC) | First to last step "
                    "|\n|---|---|---|---|---|\n");
    for (uint32_t i = 0; i < phases.count; i++) {
        enum phase phase = phases.order[i];
        const struct phase_sum *sum = &sums[phase];
        strbuf_put(out, "| ");
        phase_put_label(&phases, phase, out);
        strbuf_printf(out, " | %s | %u of %u | ", state_of(sum, phases.steps[phase]), sum->done,
                      phases.steps[phase]);
        markdown_clock(out, sum->begin);
        strbuf_put(out, " | ");
        markdown_length(out, is_set(sum->begin) ? instant_after(sum->end, sum->begin) : -1);
        strbuf_put(out, " |\n");
    }
    strbuf_put(out, "\n");
}

static void put_failed(const struct review_action *action, struct strbuf *out)
{
    unsigned shown = 0;
    for (size_t i = 0; i < action->step_tally.count && shown < FAILED_SHOWN; i++) {
        const struct review_step *step = &action->steps[i];
        if (step->state == ACT_STEP_UNSURE || step->state == ACT_STEP_REFUSED) {
            strbuf_put(out, "- Step ");
            markdown_code(out, step->id);
            strbuf_printf(out, " is %s", name_of(&names_act_step_state, step->state));
            put_named(out, ": ", step->text);
            strbuf_put(out, "\n");
            shown++;
        }
    }
    strbuf_put(out, shown > 0 ? "\n" : "");
}

static void put_accepted(void *context, const char *text)
{
    put_named(context, "- The operator accepted ", text);
    strbuf_put(context, ".\n");
}

static void put_run(const struct review_action *action, struct strbuf *out)
{
    struct strbuf result;
    put_heading(action, out);
    strbuf_printf(out, ": %s\n\nFrom ", name_of(&names_act_state, action->state));
    markdown_clock(out, action->begin);
    strbuf_put(out, " to ");
    markdown_clock(out, action->end);
    put_named(out, ", by ", action->operator_name);
    put_named(out, " on ", action->host);
    put_named(out, ", run ", action->run);
    put_named(out, ". Reason: ", action->reason);
    strbuf_init(&result, alloc_heap());
    guard_put_number_last(action->text != NULL ? action->text : "", &result);
    put_named(out, ". Result: ", result.text);
    strbuf_destroy(&result);
    strbuf_put(out, ".\n\n");
    size_t before = out->length;
    phrase_explain(action->sentence != NULL ? action->sentence : "", put_accepted, out);
    strbuf_put(out, out->length > before ? "\n" : "");
    if (action->step_tally.count > 0) {
        put_phases(action, out);
        put_failed(action, out);
    }
}

void markdown_actions(const struct review *review, const struct review_incident *incident,
                      struct strbuf *out)
{
    size_t shown = 0;
    strbuf_put(out, "## Actions, guards and waivers\n\n");
    for (size_t i = 0; i < review->action_tally.count; i++) {
        if (review_is_of(&review->actions[i], incident)) {
            put_run(&review->actions[i], out);
            shown++;
        }
    }
    if (review->cannot_see_runs) {
        strbuf_put(out, "This recording could not see the runs of other farshore processes. ");
    } else if (shown == 0) {
        strbuf_put(out, "No actions were recorded. ");
    }
    strbuf_put(out, OPEN_MARK
               "what was done by other tools, by whom, and what it was checked against.\n\n");
}

/* ---- every step ---- */

static void put_steps(const struct review_action *action, struct strbuf *out)
{
    put_heading(action, out);
    strbuf_put(out, ", from ");
    markdown_clock(out, action->begin);
    strbuf_put(out, "\n\n| Step | State | Time (UTC) | Took | Result |\n|---|---|---|---|---|\n");
    for (size_t i = 0; i < action->step_tally.count; i++) {
        const struct review_step *step = &action->steps[i];
        strbuf_put(out, "| ");
        markdown_code(out, step->id);
        strbuf_printf(out, " | %s | ", name_of(&names_act_step_state, step->state));
        markdown_clock(out, step->when);
        strbuf_put(out, " | ");
        if (step->took_ns > 0) {
            strbuf_put_i64(out, step->took_ns / NS_PER_MS);
            strbuf_put(out, " ms");
        }
        strbuf_put(out, " | ");
        markdown_text(out, step->text);
        strbuf_put(out, " |\n");
    }
    if (action->step_tally.more > 0) {
        strbuf_printf(out, "\n%llu further steps are not shown.\n",
                      (unsigned long long)action->step_tally.more);
    }
}

void markdown_all_steps(const struct review *review, const struct review_incident *incident,
                        struct strbuf *out)
{
    const char *before = "\n## All steps\n\n";
    for (size_t i = 0; i < review->action_tally.count; i++) {
        const struct review_action *action = &review->actions[i];
        if (review_is_of(action, incident) && action->step_tally.count > 0) {
            strbuf_put(out, before);
            put_steps(action, out);
            before = "\n";
        }
    }
}

/* ---- lost and recovered ---- */

static void put_failover_loss(const struct review_incident *incident, struct strbuf *out)
{
    const struct failover_loss *loss = &incident->failover_loss;
    if (!is_set(loss->at)) {
        strbuf_put(out,
                   " The loss of the failover is unknown: the recording does not have its start.");
        return;
    }
    strbuf_put(out, " The failover at ");
    markdown_clock(out, incident->failover->begin);
    if (loss->high < 0 && loss->low == 0) {
        strbuf_put(out, " lost an unknown number of messages.");
        return;
    }
    strbuf_put(out, " lost ");
    plan_put_range(loss->low, loss->high, out);
    strbuf_printf(out, " message%s, by the estimate at its start.",
                  loss->low == 1 && loss->high <= 1 ? "" : "s");
    if (loss->is_wider) {
        strbuf_put(out, " That figure includes streams that the run did not move.");
    }
}

void markdown_failover_summary(const struct review *review, const struct review_incident *incident,
                               struct strbuf *out)
{
    struct review_recovery recovery;
    put_failover_loss(incident, out);
    review_recovery(review, incident, &recovery);
    if (recovery.tally.count == 0) {
        review_recovery_free(&recovery);
        strbuf_put(out, " No reconcile was recorded, so what was recovered is unknown.");
        return;
    }
    if (!recovery.has_found && recovery.uncounted == 0) {
        strbuf_put(out, " Reconciling found no unreplicated message");
    } else {
        strbuf_put(out, " Reconciling recovered ");
        plan_put_range(recovery.copied, recovery.uncounted > 0 ? -1 : recovery.copied, out);
        strbuf_put(out, recovery.copied == 1 ? " message" : " messages");
    }
    if (recovery.has_uncopied) {
        strbuf_put(out, "; others that it found were there already or were left out");
    }
    if (recovery.uncounted > 0) {
        strbuf_put(out, "; the count of ");
        phase_put_count((int64_t)recovery.uncounted, "stream", out);
        strbuf_put(out, " is unknown");
    }
    if (recovery.short_streams > 0) {
        strbuf_put(out, "; ");
        phase_put_count((int64_t)recovery.short_streams, "stream", out);
        strbuf_put(out, " may still lack messages");
    }
    strbuf_put(out, recovery.is_unfinished ? "; a reconcile did not finish." : ".");
    review_recovery_free(&recovery);
}

static void put_count(int64_t count, bool is_at_least, struct strbuf *out)
{
    strbuf_put(out, " | ");
    if (count < 0) {
        strbuf_put(out, "unknown");
    } else {
        plan_put_range(count, is_at_least ? -1 : count, out);
    }
}

void markdown_recovery(const struct review *review, const struct review_incident *incident,
                       struct strbuf *out)
{
    struct review_recovery recovery;
    review_recovery(review, incident, &recovery);
    if (recovery.tally.count > 0) {
        strbuf_put(out, "Recovered from the old region:\n\n| Stream | Unreplicated messages found "
                        "| Copied | Result |\n|---|---|---|---|\n");
    }
    for (size_t i = 0; i < recovery.tally.count && i < RECOVERED_SHOWN; i++) {
        const struct recovered_stream *row = &recovery.streams[i];
        strbuf_put(out, "| ");
        markdown_code(out, row->name);
        put_count(row->found, row->is_uncounted, out);
        put_count(row->copied, row->is_uncounted, out);
        strbuf_put(out, " | ");
        markdown_text(out, row->result);
        strbuf_put(out, " |\n");
    }
    if (recovery.tally.count > RECOVERED_SHOWN) {
        strbuf_printf(out, "\n%zu further streams are under \"All steps\".\n",
                      recovery.tally.count - RECOVERED_SHOWN);
    }
    strbuf_put(out, recovery.tally.count > 0 ? "\n" : "");
    review_recovery_free(&recovery);
}
