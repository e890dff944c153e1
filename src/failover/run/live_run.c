/*
 * live_run.c - a run's thread, and the queue through which it calls functions on the event loop.
 *
 * Rules: a thread that queues a call blocks until the loop has run it. While live_run_free() waits
 *        for the run's thread, it must keep serving the queue, or both would deadlock.
 * See:   live_run.h; live_run_thread.c has what the thread does
 */
#include "farshore/failover/live_run.h"

#include <stdlib.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/thread.h"
#include "farshore/config/config.h"
#include "farshore/core/events/model_copy.h"
#include "farshore/failover/plan_wait.h"
#include "live_run_impl.h"

#define TURN_NS (5 * NS_PER_MS) /* further calls wait for the loop's next iteration */

/* One queued call. It lives on the stack of the thread that waits for it. */
struct live_question {
    struct live_question *next;
    void (*ask)(struct live_run *live, void *context);
    void *context;
    pthread_cond_t answered;
    bool is_answered;
};

void live_run_on_loop(struct live_run *live, void (*question)(struct live_run *live, void *context),
                      void *context)
{
    struct live_question own = {.ask = question, .context = context};
    if (pthread_equal(pthread_self(), live->loop_thread)) {
        question(live, context);
        return;
    }
    pthread_cond_init(&own.answered, NULL);
    pthread_mutex_lock(&live->mutex);
    *(live->last != NULL ? &live->last->next : &live->first) = &own;
    live->last = &own;
    pthread_cond_broadcast(&live->moved);
    ev_async_send(live->order.loop, &live->mail);
    while (!own.is_answered) {
        pthread_cond_wait(&own.answered, &live->mutex);
    }
    pthread_mutex_unlock(&live->mutex);
    pthread_cond_destroy(&own.answered);
}

static void copy_model(struct live_run *live, void *)
{
    live->model_copy = model_copy(session_model(live->order.session), alloc_heap());
    live->is_copy_partial = plan_wait_is_state_partial(live->order.session);
}

enum fs_status live_run_on_copy(struct live_run *live,
                                void (*work)(struct live_run *live, void *context), void *context,
                                struct err *err)
{
    live_run_on_loop(live, copy_model, NULL);
    if (live->model_copy == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory for the plan");
    }
    work(live, context);
    model_copy_free(live->model_copy);
    live->model_copy = NULL;
    return ST_OK;
}

const struct model *live_run_model(const struct live_run *live)
{
    return live->model_copy != NULL ? live->model_copy : session_model(live->order.session);
}

/* Run the queued calls for at most TURN_NS. The mutex is held on entry and on return. */
static void run_queued_calls(struct live_run *live)
{
    int64_t until_ns = clock_mono_ns() + TURN_NS;
    while (live->first != NULL && clock_mono_ns() < until_ns) {
        struct live_question *question = live->first;
        live->first = question->next;
        live->last = live->first != NULL ? live->last : NULL;
        pthread_mutex_unlock(&live->mutex);
        question->ask(live, question->context);
        pthread_mutex_lock(&live->mutex);
        question->is_answered = true;
        pthread_cond_signal(&question->answered);
    }
    if (live->first != NULL) {
        ev_async_send(live->order.loop, &live->mail);
    }
}

static void *run_thread_main(void *context)
{
    struct live_run *live = context;
    live_run_work(live);
    LOCK_SCOPE(&live->mutex);
    live->has_ended = true;
    pthread_cond_broadcast(&live->moved);
    ev_async_send(live->order.loop, &live->mail);
    return NULL;
}

static void advise_on_left_behind(struct live_run *live)
{
    if (live->plan == NULL || live->report.result != RESULT_DONE || live->remedy[0] != '\0') {
        return;
    }
    TEXT_BUF(text);
    plan_describe_left_behind(live->plan, session_model(live->order.session), &text);
    text_copy(live->remedy, sizeof(live->remedy), text.text);
}

