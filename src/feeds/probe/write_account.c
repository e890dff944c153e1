/*
 * write_account.c - which account each connection of the write probe is in.
 *
 * Why:   a subject means something else in every account, so a probe may leave only on a connection
 *        that is in its stream's account.
 * How:   after each connect the connection requests USER.INFO. When that is denied or unanswered, a
 *        region's only login probes every subject with caution (write_is_proven); one of several
 *        logins is looked up with CONNZ through a view connection, and probes nothing until then.
 * Rules: a denied request is not repeated, and the denial is not reported: it is a valid setup.
 * See:   include/farshore/core/formats/account.h; tests/unit/feeds/probe/test_write_account.c
 */
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "write_impl.h"

#define SILENCE_NS (2 * NS_PER_S)  /* of USER.INFO, before the connection does without it */
#define OVERDUE_NS (10 * NS_PER_S) /* before an account that is still unknown is reported */
#define SLOW_RETRY_NS (30 * NS_PER_S)

/* ---- what a connection may probe ---- */

static bool is_same_region(const struct write_conn *a, const struct write_conn *b)
{
    return !a->is_view && !b->is_view && strcmp(a->name, b->name) == 0;
}

/* Does an earlier login of the region already probe its account? */
static bool is_duplicate(const struct write_conn *conn)
{
    for (const struct write_conn *other = conn->probe->conns; other < conn; other++) {
        if (other->is_up && other->account_state == WRITE_ACCOUNT_KNOWN &&
            is_same_region(conn, other) && strcmp(other->account_key, conn->account_key) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_guessing(const struct write_conn *conn)
{
    return conn->account_state == WRITE_ACCOUNT_UNKNOWN && conn->login_count == 1;
}

bool write_may_probe(const struct write_conn *conn, int slot)
{
    const struct write_slot *slots = conn->probe->slots;
    if (conn->account_state == WRITE_ACCOUNT_KNOWN) {
        return strcmp(conn->account_key, slots[slot].account_key) == 0 && !is_duplicate(conn);
    }
    for (int s = 0; s < slot; s++) { /* a subject that two accounts have is probed once */
        if (strcmp(slots[s].subject, slots[slot].subject) == 0) {
            return false;
        }
    }
    return is_guessing(conn);
}

/* Has every login of the connection's region been established? */
static bool is_region_established(const struct write_conn *conn)
{
    size_t count = 0;
    for (int c = 0; c < conn->probe->conn_count; c++) {
        const struct write_conn *other = &conn->probe->conns[c];
        count += is_same_region(conn, other) && other->account_key[0] != '\0' ? 1 : 0;
    }
    return !conn->is_view && count == conn->login_count;
}

bool write_probe_lacks_login(const struct write_probe *probe, const char *account_key)
{
    bool is_certain = false;
    for (int c = 0; c < probe->conn_count; c++) {
        const struct write_conn *conn = &probe->conns[c];
        if (is_guessing(conn) || strcmp(conn->account_key, account_key) == 0) {
            return false;
        }
    }
    for (int c = 0; c < probe->conn_count && !is_certain; c++) {
        is_certain = is_region_established(&probe->conns[c]);
    }
    return is_certain;
}

uint64_t write_probe_logins_revision(const struct write_probe *probe)
{
    return probe->logins_revision;
}

/* ---- requests ---- */

/* A request that is not queued is sent again at the next tick. */
static void send_request(struct write_conn *conn, const char *subject, const char *body,
                         struct write_conn *about)
{
    const struct write_request tag = {.about = about};
    (void)nats_request_send(&conn->link, &(struct nats_outgoing){.subject = subject, .body = body},
                            &(struct nats_request_options){.tag = &tag, .tag_bytes = sizeof(tag)},
                            NULL);
}

/* A view connection that is up, or NULL. The first call has the views connected. */
static struct write_conn *find_view(const struct write_conn *conn)
{
    struct write_conn *found = NULL;
    if (!conn->probe->has_wanted_view && conn->probe->want_view != NULL) {
        conn->probe->has_wanted_view = true;
        conn->probe->want_view(conn->probe->context);
    }
    for (int c = 0; c < conn->probe->conn_count; c++) {
        struct write_conn *view = &conn->probe->conns[c];
        if (view->is_view && view->is_up && !view->is_request_denied &&
            (found == NULL || strcmp(view->name, conn->name) == 0)) {
            found = view;
        }
    }
    return found;
}

static void look_up_account(struct write_conn *conn)
{
    struct write_conn *view = find_view(conn);
    struct nats_link_status status;
    if (view == NULL) {
        return;
    }
    TEXT_BUF(body);
    nats_link_status(&conn->link, &status);
    account_connz_request(status.client_id, &body);
    if (!body.has_failed) {
        send_request(view, SYS_PING_CONNZ, body.text, conn);
    }
}

/* USER.INFO will not report the account. */
static void skip_user_info(struct write_conn *conn)
{
    if (conn->account_state != WRITE_ACCOUNT_PENDING) {
        return;
    }
    conn->account_state = WRITE_ACCOUNT_UNKNOWN;
    conn->probe->logins_revision++;
    if (conn->login_count > 1) {
        look_up_account(conn);
    }
}

static bool is_unsettled(const struct write_conn *conn)
{
    if (conn->is_view || !conn->is_up || conn->is_deaf) {
        return false;
    }
    return conn->account_state == WRITE_ACCOUNT_PENDING ||
           (conn->account_state == WRITE_ACCOUNT_UNKNOWN && conn->login_count > 1);
}

static void retry(struct write_conn *conn, int64_t now_ns)
{
    bool is_overdue = now_ns - conn->up_ns >= OVERDUE_NS;
    if (is_overdue && now_ns - conn->retried_ns < SLOW_RETRY_NS) {
        return;
    }
    conn->retried_ns = is_overdue ? now_ns : 0;
    if (is_overdue) {
        write_note(
            conn, SEV_WARN,
            "the account of this login is unknown, so it probes nothing. Allow it to publish "
            "to " SYS_USER_INFO ", or allow view to publish to " SYS_PING_CONNZ);
    }
    if (conn->account_state == WRITE_ACCOUNT_UNKNOWN) {
        look_up_account(conn);
        return;
    }
    send_request(conn, SYS_USER_INFO, "", conn);
    /* A login that was established before does not fall back to probing other accounts. */
    bool may_fall_back = conn->account_key[0] == '\0' || conn->login_count > 1;
    if (may_fall_back && now_ns - conn->up_ns >= SILENCE_NS) {
        skip_user_info(conn);
    }
}

void write_account_tick(struct write_probe *probe, int64_t now_ns)
{
    bool is_settled = true;
    for (int c = 0; c < probe->conn_count; c++) {
        if (is_unsettled(&probe->conns[c])) {
            is_settled = false;
            retry(&probe->conns[c], now_ns);
        }
    }
    if (is_settled) {
        ev_timer_stop(probe->loop, &probe->account_timer);
    }
}

void write_account_begin(struct write_conn *conn)
{
    struct write_probe *probe = conn->probe;
    if (conn->is_view) {
        write_account_tick(probe, clock_mono_ns());
        return;
    }
    conn->account_state = WRITE_ACCOUNT_PENDING; /* a creds file is read again at each connect */
    conn->up_ns = clock_mono_ns();
    conn->retried_ns = conn->trace_denied_until_ns = 0;
    conn->server_traces = false;
    if (conn->is_request_denied) {
        skip_user_info(conn);
    } else {
        send_request(conn, SYS_USER_INFO, "", conn);
    }
    ev_timer_start(probe->loop, &probe->account_timer);
}

/* ---- replies ---- */

void write_account_denied(struct write_conn *conn)
{
    conn->is_request_denied = true;
    if (!conn->is_view) {
        skip_user_info(conn);
    }
}

void write_account_answered(struct write_conn *conn, const struct account_id *account)
{
    const char *key = account->key;
    if (key[0] == '\0') {
        skip_user_info(conn);
        return;
    }
    bool is_new = strcmp(conn->account_key, key) != 0;
    if (is_new) {
        memset(conn->states, 0, sizeof(conn->states));
        conn->space_ns = conn->usage_due_ns = 0;
        conn->first_id = conn->probe->last_id + 1;
    }
    conn->probe->logins_revision += is_new || conn->account_state == WRITE_ACCOUNT_UNKNOWN ? 1 : 0;
    conn->account_state = WRITE_ACCOUNT_KNOWN;
    text_copy(conn->account_key, sizeof(conn->account_key), key);
    conn->server_traces = account->server_traces;
    write_poll_usage(conn->probe, clock_mono_ns()); /* before the first probes */
}

void write_account_read(const struct write_conn *about, const struct nats_reply *reply)
{
    const struct nats_message *message = reply->message;
    struct nats_link_status status;
    struct account_id account;
    if (reply->request->link == &about->link) {
        (void)account_read_user_info(message->data, message->length, &account);
    } else {
        nats_link_status(&about->link, &status);
        if (status.state != CONN_UP ||
            !account_read_connz(message->data, message->length, status.server_id, status.client_id,
                                &account)) {
            return;
        }
    }
    nats_reply_post(reply, &account, sizeof(account));
}
