/*
 * nats_conn.c - one NATS connection, owned by a task of the sender thread.
 *
 * Why:   nats.c's first connect blocks, and while it redials it holds the lock that every call on
 *        the connection takes. So the loop must not call it.
 * How:   the task connects, subscribes, publishes from a queue, and tears down. It is scheduled
 *        when there is work, and runs on one thread at a time, called the owner thread here.
 *        nats.c's callbacks report through the same handler; report_mutex keeps reports in order.
 * Rules: conn_call_begin() and conn_call_end() enclose every call of the handler or the source, and
 *        nats_conn_close() waits for those. Lock report_mutex before mutex. The last owner frees:
 *        nats_conn_close(), or the thread that it abandoned. Secrets are wiped first.
 * See:   src/net/login/nats_options.c; docs/develop/architecture.md "Threads"
 */
#include "farshore/net/nats_conn.h"

#include <netdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <nats/nats.h>
#include <openssl/crypto.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/number.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/net/nats_lib.h"
#include "farshore/net/nats_listen.h"
#include "nats_publish.h"
#include "nats_sender.h"
#include "net/login/nats_options.h"
#include "net/login/nats_reason.h"
#include "net/login/nats_tls.h"
#include "net/login/nats_url.h"

#define RETRY_NS NS_PER_S
#define EAGER_RETRY_MS 100
#define REDIAL_MS 500
#define REDIAL_JITTER_MS 100
#define TEARDOWN_NS (2 * NS_PER_S)
#define URL_BYTES 256
#define LOGIN_URL_BYTES 4096 /* with its login, which may be a long token */
#define ID_BYTES 128
#define REASON_BYTES 256
#define LOGIN_RETRY_NS (10 * NS_PER_S) /* doubled by each refusal */
#define LOGIN_RETRY_MOST_NS (60 * NS_PER_S)
#define SIGNED_DIALS 3
#define SLOW_REFUSAL_NS (1500 * NS_PER_MS) /* a server waits 2 s for a callout or a resolver */

#if NATS_HAS_TLS_FIRST
#define TLS_FIRST_REMEDY "set tls.handshake_first: true"
#else
#define TLS_FIRST_REMEDY "use handshake_first: auto there, or nats.c 3.9"
#endif

struct conn_subscription {
    _Atomic(struct conn_subscription *) next; /* the list only grows, under the mutex */
    struct nats_conn *conn;
    size_t index;
    char *subject;
    const char *queue; /* within the block of subject; NULL none */
    int max_msgs;
    int max_bytes;
    natsSubscription *handle;
    int64_t drops_reported; /* of the present handle; under the mutex */
    atomic_bool is_unwanted;
    bool has_ended; /* owner thread */
};

/* The closure of nats.c's callbacks. A hung handle is abandoned together with its attempt, so that
 * its late callbacks are not mistaken for those of the next handle. */
struct conn_attempt {
    struct nats_conn *conn;
    unsigned number;
    size_t open_subscriptions; /* whose last callback has not run yet; under the mutex */
};

struct nats_conn {
    char *name;
    char **urls;
    size_t url_count;
    bool is_eager, gathers_writes;
    struct nats_login login;         /* owner thread, once it runs */
    natsOptions *options;            /* owner thread: made from the last files that were usable */
    int keys_fd;                     /* owner thread: the creds that nats.c reads; -1 none */
    struct nats_login_source source; /* supplies the next login */
    unsigned refusals;               /* owner thread: logins refused in a row */
    bool is_login_old;               /* owner thread: fetch it before the next attempt */
    _Atomic(struct conn_subscription *) subscriptions;
    struct nats_conn_handler handler;

    struct sender_task task;
    natsConnection *handle;       /* owner thread */
    uint64_t broken_order;        /* owner thread: of the last dropped message that had one */
    struct conn_attempt *attempt; /* owner thread; NULL before the first */
    atomic_uint attempt_number;   /* of the present one */
    atomic_bool is_stopping;
    atomic_bool is_up;

    pthread_mutex_t report_mutex; /* guards the next two and orders reports */
    unsigned losses;              /* of the present handle */
    bool was_up;

    pthread_mutex_t mutex; /* guards the rest */
    pthread_cond_t wake;   /* wakes the owner on close or stop */
    pthread_cond_t done;
    struct publish_queue queue;
    bool has_changes;  /* a subscription may have to be begun or ended */
    bool is_scheduled; /* the task is queued, runs, or has finished for good */
    bool is_closed;    /* nats.c gave the connection up, or we closed it */
    bool is_outdated;  /* a redial failed in TLS, so the files must be read again */
    unsigned calls;    /* handler calls in progress */
    bool is_done;
    bool is_orphan;
    bool has_abandoned; /* a handle was abandoned, so this must never be freed */
};

