/*
 * peer_thread.c - the peer's loop on a thread.
 */
#include "peer_thread.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/thread.h"

static void on_stop(struct ev_loop *loop, ev_async *stop, int events)
{
    (void)stop;
    (void)events;
    ev_break(loop, EVBREAK_ONE);
}

static void *serve(void *loop)
{
    ev_run(loop, 0);
    return NULL;
}

void peer_thread_begin(struct peer_thread *thread, enum peer_mode mode, const char *reply)
{
    memset(thread, 0, sizeof(*thread));
    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    peer_open(&thread->peer, loop, mode, reply);
    ev_async_init(&thread->stop, on_stop);
    ev_async_start(loop, &thread->stop);
    snprintf(thread->url, sizeof(thread->url), "http://127.0.0.1:%d", thread->peer.port);
    FS_ASSERT(thread_start(&thread->thread, serve, loop, NULL) == ST_OK);
}

void peer_thread_stop(struct peer_thread *thread)
{
    ev_async_send(thread->peer.loop, &thread->stop);
    pthread_join(thread->thread, NULL);
}

void peer_thread_end(struct peer_thread *thread)
{
    peer_close(&thread->peer);
    ev_loop_destroy(thread->peer.loop);
}
