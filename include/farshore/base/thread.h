/*
 * thread.h - threads that leave signals to the loop.
 *
 * Every thread starts with asynchronous signals blocked. Faults and aborts stay unblocked, so that
 * the handler that restores the terminal runs on any thread.
 */
#ifndef FARSHORE_BASE_THREAD_H
#define FARSHORE_BASE_THREAD_H

#include <pthread.h>
#include <signal.h>
#include <stdint.h>

#include "farshore/base/err.h"

/*
 * Block, on the calling thread, all signals but those of its own faults; new threads inherit it.
 *
 * before   receives the mask as it was, for pthread_sigmask(SIG_SETMASK, before, NULL).
 */
void thread_block_signals(sigset_t *before);

/*
 * Start a thread with the signals blocked as thread_block_signals() does; the caller joins or
 * detaches it.
 *
 * Returns  ST_OK, ST_IO when the system gives no thread.
 */
enum fs_status thread_start(pthread_t *out, void *(*entry)(void *context), void *context,
                            struct err *err);

/* Join with a clock_mono_ns() deadline. On false, the thread must still be joined. */
bool thread_join_until(pthread_t thread, int64_t until_mono_ns);

/* Note that a thread was left running. The libraries' exit handlers would free what it uses. */
void thread_note_abandoned(void);

/* For the end of main(): after thread_note_abandoned(), exit without those handlers. */
void thread_exit_if_abandoned(int code);

static inline pthread_mutex_t *thread_lock(pthread_mutex_t *mutex)
{
    pthread_mutex_lock(mutex);
    return mutex;
}
DEFINE_AUTO(pthread_mutex_unlock, pthread_mutex_t *)

/* Lock a mutex until the scope ends, which is after the result of its `return` has been computed. */
#define LOCK_SCOPE(mutex)                                                                          \
    AUTO(pthread_mutex_unlock_at) pthread_mutex_t *scope_mutex = thread_lock(mutex)

#endif