/* Under the mutex: there is work. True when the caller must submit the task. */
static bool claim_task(struct nats_conn *conn)
{
    bool was_idle = !conn->is_scheduled;
    conn->is_scheduled = true;
    return was_idle;
}

/* Under the mutex: the connection is closed or stopping. */
static void wake_owner(struct nats_conn *conn)
{
    pthread_cond_broadcast(&conn->wake);
    if (claim_task(conn)) {
        sender_submit(&conn->task);
    }
}

/* ---- calls of the handler, on any thread ---- */

/* False once the connection is stopping: then no call is made. nats_conn_close() waits for those that run. */
static bool conn_call_begin(struct nats_conn *conn)
{
    LOCK_SCOPE(&conn->mutex);
    bool is_open = !atomic_load(&conn->is_stopping);
    conn->calls += is_open ? 1 : 0;
    return is_open;
}

static void conn_call_end(struct nats_conn *conn)
{
    LOCK_SCOPE(&conn->mutex);
    if (--conn->calls == 0 && atomic_load(&conn->is_stopping)) {
        pthread_cond_broadcast(&conn->done);
    }
}

/* ---- reports ---- */

/* Under report_mutex. */
static void report_state(struct nats_conn *conn, const struct nats_conn_report *reported)
{
    atomic_store(&conn->is_up, reported->state == CONN_UP);
    if (conn_call_begin(conn)) {
        conn->handler.on_state(conn->handler.context, reported);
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
    report_state(conn,
                 &(struct nats_conn_report){.state = CONN_UP,
                                            .url = shown,
                                            .server_id = clean_id,
                                            .client_id = client_id,
                                            .max_payload = natsConnection_GetMaxPayload(handle)});
}

static void report_down(struct nats_conn *conn, const char *reason, bool is_refused)
{
    char clean[REASON_BYTES];
    text_clean(clean, sizeof(clean), reason, strlen(reason));
    report_state(conn,
                 &(struct nats_conn_report){.state = conn->was_up ? CONN_LOST : CONN_CONNECTING,
                                            .reason = clean,
                                            .is_refused = is_refused});
}

/* ---- nats.c's callbacks, on its threads ---- */

/* The connection, if the callback is for its present handle; NULL for an abandoned one. */
static struct nats_conn *conn_of(void *closure)
{
    const struct conn_attempt *attempt = closure;
    return attempt->number == atomic_load(&attempt->conn->attempt_number) ? attempt->conn : NULL;
}

/* nats.c has one thread for these callbacks, so never query the handle: that blocks on a redial. */
static void on_disconnected(natsConnection *, void *closure)
{
    struct nats_conn *conn = conn_of(closure);
    if (conn == NULL) {
        return;
    }
    LOCK_SCOPE(&conn->report_mutex);
    conn->losses++;
    report_down(conn, "connection lost", false);
}

static void on_reconnected(natsConnection *handle, void *closure)
{
    struct nats_conn *conn = conn_of(closure);
    if (conn == NULL) {
        return;
    }
    LOCK_SCOPE(&conn->report_mutex);
    report_up(conn, handle);
}

static void on_closed(natsConnection *, void *closure)
{
    struct nats_conn *conn = conn_of(closure);
    if (conn == NULL) {
        return;
    }
    LOCK_SCOPE(&conn->mutex);
    conn->is_closed = true;
    wake_owner(conn);
}

/*
 * Returns the pause in milliseconds, on the thread that redials. nats.c would repeat a refused
 * handshake for ever with the certificates that it has loaded, and report nothing.
 */
static int64_t on_redial(natsConnection *, int, void *closure)
{
    struct nats_conn *conn = conn_of(closure);
    if (conn != NULL && nats_tls_take_refusal()) {
        pthread_mutex_lock(&conn->mutex);
        conn->is_outdated = true;
        wake_owner(conn);
        pthread_mutex_unlock(&conn->mutex);
    }
    return conn != NULL && conn->is_eager ? EAGER_RETRY_MS
                                          : REDIAL_MS + clock_mono_ns() / 1000 % REDIAL_JITTER_MS;
}

/* Messages that a subscription has lost since the last call. Found by subject: the handle is the owner thread's. */
static int64_t conn_take_drops(struct nats_conn *conn, natsSubscription *subscription)
{
    const char *subject = natsSubscription_GetSubject(subscription);
    int64_t count = 0;
    if (natsSubscription_GetDropped(subscription, &count) != NATS_OK || subject == NULL) {
        return 0;
    }
    for (struct conn_subscription *own = conn->subscriptions; own != NULL; own = own->next) {
        if (strcmp(own->subject, subject) == 0) {
            pthread_mutex_lock(&conn->mutex);
            int64_t fresh = count > own->drops_reported ? count - own->drops_reported : 0;
            own->drops_reported = count;
            pthread_mutex_unlock(&conn->mutex);
            return fresh;
        }
    }
    return count;
}

static void on_error(natsConnection *, natsSubscription *subscription, natsStatus status,
                     void *closure)
{
    struct nats_conn *conn = conn_of(closure);
    char clean[REASON_BYTES];
    const char *text = NULL;
    int64_t count = 0;
    enum nats_fault kind = NATS_FAULT_OTHER;
    if (conn == NULL || atomic_load(&conn->is_stopping)) {
        return;
    }
    if (status == NATS_SLOW_CONSUMER && subscription != NULL) {
        kind = NATS_FAULT_SLOW;
        count = conn_take_drops(conn, subscription);
    } else if (status == NATS_NOT_PERMITTED) {
        kind = NATS_FAULT_PERMISSION;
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

/* A numeric header's value; 0 if it is absent or above `most`. */
static int64_t header_number(natsMsg *msg, const char *name, int64_t most)
{
    const char *text = NULL;
    int64_t number = 0;
    bool is_there = natsMsgHeader_Get(msg, name, &text) == NATS_OK && text != NULL;
    is_there = is_there && number_parse_i64(text, strlen(text), &number);
    return is_there && number > 0 && number <= most ? number : 0;
}

static void on_message(natsConnection *, natsSubscription *, natsMsg *msg, void *closure)
{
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
    nats_lib_release(msg);
}

static void on_complete(void *closure)
{
    struct conn_attempt *attempt = closure;
    struct nats_conn *conn = attempt->conn;
    LOCK_SCOPE(&conn->mutex);
    attempt->open_subscriptions--;
    pthread_cond_broadcast(&conn->wake);
}

/* ---- logins: on the owner thread ---- */

/* Refused by the server or by us: retrying quickly does not help. */
static bool conn_is_login_refused(natsStatus status)
{
    return status == NATS_CONNECTION_AUTH_FAILED || status == NATS_NOT_PERMITTED ||
           status == NATS_SSL_ERROR || status == NATS_SECURE_CONNECTION_REQUIRED ||
           status == NATS_SECURE_CONNECTION_WANTED;
}

/* How long to wait after one more refusal. */
static int64_t conn_refused(struct nats_conn *conn)
{
    int64_t wait_ns = LOGIN_RETRY_NS << (conn->refusals < 3 ? conn->refusals : 3);
    conn->refusals++;
    conn->is_login_old = true;
    return wait_ns < LOGIN_RETRY_MOST_NS ? wait_ns : LOGIN_RETRY_MOST_NS;
}

/* If the source fails, the old login stays. */
static enum fs_status renew_login(struct nats_conn *conn, struct err *err)
{
    struct nats_login borrowed = {0};
    struct nats_login fresh = {0};
    if (!conn->is_login_old || conn->source.fetch == NULL || !conn_call_begin(conn)) {
        return ST_OK;
    }
    enum fs_status status = conn->source.fetch(conn->source.context, &borrowed, err);
    if (status == ST_OK && !nats_login_copy(&fresh, &borrowed)) {
        status = err_set(err, ST_NO_MEMORY, "no memory");
    }
    conn->source.forget(conn->source.context);
    conn_call_end(conn);
    if (status != ST_OK) {
        nats_login_clear(&fresh);
        return status;
    }
    nats_login_clear(&conn->login);
    conn->login = fresh;
    return ST_OK;
}

/* Make the options of the next attempt from what the files hold now. A failure keeps the old ones. */
static enum fs_status renew_options(struct nats_conn *conn, struct err *err)
{
    natsOptions *options = NULL;
    int keys_fd = -1;
    enum fs_status status = renew_login(conn, err);
    if (status == ST_OK) {
        status = nats_options_make(&options, conn->name, (const char *const *)conn->urls,
                                   conn->url_count, &conn->login, &keys_fd, err);
    }
    if (status != ST_OK) {
        file_close(keys_fd);
        return status;
    }
    natsOptions_Destroy(conn->options);
    file_close(conn->keys_fd);
    conn->options = options;
    conn->keys_fd = keys_fd;
    return ST_OK;
}

/*
 * nats.c 3.4 leaves out a signature whose first byte is zero, so a server refuses one valid login in
 * 256. Each dial signs a new nonce; three refusals in a row are the server's real answer. Slow refusals are
 * reported sooner. *took_ns is the time of the last dial.
 */
static natsStatus conn_dial(struct nats_conn *conn, natsOptions *options, int64_t *took_ns)
{
    unsigned dials = conn->keys_fd >= 0 ? SIGNED_DIALS : 1;
    int64_t until_ns = clock_mono_ns() + NATS_CONNECT_MS * NS_PER_MS;
    natsStatus status;
    do {
        int64_t begin_ns = clock_mono_ns();
        status = natsConnection_Connect(&conn->handle, options);
        *took_ns = clock_mono_ns() - begin_ns;
    } while (--dials > 0 && status == NATS_CONNECTION_AUTH_FAILED && clock_mono_ns() < until_ns &&
             !atomic_load(&conn->is_stopping));
    return status;
}

/* Only the error stack shows which step timed out or was cut off. */
static bool has_failed_in(const char *function)
{
    char stack[2048] = "";
    (void)nats_GetLastErrorStack(stack, sizeof(stack));
    return strstr(stack, function) != NULL;
}

/* Did the server take the login, and then wait for something before it refused, or never reply? Its first
 * PING comes after about 2 s in any case, and nats.c gives up at that. Before 3.8 its timeout shows as an
 * empty reply (nats_lib.c). */
static bool is_unanswered(natsStatus status, int64_t took_ns)
{
    natsStatus last = NATS_OK;
    const char *text = nats_GetLastError(&last);
    bool lacks_reply = status == NATS_PROTOCOL_ERROR && text != NULL &&
                       (strstr(text, "got 'PING") != NULL || strstr(text, "got ''") != NULL);
    return ((status == NATS_CONNECTION_AUTH_FAILED || lacks_reply) && took_ns >= SLOW_REFUSAL_NS) ||
           (status == NATS_TIMEOUT && has_failed_in("_sendConnect"));
}

#ifdef FS_STATIC
/* musl's resolver differs from glibc's and Go's, so a name can work for other programs only. */
#define RESOLVER_HINT                                                                              \
    ". If other programs resolve it, write the full name: the static farshore adds no search "     \
    "domain to a name with a dot, and takes the first reply of any name server"
#else
#define RESOLVER_HINT ""
#endif

/*
 * nats.c reports a failed lookup like a refused connection, so the names are looked up again, up to
 * the first that resolves or that the resolver gives no answer for. This blocks, as the dial did.
 */
static bool explain_unresolved(const struct nats_conn *conn, struct err *err)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    char host[URL_BYTES] = "";
    int problem = 0;
    for (size_t i = 0; i < conn->url_count && problem != EAI_AGAIN; i++) {
        struct addrinfo *found = NULL;
        const char *name = conn->urls[i] + nats_url_split(conn->urls[i]).host;
        size_t length = strcspn(name, ":/");
        if (length == 0 || name[0] == '[' || atomic_load(&conn->is_stopping)) {
            return false;
        }
        (void)snprintf(host, sizeof(host), "%.*s", (int)length, name);
        problem = getaddrinfo(host, NULL, &hints, &found);
        if (problem == 0) {
            freeaddrinfo(found);
            return false;
        }
    }
    (void)err_set(err, ST_REFUSED, "cannot resolve the host name %s: %s" RESOLVER_HINT, host,
                  gai_strerror(problem));
    return problem != 0;
}

/* Why an attempt failed, right after nats.c returned status. The text holds no secret. */
static void conn_explain(const struct nats_conn *conn, natsStatus status, bool is_tls,
                         struct err *err)
{
    bool is_silence = status == NATS_TIMEOUT || status == NATS_CONNECTION_CLOSED;
    if (is_silence && !conn->login.tls_first && has_failed_in("_processExpectedInfo") &&
        has_failed_in("_readOp")) {
        (void)err_set(err, ST_REFUSED,
                      "%s: no INFO from the server; if it expects the TLS handshake first, %s",
                      natsStatus_GetText(status), TLS_FIRST_REMEDY);
        return;
    }
    if (status == NATS_NO_SERVER && explain_unresolved(conn, err)) {
        return;
    }
    natsStatus last = NATS_OK;
    const char *text = status == NATS_NO_SERVER ? NULL : nats_GetLastError(&last);
    char reason[ERR_TEXT_BYTES];
    nats_reason_copy(reason, sizeof(reason),
                     text != NULL && text[0] != '\0' ? text : natsStatus_GetText(status));
    nats_reason_redact(reason, &conn->login);
    (void)err_set(err, ST_REFUSED, "%s%s", is_tls ? LOGIN_TLS_TEXT ": " : "", reason);
}

/* ---- the send queue: on the owner thread ---- */

static void destroy_publish(struct publish *message)
{
    publish_free(message);
    free(message);
}

/* Report whether a request was sent, because silence after an unsent one proves nothing. */
static void finish_publish(struct nats_conn *conn, struct publish *message, bool is_sent)
{
    void (*hook)(void *context, const char *reply) =
        is_sent ? conn->handler.on_sent : conn->handler.on_unsent;
    if (!is_sent) {
        publish_note_dropped(message, &conn->broken_order);
    }
    if (hook != NULL && message->has_reply && conn_call_begin(conn)) {
        hook(conn->handler.context, message->reply);
        conn_call_end(conn);
    }
    destroy_publish(message);
}

static void conn_drop_queue(struct nats_conn *conn)
{
    pthread_mutex_lock(&conn->mutex);
    while (conn->queue.count > 0) {
        struct publish *next = publish_queue_take(&conn->queue);
        pthread_mutex_unlock(&conn->mutex);
        finish_publish(conn, next, false);
        pthread_mutex_lock(&conn->mutex);
    }
    pthread_mutex_unlock(&conn->mutex);
}

/* Failures of the connection itself are skipped here: the state callback reports them. */
static void report_send_failure(struct nats_conn *conn, natsStatus status)
{
    char text[REASON_BYTES];
    bool is_link_failure = status == NATS_CONNECTION_CLOSED ||
                           status == NATS_CONNECTION_DISCONNECTED ||
                           status == NATS_INSUFFICIENT_BUFFER || status == NATS_IO_ERROR ||
                           status == NATS_TIMEOUT || status == NATS_STALE_CONNECTION;
    if (status == NATS_OK || is_link_failure || !conn_call_begin(conn)) {
        return;
    }
    (void)snprintf(text, sizeof(text), "a message could not be sent: %s",
                   natsStatus_GetText(status));
    conn->handler.on_trouble(conn->handler.context, NATS_FAULT_OTHER, text, 0);
    conn_call_end(conn);
}

/* ---- the owner thread ---- */

/* The present attempt, or a new one if the last was abandoned; NULL without memory. */
static struct conn_attempt *conn_attempt_begin(struct nats_conn *conn)
{
    if (conn->attempt == NULL) {
        conn->attempt = calloc(1, sizeof(*conn->attempt));
        if (conn->attempt != NULL) {
            conn->attempt->conn = conn;
            conn->attempt->number = atomic_load(&conn->attempt_number);
        }
    }
    return conn->attempt;
}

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
        status = natsOptions_SetCustomReconnectDelay(options, on_redial, attempt);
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
    for (struct conn_subscription *own = conn->subscriptions; own != NULL; own = own->next) {
        if (own->has_ended || own->handle != NULL) {
            continue;
        }
        natsStatus status =
            own->queue != NULL
                ? natsConnection_QueueSubscribe(&own->handle, conn->handle, own->subject,
                                                own->queue, on_message, own)
                : natsConnection_Subscribe(&own->handle, conn->handle, own->subject, on_message,
                                           own);
        if (status != NATS_OK) {
            return status;
        }
        pthread_mutex_lock(&conn->mutex);
        conn->attempt->open_subscriptions++;
        own->drops_reported = 0;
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

/*
 * Wait for what nats.c still runs, then free its objects; leaves them alone when it hangs. A slow
 * callback looks the same, so this waits for as long as nats_conn_close() does.
 */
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
        timed_out = atomic_load(&conn->is_stopping) && !conn->is_orphan
                        ? pthread_cond_wait(&conn->wake, &conn->mutex)
                        : pthread_cond_timedwait(&conn->wake, &conn->mutex, &until);
    }
    conn->has_abandoned = conn->has_abandoned || timed_out != 0;
    pthread_mutex_unlock(&conn->mutex);
    for (struct conn_subscription *own = conn->subscriptions; own != NULL; own = own->next) {
        natsSubscription_Destroy(timed_out == 0 ? own->handle : NULL);
        own->handle = NULL;
    }
    if (timed_out == 0) {
        natsConnection_Destroy(conn->handle);
    } else {
        atomic_fetch_add(&conn->attempt_number, 1); /* ignore its later callbacks */
        conn->attempt = NULL;
    }
    conn->handle = NULL;
}

/* One attempt. Returns how long to wait before the next one, 0 when connected. */
static int64_t connect_once(struct nats_conn *conn, struct err *err)
{
    struct err broken = {0}; /* a file that is missing or wrong */
    if (renew_options(conn, &broken) != ST_OK && conn->options == NULL) {
        *err = broken;
        return conn_refused(conn);
    }
    natsOptions *options = conn->options;
    conn->is_login_old = false;
    pthread_mutex_lock(&conn->mutex);
    conn->is_closed = conn->is_outdated = false;
    pthread_mutex_unlock(&conn->mutex);
    conn->losses = 0;
    natsStatus status = set_callbacks(options, conn_attempt_begin(conn));
    if (status == NATS_OK && conn->gathers_writes) {
        (void)natsOptions_SetSendAsap(options, false);
    }
    int64_t took_ns = 0;
    if (status == NATS_OK) {
        status = conn_dial(conn, options, &took_ns);
    }
    bool is_tls = nats_tls_take_refusal() || status == NATS_SSL_ERROR;
    if (status == NATS_OK) {
        status = subscribe(conn);
        if (status == NATS_OK) {
            conn->refusals = 0;
            return 0;
        }
    }
    if (is_unanswered(status, took_ns)) { /* the credentials may be right, so try again soon */
        bool is_refused = status == NATS_CONNECTION_AUTH_FAILED;
        (void)err_set(err, ST_REFUSED, "%s after %d s: " LOGIN_UNANSWERED_TEXT,
                      is_refused ? "Authorization Violation" : "no reply to the login",
                      (int)((took_ns + NS_PER_S / 2) / NS_PER_S));
        conn->is_login_old = conn->is_login_old || is_refused;
        tear_down(conn);
        return is_refused ? 2 * RETRY_NS : RETRY_NS; /* a longer wait is reported as a refusal */
    }
    conn_explain(conn, status, is_tls, err);
    tear_down(conn);
    if (broken.status != ST_OK && (is_tls || conn_is_login_refused(status))) {
        size_t length = strlen(err->text);
        (void)snprintf(err->text + length, sizeof(err->text) - length, "; %.200s", broken.text);
    }
    if (is_tls && conn->was_up) {
        return 2 *
               RETRY_NS; /* certificates are being replaced, and a watcher's lease may be running */
    }
    return conn_is_login_refused(status) ? conn_refused(conn)
           : conn->is_eager              ? EAGER_RETRY_MS * NS_PER_MS
                                         : RETRY_NS;
}

static void wait_before_retry(struct nats_conn *conn, int64_t wait_ns)
{
    const struct timespec until = clock_after_ns(wait_ns);
    LOCK_SCOPE(&conn->mutex);
    while (!atomic_load(&conn->is_stopping) &&
           pthread_cond_timedwait(&conn->wake, &conn->mutex, &until) == 0) {
    }
}

static void send_message(struct nats_conn *conn, struct publish *message)
{
    if (!atomic_load(&conn->is_up) || publish_is_stale(message, conn->broken_order)) {
        finish_publish(conn, message, false);
        return;
    }
    natsStatus status = publish_send(conn->handle, message);
    finish_publish(conn, message, status == NATS_OK);
    report_send_failure(conn, status);
    if (status != NATS_OK) {
        nats_ReleaseThreadMemory(); /* the stored error would keep the library open */
    }
}

static void change_subscriptions(struct nats_conn *conn)
{
    report_send_failure(conn, subscribe(conn));
    for (struct conn_subscription *own = conn->subscriptions; own != NULL; own = own->next) {
        if (atomic_load(&own->is_unwanted) && !own->has_ended) {
            own->has_ended = true;
            (void)natsSubscription_Unsubscribe(own->handle);
        }
    }
    nats_ReleaseThreadMemory();
}

/* Publish what is queued. True when the task is idle, and may no longer touch conn; false when closed or stopping. */
static bool drain_queue(struct nats_conn *conn)
{
    for (;;) {
        pthread_mutex_lock(&conn->mutex);
        bool is_serving =
            !conn->is_closed && !conn->is_outdated && !atomic_load(&conn->is_stopping);
        if (is_serving && conn->has_changes) {
            conn->has_changes = false;
            pthread_mutex_unlock(&conn->mutex);
            change_subscriptions(conn);
            continue;
        }
        struct publish *next = is_serving ? publish_queue_take(&conn->queue) : NULL;
        conn->is_scheduled = next != NULL || !is_serving;
        pthread_mutex_unlock(&conn->mutex);
        if (next == NULL) {
            return is_serving;
        }
        send_message(conn, next);
    }
}

/* Also accepts a partly initialised connection. */
static void conn_free(struct nats_conn *conn)
{
    for (size_t i = 0; i < conn->url_count; i++) {
        if (conn->urls[i] != NULL) {
            explicit_bzero(conn->urls[i], strlen(conn->urls[i]));
        }
        free(conn->urls[i]);
    }
    for (struct conn_subscription *own = conn->subscriptions, *next; own != NULL; own = next) {
        next = own->next;
        free(own->subject);
        free(own);
    }
    while (conn->queue.count > 0) { /* queued while the connection was closing */
        destroy_publish(publish_queue_take(&conn->queue));
    }
    file_close(conn->keys_fd);
    free(conn->attempt);
    free(conn->urls);
    free(conn->name);
    nats_login_clear(&conn->login);
    pthread_cond_destroy(&conn->wake);
    pthread_cond_destroy(&conn->done);
    pthread_mutex_destroy(&conn->mutex);
    pthread_mutex_destroy(&conn->report_mutex);
    free(conn);
}

static void finish_task(struct nats_conn *conn)
{
    natsOptions_Destroy(conn->options);
    nats_ReleaseThreadMemory();
    OPENSSL_thread_stop();
    sender_release();
    pthread_mutex_lock(&conn->mutex);
    bool is_orphan = conn->is_orphan;
    conn->is_done = true;
    pthread_cond_broadcast(&conn->done);
    pthread_mutex_unlock(&conn->mutex);
    if (is_orphan && !conn->has_abandoned) {
        conn_free(conn);
    }
}

/* False when the connection is stopping instead. */
static bool connect_until_up(struct nats_conn *conn)
{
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
            nats_ReleaseThreadMemory();
            return true;
        }
        wait_before_retry(conn, wait_ns);
    }
    return false;
}

