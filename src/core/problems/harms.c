/*
 * harms.c - see farshore/core/problems/harms.h.
 */
#include "farshore/core/problems/harms.h"

#include "causes.h"
#include "memory.h"
#include "search.h"

/* A warning that turns critical this soon was that failure's beginning. An older one is not. */
#define PRELUDE_NS (60 * NS_PER_S)

/* A region has its verdicts, and the other kinds warn of a risk, often for weeks. */
static bool is_lasting_harm(const struct problem *problem)
{
    return problem->harms != 0 && problem->severity >= SEV_WARN && !problem->is_clearing &&
           problem->for_ns >= problem->kind->webhook.after_ns && problem->kind != &problem_region &&
           !PROBLEM_IS(problem, &problem_check, &problem_kubernetes, &problem_unprotected,
                       &problem_no_mirror, &problem_storage_low);
}

static bool is_failure(const struct problem *problem)
{
    return problem->severity == SEV_CRIT && (problem->harms & HARMS_SERVICE) != 0;
}

static bool is_same(const struct harm_row *harm, const struct problem *problem)
{
    return text_equal(harm->kind, problem->kind->id) &&
           text_equal(harm->subject, text_unless_empty(problem->subject));
}

static const struct problem_row *find_problem(const struct model *model,
                                              const struct harm_row *harm)
{
    for (uint32_t i = 0; i < model->problem_count; i++) {
        if (model->problems[i].last.kind != NULL && is_same(harm, &model->problems[i].last)) {
            return &model->problems[i];
        }
    }
    return NULL;
}

static const struct harm_row *find_open(const struct model *model, const struct problem *problem)
{
    for (uint32_t i = 0; i < model->harm_count; i++) {
        if (!model->harms[i].is_over && is_same(&model->harms[i], problem)) {
            return &model->harms[i];
        }
    }
    return NULL;
}

static bool does_another_fail(const struct model *model, const struct harm_row *except)
{
    for (const struct harm_row *row = model->harms; row < model->harms + model->harm_count; row++) {
        if (row != except && row->is_failing && !row->is_over) {
            return true;
        }
    }
    return false;
}

static struct evt_harm event_of(const struct model *model, const struct harm_row *row)
{
    return (struct evt_harm){.kind = row->kind,
                             .subject = row->subject,
                             .text = row->text,
                             .cause = row->cause,
                             .hurts = row->hurts,
                             .region = row->region,
                             .age_ns = model_age(model, row->since.mono_ns),
                             .is_failing = row->is_failing,
                             .moving_helps = row->moving_helps,
                             .is_any_failing = does_another_fail(model, NULL)};
}

bool harms_next(const struct model *model, size_t *at, struct evt_harm *out)
{
    while (*at < model->harm_count) {
        const struct harm_row *row = &model->harms[(*at)++];
        if (!row->is_over) {
            *out = event_of(model, row);
            return true;
        }
    }
    return false;
}

/* A failure that goes on as a warning waits for verdict.clear, as one that ends does. */
static void emit_change(const struct model *model, const struct problem *problem,
                        const struct event_sink *out)
{
    const struct harm_row *known = find_open(model, problem);
    bool is_failing = is_failure(problem);
    if (problems_row(model, problem) == NULL ||
        (known != NULL && known->is_failing == is_failing)) {
        return;
    }
    int64_t age_ns = known != NULL && problem->for_ns > PRELUDE_NS ? 0 : problem->for_ns;
    if (known != NULL && known->is_failing) {
        age_ns = model_age(model, known->seen_mono_ns);
        if (age_ns < model->clear_ns) {
            return;
        }
    }
    const struct evt_harm harm = {.kind = problem->kind->id,
                                  .subject = text_unless_empty(problem->subject),
                                  .text = problem->text,
                                  .cause = text_unless_empty(problem->cause),
                                  .hurts = text_unless_empty(problem->hurts),
                                  .region = text_unless_empty(problem->region),
                                  .age_ns = age_ns,
                                  .is_failing = is_failing,
                                  .moving_helps = problem->moving_helps,
                                  .is_any_failing = is_failing || does_another_fail(model, known)};
    out->put(out->context, &(struct event){.type = EVT_HARM, .u.harm = harm});
}

void harms_emit(const struct model *model, const struct event_sink *out)
{
    struct problem_list list;
    bool may_harm = false;
    for (uint32_t i = 0; i < model->problem_count; i++) {
        may_harm = may_harm || model->problems[i].last.harms != 0;
    }
    if (may_harm) {
        view_problems(model, &list);
    }
    for (size_t i = 0; may_harm && i < list.shown; i++) {
        if (is_lasting_harm(&list.at[i])) {
            emit_change(model, &list.at[i], out);
        }
    }
    for (uint32_t i = 0; i < model->harm_count; i++) {
        const struct harm_row *row = &model->harms[i];
        if (!row->is_over && find_problem(model, row) == NULL) {
            struct event event = {.type = EVT_HARM, .u.harm = event_of(model, row)};
            event.u.harm.is_over = true;
            event.u.harm.age_ns = model_age(model, row->seen_mono_ns);
            event.u.harm.is_any_failing = does_another_fail(model, row);
            out->put(out->context, &event);
        }
    }
}

/* Only the list shows whether a warning has taken over the severity of an effect. */
static bool still_fails(const struct model *model, const struct problem_row *row)
{
    struct problem_list list;
    if (is_failure(&row->last)) {
        return true;
    }
    view_problems(model, &list);
    for (size_t i = 0; i < list.count; i++) {
        if (problem_is_same(&list.at[i], &row->last)) {
            return is_failure(&list.at[i]);
        }
    }
    return false;
}

void harms_sweep(struct model *model)
{
    for (struct harm_row *row = model->harms; row < model->harms + model->harm_count; row++) {
        const struct problem_row *problem = row->is_over ? NULL : find_problem(model, row);
        if (problem != NULL && (!row->is_failing || still_fails(model, problem))) {
            row->seen_mono_ns = problem->seen_mono_ns;
        }
    }
}

/* A replay may not find the problem that an older version recorded. Then only its event ends the harm. */
int64_t harms_failure_age_ns(const struct model *model, const struct evt_harm *only)
{
    int64_t least_ns = -1;
    for (const struct harm_row *row = model->harms; row < model->harms + model->harm_count; row++) {
        bool is_meant = only == NULL || (text_equal(row->kind, only->kind) &&
                                         text_equal(row->subject, only->subject));
        if (is_meant && row->is_failing && !row->is_over) {
            int64_t age_ns =
                find_problem(model, row) != NULL ? model_age(model, row->seen_mono_ns) : 0;
            least_ns = least_ns < 0 ? age_ns : wide_least(least_ns, age_ns);
        }
    }
    return least_ns;
}

/* A problem that a move would not end, such as a full stream, is an incident of its own. */
int64_t harms_before_death(const struct model *model, const char *region, int64_t died_at_ns)
{
    int64_t began_at_ns = died_at_ns;
    for (uint32_t i = model->harm_count; i-- > 0;) {
        const struct harm_row *row = &model->harms[i];
        int64_t seen_at_ns = wide_add(model->at_ns, -model_age(model, row->seen_mono_ns));
        if (row->is_failing && row->moving_helps != TRI_NO && text_equal(row->region, region) &&
            row->since.at_ns > 0 && wide_add(seen_at_ns, HARMS_UNBROKEN_NS) >= began_at_ns) {
            began_at_ns = wide_least(began_at_ns, row->since.at_ns);
        }
    }
    return began_at_ns;
}
