/*
 * nats_conn.c - one NATS connection, owned by a thread of its own.
 *
 * Why:   nats.c's first connect blocks, and while it dials again it holds the lock that every call
 *        on the connection takes. The loop can therefore make none.
 * How:   the owner thread connects, subscribes, publishes from a small queue, and tears down.
 *        nats.c's callbacks report through the same handler; report_mutex keeps reports in order.
 * Rules: every call of the handler lies between conn_call_begin() and conn_call_end(), for which
 *        nats_conn_close() waits. Locks: report_mutex before mutex.
 * See:   src/net/nats/nats_options.c; docs/ARCHITECTURE.md "Threads"
 */
#include "farshore/net/nats_conn.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <nats/nats.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "nats_conn_impl.h"
#include "net/login/nats_reason.h"
#include "net/login/nats_url.h"

#define RETRY_NS NS_PER_S
#define TEARDOWN_NS (2 * NS_PER_S)
#define URL_BYTES 256
#define LOGIN_URL_BYTES 4096 /* with its login, which may be a long token */
#define ID_BYTES 128
#define REASON_BYTES 256

/* ---- reports ---- */

/* Under report_mutex. */
static void report(struct nats_conn *conn, const struct nats_conn_report *told)
{
    atomic_store(&conn->is_up, told->state == CONN_UP);
    if (conn_call_begin(conn)) {
        conn->handler.on_state(conn->handler.context, told);
        conn_call_end(conn);
    }
}

static void report_up(struct nats_conn *conn, natsConnection *handle)
{
    char url[LOGIN_URL_BYTES] = "";
    char shown[URL_BYTES] = "";
    char id[ID_BYTES] = "";
    char clean_id[ID_BYTES];
    if (natsConnection_GetConnectedUrl(handle, url, sizeof(url)) != NATS_OK ||
        natsConnection_GetConnectedServerId(handle, id, sizeof(id)) != NATS_OK) {
        return; /* lost again; its callback reports */
    }
    nats_url_strip(shown, sizeof(shown), url);
    explicit_bzero(url, sizeof(url));
    text_clean(clean_id, sizeof(clean_id), id, strlen(id));
    uint64_t client_id = 0;
    (void)natsConnection_GetClientID(handle, &client_id);
    conn->was_up = true;
    report(conn, &(struct nats_conn_report){.state = CONN_UP,
                                            .url = shown,
                                            .server_id = clean_id,
                                            .client_id = client_id,
                                            .max_payload = natsConnection_GetMaxPayload(handle)});
}

static void report_down(struct nats_conn *conn, const char *reason, bool is_refused)
{
    char clean[REASON_BYTES];
    char text[REASON_BYTES];
    nats_reason_copy(text, sizeof(text), reason);
    text_clean(clean, sizeof(clean), text, strlen(text));
    report(conn, &(struct nats_conn_report){.state = conn->was_up ? CONN_LOST : CONN_CONNECTING,
                                            .reason = clean,
                                            .is_refused = is_refused});
}

/* ---- nats.c's callbacks, on its threads ---- */

/* The connection, when this is about its present handle; NULL for one that was left behind. */
static struct nats_conn *conn_of(void *closure)
{
    const struct conn_attempt *attempt = closure;
    return attempt->number == atomic_load(&attempt->conn->attempt_number) ? attempt->conn : NULL;
}

/* The library's only thread for such calls: a question to the handle would wait while that dials again. */
static void on_disconnected(natsConnection *handle, void *closure)
{
    (void)handle;
    struct nats_conn *conn = conn_of(closure);
    if (conn == NULL) {
        return;
    }
    pthread_mutex_lock(&conn->report_mutex);
    conn->losses++;
    report_down(conn, "connection lost", false);
    pthread_mutex_unlock(&conn->report_mutex);
}

static void on_reconnected(natsConnection *handle, void *closure)
{
    struct nats_conn *conn = conn_of(closure);
    if (conn == NULL) {
        return;
    }
    pthread_mutex_lock(&conn->report_mutex);
    report_up(conn, handle);
    pthread_mutex_unlock(&conn->report_mutex);
}

static void on_closed(natsConnection *handle, void *closure)
{
    (void)handle;
    struct nats_conn *conn = conn_of(closure);
    if (conn == NULL) {
        return;
    }
    pthread_mutex_lock(&conn->mutex);
    conn->is_closed = true;
    pthread_cond_broadcast(&conn->wake);
    pthread_mutex_unlock(&conn->mutex);
}