static void on_mail(struct ev_loop *loop, ev_async *mail, int)
{
    struct live_run *live = mail->data;
    pthread_mutex_lock(&live->mutex);
    run_queued_calls(live);
    bool has_ended = live->has_ended;
    pthread_mutex_unlock(&live->mutex);
    if (has_ended) {
        advise_on_left_behind(live);
        const struct live_run_hooks hooks = live->order.hooks;
        const struct live_run_end end = {live->report.result,
                                         live->run,
                                         live->report.text,
                                         live->keeper,
                                         live->remedy[0] != '\0' ? live->remedy : NULL,
                                         live->has_created,
                                         live->plan != NULL && live->plan->is_virtual,
                                         live->plan != NULL && live->plan->has_gates,
                                         config_strategy(live->order.config),
                                         live->unfinished,
                                         live->unfinished_count,
                                         live->plan,
                                         &live->report.stop,
                                         live->outage.region};
        ev_async_stop(loop, mail);
        live_run_emit_end(live);
        hooks.ended(hooks.context, &end);
    }
}

static void on_query_wait(void *context, const char *text)
{
    live_run_say_waiting(context, text);
}

enum fs_status live_run_begin(struct live_run **out, const struct live_run_order *order,
                              struct err *err)
{
    struct live_run *live = calloc(1, sizeof(*live));
    *out = NULL;
    if (live == NULL) {
        return err_no_memory(err);
    }
    live->order = *order;
    live->received.listener = (struct plan_listener){on_query_wait, live, &live->is_stopping};
    live->loop_thread = pthread_self();
    pthread_mutex_init(&live->mutex, NULL);
    pthread_mutex_init(&live->usage_mutex, NULL);
    pthread_cond_init(&live->moved, NULL);
    ev_async_init(&live->mail, on_mail);
    live->mail.data = live;
    ev_async_start(order->loop, &live->mail);
    enum fs_status status = thread_start(&live->thread, run_thread_main, live, err);
    if (status != ST_OK) {
        ev_async_stop(order->loop, &live->mail);
        pthread_cond_destroy(&live->moved);
        pthread_mutex_destroy(&live->mutex);
        free(live);
        return status;
    }
    *out = live;
    return ST_OK;
}

void live_run_proceed(struct live_run *live)
{
    LOCK_SCOPE(&live->mutex);
    live->order.is_early = false;
    pthread_cond_broadcast(&live->moved);
}

bool live_run_await_session(struct live_run *live)
{
    LOCK_SCOPE(&live->mutex);
    while (live->order.is_early && !atomic_load(&live->is_stopping)) {
        pthread_cond_wait(&live->moved, &live->mutex);
    }
    return !live->order.is_early;
}

void live_run_stop(struct live_run *live)
{
    pthread_mutex_lock(&live->mutex);
    atomic_store(&live->is_stopping, true);
    pthread_cond_broadcast(&live->moved);
    pthread_mutex_unlock(&live->mutex);
    if (!atomic_exchange(&live->is_dns_settled, true)) {
        atomic_store(&live->is_dns_cancelled, true);
    }
}

void live_run_free(struct live_run *live)
{
    if (live == NULL) {
        return;
    }
    live_run_stop(live);
    pthread_mutex_lock(&live->mutex);
    while (!live->has_ended) {
        run_queued_calls(live);
        if (!live->has_ended && live->first == NULL) {
            pthread_cond_wait(&live->moved, &live->mutex);
        }
    }
    pthread_mutex_unlock(&live->mutex);
    pthread_join(live->thread, NULL);
    if (ev_is_active(&live->mail)) {
        ev_async_stop(live->order.loop, &live->mail);
        live_run_emit_end(live);
    }
    plan_destroy(live->plan);
    plan_here_end(&live->here);
    free(live->waived);
    for (size_t i = 0; i < live->unfinished_count; i++) {
        free(live->unfinished[i].stream);
        free(live->unfinished[i].step);
        free(live->unfinished[i].text);
    }
    free(live->unfinished);
    guard_accepted_end(&live->accepted);
    guard_report_end(&live->usage);
    pthread_mutex_destroy(&live->usage_mutex);
    strbuf_destroy(&live->risks);
    strbuf_destroy(&live->earlier_risks);
    pthread_cond_destroy(&live->moved);
    pthread_mutex_destroy(&live->mutex);
    free(live);
}

const char *live_run_end_suffix(const struct live_run_end *end)
{
    return end->result == RESULT_REFUSED && !end->has_created ? "; nothing was sent" : "";
}
