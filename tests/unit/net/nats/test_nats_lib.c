/*
 * test_nats_lib.c - what nats.c's threads take of signals: their own faults, nobody's else.
 */
#include "farshore/net/nats_lib.h"

#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "farshore/base/thread.h"
#include "support/cmocka_all.h"

/* The blocked signals of a thread, from the kernel; bit n - 1 is signal n. */
static unsigned long long blocked_of(const char *task)
{
    char path[300];
    char line[256];
    unsigned long long blocked = 0;
    (void)snprintf(path, sizeof(path), "/proc/self/task/%s/status", task);
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        return 0; /* it ended meanwhile */
    }
    while (fgets(line, sizeof(line), file) != NULL) {
        if (strncmp(line, "SigBlk:", 7) == 0) {
            blocked = strtoull(line + 7, NULL, 16);
        }
    }
    (void)fclose(file);
    return blocked;
}

/* The C library blocks all signals of a thread until it runs: wait until that is over. */
static unsigned long long settled_of(const char *task)
{
    unsigned long long blocked = blocked_of(task);
    for (unsigned tries = 0; tries < 2000 && (blocked & (1ULL << (SIGSEGV - 1))) != 0; tries++) {
        struct timespec pause = {.tv_nsec = 1000000};
        (void)nanosleep(&pause, NULL);
        blocked = blocked_of(task);
    }
    return blocked;
}

static void *do_nothing(void *context)
{
    return context;
}

/* The thread with the highest number: those that start later have a higher one. */
static long newest_task(void)
{
    long newest = 0;
    DIR *tasks = opendir("/proc/self/task");
    assert_non_null(tasks);
    for (struct dirent *task = readdir(tasks); task != NULL; task = readdir(tasks)) {
        long number = strtol(task->d_name, NULL, 10);
        newest = number > newest ? number : newest;
    }
    (void)closedir(tasks);
    return newest;
}

static void the_librarys_threads_take_faults_and_no_signals_of_others(void **state)
{
    pthread_t thread;
    size_t threads = 0;
    (void)state;
    assert_int_equal(thread_start(&thread, do_nothing, NULL, NULL), ST_OK);
    pthread_join(thread, NULL); /* a sanitizer starts its own with the first */
    long before = newest_task();
    assert_int_equal(nats_lib_open(NULL), ST_OK);
    DIR *tasks = opendir("/proc/self/task");
    assert_non_null(tasks);
    for (struct dirent *task = readdir(tasks); task != NULL; task = readdir(tasks)) {
        unsigned long long blocked = settled_of(task->d_name);
        if (strtol(task->d_name, NULL, 10) <= before || blocked == 0) {
            continue;
        }
        threads++;
        assert_int_not_equal(blocked & (1ULL << (SIGTERM - 1)), 0);
        assert_int_equal(blocked & (1ULL << (SIGSEGV - 1)), 0);
        assert_int_equal(blocked & (1ULL << (SIGABRT - 1)), 0);
        assert_int_equal(blocked & (1ULL << (SIGBUS - 1)), 0);
    }
    (void)closedir(tasks);
    assert_true(threads > 0);
    assert_int_equal(nats_lib_close(2000, NULL), ST_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_librarys_threads_take_faults_and_no_signals_of_others),
    };
    return cmocka_run_group_tests_name("nats_lib", tests, NULL, NULL);
}