static void on_error(natsConnection *handle, natsSubscription *subscription, natsStatus status,
                     void *closure)
{
    (void)handle;
    struct nats_conn *conn = conn_of(closure);
    char clean[REASON_BYTES];
    const char *text = NULL;
    int64_t count = 0;
    enum nats_trouble kind = NATS_TROUBLE_OTHER;
    if (conn == NULL || atomic_load(&conn->is_stopping)) {
        return;
    }
    if (status == NATS_SLOW_CONSUMER && subscription != NULL) {
        kind = NATS_TROUBLE_SLOW;
        count = conn_take_drops(conn, subscription);
    } else if (status == NATS_NOT_PERMITTED) {
        kind = NATS_TROUBLE_PERMISSION;
        natsStatus last = NATS_OK;
        text = nats_GetLastError(&last); /* this thread's, for this call; not the connection's */
    }
    if (text == NULL || text[0] == '\0') {
        text = natsStatus_GetText(status);
    }
    text_clean(clean, sizeof(clean), text, strlen(text));
    if (conn_call_begin(conn)) {
        conn->handler.on_trouble(conn->handler.context, kind, clean, count);
        conn_call_end(conn);
    }
}

/* 0 without one, or beyond most. */
static int64_t header_number(natsMsg *msg, const char *name, int64_t most)
{
    const char *text = NULL;
    int64_t number = 0;
    bool is_there = natsMsgHeader_Get(msg, name, &text) == NATS_OK && text != NULL;
    is_there = is_there && number_parse_i64(text, strlen(text), &number);
    return is_there && number > 0 && number <= most ? number : 0;
}

static void on_message(natsConnection *handle, natsSubscription *subscription, natsMsg *msg,
                       void *closure)
{
    (void)handle;
    (void)subscription;
    struct conn_subscription *own = closure;
    struct nats_conn *conn = own->conn;
    if (conn_call_begin(conn)) {
        struct nats_message message = {
            .subject = natsMsg_GetSubject(msg),
            .reply = natsMsg_GetReply(msg),
            .data = natsMsg_GetData(msg),
            .length = (size_t)natsMsg_GetDataLength(msg),
            .mono_ns = clock_mono_ns(),
            .status = (int)header_number(msg, "Status", 999),
            .stored_seq = (uint64_t)header_number(msg, "Nats-Sequence", INT64_MAX),
            .whole = msg,
        };
        conn->handler.on_message(conn->handler.context, own->index, &message);
        conn_call_end(conn);
    }
    natsMsg_Destroy(msg);
}

static void on_complete(void *closure)
{
    struct conn_attempt *attempt = closure;
    struct nats_conn *conn = attempt->conn;
    pthread_mutex_lock(&conn->mutex);
    attempt->open_subscriptions--;
    pthread_cond_broadcast(&conn->wake);
    pthread_mutex_unlock(&conn->mutex);
}

/* ---- the owner thread ---- */

static natsStatus set_callbacks(natsOptions *options, struct conn_attempt *attempt)
{
    if (attempt == NULL) {
        return NATS_NO_MEMORY;
    }
    natsStatus status = natsOptions_SetDisconnectedCB(options, on_disconnected, attempt);
    if (status == NATS_OK) {
        status = natsOptions_SetReconnectedCB(options, on_reconnected, attempt);
    }
    if (status == NATS_OK) {
        status = natsOptions_SetClosedCB(options, on_closed, attempt);
    }
    if (status == NATS_OK) {
        status = natsOptions_SetErrorHandler(options, on_error, attempt);
    }
    return status;
}

static natsStatus subscribe(struct nats_conn *conn)
{
    for (size_t i = 0; i < conn->subscription_count; i++) {
        struct conn_subscription *own = &conn->subscriptions[i];
        natsStatus status =
            natsConnection_Subscribe(&own->handle, conn->handle, own->subject, on_message, own);
        if (status != NATS_OK) {
            return status;
        }
        pthread_mutex_lock(&conn->mutex);
        conn->attempt->open_subscriptions++;
        own->drops_told = 0;
        pthread_mutex_unlock(&conn->mutex);
        status = natsSubscription_SetOnCompleteCB(own->handle, on_complete, conn->attempt);
        if (status == NATS_OK) {
            status = natsSubscription_SetPendingLimits(own->handle, own->max_msgs, own->max_bytes);
        }
        if (status != NATS_OK) {
            return status;
        }
    }
    return NATS_OK;
}

