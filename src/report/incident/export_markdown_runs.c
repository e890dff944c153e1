/*
 * export_markdown_runs.c - the runs of a post-mortem: their outcomes, their phases, and their steps by kind.
 *
 * Why:   a failover has thousands of steps. A reviewer needs what was slow, what failed and what people decided.
 * See:   tests/unit/report/incident/test_review_story.c
 */
#include <string.h>

#include "export_markdown.h"
#include "farshore/core/formats/run_totals.h"
#include "farshore/core/util/wide.h"
#include "farshore/report/guard_words.h"

#define FAILED_SHOWN 10
#define ACCEPTED_SHOWN 10
#define RUNS_SHOWN 20
#define STEP_KINDS 100

static void put_named(struct strbuf *out, const char *before, const char *text)
{
    if (text != NULL && text[0] != '\0') {
        strbuf_put(out, before);
        markdown_text(out, text);
    }
}

static void put_name(const struct review_action *action, struct strbuf *out)
{
    markdown_text(out, action->verb);
    put_named(out, " ", action->to);
}

static bool is_shown(const struct review_action *action, const struct review_incident *incident)
{
    return incident == NULL || review_is_of(action, incident);
}

static void put_result(const struct review_action *action, struct strbuf *out)
{
    strbuf_printf(out, action->state == ACT_DONE ? "%s" : "**%s**",
                  name_of(&names_act_state, action->state));
    TEXT_BUF(result);
    guard_put_number_last(action->text != NULL ? action->text : "", &result);
    put_named(out, ": ", result.text);
}

void markdown_stall(const struct review_action *action, struct strbuf *out)
{
    const struct review_stall *stall = &action->stall;
    strbuf_put(out, "- During the ");
    markdown_text(out, action->verb);
    strbuf_put(out, ", ");
    markdown_code(out, stall->stream);
    if (stall->streams > 1) {
        strbuf_put(out, " and ");
        phase_put_count(stall->streams - 1, "other stream", out);
    }
    strbuf_put(out, stall->streams > 1 ? " accepted **no writes for up to "
                                       : " accepted **no writes for ");
    markdown_length(out, stall->stalled_ns);
    strbuf_put(out, "** in all, between ");
    markdown_clock(out, stall->begin);
    strbuf_put(out, " and ");
    markdown_clock(out, stall->end);
    strbuf_put(out, ".\n");
}

/* A run's outcome shows neither a stall, nor a failure that a resumed run has overcome. */
static void put_troubles(const struct review *review, const struct review_incident *incident,
                         struct strbuf *out)
{
    size_t before = out->length, count = 0;
    for (size_t i = 0; i < review->action_tally.count; i++) {
        const struct review_action *action = &review->actions[i];
        if (!is_shown(action, incident) || count++ >= RUNS_SHOWN) {
            continue;
        }
        if (action->stall.stream != NULL) {
            markdown_stall(action, out);
        }
        if (action->first_failure.id != NULL) {
            put_named(out, "- The first step of the ", action->verb);
            strbuf_put(out, " that **failed** was ");
            markdown_code(out, action->first_failure.id);
            if (is_set(action->first_failure.when)) {
                strbuf_put(out, ", at ");
                markdown_clock(out, action->first_failure.when);
            }
            put_named(out, ": ", action->first_failure.text);
            strbuf_put(out, "\n");
        }
    }
    strbuf_put(out, out->length > before ? "\n" : "");
}

void markdown_runs(const struct review *review, const struct review_incident *incident,
                   struct strbuf *out)
{
    uint64_t count = 0;
    strbuf_put(out, "## Runs\n\n");
    for (size_t i = 0; i < review->action_tally.count; i++) {
        const struct review_action *action = &review->actions[i];
        if (!is_shown(action, incident) || count++ >= RUNS_SHOWN) {
            continue;
        }
        strbuf_put(out, count == 1 ? "| Run | From (UTC) | To | By | Reason | Outcome |\n"
                                     "|---|---|---|---|---|---|\n| "
                                   : "| ");
        put_name(action, out);
        strbuf_put(out, " | ");
        markdown_clock(out, action->begin);
        strbuf_put(out, " | ");
        markdown_clock(out, action->end);
        strbuf_put(out, " | ");
        markdown_text(out, action->operator_name);
        strbuf_put(out, " | ");
        markdown_text(out, action->reason);
        strbuf_put(out, " | ");
        put_result(action, out);
        strbuf_put(out, " |\n");
    }
    strbuf_put(out, count > 0 ? "\n" : "");
    markdown_more(out, count > RUNS_SHOWN ? count - RUNS_SHOWN : 0, "runs");
    put_troubles(review, incident, out);
    if (review->cannot_see_runs) {
        strbuf_put(out, "This recording could not see the runs of other farshore processes. ");
    } else if (count == 0) {
        strbuf_put(out, "No run was recorded. ");
    }
    strbuf_put(out, OPEN_MARK "what was done with other tools, and by whom.\n\n");
}

/* ---- phases ---- */

static const char *state_of(const struct phase_total *sum)
{
    return sum->refused > 0          ? "**REFUSED**"
           : sum->unsure > 0         ? "**UNSURE**"
           : sum->running > 0        ? "RUNNING"
           : sum->done == sum->steps ? "DONE"
           : sum->done > 0           ? "PARTLY DONE"
                                     : "NOT STARTED";
}

