/*
 * nats_conn_unsent.c - which messages that were taken left, and which never did.
 *
 * Why:   silence after a question that was never asked says nothing of the servers.
 *        Messages that must keep their order must not overtake one that was dropped on a stalled way.
 * Rules: owner thread only. Nothing is told once the connection is to stop.
 * See:   src/net/nats/nats_conn.c
 */
#include "nats_conn_impl.h"

#include <stdio.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"

#define QUEUE_AGE_NS NS_PER_S
#define REASON_BYTES 256

void conn_tell_sent(struct nats_conn *conn, const struct publish *message)
{
    if (conn->handler.on_sent != NULL && message->has_reply && conn_call_begin(conn)) {
        conn->handler.on_sent(conn->handler.context, message->reply);
        conn_call_end(conn);
    }
}

bool conn_may_send(const struct nats_conn *conn, const struct publish *message)
{
    bool is_old = clock_mono_ns() - message->queued_ns > QUEUE_AGE_NS;
    bool is_behind = message->order != 0 && message->order == conn->broken_order;
    return atomic_load(&conn->is_up) && !is_old && !is_behind;
}

void conn_tell_unsent(struct nats_conn *conn, const struct publish *message)
{
    conn->broken_order = message->order != 0 ? message->order : conn->broken_order;
    if (conn->handler.on_unsent != NULL && message->has_reply && conn_call_begin(conn)) {
        conn->handler.on_unsent(conn->handler.context, message->reply);
        conn_call_end(conn);
    }
}

void conn_drop_queue(struct nats_conn *conn)
{
    struct publish next;
    pthread_mutex_lock(&conn->mutex);
    while (conn->queue_count > 0) {
        next = conn->queue[conn->queue_first];
        conn->queue_first = (conn->queue_first + 1) % QUEUE_LENGTH;
        conn->queue_count--;
        pthread_mutex_unlock(&conn->mutex);
        conn_tell_unsent(conn, &next);
        publish_free(&next);
        pthread_mutex_lock(&conn->mutex);
    }
    pthread_mutex_unlock(&conn->mutex);
}

void conn_say_unsent(struct nats_conn *conn, natsStatus status)
{
    char text[REASON_BYTES];
    bool is_way = status == NATS_CONNECTION_CLOSED || status == NATS_CONNECTION_DISCONNECTED ||
                  status == NATS_INSUFFICIENT_BUFFER || status == NATS_IO_ERROR ||
                  status == NATS_TIMEOUT || status == NATS_STALE_CONNECTION;
    if (status == NATS_OK || is_way || !conn_call_begin(conn)) {
        return;
    }
    (void)snprintf(text, sizeof(text), "a message could not be sent: %s",
                   natsStatus_GetText(status));
    conn->handler.on_trouble(conn->handler.context, NATS_TROUBLE_OTHER, text, 0);
    conn_call_end(conn);
}