/* Wait for what nats.c still runs, then free its objects; leaves them alone when it hangs. */
static void tear_down(struct nats_conn *conn)
{
    const struct timespec until = clock_after_ns(TEARDOWN_NS);
    atomic_store(&conn->is_up, false);
    conn_drop_queue(conn);
    if (conn->handle == NULL) {
        return;
    }
    natsConnection_Close(conn->handle);
    pthread_mutex_lock(&conn->mutex);
    int timed_out = 0;
    while (timed_out == 0 && (!conn->is_closed || conn->attempt->open_subscriptions > 0)) {
        timed_out = pthread_cond_timedwait(&conn->wake, &conn->mutex, &until);
    }
    conn->has_left = conn->has_left || timed_out != 0;
    pthread_mutex_unlock(&conn->mutex);
    for (size_t i = 0; timed_out == 0 && i < conn->subscription_count; i++) {
        natsSubscription_Destroy(conn->subscriptions[i].handle);
        conn->subscriptions[i].handle = NULL;
    }
    if (timed_out == 0) {
        natsConnection_Destroy(conn->handle);
    } else {
        atomic_fetch_add(&conn->attempt_number, 1); /* what it still calls is old news */
        conn->attempt = NULL;
    }
    conn->handle = NULL;
}

/* One attempt. Returns how long to wait before the next one, 0 when connected. */
static int64_t connect_once(struct nats_conn *conn, struct err *err)
{
    natsOptions *options = NULL;
    if (conn_make_options(conn, &options, err) != ST_OK) {
        return conn_refused(conn); /* a file that is missing or wrong */
    }
    pthread_mutex_lock(&conn->mutex);
    conn->is_closed = false;
    pthread_mutex_unlock(&conn->mutex);
    conn->losses = 0;
    natsStatus status = set_callbacks(options, conn_attempt_begin(conn));
    if (status == NATS_OK) {
        status = conn_dial(conn, options);
    }
    natsOptions_Destroy(options);
    if (status == NATS_OK) {
        status = subscribe(conn);
        if (status == NATS_OK) {
            conn->refusals = 0;
            return 0;
        }
    }
    conn_explain(conn, status, err);
    tear_down(conn);
    return conn_is_login_refused(status) ? conn_refused(conn) : RETRY_NS;
}

static void wait_before_retry(struct nats_conn *conn, int64_t wait_ns)
{
    const struct timespec until = clock_after_ns(wait_ns);
    pthread_mutex_lock(&conn->mutex);
    while (!atomic_load(&conn->is_stopping) &&
           pthread_cond_timedwait(&conn->wake, &conn->mutex, &until) == 0) {
    }
    pthread_mutex_unlock(&conn->mutex);
}

static bool take_publish(struct nats_conn *conn, struct publish *out)
{
    pthread_mutex_lock(&conn->mutex);
    while (conn->queue_count == 0 && !conn->is_closed && !atomic_load(&conn->is_stopping)) {
        pthread_cond_wait(&conn->wake, &conn->mutex);
    }
    bool is_serving = !conn->is_closed && !atomic_load(&conn->is_stopping);
    if (is_serving) {
        *out = conn->queue[conn->queue_first];
        conn->queue_first = (conn->queue_first + 1) % QUEUE_LENGTH;
        conn->queue_count--;
    }
    pthread_mutex_unlock(&conn->mutex);
    return is_serving;
}

/* Publish until the connection closes for good or we are to stop. */
static void serve(struct nats_conn *conn)
{
    struct publish next;
    while (take_publish(conn, &next)) {
        if (!conn_may_send(conn, &next)) {
            conn_tell_unsent(conn, &next);
            publish_free(&next);
            continue;
        }
        natsStatus status = publish_send(conn->handle, &next);
        if (status == NATS_OK) {
            conn_tell_sent(conn, &next);
        } else {
            conn_tell_unsent(conn, &next);
        }
        conn_say_unsent(conn, status);
        publish_free(&next);
    }
}

static void finish(struct nats_conn *conn)
{
    nats_ReleaseThreadMemory();
    pthread_mutex_lock(&conn->mutex);
    bool is_orphan = conn->is_orphan;
    conn->is_done = true;
    pthread_cond_broadcast(&conn->done);
    pthread_mutex_unlock(&conn->mutex);
    if (is_orphan && !conn->has_left) {
        nats_conn_free(conn);
    }
}

