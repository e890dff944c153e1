/*
 * observer_queues.c - feed the copies of queues (actions/job_copier.h), each on a thread of its own.
 *
 * How:   a thread starts when the model's samples show that its queue has changed, and ends once the queue is idle.
 *        So an idle queue costs no request.
 * Rules: the copies are fed during runs too, because a drain waits for them. An observer that stands by, or has
 *        lost a write to another one, feeds only a copy that has stalled.
 * See:   docs/variants/special-streams.md "Work queues and interest streams"; tests/integration/keep_names/queue_copy.py
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/actions/job_copier.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/base/wait.h"
#include "farshore/connect/operator.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/formats/lock_value.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_copies.h"
#include "farshore/session/user_name.h"
#include "job.h"

#define CONFIRMATION "yes"

constexpr int64_t ROUND_NS = 250 * NS_PER_MS;
constexpr int64_t LINGER_NS = 5 * NS_PER_S;  /* an idle queue is still asked for so long */
constexpr int64_t RETRY_NS = 5 * NS_PER_S;   /* after a failure that waiting does not end */
constexpr int64_t YIELD_NS = 60 * NS_PER_S;  /* to another observer, unless the copy stalls */
constexpr int64_t FORGET_NS = 60 * NS_PER_S; /* a copy that the model lacks */

struct observer_queues;

struct fed_copy {
    struct fed_copy *next;
    struct observer_queues *owner;
    char account[ACCOUNT_BYTES], key[ACCOUNT_BYTES], copy[STREAM_NAME_BYTES];
    int64_t listed_ns, due_ns, yields_until_ns;
    uint64_t digest;             /* when the thread was started */
    char logged[ERR_TEXT_BYTES]; /* why it is not fed; "" it is */
    pthread_t thread;
    bool is_running; /* then the members after is_wanted are the thread's */
    atomic_bool has_ended, is_wanted;
    char queue[STREAM_NAME_BYTES], region[STREAM_NAME_BYTES], queue_region[STREAM_NAME_BYTES];
    int64_t free_bytes;
    struct job_copier *copier;
    bool has_succeeded; /* in a round of the last thread */
    struct err err;     /* why that has ended, unless the queue was idle */
};

struct observer_queues {
    const struct config *config;
    struct session *session;
    struct permit *permit;
    char user[LOCK_WORD_BYTES];
    int cancel_fd;
    pthread_mutex_t mutex; /* for opening the link */
    struct operator_link *link;
    struct fed_copy *copies;
};

static enum fs_status open_queues(void *state, const struct job_env *env, struct err *err)
{
    const struct permit_grounds grounds = {
        .sentence = CONFIRMATION, .typed = CONFIRMATION, .reason = "the copies of queues"};
    struct observer_queues *self = state;
    self->config = env->config;
    self->session = env->session;
    self->cancel_fd = system_event_open();
    pthread_mutex_init(&self->mutex, NULL);
    user_name_read(self->user, sizeof(self->user));
    return permit_make(&self->permit, &grounds, err);
}

/* ---- on a copy's thread ---- */

static enum fs_status connect_logins(struct observer_queues *self, struct err *err)
{
    const struct operator_options options = {.config = self->config,
                                             .name = self->user,
                                             .run = "copier",
                                             .is_observer = true,
                                             .cancel_fd = self->cancel_fd};
    LOCK_SCOPE(&self->mutex);
    return self->link != NULL ? ST_OK : operator_open(&self->link, &options, err);
}

static enum fs_status feed(struct fed_copy *fed, struct err *err)
{
    TRY(connect_logins(fed->owner, err));
    const struct copier_round round = {.api =
                                           api_in_account(operator_api(fed->owner->link), fed->key),
                                       .permit = fed->owner->permit,
                                       .queue = fed->queue,
                                       .queue_region = fed->queue_region,
                                       .copy = fed->copy,
                                       .region = fed->region,
                                       .free_bytes = fed->free_bytes};
    for (int64_t busy_ns = clock_mono_ns();
         atomic_load(&fed->is_wanted) && clock_mono_ns() - busy_ns < LINGER_NS;) {
        int64_t begun_ns = clock_mono_ns();
        enum copier_state state = COPIER_IDLE;
        TRY(job_copier_take_round(fed->copier, &round, &state, err));
        if (state == COPIER_NO_SPACE) {
            return err_set(err, ST_FULL,
                           "its pages have used their share of the free space; let the workers "
                           "catch up, or raise the account's or the servers' storage");
        }
        fed->has_succeeded = true;
        busy_ns = state != COPIER_IDLE ? clock_mono_ns() : busy_ns;
        if (state != COPIER_BEHIND) {
            wait_sleep(begun_ns + ROUND_NS - clock_mono_ns());
        }
    }
    return ST_OK;
}

static void *feed_entry(void *context)
{
    struct fed_copy *fed = context;
    (void)feed(fed, &fed->err);
    atomic_store(&fed->has_ended, true);
    return NULL;
}

/* ---- on the loop ---- */

static void log_failure(struct fed_copy *fed)
{
    char line[3 * ERR_TEXT_BYTES], why[ERR_TEXT_BYTES];
    const char *text = fed->err.status != ST_REFUSED
                           ? fed->err.text
                           : "the login may not read the queue or write its pages; run `farshore "
                             "setup logins` again";
    (void)text_clean(why, sizeof(why), text, strlen(text));
    if (strcmp(why, fed->logged) != 0) {
        text_copy(fed->logged, sizeof(fed->logged), why);
        (void)snprintf(line, sizeof(line), "%s/%s gets no new jobs: %s", fed->account, fed->copy,
                       why);
        job_note(fed->owner->session, &job_queues, SEV_WARN, line);
    }
}

