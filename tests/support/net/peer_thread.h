/*
 * peer_thread.h - a peer with a loop and a thread of its own, for calls that wait.
 */
#ifndef FARSHORE_TESTS_NET_PEER_THREAD_H
#define FARSHORE_TESTS_NET_PEER_THREAD_H

#include <pthread.h>

#include "peer.h"

struct peer_thread {
    struct peer peer; /* to be looked at after peer_thread_stop() */
    ev_async stop;
    pthread_t thread;
    char url[64]; /* "http://127.0.0.1:PORT" */
};

void peer_thread_begin(struct peer_thread *thread, enum peer_mode mode, const char *reply);
void peer_thread_stop(struct peer_thread *thread);
void peer_thread_end(struct peer_thread *thread); /* when it was stopped */

#endif
