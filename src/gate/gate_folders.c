/*
 * gate_folders.c - the threads that serve requests for the set-aside folders.
 *
 * Rules: the number of threads is bounded, because each holds a block of the store in memory beside
 *        a running server. A transfer sends each chunk once and in order, so a replayed request
 *        does not disturb it.
 * See:   gate_folders.h; tests/unit/gate/test_gate_folders.c
 */
#include "gate_folders.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/small_json.h"
#include "farshore/net/nats_secret.h"
#include "gate_folders_impl.h"

#define TRANSFERS_MOST 4
#define LISTINGS_MOST 8 /* all but one wait for the first */
#define REPLY_BYTES_LEAST 1024
#define REPLY_BYTES_MOST ((size_t)512 * 1024)
#define REQUEST_WAIT_NS (30 * NS_PER_S)
#define LISTING_IDLE_NS (30 * NS_PER_S)

static void destroy(struct gate_folders *folders)
{
    gate_listing_forget(folders, true);
    nats_secret_free(folders->options.server);
    nats_secret_free(folders->options.store);
    nats_secret_free(folders->options.key);
    nats_secret_free(folders->options.lock_account);
    pthread_cond_destroy(&folders->changed);
    pthread_mutex_destroy(&folders->mutex);
    pthread_mutex_destroy(&folders->listing_mutex);
    free(folders);
}

struct gate_folders *gate_folders_open(const struct gate_folders_options *options)
{
    struct gate_folders *folders = calloc(1, sizeof(*folders));
    if (folders == NULL) {
        return NULL;
    }
    pthread_mutex_init(&folders->mutex, NULL);
    pthread_mutex_init(&folders->listing_mutex, NULL);
    (void)system_condition_init(&folders->changed);
    struct gate_folders_options *own = &folders->options;
    *own = *options;
    own->server = strdup(options->server);
    own->store = strdup(options->store);
    own->key = options->key != NULL ? strdup(options->key) : NULL;
    own->lock_account = options->lock_account != NULL ? strdup(options->lock_account) : NULL;
    if (own->server == NULL || own->store == NULL || (own->key == NULL && options->key != NULL) ||
        (own->lock_account == NULL && options->lock_account != NULL)) {
        destroy(folders);
        return NULL;
    }
    return folders;
}

void gate_folders_close(struct gate_folders *folders)
{
    if (folders == NULL) {
        return;
    }
    pthread_mutex_lock(&folders->mutex);
    folders->is_closed = true;
    bool is_unused = folders->jobs == NULL;
    pthread_cond_broadcast(&folders->changed);
    pthread_mutex_unlock(&folders->mutex);
    if (is_unused) {
        destroy(folders);
    }
}

/* ---- replies ---- */

/* With the mutex held. */
static void send_reply(struct gate_folders *folders, const char *subject, const struct strbuf *body)
{
    if (!folders->is_closed && !body->has_failed && subject[0] != '\0') {
        folders->options.send(folders->options.context, subject, body);
    }
}

/* With the mutex held. */
static void send_problem(struct gate_folders *folders, const char *subject, const char *problem,
                         const char *retry)
{
    char clean[WATCHER_PROBLEM_BYTES];
    (void)text_clean(clean, sizeof(clean), problem, strlen(problem));
    TEXT_BUF(body);
    struct json_out out = json_out_object(&body);
    json_text(&out, "server", folders->options.server);
    json_text(&out, "problem", clean);
    json_text_if_any(&out, "retry", retry);
    json_close(&out, '}');
    send_reply(folders, subject, &body);
}

/* With the mutex held. */
static void send_count(struct gate_folders *folders, const char *subject)
{
    TEXT_BUF(body);
    JSON_PUT(&body, JSON_TEXT("server", folders->options.server),
             JSON_TEXT("problem", "it is still counting their messages"),
             JSON_TEXT("retry", "counting"), JSON_UINT("counted", folders->counted));
    send_reply(folders, subject, &body);
}

void gate_folders_note_count(struct gate_folders *folders, uint64_t records)
{
    LOCK_SCOPE(&folders->mutex);
    folders->counted = records;
    for (struct gate_job *job = folders->jobs; job != NULL && records > 0; job = job->next) {
        if (job->work == gate_listing_work) {
            send_count(folders, job->reply);
            job->reply[0] = '\0';
        }
    }
}

void gate_job_reply(struct gate_job *job, const struct strbuf *body)
{
    LOCK_SCOPE(&job->folders->mutex);
    send_reply(job->folders, job->reply, body);
    job->reply[0] = '\0';
    job->fetch.chunk++;
}

void gate_job_refuse(struct gate_job *job, const char *problem, const char *retry)
{
    LOCK_SCOPE(&job->folders->mutex);
    send_problem(job->folders, job->reply, problem, retry);
    job->reply[0] = '\0';
    job->fetch.stamp[0] = '\0'; /* no request finds it any more */
}

bool gate_job_await_request(struct gate_job *job)
{
    struct gate_folders *folders = job->folders;
    const struct timespec until = clock_after_ns(REQUEST_WAIT_NS);
    LOCK_SCOPE(&folders->mutex);
    while (job->reply[0] == '\0' && !folders->is_closed &&
           pthread_cond_timedwait(&folders->changed, &folders->mutex, &until) == 0) {
    }
    return job->reply[0] != '\0' && !folders->is_closed;
}

/* ---- requests ---- */

