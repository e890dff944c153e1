/*
 * handover_run.c - the run that this process makes, as events for the others.
 *
 * Why:   two people must not act at once, and whoever starts in the middle of it must see that one does.
 * Rules: steps are made in their order, so what stands before the window of a long plan is done:
 *        view_run.c counts it so.
 * See:   include/farshore/core/handover.h; source_runs.c takes them in
 */
#include "farshore/core/handover.h"
#include "farshore/core/view_run.h"

#define STEPS_BEFORE 100 /* of the present one: together less than a value of the bucket holds */
#define STEPS_BEHIND 100

static void put(const struct model *model, const struct event_sink *out, struct event *event)
{
    event->at_ns = model_at_ns(model);
    out->put(out->context, event);
}

static void tell_step(const struct model *model, const char *run, uint32_t index,
                      const struct event_sink *out)
{
    struct run_step_view step;
    view_run_step(model, RUN_HERE, index, &step);
    struct event event = {.type = EVT_STEP,
                          .u.step = {.run = run,
                                     .id = step.id,
                                     .index = index,
                                     .title = step.title,
                                     .state = step.state,
                                     .code = step.code,
                                     .took_ns = step.took_ns,
                                     .age_ns = step.for_ns,
                                     .text = step.text}};
    put(model, out, &event);
}

void hand_over_run(const struct model *model, const struct event_sink *out)
{
    struct run_view run;
    if (!view_run(model, RUN_HERE, &run)) {
        return;
    }
    run_turn_way(run.verb, &run.from, &run.to); /* others take the plan's own words */
    struct event event = {.type = EVT_RUN,
                          .u.run = {.run = run.run,
                                    .verb = run.verb,
                                    .from = run.from,
                                    .to = run.to,
                                    .operator_name = run.operator_name,
                                    .host = run.host,
                                    .state = run.state,
                                    .steps = run.steps,
                                    .age_ns = run.for_ns,
                                    .text = run.text,
                                    .reason = run.reason,
                                    .sentence = run.sentence}};
    put(model, out, &event);
    uint32_t at = run.current < run.known ? run.current : run.done;
    uint32_t first = at > STEPS_BEFORE ? at - STEPS_BEFORE : 0;
    for (uint32_t i = first; i < run.known && i < at + STEPS_BEHIND; i++) {
        tell_step(model, run.run, i, out);
    }
}