/* The connection has no handle only when this runs for the first time. */
static void run_task(void *context)
{
    struct nats_conn *conn = context;
    while (conn->handle == NULL || !drain_queue(conn)) {
        sender_will_block();
        if (conn->handle == NULL) {
            pthread_mutex_lock(&conn->report_mutex);
            report_state(conn, &(struct nats_conn_report){.state = CONN_CONNECTING});
            pthread_mutex_unlock(&conn->report_mutex);
        } else {
            tear_down(conn);
            conn->is_login_old = true; /* nats.c gives up when a login is refused again */
            wait_before_retry(conn, RETRY_NS);
        }
        if (!connect_until_up(conn)) {
            finish_task(conn);
            return;
        }
    }
}

/* ---- open and close ---- */

/* Under the mutex, once the connection is open. */
static bool append_subscription(struct nats_conn *conn, size_t index,
                                const struct nats_subscription *wanted)
{
    struct conn_subscription *own = calloc(1, sizeof(*own));
    if (own == NULL || (own->subject = strdup(wanted->subject)) == NULL) {
        free(own);
        return false;
    }
    char *rest = own->subject;
    own->subject = strsep(&rest, " ");
    own->queue = rest;
    own->conn = conn;
    own->index = index;
    own->max_msgs = wanted->max_msgs;
    own->max_bytes = wanted->max_bytes;
    _Atomic(struct conn_subscription *) *end = &conn->subscriptions;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = own;
    return true;
}

