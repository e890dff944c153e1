/*
 * handover_run.c - export this process's run as events for other processes.
 *
 * Why:   two people must not act at once, so a process that starts during a run must see it.
 * How:   a long plan does not fit into one value of the bucket. Open steps, and those around the
 *        first open one, are sent in full. The others send only their states, with the preceding
 *        step. The totals cover all steps.
 * See:   include/farshore/core/events/handover.h; source_runs.c applies them
 */
#include "core/health/stream_life.h"
#include "core/model/model_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/health/view_gap.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_run.h"

#define STEPS_BEFORE 100 /* around the current step; together they fit into one value */
#define STEPS_AFTER 100
#define OPEN_STEPS 100 /* outside those two ranges */
#define NEXT_STATES 500

static void emit(const struct model *model, const struct event_sink *out, struct event *event)
{
    event->at_ns = model_at_ns(model);
    out->put(out->context, event);
}

static void emit_step(const struct model *model, const char *run, uint32_t index,
                      const char *next_states, const struct event_sink *out)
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
                                     .text = step.text,
                                     .counts = step.counts,
                                     .next_states = next_states[0] != '\0' ? next_states : NULL}};
    emit(model, out, &event);
}

static void emit_steps(const struct model *model, const struct run_view *run,
                       const struct event_sink *out)
{
    const struct run_step_row *steps = run_at(model, true)->steps;
    uint32_t at = run->current < run->known ? run->current : run->done;
    uint32_t open = 0;
    for (uint32_t i = 0; i < run->known;) {
        char next[NEXT_STATES + 1];
        uint32_t first = i++;
        for (; i < run->known && i - first <= NEXT_STATES; i++) {
            enum act_step_state state = run_step_state(&steps[i]);
            bool is_open = state != ACT_STEP_DONE && state != ACT_STEP_NOT_STARTED;
            if ((i + STEPS_BEFORE >= at && i < at + STEPS_AFTER) ||
                (is_open && open++ < OPEN_STEPS)) {
                break;
            }
            next[i - first - 1] = STEP_LETTERS[state];
        }
        next[i - first - 1] = '\0';
        emit_step(model, run->run, first, next, out);
    }
}

static void emit_totals(const struct model *model, const char *run, const struct event_sink *out)
{
    struct run_phases phases;
    struct gap_view gap;
    size_t streams = 0, done = 0;
    view_run_phases(model, RUN_HERE, &phases);
    view_run_streams(model, &streams, &done);
    (void)view_gap(model, RUN_HERE, &gap);
    struct run_totals totals = {.streams = (int64_t)streams,
                                .streams_done = (int64_t)done,
                                .ends_at_ns = run_at(model, true)->ends_at_ns,
                                .paused = gap.open,
                                .paused_at_ns = gap.open > 0 ? model->at_ns - gap.open_ns : 0,
                                .resumed = gap.over,
                                .median_ns = gap.median_ns,
                                .worst_ns = gap.worst_ns};
    text_copy(totals.worst, sizeof(totals.worst), gap.worst);
    TEXT_BUF_IN(text, model->alloc);
    run_totals_print(&totals, &phases, &text);
    if (!text.has_failed) {
        emit(model, out, &(struct event){.type = EVT_RUN_TOTALS, .u.run_totals = {run, text.text}});
    }
}

static void emit_unseen_streams(const struct model *model, const struct event_sink *out)
{
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (!stream_is_only_listed(row)) {
            continue;
        }
        const char *key = view_account_key(model, row->account);
        emit(model, out,
             &(struct event){.type = EVT_UNSEEN_STREAM,
                             .u.unseen_stream = {.account = row->account,
                                                 .stream = row->stream,
                                                 .account_key = key != row->account ? key : NULL,
                                                 .cluster = model->regions[row->region].name}});
    }
}

void hand_over_run(const struct model *model, const struct event_sink *out)
{
    struct run_view run;
    if (!view_run(model, RUN_HERE, &run)) {
        return;
    }
    run_switch_route(run.verb, &run.from, &run.to); /* events carry the plan's from and to */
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
                                    .counts = run.counts,
                                    .reason = run.reason,
                                    .sentence = run.sentence,
                                    .has_failed_again = run.has_failed_again,
                                    .is_lasting = run.is_lasting,
                                    .except = run.except}};
    emit(model, out, &event);
    emit_totals(model, run.run, out);
    emit_steps(model, &run, out);
    emit_unseen_streams(model, out);
}
