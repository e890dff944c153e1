/*
 * running.c - a run's thread and the mailbox between it and the loop.
 *
 * Rules: the loop answers one question at a time and goes on; the thread waits for the answer. Whoever
 *        waits for the thread's end on the loop's thread goes on answering, or both would wait for ever.
 * See:   running.h; running_work.c has what the thread does
 */
#include "running.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/state_folder.h"
#include "farshore/base/thread.h"
#include "running_impl.h"

void running_on_loop(struct running *running,
                     void (*question)(struct running *running, void *context), void *context)
{
    pthread_mutex_lock(&running->mutex);
    running->question = question;
    running->context = context;
    pthread_cond_broadcast(&running->moved);
    ev_async_send(running->order.loop, &running->mail);
    while (running->question != NULL) {
        pthread_cond_wait(&running->moved, &running->mutex);
    }
    pthread_mutex_unlock(&running->mutex);
}

/* Under the mutex: the thread waits meanwhile, or has nothing to ask. */
static void answer(struct running *running)
{
    if (running->question != NULL) {
        running->question(running, running->context);
        running->question = NULL;
        pthread_cond_broadcast(&running->moved);
    }
}

static void *work(void *context)
{
    struct running *running = context;
    running_work(running);
    pthread_mutex_lock(&running->mutex);
    running->has_ended = true;
    pthread_cond_broadcast(&running->moved);
    ev_async_send(running->order.loop, &running->mail);
    pthread_mutex_unlock(&running->mutex);
    return NULL;
}

static void on_mail(struct ev_loop *loop, ev_async *mail, int events)
{
    struct running *running = mail->data;
    (void)events;
    pthread_mutex_lock(&running->mutex);
    answer(running);
    bool has_ended = running->has_ended;
    pthread_mutex_unlock(&running->mutex);
    if (has_ended) {
        const struct running_hooks hooks = running->order.hooks;
        const struct running_end end = {running->report.result,
                                        running->run,
                                        running->report.text,
                                        running->keeper,
                                        running->remedy[0] != '\0' ? running->remedy : NULL,
                                        running->has_created};
        ev_async_stop(loop, mail);
        running_tell_end(running);
        hooks.ended(hooks.context, &end);
    }
}

enum fs_status running_begin(struct running **out, const struct running_order *order,
                             struct err *err)
{
    struct running *running = calloc(1, sizeof(*running));
    *out = NULL;
    if (running == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    running->order = *order;
    pthread_mutex_init(&running->mutex, NULL);
    pthread_cond_init(&running->moved, NULL);
    ev_async_init(&running->mail, on_mail);
    running->mail.data = running;
    ev_async_start(order->loop, &running->mail);
    enum fs_status status = thread_start(&running->thread, work, running, err);
    if (status != ST_OK) {
        ev_async_stop(order->loop, &running->mail);
        pthread_cond_destroy(&running->moved);
        pthread_mutex_destroy(&running->mutex);
        free(running);
        return status;
    }
    *out = running;
    return ST_OK;
}

void running_stop(struct running *running)
{
    atomic_store(&running->is_stopping, true);
}

void running_free(struct running *running)
{
    if (running == NULL) {
        return;
    }
    running_stop(running);
    pthread_mutex_lock(&running->mutex);
    while (!running->has_ended) {
        answer(running);
        if (!running->has_ended) {
            pthread_cond_wait(&running->moved, &running->mutex);
        }
    }
    pthread_mutex_unlock(&running->mutex);
    pthread_join(running->thread, NULL);
    if (ev_is_active(&running->mail)) {
        ev_async_stop(running->order.loop, &running->mail);
        running_tell_end(running);
    }
    plan_destroy(running->plan);
    plan_here_end(&running->here);
    free(running->waived);
    pthread_cond_destroy(&running->moved);
    pthread_mutex_destroy(&running->mutex);
    free(running);
}

/* Where its journal is; false: that is no run's name, or nothing names a home. */
static bool path_of(const char *run, char *out, size_t out_bytes)
{
    char folder[PLACE_BYTES];
    if (strchr(run, '/') != NULL || !state_folder("runs", folder, sizeof(folder))) {
        return false;
    }
    (void)snprintf(out, out_bytes, "%s/%.400s.jsonl", folder, run);
    return true;
}

enum fs_status running_find(const char *run, struct plan_asked *asked, struct journal_story **out,
                            struct err *err)
{
    char path[PLACE_BYTES + 512];
    unsigned verb = 0;
    *out = NULL;
    if (!path_of(run, path, sizeof(path))) {
        return err_set(err, ST_NOT_FOUND, "there is no run %s", run);
    }
    struct err why = {0};
    enum fs_status status = journal_read(path, out, &why);
    if (status != ST_OK) {
        return err_set(err, status, "there is no run %s: %s", run, why.text);
    }
    const struct journal_head *head = &(*out)->head;
    if (head->sentence == NULL || !name_value(&names_plan_verb, head->verb, &verb)) {
        journal_story_free(*out);
        *out = NULL;
        return err_set(err, ST_INVALID, "%s was no run of this program", run);
    }
    asked->request.verb = (enum plan_verb)verb;
    asked->request.from = head->from;
    asked->request.to = head->to;
    return ST_OK;
}

enum fs_status running_give_up(const char *run, const struct journal_head *who,
                               struct journal_story **out, struct err *err)
{
    char path[PLACE_BYTES + 512];
    struct journal *journal = NULL;
    *out = NULL;
    enum fs_status status = path_of(run, path, sizeof(path))
                                ? journal_read(path, out, err)
                                : err_set(err, ST_NOT_FOUND, "there is no run %s", run);
    if (status != ST_OK) {
        return status;
    }
    const struct journal_head head = {
        .operator_ = who->operator_, .host = who->host, .reason = "given up"};
    status = journal_resume(&journal, path, &head, err);
    status =
        status == ST_OK ? journal_end(journal, false, "given up by its operator", err) : status;
    journal_close(journal);
    if (status != ST_OK) {
        journal_story_free(*out);
        *out = NULL;
    }
    return status;
}

const char *running_end_suffix(const struct running_end *end)
{
    return end->result == RESULT_REFUSED && !end->has_created ? "; nothing was sent" : "";
}
