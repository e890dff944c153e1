/*
 * handover_problems.c - see handover_problems.h.
 */
#include "handover_problems.h"

#include "core/model/rows_problem.h"
#include "farshore/base/text.h"

void hand_over_problems(const struct model *model, const struct event_sink *out)
{
    for (uint32_t i = 0; i < model->problem_count; i++) {
        const struct problem_row *row = &model->problems[i];
        const struct problem *problem = &row->last;
        struct event event = {.type = EVT_PROBLEM,
                              .at_ns = model->at_ns,
                              .u.problem = {.kind = row->id,
                                            .subject = text_unless_empty(problem->subject),
                                            .state = text_unless_empty(problem->state),
                                            .text = text_unless_empty(problem->text),
                                            .title = text_unless_empty(problem->title),
                                            .brief = text_unless_empty(problem->brief),
                                            .cause = text_unless_empty(problem->cause),
                                            .hurts = text_unless_empty(problem->hurts),
                                            .remedy = text_unless_empty(problem->remedy),
                                            .region = text_unless_empty(problem->region),
                                            .account = text_unless_empty(problem->account),
                                            .severity = row->is_found ? problem->severity : SEV_OK,
                                            .moving_helps = problem->moving_helps,
                                            .harms = problem->harms,
                                            .returns = problem->returns,
                                            .for_ns = model->mono_ns - row->since.mono_ns,
                                            .is_total = problem->is_total,
                                            .spares_pager = problem->spares_pager}};
        out->put(out->context, &event);
    }
}