static void *run_job(void *context)
{
    AUTO_FREE struct gate_job *job = context;
    struct gate_folders *folders = job->folders;
    job->work(job);
    pthread_mutex_lock(&folders->mutex);
    send_problem(folders, job->reply, "the transfer has ended", NULL);
    struct gate_job **link = &folders->jobs;
    while (*link != job) {
        link = &(*link)->next;
    }
    *link = job->next;
    bool is_last_user = folders->is_closed && folders->jobs == NULL;
    pthread_mutex_unlock(&folders->mutex);
    free(job->body);
    if (is_last_user) {
        destroy(folders);
    }
    system_heap_trim();
    return NULL;
}

/* With the mutex held. It takes wanted->body. */
static void start_job(struct gate_folders *folders, const struct gate_job *wanted, size_t most,
                      const struct gate_request *request)
{
    size_t count = 0, room = request->max_payload;
    pthread_t thread;
    for (const struct gate_job *other = folders->jobs; other != NULL; other = other->next) {
        count += other->work == wanted->work ? 1 : 0;
    }
    struct gate_job *job = count < most ? malloc(sizeof(*job)) : NULL;
    if (job != NULL) {
        *job = *wanted;
        job->folders = folders;
        job->next = folders->jobs;
        job->reply_bytes_most = room < REPLY_BYTES_LEAST  ? REPLY_BYTES_LEAST
                                : room > REPLY_BYTES_MOST ? REPLY_BYTES_MOST
                                                          : room;
        text_copy(job->reply, sizeof(job->reply), request->reply);
    }
    if (job == NULL || thread_start(&thread, run_job, job, NULL) != ST_OK) {
        free(wanted->body);
        free(job);
        send_problem(folders, request->reply, "it is serving other requests", "busy");
        return;
    }
    pthread_detach(thread);
    folders->jobs = job;
}

void gate_folders_list(struct gate_folders *folders, const struct gate_request *request)
{
    const struct gate_job job = {.work = gate_listing_work,
                                 .skip = json_u64(request->body, "skip"),
                                 .lists_all = json_is_true(request->body, "all")};
    LOCK_SCOPE(&folders->mutex);
    if (folders->counted > 0) {
        send_count(folders, request->reply);
    } else {
        start_job(folders, &job, LISTINGS_MOST, request);
    }
}

static bool is_same_transfer(const struct watcher_fetch *a, const struct watcher_fetch *b)
{
    return memcmp(a->key, b->key, sizeof(a->key)) == 0 && strcmp(a->stamp, b->stamp) == 0 &&
           strcmp(a->stream, b->stream) == 0 && strcmp(a->account_key, b->account_key) == 0;
}

void gate_folders_fetch(struct gate_folders *folders, const struct gate_request *request)
{
    struct gate_job wanted = {.work = gate_transfer_work};
    bool is_valid = watcher_fetch_parse(request->body, &wanted.fetch);
    LOCK_SCOPE(&folders->mutex);
    struct gate_job *job = folders->jobs;
    while (job != NULL && !is_same_transfer(&job->fetch, &wanted.fetch)) {
        job = job->next;
    }
    if (!is_valid) {
        send_problem(folders, request->reply, "the request is malformed", NULL);
    } else if (job == NULL && wanted.fetch.chunk == 0) {
        start_job(folders, &wanted, TRANSFERS_MOST, request);
    } else if (job == NULL || job->fetch.chunk != wanted.fetch.chunk || job->reply[0] != '\0') {
        send_problem(folders, request->reply, "it has no transfer at that chunk", NULL);
    } else {
        text_copy(job->reply, sizeof(job->reply), request->reply);
        pthread_cond_broadcast(&folders->changed);
    }
}

void gate_folders_delete(struct gate_folders *folders, const struct gate_request *request)
{
    const struct gate_job job = {
        .work = gate_deletion_work,
        .body = strndup(request->body.length > 0 ? request->body.text : "", request->body.length)};
    LOCK_SCOPE(&folders->mutex);
    start_job(folders, &job, job.body != NULL ? 1 : 0, request);
}

/* ---- the disk ---- */

void gate_folders_read_disk(struct gate_folders *folders, struct watcher_disk *out)
{
    char root[FILE_PATH_BYTES] = ""; /* it may be a file system of its own */
    (void)path_join(root, sizeof(root), folders->options.store, "jetstream", NULL);
    int64_t free_bytes = dir_free_bytes(root);
    free_bytes = free_bytes >= 0 ? free_bytes : dir_free_bytes(folders->options.store);
    pthread_mutex_lock(&folders->mutex);
    *out = folders->disk;
    pthread_mutex_unlock(&folders->mutex);
    out->is_known = out->is_known && free_bytes >= 0;
    out->free_bytes = out->is_known ? (uint64_t)free_bytes : 0;
}

void gate_folders_tend(struct gate_folders *folders)
{
    pthread_mutex_lock(&folders->mutex);
    if (clock_mono_ns() >= folders->count_ns) {
        start_job(folders, &(struct gate_job){.work = gate_usage_work}, 1,
                  &(struct gate_request){.reply = ""});
    }
    pthread_mutex_unlock(&folders->mutex);
    if (pthread_mutex_trylock(&folders->listing_mutex) != 0) {
        return;
    }
    if (folders->listed != NULL && clock_mono_ns() - folders->listed_ns > LISTING_IDLE_NS) {
        folders->listed_ns = clock_mono_ns();
        gate_listing_forget(folders, false);
        system_heap_trim();
    }
    pthread_mutex_unlock(&folders->listing_mutex);
}
