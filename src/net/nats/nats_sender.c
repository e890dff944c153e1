/*
 * nats_sender.c - one worker for the tasks of all connections, and a watchdog that replaces it when it blocks.
 *
 * Why:   a thread for each connection only waits, and a poll would wake all of them.
 * How:   a thread has its role while it is the one that `sender` names, and ends when it no longer is. The
 *        watchdog sleeps without a timeout unless a task waits for another.
 * Rules: one mutex guards everything; tasks run without it. If a worker cannot be started, the watchdog retries.
 * See:   nats_sender.h; tests/unit/net/nats/test_nats_sender.c
 */
#include "nats_sender.h"

#include <errno.h>
#include <pthread.h>
#include <stdint.h>
#include <time.h>

#include <openssl/crypto.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "farshore/base/thread.h"

#define BLOCKED_NS (5 * NS_PER_MS)

struct role {
    bool is_filled;
    pthread_t thread;
    pthread_cond_t wake;
};

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t counted; /* users or workers changed */
    size_t users;
    size_t workers; /* the present one, and those that still finish a task */
    struct role worker, watchdog;
    struct sender_task *first, *last;
    bool is_busy;     /* the worker runs a task */
    bool is_watching; /* the watchdog has a timeout, or was woken to set one */
} sender = {.mutex = PTHREAD_MUTEX_INITIALIZER, .counted = PTHREAD_COND_INITIALIZER};

static void init_conditions(void)
{
    (void)system_condition_init(&sender.worker.wake);
    (void)system_condition_init(&sender.watchdog.wake);
}

/* ---- roles: under the mutex ---- */

static bool is_mine(const struct role *role)
{
    return role->is_filled && pthread_equal(role->thread, pthread_self()) != 0;
}

static enum fs_status fill_role(struct role *role, void *(*entry)(void *context), struct err *err)
{
    enum fs_status status = thread_start(&role->thread, entry, NULL, err);
    role->is_filled = status == ST_OK;
    if (role->is_filled) {
        pthread_detach(role->thread);
    }
    return status;
}

static void vacate_role(struct role *role)
{
    role->is_filled = false;
    pthread_cond_broadcast(&role->wake);
}

/* ---- the threads ---- */

static void *run_worker(void *context)
{
    pthread_mutex_lock(&sender.mutex);
    while (is_mine(&sender.worker)) {
        struct sender_task *task = sender.first;
        sender.is_busy = task != NULL;
        if (task == NULL) {
            pthread_cond_wait(&sender.worker.wake, &sender.mutex);
            continue;
        }
        sender.first = task->next;
        sender.last = sender.first != NULL ? sender.last : NULL;
        const struct sender_task taken = *task;
        pthread_mutex_unlock(&sender.mutex);
        taken.run(taken.context);
        pthread_mutex_lock(&sender.mutex);
    }
    pthread_mutex_unlock(&sender.mutex);
    OPENSSL_thread_stop(); /* now: its destructor could run while the process exits */
    pthread_mutex_lock(&sender.mutex);
    sender.workers--;
    pthread_cond_broadcast(&sender.counted);
    pthread_mutex_unlock(&sender.mutex);
    return context;
}

/* Under the mutex. A new worker is started only once there is a task for it. */
static void replace_worker(void)
{
    vacate_role(&sender.worker);
    sender.is_busy = false;
    if (sender.first != NULL && fill_role(&sender.worker, run_worker, NULL) == ST_OK) {
        sender.workers++;
    }
}

static void *run_watchdog(void *context)
{
    LOCK_SCOPE(&sender.mutex);
    while (is_mine(&sender.watchdog)) {
        sender.is_watching = sender.first != NULL;
        if (!sender.is_watching) {
            pthread_cond_wait(&sender.watchdog.wake, &sender.mutex);
            continue;
        }
        const struct timespec until = clock_after_ns(BLOCKED_NS);
        int result = pthread_cond_timedwait(&sender.watchdog.wake, &sender.mutex, &until);
        if (result == ETIMEDOUT && is_mine(&sender.watchdog) && sender.first != NULL &&
            (sender.is_busy || !sender.worker.is_filled)) {
            replace_worker();
        }
    }
    return context;
}

/* ---- users ---- */

enum fs_status sender_retain(struct err *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, init_conditions);
    LOCK_SCOPE(&sender.mutex);
    enum fs_status status =
        sender.users > 0 ? ST_OK : fill_role(&sender.watchdog, run_watchdog, err);
    sender.users += status == ST_OK ? 1 : 0;
    pthread_cond_broadcast(&sender.counted);
    return status;
}

void sender_release(void)
{
    LOCK_SCOPE(&sender.mutex);
    if (--sender.users == 0) {
        vacate_role(&sender.watchdog);
        sender.is_watching = false;
        replace_worker();
    }
}

void sender_await_end(void)
{
    LOCK_SCOPE(&sender.mutex);
    while (sender.users == 0 && sender.workers > 0) {
        pthread_cond_wait(&sender.counted, &sender.mutex);
    }
}

void sender_submit(struct sender_task *task)
{
    pthread_mutex_lock(&sender.mutex);
    bool is_next = sender.first == NULL && !sender.is_busy;
    task->next = NULL;
    *(sender.last != NULL ? &sender.last->next : &sender.first) = task;
    sender.last = task;
    if (!sender.worker.is_filled) {
        replace_worker();
    }
    bool wakes_watchdog = !(is_next && sender.worker.is_filled) && !sender.is_watching;
    sender.is_watching = sender.is_watching || wakes_watchdog;
    pthread_mutex_unlock(&sender.mutex);
    if (is_next) {
        pthread_cond_broadcast(&sender.worker.wake);
    }
    if (wakes_watchdog) {
        pthread_cond_broadcast(&sender.watchdog.wake);
    }
}

void sender_will_block(void)
{
    LOCK_SCOPE(&sender.mutex);
    if (is_mine(&sender.worker)) {
        replace_worker();
    }
}
