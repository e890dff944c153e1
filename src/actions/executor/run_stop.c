/*
 * run_stop.c - decide whether a resume can get past a run's stop, and which streams a new plan leaves out if not.
 *
 * Why:   a refused stream holds back the DNS flip and the removal of a dead server, and a resume would be
 *        refused again.
 * Rules: the decision is journaled at the step that stopped, so it ends when that step is done.
 * See:   docs/guide/plan-and-run.md "Resuming a run"; tests/unit/actions/executor/test_run_parallel.c
 */
#include <string.h>

#include "executor.h"
#include "farshore/actions/journal_state.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/step_stream.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/stream_ref.h"

#define JOURNAL_LASTING "lasting"

static bool is_left_out(const struct executor *exec, size_t lane)
{
    const struct run_lane *state = &exec->lanes[lane];
    return lane != RUN_LANE && state->stopped != RUN_NONE &&
           (state->is_lasting || run_is_skipped(exec->options, state->stopped));
}

/* True if the run has left work that does not depend on the streams that a new plan would leave out. */
static bool has_other_work(const struct executor *exec)
{
    bool has_it = false;
    for (size_t lane = RUN_LANE + 1; lane < exec->graph.lane_count; lane++) {
        has_it = has_it || (exec->lanes[lane].stopped != RUN_NONE && !is_left_out(exec, lane));
    }
    return has_it || exec->has_left_own_steps;
}

/* In the console's commands, a space would end the list, so such an account goes by its key. */
static void put_stream(const struct plan_step *step, struct strbuf *out)
{
    const struct step_stream stream = step_stream_of(step->id);
    char ref[STREAM_REF_BYTES], name[STREAM_NAME_BYTES];
    text_copy(ref, stream.label_bytes < sizeof(ref) ? stream.label_bytes + 1 : sizeof(ref),
              stream.label);
    strbuf_put(out, out->length > 0 ? "," : "");
    if (strchr(ref, ' ') != NULL) {
        text_copy(name, stream.name_bytes < sizeof(name) ? stream.name_bytes + 1 : sizeof(name),
                  stream.name);
        STRBUF_PUT(out, plan_step_key(step), "/");
        text_copy(ref, sizeof(ref), name);
    }
    stream_ref_put(out, ref);
}

/* True if a cause that is in no single stream will stop the next run too. */
static bool has_lasting_halt(const struct executor *exec)
{
    if (exec->halted == RUN_NONE) {
        return false;
    }
    size_t lane = exec->graph.nodes[exec->halted].lane;
    return lane == RUN_NONE || !exec->lanes[lane].has_failed || exec->lanes[lane].has_lasting_halt;
}

void run_decide_stop(const struct executor *exec)
{
    const char *excepted = exec->options->excepted;
    struct run_stop *stop = &exec->report->stop;
    TEXT_BUF(list);
    for (size_t lane = RUN_LANE + 1; lane < exec->graph.lane_count; lane++) {
        if (is_left_out(exec, lane)) {
            put_stream(&exec->options->steps[exec->graph.lane_first[lane]], &list);
        }
    }
    bool is_halted = has_lasting_halt(exec);
    stop->is_lasting =
        list.length > 0 || is_halted || exec->postponed.count > exec->postponed.timeouts;
    if (list.length > 0 && !is_halted && excepted != NULL && has_other_work(exec)) {
        STRBUF_PUT(&list, excepted[0] != '\0' ? "," : "", excepted);
        bool fits = !list.has_failed && list.length < sizeof(stop->except);
        text_copy(stop->except, sizeof(stop->except), fits ? list.text : "");
    }
}

void run_journal_stop(const struct executor *exec)
{
    const struct run_report *report = exec->report;
    size_t step = report->step;
    for (size_t lane = exec->graph.lane_count; lane-- > 0 && report->stop.except[0] != '\0';) {
        step = is_left_out(exec, lane) ? exec->lanes[lane].stopped : step;
    }
    TEXT_BUF(json);
    JSON_PUT(&json, JSON_TEXT("except", report->stop.except));
    if (report->stop.is_lasting && !json.has_failed) {
        (void)journal_value(exec->options->journal, exec->options->steps[step].id, JOURNAL_LASTING,
                            json.text, NULL);
    }
}

void run_read_stop(const struct journal_state *logged, struct run_stop *out)
{
    int64_t newest_ns = -1;
    *out = (struct run_stop){0};
    for (const struct journal_step *step = logged->steps; step < logged->steps + logged->step_count;
         step++) {
        for (size_t i = 0; i < step->value_count && step->state != STEP_DONE; i++) {
            if (strcmp(step->values[i].name, JOURNAL_LASTING) == 0 &&
                step->ended_at_ns > newest_ns) {
                newest_ns = step->ended_at_ns;
                out->is_lasting = true;
                (void)json_get_text(json_span_text(step->values[i].json), "except", out->except,
                                    sizeof(out->except));
            }
        }
    }
}
