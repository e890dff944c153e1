/*
 * test_thread.c - what a thread off the loop takes of signals: its own faults; and how it is joined.
 */
#include "farshore/base/thread.h"

#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "support/cmocka_all.h"

#define HANDLED 42

static void on_fault(int number)
{
    (void)number;
    _exit(HANDLED);
}

/* A real fault, that no sanitizer sees beforehand. */
static void *fault(void *context)
{
    volatile char *closed =
        mmap(NULL, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0); /* never unmapped */
    (void)context;
    return closed == MAP_FAILED ? NULL : (void *)(uintptr_t)closed[0];
}

static void *abort_here(void *context)
{
    (void)context;
    abort();
}

/* How a process ends in which a thread of ours runs this. */
static int exit_code_of(void *(*entry)(void *context))
{
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        pthread_t thread;
        struct sigaction action = {.sa_handler = on_fault};
        (void)sigaction(SIGSEGV, &action, NULL);
        (void)sigaction(SIGABRT, &action, NULL);
        if (thread_start(&thread, entry, NULL, NULL) == ST_OK) {
            pthread_join(thread, NULL);
        }
        _exit(1);
    }
    int status = 0;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

static void a_fault_on_a_thread_reaches_the_handler(void **state)
{
    (void)state;
    assert_int_equal(exit_code_of(fault), HANDLED);
}

static void an_abort_on_a_thread_reaches_the_handler(void **state)
{
    (void)state;
    assert_int_equal(exit_code_of(abort_here), HANDLED);
}

static void *wait_for_word(void *context)
{
    char word;
    (void)!read(*(int *)context, &word, 1);
    return NULL;
}

static void a_thread_that_goes_on_is_still_to_be_joined(void **state)
{
    int ends[2];
    pthread_t thread;
    (void)state;
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(thread_start(&thread, wait_for_word, &ends[0], NULL), ST_OK);
    assert_false(thread_join_until(thread, clock_mono_ns() + 5 * NS_PER_MS));
    assert_int_equal(write(ends[1], "x", 1), 1);
    assert_true(thread_join_until(thread, clock_mono_ns() + 60 * NS_PER_S));
    close(ends[0]);
    close(ends[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fault_on_a_thread_reaches_the_handler),
        cmocka_unit_test(an_abort_on_a_thread_reaches_the_handler),
        cmocka_unit_test(a_thread_that_goes_on_is_still_to_be_joined),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
