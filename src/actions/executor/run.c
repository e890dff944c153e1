/*
 * run.c - the executor: a run from its first check to the end of its journal.
 *
 * Rules: an incomplete run that has sent a request stays open in its journal. However the run
 *        stops, its announcements of dead servers are withdrawn.
 * See:   run_schedule.c orders the steps, and run_step.c runs one; docs/develop/stored-formats.md "Journal"
 */
#include "farshore/actions/run.h"

#include <stdlib.h>

#include "actions/client/api_identity.h"
#include "actions/client/watch_listener.h"
#include "actions/steps/custom/approval_impl.h"
#include "actions/steps/sourcing/recent_ids.h"
#include "actions/steps/step_each.h"
#include "executor.h"
#include "farshore/actions/lock.h"
#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "run_permissions.h"

static const char *const results[] = {"DONE", "STOPPED", "REFUSED"};
const struct name_table names_run_result = {results, 3};

struct step_value **executor_values_of(struct executor *exec, size_t index)
{
    const struct run_node *node = &exec->graph.nodes[index];
    return node->lane != RUN_NONE ? &exec->lanes[node->lane].values
                                  : &exec->kube.tasks[node->kube].values;
}

bool executor_has_lost_lock(const struct executor *exec)
{
    return exec->options->lock != NULL && lock_check(exec->options->lock, NULL) == ST_REFUSED;
}

/* Restore what an interrupted run had read and sent, from its journal. */
static void load_journal_state(struct executor *exec, const struct journal_state *logged)
{
    size_t announced = 0, withdrawn = 0;
    for (size_t i = 0; i < logged->step_count; i++) {
        const struct journal_step *step = &logged->steps[i];
        if (step->sent > step->refused ||
            (step->state == STEP_DONE && step_kind_has(step->plan.kind, STEP_IRREVERSIBLE))) {
            exec->has_sent = true;
        }
        announced += step->plan.kind == DO_ANNOUNCE ? step->sent - step->refused : 0;
        withdrawn += step->plan.kind == DO_WITHDRAW ? step->sent - step->refused : 0;
        for (size_t k = 0; k < step->value_count; k++) {
            (void)step_values_add(executor_values_of(exec, i), &step->plan, step->values[k].name,
                                  step->values[k].json);
        }
    }
    exec->is_announced = announced > withdrawn;
    exec->rereads_origins = true;
}

bool executor_begin(struct executor *exec, const struct run_options *options,
                    struct run_report *report)
{
    *exec = (struct executor){.options = options,
                              .report = report,
                              .rescue = RUN_NONE,
                              .halted = RUN_NONE,
                              .peer_removal.index = RUN_NONE};
    exec->spare_threads = STEP_SPARE_THREADS;
    exec->link = link_pace_open(options->api, options->from, options->to);
    pthread_mutex_init(&exec->mutex, NULL);
    pthread_mutex_init(&exec->announce_mutex, NULL);
    pthread_mutex_init(&exec->moves_mutex, NULL);
    pthread_mutex_init(&exec->rescue_mutex, NULL);
    pthread_mutex_init(&exec->bridges.mutex, NULL);
    if (run_graph_make(&exec->graph, options->steps, options->step_count)) {
        exec->lanes = calloc(exec->graph.lane_count, sizeof(*exec->lanes));
    }
    if (exec->lanes == NULL || !run_kube_begin(exec)) {
        text_copy(report->text, sizeof(report->text), "out of memory");
        return false;
    }
    for (size_t i = 0; i < exec->graph.lane_count; i++) {
        exec->lanes[i].stopped = RUN_NONE;
    }
    for (size_t i = options->step_count; i-- > 0;) {
        const struct plan_step *step = &options->steps[i];
        exec->rescue = step->kind == DO_RESCUE ? i : exec->rescue;
        if ((step->kind == DO_DRAIN && plan_step_value(step, PLAN_INTERIM) == NULL) ||
            (step->kind == DO_QUIESCE && plan_step_value(step, PLAN_CATCH_UP) != NULL)) {
            exec->rereads_origins = true;
        }
    }
    if (options->logged != NULL) {
        FS_ASSERT(options->logged->step_count == options->step_count);
        load_journal_state(exec, options->logged);
    }
    exec->begun_ns = clock_mono_ns();
    run_identity_begin(exec);
    return true;
}

