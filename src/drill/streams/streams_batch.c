/*
 * streams_batch.c - rehearse one batch after another, with the executor of `farshore run`.
 *
 * How:   a batch is two runs: one creates the stand-ins, and one is the failover. Only the second is timed.
 *        A thread watches for a signal and for a real run, and stops the batch.
 * See:   core/plan/rehearsal_plan.h; docs/tasks/drills.md "streams"
 */
#include <stdio.h>
#include <stdlib.h>

#include "farshore/actions/run.h"
#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_errors.h"
#include "streams_impl.h"

#define RETRY_NS (20 * NS_PER_S) /* how long a step may wait for a leader */

/* One run of the executor. Each stream's steps run one after another, so its row needs no mutex. */
struct stage {
    struct drill *drill;
    const struct plan *plan;
    bool *is_done; /* for each step */
    bool is_timed;
};

enum fs_status streams_remove(struct streams_drill *own, size_t *count, struct err *err)
{
    own->right.step = STREAMS_STEP_REMOVE;
    enum fs_status status = rehearsal_remove(own->api, &own->right, own->standby, count, err);
    own->is_clean = status == ST_OK;
    return journal_status(own->right.journal, own->right.step, status, err);
}

/* A real failover deletes the origin first, and so frees a reservation that a rehearsal cannot. */
static bool is_over_limit(int64_t code)
{
    return code == JS_ERR_ACCOUNT_FULL || code == JS_ERR_MAX_STREAMS || code == JS_ERR_NO_MEMORY ||
           code == JS_ERR_NO_STORAGE;
}

static void on_step(void *context, const struct run_news *news)
{
    const struct stage *stage = context;
    struct streams_drill *own = stage->drill->own;
    struct rehearsal_stream *stream = rehearsal_stream_of(&own->rehearsal, news->plan);
    if (stream == NULL || !news->has_ended || stream->state != REHEARSAL_RUNNING) {
        return;
    }
    stage->is_done[news->step] = news->outcome == OUTCOME_OK;
    stream->took_ns += stage->is_timed ? news->took_ns : 0;
    if (news->outcome != OUTCOME_OK && !atomic_load(&own->is_stopping)) {
        stream->state = is_over_limit(news->code) ? REHEARSAL_NO_SPACE : REHEARSAL_FAILED;
        (void)snprintf(stream->text, sizeof(stream->text), "%s%s%s: %.380s",
                       stage->is_timed ? name_of(&names_plan_kind, news->plan->kind)
                                       : "copying the mirror",
                       news->plan->consumer != NULL ? " " : "",
                       news->plan->consumer != NULL ? news->plan->consumer : "", news->text);
        (void)text_drop_partial(stream->text);
    }
}

static int64_t bytes_of(void *context, size_t step)
{
    const struct stage *stage = context;
    const struct streams_drill *own = stage->drill->own;
    const struct rehearsal_stream *stream =
        rehearsal_stream_of(&own->rehearsal, &stage->plan->steps[step]);
    return stream != NULL ? stream->mirror_bytes : -1;
}

/* A stream whose steps the executor left out has not passed. */
static void fail_unfinished(const struct stage *stage, const char *why)
{
    struct streams_drill *own = stage->drill->own;
    for (uint32_t i = 0; i < stage->plan->step_count && !atomic_load(&own->is_stopping); i++) {
        struct rehearsal_stream *stream =
            rehearsal_stream_of(&own->rehearsal, &stage->plan->steps[i]);
        if (!stage->is_done[i] && stream != NULL && stream->state == REHEARSAL_RUNNING) {
            stream->state = REHEARSAL_FAILED;
            text_copy(stream->text, sizeof(stream->text), why);
        }
    }
}

static enum fs_status run_stage(struct drill *drill, const struct plan *plan, bool is_timed,
                                struct err *err)
{
    struct streams_drill *own = drill->own;
    char name[48], folder[DRILL_PATH_BYTES];
    struct run_report report;
    if (plan != NULL && (plan->step_count == 0 || atomic_load(&own->is_stopping))) {
        return ST_OK;
    }
    struct stage stage = {drill, plan, plan != NULL ? calloc(plan->step_count, sizeof(bool)) : NULL,
                          is_timed};
    if (stage.is_done == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory for the steps");
    }
    struct run_options options = {
        .api = own->api,
        .lock = own->right.lock,
        .permit = own->permit,
        .steps = plan->steps,
        .step_count = plan->step_count,
        .parallel = RUN_PARALLEL_DEFAULT,
        .is_stopping = &own->is_stopping,
        .max_wait_ns = RETRY_NS,
        .operator_ = own->user,
        .hooks = {.context = &stage, .on_progress = on_step, .bytes = bytes_of}};
    (void)snprintf(name, sizeof(name), "%zu-%s", own->batches, is_timed ? "failover" : "copy");
    enum fs_status status = dir_make_below(folder, sizeof(folder), own->folder, name, err);
    if (status == ST_OK) {
        status =
            journal_begin(&options.journal, folder, &own->head, plan->steps, plan->step_count, err);
    }
    if (status == ST_OK) {
        int64_t begin_ns = clock_mono_ns();
        run_steps(&options, &report);
        own->estimate_ns += is_timed ? clock_mono_ns() - begin_ns : 0;
        fail_unfinished(&stage, report.text);
    }
    journal_close(options.journal);
    free(stage.is_done);
    return status;
}

