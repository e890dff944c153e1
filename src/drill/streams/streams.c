/*
 * streams.c - `farshore drill streams`: the failover of every real stream, on copies in the standby.
 *
 * Rules: only a rehearsal of all streams that reached its end is stored, so that `check` never shows a
 *        part as the whole.
 * See:   docs/tasks/drills.md "streams"; tests/integration/keep_names/rehearsal.py
 */
#include <stdio.h>
#include <stdlib.h>

#include "farshore/actions/canary.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/net/nats_lib.h"
#include "streams_impl.h"

#define CLOSE_MS 500

static const char *const state_names[] = {
    [REHEARSAL_WAITING] = "not-reached", [REHEARSAL_RUNNING] = "not-reached",
    [REHEARSAL_PASSED] = "passed",       [REHEARSAL_FAILED] = "failed",
    [REHEARSAL_NO_SPACE] = "no-space",   [REHEARSAL_SKIPPED] = "skipped"};

static int64_t count_in(const struct rehearsal *rehearsal, enum rehearsal_state state)
{
    int64_t count = 0;
    for (size_t i = 0; i < rehearsal->count; i++) {
        count += rehearsal->streams[i].state == state ? 1 : 0;
    }
    return count;
}

/* The counts, and the first few streams that did not pass. */
static struct rehearsal_result summarise(const struct streams_drill *own)
{
    static const enum rehearsal_state order[] = {REHEARSAL_FAILED, REHEARSAL_NO_SPACE,
                                                 REHEARSAL_SKIPPED};
    const struct rehearsal *rehearsal = &own->rehearsal;
    struct rehearsal_result result = {.at_ns = clock_wall_ns(),
                                      .estimate_ms = own->estimate_ns / NS_PER_MS,
                                      .passed = count_in(rehearsal, REHEARSAL_PASSED),
                                      .failed = count_in(rehearsal, REHEARSAL_FAILED)};
    result.skipped = (int64_t)rehearsal->count - result.passed - result.failed;
    text_copy(result.run, sizeof(result.run), own->run);
    text_copy(result.operator_, sizeof(result.operator_), own->user);
    for (size_t k = 0; k < ARRAY_COUNT(order); k++) {
        for (size_t i = 0; i < rehearsal->count && result.problem_count < REHEARSAL_PROBLEMS; i++) {
            const struct rehearsal_stream *stream = &rehearsal->streams[i];
            if (stream->state == order[k]) {
                struct rehearsal_problem *problem = &result.problems[result.problem_count++];
                problem->has_failed = stream->state == REHEARSAL_FAILED;
                text_copy(problem->stream, sizeof(problem->stream), stream->real->name);
                text_copy(problem->text, sizeof(problem->text), stream->text);
            }
        }
    }
    return result;
}

static void add_table(struct drill *drill)
{
    static const struct drill_column columns[] = {{"account", "account", DRILL_TEXT},
                                                  {"stream", "stream", DRILL_TEXT},
                                                  {"result", "result", DRILL_TEXT},
                                                  {"bytes", "mirror", DRILL_BYTES},
                                                  {"took_ms", "time", DRILL_TIME},
                                                  {"text", "remarks", DRILL_TEXT},
                                                  {0}};
    const struct rehearsal *rehearsal = &((struct streams_drill *)drill->own)->rehearsal;
    struct drill_table *table = drill_table(drill->report, "streams", "Streams", columns);
    drill_table_reserve(table, rehearsal->count);
    for (size_t i = 0; i < rehearsal->count; i++) {
        const struct rehearsal_stream *stream = &rehearsal->streams[i];
        const struct drill_cell cells[] = {
            drill_text_cell(stream->real->account),
            drill_text_cell(stream->real->origin),
            drill_text_cell(state_names[stream->state]),
            {.value = stream->mirror_bytes},
            {.value = stream->state == REHEARSAL_PASSED ? stream->took_ns : DRILL_UNKNOWN},
            drill_text_cell(stream->text)};
        drill_table_add(table, cells);
    }
}

/* ---- phases ---- */

static enum fs_status run_clean(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    size_t count = 0;
    enum fs_status status = streams_remove(drill->own, &count, err);
    drill_note(phase, "leftover streams deleted: %zu", count);
    return status;
}

static enum fs_status judge(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    const struct streams_drill *own = drill->own;
    const struct rehearsal_result result = summarise(own);
    const struct rehearsal_problem *first = &result.problems[0];
    if (result.failed > 0) {
        return err_set(err, ST_REFUSED, "%lld of %zu streams failed; %s: %s",
                       (long long)result.failed, own->rehearsal.count, first->stream, first->text);
    }
    if (!own->is_complete) {
        return own->stopped_by[0] != '\0'
                   ? drill_cannot_measure(drill, err, "stopped for the run %s", own->stopped_by)
                   : drill_cannot_measure(drill, err, "interrupted");
    }
    if (result.passed == 0 || count_in(&own->rehearsal, REHEARSAL_NO_SPACE) > 0) {
        return drill_cannot_measure(drill, err, "%lld of %zu streams were not rehearsed; %s: %s",
                                    (long long)result.skipped, own->rehearsal.count, first->stream,
                                    first->text);
    }
    drill_measure(drill->report, phase,
                  (struct drill_measurement){.name = "estimated time",
                                             .value = own->estimate_ns,
                                             .objective = drill_objective(drill, "stream_rto")});
    drill_note(phase, "streams passed: %lld, skipped: %lld; batches: %zu", (long long)result.passed,
               (long long)result.skipped, own->batches);
    return ST_OK;
}