static bool conn_copy_options(struct nats_conn *conn, const struct nats_conn_options *options)
{
    bool is_complete = nats_login_copy(&conn->login, &options->login);
    conn->keys_fd = -1;
    conn->handler = options->handler;
    conn->source = options->source;
    conn->is_eager = options->is_eager;
    conn->gathers_writes = options->gathers_writes;
    conn->name = strdup(options->name);
    conn->urls = calloc(options->url_count, sizeof(*conn->urls));
    if (conn->name == NULL || conn->urls == NULL) {
        return false;
    }
    for (size_t i = 0; i < options->url_count; i++) {
        conn->urls[conn->url_count++] = strdup(options->urls[i]);
        is_complete = is_complete && conn->urls[i] != NULL;
    }
    for (size_t i = 0; i < options->subscription_count; i++) {
        is_complete = is_complete && append_subscription(conn, i, &options->subscriptions[i]);
    }
    return is_complete;
}

static bool conn_init_locks(struct nats_conn *conn)
{
    bool is_good = system_condition_init(&conn->wake);
    is_good = system_condition_init(&conn->done) && is_good;
    is_good = pthread_mutex_init(&conn->mutex, NULL) == 0 && is_good;
    is_good = pthread_mutex_init(&conn->report_mutex, NULL) == 0 && is_good;
    return is_good;
}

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
    bool is_good = conn_init_locks(conn);
    if (!conn_copy_options(conn, options) || !is_good) {
        conn_free(conn);
        return err_set(err, ST_NO_MEMORY, "NATS connection: no memory");
    }
    enum fs_status status = sender_retain(err);
    if (status != ST_OK) {
        conn_free(conn);
        return status;
    }
    *out = conn;
    conn->task = (struct sender_task){.run = run_task, .context = conn};
    conn->is_scheduled = true;
    sender_submit(&conn->task);
    return ST_OK;
}

