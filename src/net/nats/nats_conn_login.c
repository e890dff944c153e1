/*
 * nats_conn_login.c - logins that are refused, and where the next one comes from.
 *
 * Why:   a secret may change while we run; a server that refuses is asked again, without haste.
 * How:   after a refusal the login is fetched anew, and each wait is twice as long.
 * Rules: owner thread only. A login is overwritten when another takes its place.
 * See:   src/net/nats/nats_conn.c
 */
#include "nats_conn_impl.h"

#include <string.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "nats_options.h"
#include "net/login/nats_reason.h"
#include "net/login/nats_tls.h"

#define LOGIN_RETRY_NS (10 * NS_PER_S) /* doubled by each refusal */
#define LOGIN_RETRY_MOST_NS (60 * NS_PER_S)
#define SIGNED_DIALS 3

#if NATS_HAS_TLS_FIRST
#define TLS_FIRST_REMEDY "set tls.handshake_first: true"
#else
#define TLS_FIRST_REMEDY "use handshake_first: auto there, or nats.c 3.9"
#endif

bool conn_is_login_refused(natsStatus status)
{
    return status == NATS_CONNECTION_AUTH_FAILED || status == NATS_NOT_PERMITTED ||
           status == NATS_SSL_ERROR || status == NATS_SECURE_CONNECTION_REQUIRED ||
           status == NATS_SECURE_CONNECTION_WANTED;
}

int64_t conn_refused(struct nats_conn *conn)
{
    int64_t wait_ns = LOGIN_RETRY_NS << (conn->refusals < 3 ? conn->refusals : 3);
    conn->refusals++;
    conn->is_login_old = true;
    return wait_ns < LOGIN_RETRY_MOST_NS ? wait_ns : LOGIN_RETRY_MOST_NS;
}

/* The old login stays when the source has none. */
static enum fs_status renew_login(struct nats_conn *conn, struct err *err)
{
    struct nats_login borrowed = {0};
    struct nats_login fresh = {0};
    if (!conn->is_login_old || conn->source.fetch == NULL) {
        return ST_OK;
    }
    enum fs_status status = conn->source.fetch(conn->source.context, &borrowed, err);
    if (status == ST_OK && !nats_login_copy(&fresh, &borrowed)) {
        status = err_set(err, ST_NO_MEMORY, "no memory");
    }
    conn->source.forget(conn->source.context);
    if (status != ST_OK) {
        nats_login_clear(&fresh);
        return status;
    }
    nats_login_clear(&conn->login);
    conn->login = fresh;
    conn->is_login_old = false;
    return ST_OK;
}

enum fs_status conn_make_options(struct nats_conn *conn, natsOptions **out, struct err *err)
{
    if (conn->keys_fd >= 0) {
        close(conn->keys_fd);
        conn->keys_fd = -1;
    }
    enum fs_status status = renew_login(conn, err);
    return status != ST_OK ? status
                           : nats_options_make(out, conn->name, (const char *const *)conn->urls,
                                               conn->url_count, &conn->login, &conn->keys_fd, err);
}

/*
 * nats.c 3.4 leaves out a signature whose first byte is zero, so a server refuses one valid login in
 * 256. Each dial signs a new nonce; three refusals in a row are the server's real answer.
 */
natsStatus conn_dial(struct nats_conn *conn, natsOptions *options)
{
    unsigned dials = conn->keys_fd >= 0 ? SIGNED_DIALS : 1;
    natsStatus status = natsConnection_Connect(&conn->handle, options);
    while (--dials > 0 && status == NATS_CONNECTION_AUTH_FAILED &&
           !atomic_load(&conn->is_stopping)) {
        status = natsConnection_Connect(&conn->handle, options);
    }
    return status;
}

/* A status does not say which step timed out or was cut off; only the error stack does. */
static bool was_waiting_for_info(void)
{
    char stack[2048] = "";
    (void)nats_GetLastErrorStack(stack, sizeof(stack));
    return strstr(stack, "_processExpectedInfo") != NULL && strstr(stack, "_readOp") != NULL;
}

void conn_explain(const struct nats_conn *conn, natsStatus status, struct err *err)
{
    bool is_silence = status == NATS_TIMEOUT || status == NATS_CONNECTION_CLOSED;
    if (is_silence && !conn->login.tls_first && was_waiting_for_info()) {
        err_set(err, ST_REFUSED,
                "%s: no INFO from the server; if it expects the TLS handshake first, %s",
                natsStatus_GetText(status), TLS_FIRST_REMEDY);
        return;
    }
    natsStatus last = NATS_OK;
    const char *text = status == NATS_NO_SERVER ? NULL : nats_GetLastError(&last);
    err_set(err, ST_REFUSED, "%s",
            text != NULL && text[0] != '\0' ? text : natsStatus_GetText(status));
    nats_reason_redact(err->text, &conn->login);
}
