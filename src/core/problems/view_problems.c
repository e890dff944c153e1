/*
 * view_problems.c - the list of problems: what the instant kinds find now, and what the model remembers.
 *
 * Why:   a headline must agree with the panels below it in every frame, also right after a snapshot
 *        of an older release. So only history and expensive searches come from the model's rows.
 */
#include <stdlib.h>
#include <string.h>

#include "core/util/line.h"
#include "farshore/core/model/log_parts.h"
#include "farshore/core/util/wide.h"
#include "memory.h"
#include "search.h"

/* A failover or a restart can interrupt a problem once. Only a second return is a pattern. */
#define RETURNS_OF_FLAPPING 2

static bool is_listed(const struct problem_list *list, const struct problem *problem)
{
    for (size_t i = 0; i < list->count; i++) {
        if (problem_is_same(&list->at[i], problem)) {
            return true;
        }
    }
    return false;
}

/* A problem that is gone hurts no application and needs no remedy, but a failover might still meet it. */
static void make_past(struct problem *problem, int64_t gone_ns)
{
    const struct problem last = *problem;
    char age[DURATION_TEXT_BYTES];
    (void)duration_print_age(age, gone_ns);
    problem->severity = last.severity > SEV_WARN ? SEV_WARN : last.severity;
    problem->harms &= HARMS_PROTECTION;
    problem->is_outage = problem->is_total = false;
    problem->cause[0] = problem->hurts[0] = problem->remedy[0] = '\0';
    PROBLEM_PRINT(problem->title, "ended %s ago " PROBLEM_COMES_AND_GOES ": %s", age, last.text);
    PROBLEM_PRINT(problem->brief, LOG_ENDED "%s", last.brief);
}

static void add_remembered(const struct model *model, struct problem_list *list)
{
    struct problem spare;
    for (uint32_t i = 0; i < model->problem_count; i++) {
        const struct problem_row *row = &model->problems[i];
        struct problem problem = row->last;
        problem.outlasts_outage = false; /* a snapshot does not have it */
        if (problem.kind == NULL || is_listed(list, &problem)) {
            continue;
        }
        bool is_found = row->is_found && !problem.kind->is_instant;
        problem.is_shared = !is_found && problem_row_is_shared(model, row);
        problem.is_clearing = !is_found && !problem.is_shared;
        problem.for_ns = 0;
        if (problem.is_clearing) {
            make_past(&problem, model_age(model, row->seen_mono_ns));
        }
        if (!problem.is_clearing || !problem.kind->ends_at_once) {
            (void)problems_append(list, &problem, &spare);
        }
    }
}

/* An entry is KIND or KIND/SUBJECT, and a final * matches any ending. */
static bool is_accepted(const struct model *model, const struct problem *problem)
{
    char name[PROBLEM_ID_BYTES + PROBLEM_NAME_BYTES];
    PROBLEM_PRINT(name, "%s/%s", problem->kind->id, problem->subject);
    for (const char *at = model->accept_problems; at != NULL && *at != '\0';) {
        size_t length = strcspn(at, ",");
        bool is_prefix = length > 0 && at[length - 1] == '*';
        if (strncmp(at, name, is_prefix ? length - 1 : length) == 0 &&
            (is_prefix || length == strlen(name) || length == strlen(problem->kind->id))) {
            return true;
        }
        at += length + (at[length] != '\0' ? 1 : 0);
    }
    return false;
}

static void add_history(const struct model *model, struct problem *problem)
{
    const struct problem_row *row = problems_row(model, problem);
    int64_t known_ns = row != NULL ? model->mono_ns - row->since.mono_ns : 0;
    bool is_known = row != NULL && known_ns >= problem->for_ns;
    problem->for_ns = wide_count(wide_later(known_ns, problem->for_ns));
    problem->since_at_ns = is_known ? row->since.at_ns : wide_add(model->at_ns, -problem->for_ns);
    problem->returns = row != NULL ? row->last.returns : 0;
    problem->is_blip = (problem->is_blip && problem->returns < RETURNS_OF_FLAPPING) ||
                       problem->for_ns < problem->kind->lasting_ns;
    problem->is_accepted = problem->severity < SEV_CRIT && is_accepted(model, problem);
}

static bool is_shown(const struct problem *problem)
{
    return problem->hidden_by == NULL && !problem->is_accepted && !problem->is_blip &&
           (!problem->is_clearing || problem->returns >= RETURNS_OF_FLAPPING);
}