enum fs_status nats_conn_publish(struct nats_conn *conn, const struct nats_outgoing *message)
{
    struct publish *filled = malloc(sizeof(*filled));
    if (filled == NULL) {
        return ST_NO_MEMORY;
    }
    if (!publish_fill(filled, message)) {
        free(filled);
        return ST_INVALID;
    }
    if (!atomic_load(&conn->is_up)) {
        destroy_publish(filled);
        return ST_REFUSED;
    }
    pthread_mutex_lock(&conn->mutex);
    bool is_queued = publish_queue_put(&conn->queue, filled);
    bool must_submit = is_queued && claim_task(conn);
    pthread_mutex_unlock(&conn->mutex);
    if (!is_queued) {
        destroy_publish(filled);
        return ST_FULL;
    }
    if (must_submit) {
        sender_submit(&conn->task);
    }
    return ST_OK;
}

static void submit_changes(struct nats_conn *conn)
{
    pthread_mutex_lock(&conn->mutex);
    conn->has_changes = true;
    bool must_submit = claim_task(conn);
    pthread_mutex_unlock(&conn->mutex);
    if (must_submit) {
        sender_submit(&conn->task);
    }
}

void nats_conn_unsubscribe(struct nats_conn *conn, size_t subscription)
{
    for (struct conn_subscription *own = conn->subscriptions; own != NULL; own = own->next) {
        if (own->index == subscription) {
            atomic_store(&own->is_unwanted, true);
        }
    }
    submit_changes(conn);
}