static enum fs_status run_rehearse(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    if (drill->settings->only_cleans) {
        drill_note(phase, "left out by --clean");
        return ST_OK;
    }
    enum fs_status status = streams_run_batches(drill, err);
    add_table(drill);
    TRY(status);
    return judge(drill, phase, err);
}

static enum fs_status run_remove(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct streams_drill *own = drill->own;
    size_t count = 0;
    drill_note(phase, "no temporary stream is left");
    return own->is_clean ? ST_OK : streams_remove(own, &count, err);
}

/* ---- before and after ---- */

static void close_all(struct streams_drill *own, bool has_passed, const char *text)
{
    struct plan *plan = own->rehearsal.plan;
    if (own->right.journal != NULL) {
        (void)journal_end(own->right.journal, has_passed, text, NULL, NULL);
    }
    journal_close(own->right.journal);
    lock_give(own->right.lock);
    permit_free(own->permit);
    free((void *)own->readable);
    rehearsal_end(&own->rehearsal);
    plan_destroy(plan);
    plan_live_facts_end(&own->received);
    plan_ask_end(&own->asked);
    if (own->link != NULL) {
        operator_close(own->link);
        (void)nats_lib_close(CLOSE_MS, NULL);
    }
}

static enum fs_status prepare(struct drill *drill, struct err *err)
{
    struct streams_drill *own = drill->own;
    struct drill_report *report = drill->report;
    enum fs_status status = streams_prepare(drill, err);
    if (status != ST_OK) {
        close_all(own, false, err->text);
        return status;
    }
    if (own->rehearsal.plan != NULL) {
        text_copy(report->from, sizeof(report->from), own->rehearsal.plan->from);
        text_copy(report->setup, sizeof(report->setup),
                  strategy_erases_origins(own->rehearsal.plan->strategy) ? "names kept"
                                                                         : "mirrors promoted");
    }
    text_copy(report->to, sizeof(report->to), own->standby);
    text_copy(report->server, sizeof(report->server), own->version);
    text_copy(report->folder, sizeof(report->folder), own->folder);
    return ST_OK;
}

static void store_result(struct drill *drill)
{
    struct streams_drill *own = drill->own;
    struct err err = {0};
    const struct rehearsal_result result = summarise(own);
    own->right.step = STREAMS_STEP_STORE;
    TEXT_BUF(body);
    rehearsal_result_print(&result, &body);
    enum fs_status status =
        canary_store_result(own->api, &own->right, REHEARSAL_RESULT_SUBJECT, &body, &err);
    if (journal_status(own->right.journal, own->right.step, status, &err) != ST_OK) {
        drill_conclude(drill->report, "`farshore check` may not show this rehearsal: %s.",
                       err.text);
    }
}

static void finish(struct drill *drill)
{
    struct streams_drill *own = drill->own;
    enum drill_result result = drill_result(drill->report);
    char time[DRILL_VALUE_BYTES];
    if (own->is_complete && result == DRILL_RESULT_PASSED) {
        drill_conclude(drill->report,
                       "The streams that passed would take about %s in %s. Fencing and deleting "
                       "the origins, DNS and Kubernetes come on top.",
                       drill_value_text(time, DRILL_TIME, own->estimate_ns), own->standby);
    }
    if (own->is_complete && own->asked.request.stream_count == 0) {
        store_result(drill);
    }
    if (!own->is_clean) {
        drill_conclude(drill->report, "Streams " REHEARSAL_PREFIX "* may still exist. Delete them "
                                      "with `farshore drill streams --clean --yes`.");
    }
    close_all(own, result == DRILL_RESULT_PASSED, drill_result_name(result));
}

const struct drill_kind drill_streams = {
    .name = "streams",
    .title = "the failover of the real streams, on copies in the standby",
    .summary = "fail over a temporary copy of each stream, on the real deployment",
    .is_live = true,
    .options =
        (const char *const[]){"--confirm", "--reason", "--streams", "--yes", "--clean", NULL},
    .objectives = (const struct drill_objective_spec[]){DRILL_STREAM_RTO, {0}},
    .phases =
        (const struct drill_step[]){
            {"clean", "delete what an earlier rehearsal left", .run = run_clean},
            {"rehearse", "copy each mirror, fail the copy over, and compare", .run = run_rehearse},
            {"remove", "delete the temporary streams", .run = run_remove, .is_cleanup = true},
            {0}},
    .own_bytes = sizeof(struct streams_drill),
    .prepare = prepare,
    .finish = finish,
};