static void compare_streams(struct drill *drill, const struct plan *plan)
{
    struct streams_drill *own = drill->own;
    for (size_t i = 0; i < own->rehearsal.count && !atomic_load(&own->is_stopping); i++) {
        struct rehearsal_stream *stream = &own->rehearsal.streams[i];
        struct err why = {0};
        if (stream->state != REHEARSAL_RUNNING) {
            continue;
        }
        stream->state = REHEARSAL_PASSED;
        if (rehearsal_compare(own->api, stream, plan, &why) != ST_OK) {
            stream->state = REHEARSAL_FAILED;
            text_copy(stream->text, sizeof(stream->text), why.text);
        }
    }
}

static enum fs_status run_batch(struct drill *drill, struct err *err)
{
    struct streams_drill *own = drill->own;
    size_t removed = 0;
    struct plan *plan = rehearsal_plan_stand_ins(&own->rehearsal);
    own->is_clean = false;
    enum fs_status status = run_stage(drill, plan, false, err);
    plan_destroy(plan);
    plan = rehearsal_plan_failover(&own->rehearsal);
    if (status == ST_OK) {
        status = run_stage(drill, plan, true, err);
    }
    if (status == ST_OK) {
        compare_streams(drill, plan);
    }
    plan_destroy(plan);
    TRY(status);
    return streams_remove(own, &removed, err);
}

static size_t count_waiting(const struct rehearsal *rehearsal)
{
    size_t count = 0;
    for (size_t i = 0; i < rehearsal->count; i++) {
        count += rehearsal->streams[i].state == REHEARSAL_WAITING ? 1 : 0;
    }
    return count;
}

/* Query the free space, and choose the next batch. */
static size_t take_batch(struct streams_drill *own)
{
    struct plan plan = *own->rehearsal.plan;
    size_t count = 0;
    plan.keeps_names = true; /* otherwise a plan needs no space, and none is queried */
    struct wait wait = wait_begin(WAIT_REHEARSAL_SPACE);
    while (count == 0 && !atomic_load(&own->is_stopping) && wait_next(&wait)) {
        AUTO(plan_live_facts_end) struct plan_live_facts received = {.logins =
                                                                         own->received.logins};
        ready_facts_begin(&received.texts, alloc_heap());
        plan_fetch_capacity(own->api, &plan, &received);
        count = rehearsal_take_batch(&own->rehearsal, &received.room);
    }
    return count;
}

static void *watch(void *context)
{
    struct streams_drill *own = context;
    while (!atomic_load(&own->is_stopping) && drill_signal() == 0 &&
           !streams_find_run(own, own->stopped_by)) {
        wait_sleep(DELAY_REAL_RUN_NS);
    }
    atomic_store(&own->is_stopping, true);
    return NULL;
}

enum fs_status streams_run_batches(struct drill *drill, struct err *err)
{
    struct streams_drill *own = drill->own;
    pthread_t watcher;
    TRY(thread_start(&watcher, watch, own, err));
    enum fs_status status = ST_OK;
    for (size_t count = 0;
         status == ST_OK && count_waiting(&own->rehearsal) > 0 && (count = take_batch(own)) > 0;) {
        drill_log(drill, "  batch %zu: %zu of %zu streams", ++own->batches, count,
                  own->rehearsal.count);
        status = run_batch(drill, err);
    }
    own->is_complete = !atomic_exchange(&own->is_stopping, true) && status == ST_OK;
    pthread_join(watcher, NULL);
    for (size_t i = 0; own->is_complete && i < own->rehearsal.count; i++) {
        struct rehearsal_stream *stream = &own->rehearsal.streams[i];
        stream->state = stream->state == REHEARSAL_WAITING ? REHEARSAL_NO_SPACE : stream->state;
    }
    return status;
}
