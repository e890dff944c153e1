/*
 * run_outcome.c - a completed run's outcome: what its plan promised, and what its steps have copied.
 *
 * See:   core/formats/run_outcome.h; tests/unit/actions/executor/test_run_outcome.c
 */
#include "farshore/core/formats/run_outcome.h"
#include "actions/reconcile/copy_tally.h"
#include "actions/steps/evacuation/origin_replicas.h"
#include "executor.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/util/wide.h"

struct copies {
    struct copy_tally tally;
    int64_t streams;
    int64_t uncounted; /* steps that an older version has done, or a later run */
    int64_t erased;    /* origins that came back in time to be reconciled before their delete */
};

static bool is_continued(const struct plan_step *step)
{
    return step->kind == DO_COPY && plan_step_value(step, PLAN_CONTINUED) != NULL;
}

static struct copies count_copies(const struct executor *exec)
{
    const struct plan_step *steps = exec->options->steps;
    struct copies copies = {0};
    size_t last_lane = RUN_NONE;
    int64_t conflicting = 0; /* the most that a step of this stream has counted */
    for (size_t i = 0; i < exec->options->step_count; i++) {
        size_t lane = exec->graph.nodes[i].lane;
        if (steps[i].kind != DO_COPY && steps[i].kind != DO_ERASE) {
            continue;
        }
        const struct step_ctx ctx = {.step = &steps[i], .values = &exec->lanes[lane].values};
        struct copy_tally tally;
        if (steps[i].kind == DO_ERASE) {
            bool is_reconciled = step_own_value(&ctx, STEP_RECONCILED) != NULL;
            copies.erased += is_reconciled && !origin_is_planned(&ctx, "is_drained") ? 1 : 0;
            continue;
        }
        copies.streams += lane != last_lane ? 1 : 0;
        conflicting = lane != last_lane ? 0 : conflicting;
        last_lane = lane;
        copies.uncounted += copy_tally_read(step_own_value(&ctx, STEP_TALLY), &tally) ? 0 : 1;
        copies.tally.conflicting += wide_minus(tally.conflicting, conflicting);
        conflicting = wide_later(conflicting, tally.conflicting);
        copy_tally_add(&copies.tally, &tally,
                       is_continued(&steps[i])                ? COPY_FIRST
                       : i > 0 && is_continued(&steps[i - 1]) ? COPY_SECOND
                                                              : COPY_ONLY);
    }
    return copies;
}

static void put_copies(const struct copies *copies, struct outcome_counts *counts,
                       struct strbuf *out)
{
    if (out->length == 0) {
        phase_put_count(copies->streams, "stream", out);
        strbuf_put(out, " reconciled");
        counts->streams = counts->streams_read = copies->streams;
    } else if (copies->uncounted == 0 && copy_tally_is_idle(&copies->tally)) {
        return; /* an earlier reconcile has reported them */
    }
    strbuf_put(out, ", ");
    if (copies->uncounted > 0) {
        strbuf_put(out, "an unknown number of messages recovered");
        counts->is_uncounted = true;
    } else {
        copy_tally_print(&copies->tally, out);
        counts->has_tally = true;
        counts->tally = copies->tally;
    }
}

void run_put_outcome(const struct executor *exec, struct strbuf *out)
{
    const struct copies copies = count_copies(exec);
    struct outcome_counts counts = exec->options->outcome_counts;
    bool is_all = true;
    for (size_t i = 0; i < exec->graph.kube_count; i++) {
        is_all = is_all && exec->kube.tasks[i].state == TASK_DONE;
    }
    /* Without streams, the plan's outcome may count the Kubernetes steps that failed. */
    if (exec->options->outcome != NULL && (is_all || exec->graph.lane_count > RUN_LANE + 1)) {
        strbuf_put(out, exec->options->outcome);
    }
    if (copies.streams > 0) {
        put_copies(&copies, &counts, out);
    }
    if (copies.erased > 0) {
        strbuf_put(out, out->length > 0 ? ", " : "");
        phase_put_count(copies.erased, "stream", out);
        strbuf_put(out, " reconciled during the run");
        counts.during_run = copies.erased;
    }
    if (out->length == 0) {
        strbuf_put(out, is_all ? RUN_OUTCOME_PLAIN : "every required step is done");
    }
    outcome_counts_json(&counts, exec->report->counts);
}
