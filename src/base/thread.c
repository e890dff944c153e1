/*
 * thread.c - threads that leave signals to the loop.
 *
 * See: include/farshore/base/thread.h; tests/unit/base/test_thread.c
 */
#include "farshore/base/thread.h"

#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"

#define PAUSE_NS NS_PER_MS

static atomic_bool has_abandoned;

void thread_block_signals(sigset_t *before)
{
    static const int own_faults[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGSYS, SIGTRAP, SIGABRT};
    sigset_t others;
    sigfillset(&others);
    for (size_t i = 0; i < ARRAY_COUNT(own_faults); i++) {
        sigdelset(&others, own_faults[i]);
    }
    pthread_sigmask(SIG_SETMASK, &others, before);
}

enum fs_status thread_start(pthread_t *out, void *(*entry)(void *context), void *context,
                            struct err *err)
{
    sigset_t before;
    thread_block_signals(&before);
    int failed = pthread_create(out, NULL, entry, context);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (failed != 0) {
        return err_set_errno(err, ST_IO, failed, "cannot start a thread");
    }
    return ST_OK;
}

/* Polled: ThreadSanitizer of gcc 12 does not know glibc's join with a monotonic limit. */
bool thread_join_until(pthread_t thread, int64_t until_mono_ns)
{
    while (!system_thread_try_join(thread)) {
        if (clock_mono_ns() >= until_mono_ns) {
            return false;
        }
        clock_sleep_ns(PAUSE_NS);
    }
    return true;
}

void thread_note_abandoned(void)
{
    atomic_store(&has_abandoned, true);
}

void thread_exit_if_abandoned(int code)
{
    if (atomic_load(&has_abandoned)) {
        (void)fflush(NULL);
        _exit(code);
    }
}