/* Other problems report a region or a stream that does not respond, and a run explains a promoted copy. */
static void take_result(struct fed_copy *fed)
{
    enum fs_status status = fed->err.status;
    bool is_lasting = status != ST_OK && status != ST_TIMEOUT && status != ST_IO;
    pthread_join(fed->thread, NULL);
    fed->is_running = false;
    if (status == ST_OK) {
        fed->logged[0] = '\0';
    } else if (status == ST_AGAIN) {
        fed->yields_until_ns = clock_mono_ns() + YIELD_NS;
        fed->has_succeeded = false;
    } else if (is_lasting && status != ST_END) {
        log_failure(fed);
    }
    fed->digest = status == ST_OK && atomic_load(&fed->is_wanted) ? fed->digest : 0;
    fed->due_ns = is_lasting && status != ST_FULL ? clock_mono_ns() + RETRY_NS : 0;
}

/* NULL without memory. */
static struct fed_copy *take_copy(struct observer_queues *self, const struct model *model,
                                  const struct queue_copy_view *view)
{
    struct fed_copy *fed = self->copies;
    while (fed != NULL &&
           (strcmp(fed->copy, view->copy) != 0 || strcmp(fed->account, view->account) != 0)) {
        fed = fed->next;
    }
    if (fed == NULL && (fed = calloc(1, sizeof(*fed))) != NULL) {
        fed->next = self->copies;
        fed->owner = self;
        fed->copier = job_copier_open();
        text_copy(fed->account, sizeof(fed->account), view->account);
        text_copy(fed->key, sizeof(fed->key), view_account_key(model, view->account));
        text_copy(fed->copy, sizeof(fed->copy), view->copy);
        self->copies = fed;
    }
    return fed;
}

static void start(struct fed_copy *fed, const struct queue_copy_view *view)
{
    text_copy(fed->queue, sizeof(fed->queue), view->queue);
    text_copy(fed->region, sizeof(fed->region), view->region);
    text_copy(fed->queue_region, sizeof(fed->queue_region), view->queue_region);
    fed->free_bytes = view->free_bytes;
    fed->digest = view->digest;
    fed->err = (struct err){0};
    atomic_store(&fed->has_ended, false);
    atomic_store(&fed->is_wanted, true);
    fed->is_running =
        fed->copier != NULL && thread_start(&fed->thread, feed_entry, fed, NULL) == ST_OK;
}

/* True if what the thread was started with no longer holds. */
static bool is_outdated(const struct fed_copy *fed, const struct queue_copy_view *view)
{
    int64_t change = view->free_bytes - fed->free_bytes;
    return strcmp(fed->queue_region, view->queue_region) != 0 ||
           llabs(change) > fed->free_bytes / 4 + 1;
}

static void advance(struct fed_copy *fed, const struct queue_copy_view *view, bool is_standing_by)
{
    int64_t now_ns = clock_mono_ns();
    fed->listed_ns = now_ns;
    if (fed->is_running && is_outdated(fed, view)) {
        atomic_store(&fed->is_wanted, false);
    }
    if (fed->is_running || now_ns < fed->due_ns) {
        return;
    }
    bool is_ours = fed->has_succeeded || (!is_standing_by && now_ns >= fed->yields_until_ns);
    if (view->is_stalled || (is_ours && view->digest != fed->digest)) {
        start(fed, view);
    }
}

static void drop(struct fed_copy **link)
{
    struct fed_copy *fed = *link;
    *link = fed->next;
    job_copier_close(fed->copier);
    free(fed);
}

static void tick_queues(void *state, const struct job_env *env, const struct job_moment *now)
{
    struct observer_queues *self = state;
    int64_t now_ns = clock_mono_ns();
    for (struct fed_copy *fed = self->copies; fed != NULL; fed = fed->next) {
        if (fed->is_running && atomic_load(&fed->has_ended)) {
            take_result(fed);
        }
    }
    struct queue_copy_view view;
    for (size_t at = 0; view_queue_copy(env->model, &at, &view);) {
        struct fed_copy *fed = take_copy(self, env->model, &view);
        if (fed != NULL) {
            advance(fed, &view, now->is_standing_by);
        }
    }
    for (struct fed_copy **link = &self->copies; *link != NULL;) {
        if ((*link)->listed_ns < now_ns) {
            atomic_store(&(*link)->is_wanted, false);
        }
        if (!(*link)->is_running && now_ns - (*link)->listed_ns > FORGET_NS) {
            drop(link);
        } else {
            link = &(*link)->next;
        }
    }
}

/* Waits for the requests in flight. */
static void close_queues(void *state)
{
    struct observer_queues *self = state;
    for (struct fed_copy *fed = self->copies; fed != NULL; fed = fed->next) {
        atomic_store(&fed->is_wanted, false);
    }
    system_event_raise(self->cancel_fd);
    while (self->copies != NULL) {
        if (self->copies->is_running) {
            pthread_join(self->copies->thread, NULL);
        }
        drop(&self->copies);
    }
    operator_close(self->link);
    permit_free(self->permit);
    file_close(self->cancel_fd);
    pthread_mutex_destroy(&self->mutex);
}

const struct observer_job job_queues = {
    .name = "queues",
    .state_bytes = sizeof(struct observer_queues),
    .open = open_queues,
    .tick = tick_queues,
    .close = close_queues,
};