enum fs_status nats_listen_begin(struct nats_conn *conn, const char *sibling,
                                 const struct nats_subscription *subscription)
{
    const struct conn_subscription *own = conn->subscriptions;
    while (strcmp(own->subject, sibling) != 0) {
        own = own->next;
    }
    pthread_mutex_lock(&conn->mutex);
    bool is_added = append_subscription(conn, own->index, subscription);
    pthread_mutex_unlock(&conn->mutex);
    submit_changes(conn);
    return is_added ? ST_OK : ST_NO_MEMORY;
}

enum fs_status nats_listen_once(struct nats_conn *conn, size_t index,
                                const struct nats_subscription *subscription)
{
    pthread_mutex_lock(&conn->mutex);
    const struct conn_subscription *own = conn->subscriptions;
    while (own != NULL && own->index != index) {
        own = own->next;
    }
    bool is_added = own == NULL && append_subscription(conn, index, subscription);
    pthread_mutex_unlock(&conn->mutex);
    if (is_added) {
        submit_changes(conn);
    }
    return own != NULL || is_added ? ST_OK : ST_NO_MEMORY;
}

void nats_listen_end(struct nats_conn *conn, const char *subject)
{
    for (struct conn_subscription *own = conn->subscriptions; own != NULL; own = own->next) {
        if (strcmp(own->subject, subject) == 0) {
            atomic_store(&own->is_unwanted, true);
        }
    }
    submit_changes(conn);
}

void nats_conn_stop(struct nats_conn *conn)
{
    LOCK_SCOPE(&conn->mutex);
    atomic_store(&conn->is_stopping, true);
    wake_owner(conn);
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
    conn->is_orphan = !is_done; /* an orphan may free conn as soon as the mutex is released */
    pthread_cond_broadcast(&conn->wake);
    pthread_mutex_unlock(&conn->mutex);
    if (!is_done) {
        return ST_TIMEOUT;
    }
    sender_await_end();
    if (conn->has_abandoned) {
        return ST_TIMEOUT; /* nats.c may still be inside a call of ours: this memory stays */
    }
    conn_free(conn);
    return ST_OK;
}
