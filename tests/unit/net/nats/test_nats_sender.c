/*
 * test_nats_sender.c - a task that blocks never holds up the others.
 */
#include "support/cmocka_all.h"

#include <pthread.h>

#include "net/nats/nats_sender.h"

#define TASKS 6

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    size_t begun, ended;
} test = {.mutex = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

/* Blocks until every task has begun, so it ends only if each one got a thread. */
static void wait_for_all(void *context)
{
    if (context != NULL) {
        sender_will_block();
    }
    pthread_mutex_lock(&test.mutex);
    test.begun++;
    pthread_cond_broadcast(&test.changed);
    while (test.begun < TASKS) {
        pthread_cond_wait(&test.changed, &test.mutex);
    }
    test.ended++;
    pthread_cond_broadcast(&test.changed);
    pthread_mutex_unlock(&test.mutex);
}

static void run_blocking_tasks(bool is_announced, bool is_one_by_one)
{
    struct sender_task tasks[TASKS];
    assert_int_equal(sender_retain(NULL), ST_OK);
    pthread_mutex_lock(&test.mutex);
    test.begun = test.ended = 0;
    for (size_t i = 0; i < TASKS; i++) {
        tasks[i] =
            (struct sender_task){.run = wait_for_all, .context = is_announced ? &test : NULL};
        sender_submit(&tasks[i]);
        while (is_one_by_one && test.begun <= i) {
            pthread_cond_wait(&test.changed, &test.mutex);
        }
    }
    while (test.ended < TASKS) {
        pthread_cond_wait(&test.changed, &test.mutex);
    }
    assert_int_equal(test.begun, TASKS);
    pthread_mutex_unlock(&test.mutex);
    sender_release();
    sender_await_end();
}

/* Each round also stops the threads and starts new ones. */
static void a_blocked_task_holds_up_no_other(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 16; round++) {
        run_blocking_tasks((round & 1) != 0, (round & 2) != 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_blocked_task_holds_up_no_other)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
