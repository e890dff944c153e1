/*
 * run_kube_report.c - report what a run leaves in the clusters.
 *
 * Rules: no Kubernetes step is rolled back. More pods, fresh secrets and restored objects do no
 *        harm in a standby, and restored automation would scale the workloads down before the run
 *        is resumed.
 * See:   tests/unit/actions/executor/test_run_kube.c
 */
#include <string.h>

#include "executor.h"
#include "farshore/base/text.h"
#include "farshore/core/plan/plan_kube.h"

static const struct plan_step *step_of(const struct executor *exec, size_t task)
{
    return &exec->options->steps[exec->graph.kube[task].step];
}

const struct run_task *run_kube_find_unfinished(const struct executor *exec)
{
    const struct run_task *first = NULL;
    for (size_t i = 0; i < exec->graph.kube_count && !exec->options->kubernetes.is_left_out; i++) {
        const struct run_task *task = &exec->kube.tasks[i];
        if (task->state == TASK_DONE || task->node->is_optional) {
            continue;
        }
        if (task->state == TASK_FAILED) {
            return task;
        }
        first = first != NULL ? first : task;
    }
    return first;
}

static bool is_unfrozen(const struct executor *exec, const struct plan_step *freeze)
{
    for (size_t i = 0; i < exec->graph.kube_count; i++) {
        const struct plan_step *step = step_of(exec, i);
        if (step->kind == DO_KUBE_UNFREEZE && exec->kube.tasks[i].state == TASK_DONE &&
            text_equal(strchr(step->id, '.'), strchr(freeze->id, '.'))) {
            return true;
        }
    }
    return false;
}

/* A plan pauses controllers for two regions at most. */
static void put_paused(const struct executor *exec, struct strbuf *out)
{
    char regions[2][KUBE_STEP_NAME_BYTES] = {"", ""};
    size_t count = 0;
    for (size_t i = 0; i < exec->graph.kube_count && count < 2; i++) {
        const struct plan_step *step = step_of(exec, i);
        struct kube_step object;
        if (step->kind != DO_KUBE_FREEZE || !exec->kube.tasks[i].may_have_changed ||
            !kube_step_read(step, &object) || is_unfrozen(exec, step)) {
            continue;
        }
        const char *region = object.serves[0] != '\0' ? object.serves : step->region;
        if (!text_equal(region, regions[0])) {
            text_copy(regions[count++], KUBE_STEP_NAME_BYTES, region);
        }
    }
    if (count > 0) {
        strbuf_printf(
            out, "; automation stays paused in %s%s%s until `farshore run unfreeze --to %s`",
            regions[0], count > 1 ? " and " : "", regions[1], count > 1 ? "REGION" : regions[0]);
    }
}

void run_kube_put_notes(const struct executor *exec, const struct run_task *named,
                        struct strbuf *out)
{
    const struct run_options *options = exec->options;
    size_t failed = 0, left_out = 0, optional = 0, scaled = 0;
    const char *old_region = NULL;
    for (size_t i = 0; i < exec->graph.kube_count; i++) {
        const struct run_task *task = &exec->kube.tasks[i];
        if (task->state == TASK_FAILED && task->node->is_optional) {
            optional++;
            old_region = step_of(exec, i)->region;
        }
        failed += task->state == TASK_FAILED && !task->node->is_optional && task != named ? 1 : 0;
        left_out += task->state == TASK_HELD && options->kubernetes.is_left_out ? 1 : 0;
        scaled += step_of(exec, i)->kind == DO_KUBE_SCALE && task->may_have_changed ? 1 : 0;
    }
    if (failed > 0) {
        strbuf_printf(out, "; %zu %sKubernetes step%s failed", failed, named != NULL ? "more " : "",
                      failed == 1 ? "" : "s");
    }
    if (optional > 0) {
        strbuf_printf(out, "; %zu optional Kubernetes step%s in %s failed", optional,
                      optional == 1 ? "" : "s", old_region);
    }
    if (left_out > 0) {
        strbuf_printf(out, "; %zu Kubernetes step%s left out on request", left_out,
                      left_out == 1 ? " was" : "s were");
    }
    if (scaled > 0 && options->is_aborting) {
        strbuf_printf(out, "; %zu workload%s scaled up", scaled, scaled == 1 ? " stays" : "s stay");
    }
    put_paused(exec, out);
}
