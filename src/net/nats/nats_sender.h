/*
 * nats_sender.h - the one thread that makes the calls into nats.c for all connections. Private to net.
 *
 * Such a call usually returns at once, but may block for seconds. A task that has kept others waiting for 5 ms
 * is therefore left on its thread, which ends with it, and a new thread takes over the rest.
 *
 * Thread  any.
 */
#ifndef FARSHORE_SRC_NET_NATS_SENDER_H
#define FARSHORE_SRC_NET_NATS_SENDER_H

#include "farshore/base/err.h"

struct sender_task {
    struct sender_task *next; /* private */
    void (*run)(void *context);
    void *context;
};

/* The threads run while there is a user. Returns ST_OK, or as thread_start(). */
enum fs_status sender_retain(struct err *err);

/* The user has no task queued, and will submit none. A task may call it. */
void sender_release(void);

/* If there is no user, wait until the workers have ended, so that none uses a library while the process exits. */
void sender_await_end(void);

/* Run the task once. It may be submitted again, or freed, as soon as it has begun to run. */
void sender_submit(struct sender_task *task);

/* In a task that is about to block: hand the other tasks to a new thread now. */
void sender_will_block(void);

#endif