/* Any outage disturbs the protection. But a dead standby does not explain why applications fail. */
static bool follows_outage(const struct problem *outage, const struct problem *effect)
{
    return effect->kind->is_hidden_by_outage && !effect->outlasts_outage &&
           ((effect->harms & (HARMS_SERVICE | HARMS_APPLICATION)) == 0 ||
            (outage->harms & HARMS_SERVICE) != 0 || text_equal(outage->region, effect->region));
}

static bool explains(const struct problem *cause, const struct problem *effect)
{
    if (cause->kind == effect->kind || effect->is_outage ||
        (cause->is_clearing && !effect->is_clearing)) {
        return false;
    }
    return (cause->is_outage && follows_outage(cause, effect)) ||
           (cause->kind->hides != NULL && cause->kind->hides(cause, effect));
}

/* Hiding never makes the list calmer. An outage's effects follow from it, and add nothing. */
static void hide_effects(struct problem_list *list)
{
    for (struct problem *cause = list->at; cause < list->at + list->count; cause++) {
        for (struct problem *effect = list->at; is_shown(cause) && effect < list->at + list->count;
             effect++) {
            if (effect->hidden_by != NULL || !explains(cause, effect)) {
                continue;
            }
            if (is_shown(effect) && !cause->is_outage) {
                cause->harms |= effect->harms;
                if (effect->severity > cause->severity ||
                    (problem_pages(effect) && !problem_pages(cause))) {
                    cause->severity = effect->severity;
                    cause->spares_pager = effect->spares_pager;
                }
            }
            effect->hidden_by = cause->kind;
        }
    }
}

static int urgency_of(const struct problem *problem)
{
    return (is_shown(problem) ? 2 * (SEV_CRIT + 1) : 0) +
           (problem->is_clearing ? 0 : SEV_CRIT + 1) + (int)problem->severity;
}

static int compare_problems(const void *left, const void *right)
{
    const struct problem *a = left, *b = right;
    if (urgency_of(a) != urgency_of(b)) {
        return urgency_of(b) - urgency_of(a);
    }
    if (a->kind != b->kind) {
        return problem_kind_bit(a->kind) < problem_kind_bit(b->kind) ? -1 : 1;
    }
    return strcmp(a->subject, b->subject);
}

void view_problems(const struct model *model, struct problem_list *out)
{
    problems_search(model, true, out);
    add_remembered(model, out);
    for (size_t i = 0; i < out->count; i++) {
        add_history(model, &out->at[i]);
    }
    hide_effects(out);
    qsort(out->at, out->count, sizeof(out->at[0]), compare_problems);
    while (out->shown < out->count && is_shown(&out->at[out->shown])) {
        out->shown++;
    }
}

bool problems_are_in_doubt(const struct problem_list *list, const struct problem_kind *kind)
{
    return (list->in_doubt & problem_kind_bit(kind)) != 0;
}

const struct problem *problems_worst(const struct problem_list *list, uint32_t harms)
{
    for (size_t i = 0; i < list->shown; i++) {
        if ((list->at[i].harms & harms) != 0) {
            return &list->at[i];
        }
    }
    return NULL;
}

const struct problem *problems_find(const struct problem_list *list,
                                    const struct problem_kind *kind)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->at[i].kind == kind && !list->at[i].is_clearing && !list->at[i].is_accepted) {
            return &list->at[i];
        }
    }
    return NULL;
}

void problem_print_title(const struct problem *problem, char out[PROBLEM_TEXT_BYTES])
{
    text_copy(out, PROBLEM_TEXT_BYTES, problem->title[0] != '\0' ? problem->title : problem->text);
}

static void add_sentence(char *out, size_t out_bytes, const char *text)
{
    if (text[0] == '\0') {
        return;
    }
    line_add(out, out_bytes, out[0] != '\0' ? " " : "");
    line_add(out, out_bytes, text);
    line_add(out, out_bytes, ".");
}

void problem_print_detail(const struct problem *problem, char *out, size_t out_bytes)
{
    bool is_failing = (problem->harms & HARMS_SERVICE) != 0;
    out[0] = '\0';
    add_sentence(out, out_bytes, problem->cause);
    add_sentence(out, out_bytes, problem->hurts);
    add_sentence(out, out_bytes,
                 !is_failing || problem->moving_helps == TRI_UNKNOWN ? ""
                 : problem->moving_helps == TRI_YES ? "Moving to the standby would help"
                                                    : "Moving to the standby will not help");
    add_sentence(out, out_bytes, problem->remedy);
}