static void put_phases(const struct review_action *action, struct strbuf *out)
{
    struct run_phases phases;
    run_phases_read(action->totals, &phases);
    for (size_t i = 0; action->totals == NULL && i < action->step_tally.count; i++) {
        const struct review_step *step = &action->steps[i];
        run_phases_add(&phases, (struct counted_step){step->id, step->index, step->state,
                                                      step->when.at_ns, step->took_ns, NULL});
    }
    run_phases_label(&phases, alloc_heap());
    strbuf_put(out, "| Phase | State | Steps done | Began (UTC) | First to last step "
                    "|\n|---|---|---|---|---|\n");
    for (const struct phase_total *sum = phases.rows; sum < phases.rows + phases.count; sum++) {
        strbuf_put(out, "| ");
        markdown_text(out, sum->label);
        strbuf_printf(out, " | %s | %lld of %lld | ", state_of(sum), (long long)sum->done,
                      (long long)sum->steps);
        markdown_clock(out, (struct instant){.at_ns = sum->begun_at_ns});
        strbuf_put(out, " | ");
        markdown_length(out,
                        sum->begun_at_ns > 0 ? wide_add(sum->ended_at_ns, -sum->begun_at_ns) : -1);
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

struct accepted {
    struct strbuf *out;
    uint64_t count;
};

static void put_accepted(void *context, const char *text)
{
    struct accepted *accepted = context;
    if (accepted->count++ < ACCEPTED_SHOWN) {
        put_named(accepted->out, "- The operator accepted ", text);
        strbuf_put(accepted->out, ".\n");
    }
}

/* ---- steps by kind ---- */

struct step_kind_sum {
    const struct review_step *slowest;
    size_t prefix_bytes; /* of its id; 0 for a step that has a row of its own */
    uint32_t steps, done;
};

/* People wrote the approvals and custom steps, so no two are of a kind. */
static size_t prefix_of(const char *id)
{
    enum phase phase = step_class_of(id).phase;
    const char *dot = strchr(id, '.');
    bool is_custom = phase == PHASE_APPROVAL || phase == PHASE_CUSTOM_FIRST;
    return dot != NULL && !is_custom ? (size_t)(dot - id) + 1 : 0;
}

/* False if there is no row left for a new kind. */
static bool add_step(struct step_kind_sum sums[STEP_KINDS], size_t *count,
                     const struct review_step *step)
{
    size_t bytes = prefix_of(step->id);
    size_t at = 0;
    while (at < *count && (bytes == 0 || sums[at].prefix_bytes != bytes ||
                           strncmp(sums[at].slowest->id, step->id, bytes) != 0)) {
        at++;
    }
    if (at == STEP_KINDS) {
        return false;
    }
    if (at == *count) {
        sums[(*count)++] = (struct step_kind_sum){.slowest = step, .prefix_bytes = bytes};
    }
    sums[at].slowest = step->took_ns > sums[at].slowest->took_ns ? step : sums[at].slowest;
    sums[at].steps++;
    sums[at].done += step->state == ACT_STEP_DONE ? 1 : 0;
    return true;
}

static void put_step_kinds(const struct review_action *action, struct strbuf *out)
{
    struct step_kind_sum sums[STEP_KINDS];
    size_t count = 0;
    uint64_t more = action->step_tally.more;
    for (size_t i = 0; i < action->step_tally.count; i++) {
        more += action->steps[i].id != NULL && add_step(sums, &count, &action->steps[i]) ? 0 : 1;
    }
    strbuf_put(out, "| Slowest step of its kind | Done of that kind | Took | Result |\n"
                    "|---|---|---|---|\n");
    for (size_t i = 0; i < count; i++) {
        const struct review_step *step = sums[i].slowest;
        strbuf_put(out, "| ");
        markdown_code(out, step->id);
        strbuf_printf(out, " | %u of %u | ", sums[i].done, sums[i].steps);
        if (step->took_ns > 0) {
            strbuf_put_i64(out, step->took_ns / NS_PER_MS);
            strbuf_put(out, " ms");
        }
        strbuf_put(out, " | ");
        markdown_text(out, step->text);
        strbuf_put(out, " |\n");
    }
    strbuf_put(out, "\n");
    markdown_more(out, more, "steps");
}

static void put_run(const struct review_action *action, struct strbuf *out)
{
    struct accepted accepted = {.out = out};
    strbuf_put(out, "### ");
    put_name(action, out);
    strbuf_printf(out, ": %s\n\nRun ", name_of(&names_act_state, action->state));
    markdown_code(out, action->run);
    put_named(out, ", by ", action->operator_name);
    put_named(out, " on ", action->host);
    strbuf_put(out, ".");
    if ((int64_t)action->step_tally.count < action->planned_steps) {
        strbuf_printf(out, " This recording has only %zu of its %lld steps%s.",
                      action->step_tally.count, (long long)action->planned_steps,
                      action->totals != NULL ? ", but the phases count all of them" : "");
    }
    strbuf_put(out, "\n\n");
    phrase_explain(action->sentence != NULL ? action->sentence : "", put_accepted, &accepted);
    strbuf_put(out, accepted.count > 0 ? "\n" : "");
    markdown_more(out, accepted.count > ACCEPTED_SHOWN ? accepted.count - ACCEPTED_SHOWN : 0,
                  "waivers");
    if (action->step_tally.count > 0) {
        put_phases(action, out);
        put_failed(action, out);
        put_step_kinds(action, out);
    }
}

void markdown_steps(const struct review *review, const struct review_incident *incident,
                    struct strbuf *out)
{
    size_t count = 0;
    for (size_t i = 0; i < review->action_tally.count; i++) {
        if (!is_shown(&review->actions[i], incident)) {
            continue;
        }
        if (count++ == 0) {
            markdown_fold(out, "Waivers, phases and steps of each run");
        }
        put_run(&review->actions[i], out);
    }
    if (count > 0) {
        markdown_fold_end(out);
    }
}