static void *own(void *context)
{
    struct nats_conn *conn = context;
    pthread_mutex_lock(&conn->report_mutex);
    report(conn, &(struct nats_conn_report){.state = CONN_CONNECTING});
    pthread_mutex_unlock(&conn->report_mutex);
    while (!atomic_load(&conn->is_stopping)) {
        struct err err = {0};
        int64_t wait_ns = connect_once(conn, &err);
        pthread_mutex_lock(&conn->report_mutex);
        if (wait_ns == 0 && conn->losses == 0) {
            report_up(conn, conn->handle);
        } else if (wait_ns != 0) {
            report_down(conn, err.text, wait_ns > RETRY_NS);
        }
        pthread_mutex_unlock(&conn->report_mutex);
        if (wait_ns == 0) {
            serve(conn);
            tear_down(conn);
            wait_ns = RETRY_NS;
            conn->is_login_old = true; /* nats.c gives up when a login is refused again */
        }
        wait_before_retry(conn, wait_ns);
    }
    finish(conn);
    return NULL;
}

/* ---- public ---- */

enum fs_status nats_conn_open(struct nats_conn **out, const struct nats_conn_options *options,
                              struct err *err)
{
    if (options->url_count == 0) {
        return err_set(err, ST_INVALID, "a NATS connection needs a URL");
    }
    struct nats_conn *conn = calloc(1, sizeof(*conn));
    if (conn == NULL) {
        return err_set(err, ST_NO_MEMORY, "NATS connection: no memory");
    }
    bool is_good = nats_conn_init_locks(conn);
    if (!nats_conn_copy_options(conn, options) || !is_good) {
        nats_conn_free(conn);
        return err_set(err, ST_NO_MEMORY, "NATS connection: no memory");
    }
    enum fs_status status = thread_start(&conn->thread, own, conn, err);
    if (status != ST_OK) {
        nats_conn_free(conn);
        return status;
    }
    *out = conn;
    return ST_OK;
}

enum fs_status nats_conn_publish(struct nats_conn *conn, const struct nats_outgoing *message)
{
    struct publish filled;
    if (!publish_fill(&filled, message)) {
        return ST_INVALID;
    }
    if (!atomic_load(&conn->is_up)) {
        publish_free(&filled);
        return ST_REFUSED;
    }
    pthread_mutex_lock(&conn->mutex);
    bool is_full = conn->queue_count == QUEUE_LENGTH;
    if (!is_full) {
        conn->queue[(conn->queue_first + conn->queue_count++) % QUEUE_LENGTH] = filled;
        pthread_cond_broadcast(&conn->wake);
    }
    pthread_mutex_unlock(&conn->mutex);
    if (is_full) {
        publish_free(&filled);
    }
    return is_full ? ST_FULL : ST_OK;
}

void nats_conn_stop(struct nats_conn *conn)
{
    pthread_mutex_lock(&conn->mutex);
    atomic_store(&conn->is_stopping, true);
    pthread_cond_broadcast(&conn->wake);
    pthread_mutex_unlock(&conn->mutex);
}

enum fs_status nats_conn_close(struct nats_conn *conn, int wait_ms)
{
    if (conn == NULL) {
        return ST_OK;
    }
    nats_conn_stop(conn);
    const struct timespec until = clock_after_ns(wait_ms * NS_PER_MS);
    pthread_mutex_lock(&conn->mutex);
    while (!conn->is_done && pthread_cond_timedwait(&conn->done, &conn->mutex, &until) == 0) {
    }
    while (conn->calls > 0) { /* of the handler, which the caller is about to free */
        pthread_cond_wait(&conn->done, &conn->mutex);
    }
    bool is_done = conn->is_done;
    pthread_t thread = conn->thread; /* an orphan may free conn as soon as the mutex is open */
    conn->is_orphan = !is_done;
    pthread_mutex_unlock(&conn->mutex);
    if (!is_done) {
        pthread_detach(thread);
        return ST_TIMEOUT;
    }
    pthread_join(thread, NULL);
    if (conn->has_left) {
        return ST_TIMEOUT; /* nats.c may still be inside a call of ours: this memory stays */
    }
    nats_conn_free(conn);
    return ST_OK;
}
