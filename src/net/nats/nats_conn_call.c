/*
 * nats_conn_call.c - calls into the user's handler, counted.
 *
 * Why:   nats.c's threads may be inside one while the user closes, and the user frees what the
 *        handler works on as soon as the close returns; also when a thread was left behind.
 * How:   a call begins only while nobody has asked for the end, under the same mutex; the close
 *        waits until none runs.
 * Rules: nothing of the handler's is touched outside a call.
 * See:   src/net/nats/nats_conn.c
 */
#include "nats_conn_impl.h"

bool conn_call_begin(struct nats_conn *conn)
{
    pthread_mutex_lock(&conn->mutex);
    bool is_open = !atomic_load(&conn->is_stopping);
    conn->calls += is_open ? 1 : 0;
    pthread_mutex_unlock(&conn->mutex);
    return is_open;
}

void conn_call_end(struct nats_conn *conn)
{
    pthread_mutex_lock(&conn->mutex);
    conn->calls--;
    pthread_cond_broadcast(&conn->done);
    pthread_mutex_unlock(&conn->mutex);
}