void executor_end(struct executor *exec)
{
    api_forget_deleted_origins(exec->options->api);
    link_pace_close(exec->link);
    for (size_t i = 0; exec->lanes != NULL && i < exec->graph.lane_count; i++) {
        step_values_free(&exec->lanes[i].values);
        api_reply_end(&exec->lanes[i].handoff.info);
        recent_ids_discard(&exec->lanes[i].handoff);
        free(exec->lanes[i].reason);
        free(exec->lanes[i].note);
    }
    free(exec->lanes);
    free(exec->postponed.steps);
    run_kube_end(exec);
    run_graph_end(&exec->graph);
    pthread_mutex_destroy(&exec->mutex);
    pthread_mutex_destroy(&exec->announce_mutex);
    pthread_mutex_destroy(&exec->moves_mutex);
    pthread_mutex_destroy(&exec->rescue_mutex);
    pthread_mutex_destroy(&exec->bridges.mutex);
}

/* Halt before the first step if a login lacks a permission. The report says which. */
static void check_permissions(struct executor *exec)
{
    const struct run_options *options = exec->options;
    size_t first = 0;
    while (first < options->step_count &&
           (run_is_done(options, first) || run_is_skipped(options, first))) {
        first++;
    }
    if (first == options->step_count || options->is_aborting || run_is_stopping(exec)) {
        return;
    }
    exec->report->step = first;
    if (!run_is_permitted(options, exec->report)) {
        exec->halted = first;
    }
}

/* A watcher retries only every 10 s, so the run listens from its start, and not from that step on. */
static void listen_for_watches(struct executor *exec)
{
    const struct run_options *options = exec->options;
    for (size_t i = 0; i < options->step_count && !options->is_aborting; i++) {
        const struct plan_step *step = &options->steps[i];
        if (step->kind == DO_HOLD_WATCHES) {
            watch_listener_open(&exec->bridges.listeners,
                                api_in_account(options->api, plan_step_key(step)), step->region);
        }
    }
}

static void prepare(void *exec, size_t part)
{
    if (part == 0) {
        check_permissions(exec);
        listen_for_watches(exec);
    } else {
        (void)run_store_moves(exec, NULL); /* on failure, the steps that need the records retry */
    }
}

static void end(struct executor *exec)
{
    struct run_report *report = exec->report;
    struct journal *journal = exec->options->journal;
    run_withdraw(exec);
    run_close_moves(exec);
    run_close_replaced(exec);
    run_decide_stop(exec);
    bool is_unfinished = run_report_unfinished(exec);
    if (!is_unfinished) {
        run_report_done(exec);
    }
    run_report_replaced(exec);
    run_report_peer_removal(exec);
    if (!is_unfinished) {
        report->result = RESULT_DONE;
        (void)journal_end(journal, true, report->text, report->counts, NULL);
    } else if (exec->has_sent || exec->skipped > 0) {
        report->result = RESULT_STOPPED;
        run_journal_stop(exec);
    } else {
        (void)journal_end(journal, false, report->text, NULL, NULL);
    }
}

void run_steps(const struct run_options *options, struct run_report *report)
{
    struct executor exec;
    struct err err = {0};
    *report = (struct run_report){.result = RESULT_REFUSED};
    if (run_check_steps(options->steps, options->step_count, &err) != ST_OK) {
        text_copy(report->text, sizeof(report->text), err.text);
        (void)journal_end(options->journal, false, report->text, NULL, NULL);
        return;
    }
    if (executor_begin(&exec, options, report)) {
        run_withdraw(&exec); /* announcements of an interrupted process */
        approval_journal_operators(options);
        api_together(options->api, 2, prepare, &exec);
        run_peer_removal_begin(&exec);
        run_stages(&exec);
        (void)run_peer_removal_join(&exec);
        exec.had_bridges = exec.bridges.first != NULL;
        stream_bridges_close(&exec.bridges);
        watch_listeners_close(&exec.bridges.listeners);
        end(&exec);
    } else if (options->logged != NULL) {
        report->result = RESULT_STOPPED;
    } else {
        (void)journal_end(options->journal, false, report->text, NULL, NULL);
    }
    executor_end(&exec);
}
