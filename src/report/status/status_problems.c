/*
 * status_problems.c - the list of problems in `status`: JSON, a table, a metric and the exit code.
 */
#include "farshore/base/duration.h"
#include "farshore/core/problems/problem_list.h"
#include "section.h"

static const char *severity_name(const struct problem *problem)
{
    return problem->severity == SEV_UNKNOWN ? "unknown"
           : problem_pages(problem)         ? "critical"
                                            : "warning";
}

static void json_harms(const struct problem *problem, struct json_out *out)
{
    static const char *const names[] = {"service", "protection", "application"};
    json_open(out, "harms", '[');
    for (unsigned bit = 0; 1U << bit < HARMS_ALL; bit++) {
        if ((problem->harms >> bit & 1) != 0) {
            json_text(out, NULL, names[bit]);
        }
    }
    json_close(out, ']');
}

static void json_problems(const struct status_input *in, struct json_out *out)
{
    const struct problem_list *list = in->result->problems;
    json_open(out, "problems", '[');
    for (const struct problem *problem = list->at; problem < list->at + list->count; problem++) {
        json_open(out, NULL, '{');
        json_text(out, "kind", problem->kind->id);
        json_text(out, "subject", text_unless_empty(problem->subject));
        json_text(out, "state", problem->state);
        json_text(out, "severity", severity_name(problem));
        json_time(out, "since", problem->since_at_ns);
        json_text(out, "text", problem->text);
        json_text(out, "cause", text_unless_empty(problem->cause));
        json_text(out, "hurts", text_unless_empty(problem->hurts));
        json_text(out, "remedy", text_unless_empty(problem->remedy));
        json_harms(problem, out);
        json_tri(out, "moving_helps", problem->moving_helps);
        json_text(out, "hidden_by", problem->hidden_by != NULL ? problem->hidden_by->id : NULL);
        json_bool(out, "accepted", problem->is_accepted);
        json_bool(out, "clearing", problem->is_clearing);
        json_close(out, '}');
    }
    json_close(out, ']');
}

/* The first lines have the problems' texts. This adds what else is known, and the names to accept. */
static void text_problems(const struct status_input *in, struct strbuf *out)
{
    const struct problem_list *list = in->result->problems;
    for (const struct problem *problem = list->at; problem < list->at + list->count; problem++) {
        char detail[PROBLEM_DETAIL_BYTES], age[DURATION_TEXT_BYTES];
        bool is_shown = problem < list->at + list->shown;
        if (!status_is_verbose(in) && (!is_shown || problem->hurts[0] == '\0')) {
            continue;
        }
        problem_print_detail(problem, detail, sizeof(detail));
        (void)duration_print_age(age, problem->for_ns);
        strbuf_printf(out, "problem %s%s%s%s: %s for %s%s%s\n", problem->kind->id,
                      problem->subject[0] != '\0' ? "/" : "", problem->subject,
                      problem->is_accepted         ? " (accepted)"
                      : problem->is_clearing       ? " (clearing)"
                      : problem->hidden_by != NULL ? " (an effect)"
                                                   : "",
                      problem->state, age, detail[0] != '\0' ? ". " : "", detail);
    }
}

static void metrics_problems(const struct status_input *in, struct strbuf *out)
{
    static const char name[] = "farshore_problem";
    const struct problem_list *list = in->result->problems;
    prom_head(out, name, "1 for each problem that is neither an effect nor accepted", NULL);
    for (const struct problem *problem = list->at; problem < list->at + list->shown; problem++) {
        const struct prom_labels labels = {
            {"kind", "subject", "severity"},
            {problem->kind->id, problem->subject, severity_name(problem)}};
        prom_sample(out, name, &labels, prom_count(1));
    }
}

void status_raise_problem(struct judgement *out, const struct problem *problem)
{
    const char *text = problem->is_clearing ? problem->title : problem->text;
    bool is_event = problem->severity == SEV_CRIT ||
                    (problem->harms & (HARMS_SERVICE | HARMS_APPLICATION)) != 0;
    if (problem->is_accepted) {
        return;
    }
    if (problem->severity == SEV_UNKNOWN) {
        status_raise(out, STATUS_UNKNOWN, text, "");
    } else if (problem_pages(problem)) {
        status_raise(out, STATUS_CRITICAL, text, "");
    } else if (is_event) {
        status_raise_event(out, text, "");
    } else {
        status_raise(out, STATUS_WARNING, text, "");
    }
}

/*
 * A script also gets effects and blips, because a single sample cannot tell what will last. But what is full is
 * not also nearly full.
 */
bool status_counts_problem(const struct problem_list *list, size_t index)
{
    const struct problem *problem = &list->at[index];
    bool is_outdone = problem->kind == &problem_storage_low && problem->hidden_by != NULL &&
                      problem->hidden_by != &problem_region;
    return !problem->kind->has_own_exit_code && !is_outdone &&
           (index < list->shown ||
            (!problem->is_clearing && problem->for_ns >= problem->kind->lasting_ns));
}

static void evaluate_problems(const struct model *, struct judgement *out)
{
    for (size_t i = 0; i < out->problems->count; i++) {
        if (status_counts_problem(out->problems, i)) {
            status_raise_problem(out, &out->problems->at[i]);
        }
    }
}

const struct status_section section_problems = {
    .json = json_problems,
    .text = text_problems,
    .metrics = metrics_problems,
    .judge = evaluate_problems,
};
