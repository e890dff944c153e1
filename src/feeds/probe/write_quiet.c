/*
 * write_quiet.c - keep write probes away from applications that subscribe to a probed subject.
 *
 * Why:   a stream rejects a probe, but core NATS and MQTT subscribers get it as an empty message.
 * How:   CONNZ with a subject filter lists the clients and leaf nodes that would. A subject is probed
 *        only while the servers list none. Otherwise STREAM.INFO asks the stream's leader instead,
 *        and STREAM.NAMES finds the stream that has the subject now.
 *        Every server that a connection reaches replies, so a repeated search goes through one connection.
 *        The others follow only if its replies show that it does not reach all servers.
 * Rules: clients leave for a moment in every failover, so a subscriber counts for 10 minutes.
 *        MQTT clients come and go between two searches, so their accounts are never probed.
 * See:   docs/reference/configuration.md "Write probes"; tests/integration/keep_names/causes.py
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/small_json.h"
#include "write_impl.h"

#define FIRST_WINDOW_NS (300 * NS_PER_MS) /* `status` waits for it; a later reply still counts */
#define ONCE_WINDOW_NS (300 * NS_PER_MS)  /* before the other connections follow */
#define WINDOW_NS (2 * NS_PER_S)

static const int64_t again_ns[] = {[WRITE_SUBSCRIBERS_UNASKED] = NS_PER_S,
                                   [WRITE_SUBSCRIBERS_UNKNOWN] = WINDOW_NS,
                                   [WRITE_SUBSCRIBERS_NONE] = 10 * NS_PER_S,
                                   [WRITE_SUBSCRIBERS_SOME] = 10 * NS_PER_MINUTE};

static bool send_query(struct write_conn *conn, int slot, enum write_request_kind kind,
                       const char *subject, const struct strbuf *body, int64_t window_ns)
{
    const struct write_request tag = {
        .kind = kind, .subject = conn->probe->slots[slot].hash, .slot = slot};
    const struct nats_request_options options = {
        .replies = kind == WRITE_REQUEST_CONNZ ? NATS_REPLIES_MANY : NATS_REPLIES_ONE,
        .timeout_ns = window_ns,
        .tag = &tag,
        .tag_bytes = sizeof(tag)};
    const struct nats_outgoing message = {.subject = subject, .body = body->text};
    return !body->has_failed && nats_request_send(&conn->link, &message, &options, NULL) == ST_OK;
}

/* An application account may list its own connections; if this login may not, a view does. */
static bool request_subscribers(struct write_conn *conn, int slot, int64_t window_ns)
{
    const struct write_slot *row = &conn->probe->slots[slot];
    struct write_conn *sender = conn->is_connz_denied ? write_find_view(conn) : conn;
    struct strbuf body;
    if (sender == NULL) {
        return false;
    }
    strbuf_init(&body, alloc_heap());
    JSON_PUT(&body, JSON_TEXT("acc", row->account_key), JSON_TEXT("filter_subject", row->subject),
             JSON_INT("limit", 1));
    bool is_sent = send_query(sender, slot, WRITE_REQUEST_CONNZ, SYS_PING_CONNZ, &body, window_ns);
    strbuf_destroy(&body);
    return is_sent;
}

static bool can_search(const struct write_conn *conn, int slot)
{
    return conn->is_up && !conn->is_deaf && write_may_probe(conn, slot);
}

static void begin_search(struct write_probe *probe, int slot, int64_t now_ns)
{
    struct write_slot *row = &probe->slots[slot];
    row->asked_ns = now_ns;
    row->has_reply = row->has_subscriber = false;
    for (int c = 0; c < probe->conn_count; c++) {
        probe->conns[c].states[slot].servers = 0;
        probe->conns[c].states[slot].has_server_reply = false;
    }
}

void write_check_subscribers(struct write_probe *probe, int slot, int64_t now_ns)
{
    struct write_slot *row = &probe->slots[slot];
    if (row->asked_ns != 0 && now_ns - row->asked_ns < again_ns[row->subscribers]) {
        return;
    }
    if (row->asked_ns != 0 && row->subscribers == WRITE_SUBSCRIBERS_UNASKED) {
        row->subscribers = WRITE_SUBSCRIBERS_UNKNOWN; /* the request could not be sent */
    }
    bool is_repeated = row->subscribers == WRITE_SUBSCRIBERS_NONE;
    int64_t window_ns = row->subscribers == WRITE_SUBSCRIBERS_UNASKED ? FIRST_WINDOW_NS : WINDOW_NS;
    row->is_asked_once = false;
    for (int c = 0; c < probe->conn_count && !row->is_asked_once; c++) {
        if (can_search(&probe->conns[c], slot)) {
            begin_search(probe, slot, now_ns);
            bool is_sent = request_subscribers(&probe->conns[c], slot,
                                               is_repeated ? ONCE_WINDOW_NS : window_ns);
            row->is_asked_once = is_repeated && is_sent;
        }
    }
}

static void count_server(struct write_conn *conn, int slot, uint64_t server)
{
    struct write_probe *probe = conn->probe;
    struct write_slot *row = &probe->slots[slot];
    unsigned servers = ++conn->states[slot].servers;
    row->most_servers = servers > row->most_servers ? servers : row->most_servers;
    for (int c = 0; c < probe->conn_count; c++) {
        if (probe->conns[c].server == server) {
            probe->conns[c].states[slot].has_server_reply = true;
        }
    }
}

/* Have as many servers replied through this connection as ever, among them those of all other connections? */
static bool has_reached_all(const struct write_conn *conn, int slot)
{
    const struct write_probe *probe = conn->probe;
    for (int c = 0; c < probe->conn_count; c++) {
        if (can_search(&probe->conns[c], slot) && !probe->conns[c].states[slot].has_server_reply) {
            return false;
        }
    }
    return conn->states[slot].servers >= probe->slots[slot].most_servers;
}

static void search_through_others(const struct write_conn *conn, int slot)
{
    for (int c = 0; c < conn->probe->conn_count; c++) {
        struct write_conn *other = &conn->probe->conns[c];
        if (other != conn && can_search(other, slot)) {
            (void)request_subscribers(other, slot, WINDOW_NS);
        }
    }
}

void write_take_subscribers(struct write_conn *conn, int slot, const struct write_listing *listing)
{
    struct write_slot *row = &conn->probe->slots[slot];
    char line[2 * SUBJECT_BYTES];
    if (listing->is_valid) {
        count_server(conn, slot, listing->server);
    }
    row->has_reply = row->has_reply || listing->is_valid;
    row->has_subscriber = row->has_subscriber || !listing->is_empty;
    if (row->has_subscriber && row->subscribers != WRITE_SUBSCRIBERS_SOME) {
        row->subscribers = WRITE_SUBSCRIBERS_SOME;
        (void)snprintf(line, sizeof(line),
                       "a client subscribes to %s, so the stream's leader is queried instead",
                       row->subject);
        write_note(conn, SEV_INFO, line);
    }
}

bool write_close_subscribers(struct write_conn *conn, int slot)
{
    struct write_slot *row = &conn->probe->slots[slot];
    enum write_subscribers before = row->subscribers;
    if (row->is_asked_once && !row->has_subscriber && !has_reached_all(conn, slot)) {
        search_through_others(conn, slot);
    }
    row->is_asked_once = false;
    if (row->has_reply && !row->has_subscriber) {
        row->subscribers = WRITE_SUBSCRIBERS_NONE;
    } else if (before == WRITE_SUBSCRIBERS_UNASKED && row->asked_ns != 0) {
        row->subscribers = WRITE_SUBSCRIBERS_UNKNOWN;
    }
    return row->subscribers != before;
}

void write_request_owner(struct write_conn *conn, int slot)
{
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    JSON_PUT(&body, JSON_TEXT("subject", conn->probe->slots[slot].subject));
    (void)send_query(conn, slot, WRITE_REQUEST_OWNER, JS_STREAM_NAMES, &body, 0);
    strbuf_destroy(&body);
}

void write_info_subject(const struct write_slot *row, char out[WRITE_INFO_SUBJECT_BYTES])
{
    (void)snprintf(out, WRITE_INFO_SUBJECT_BYTES, JS_STREAM_INFO "%s",
                   row->owner[0] != '\0' ? row->owner : row->stream);
}

bool write_take_query_denial(struct write_conn *conn, const struct nats_error *error)
{
    char subject[WRITE_INFO_SUBJECT_BYTES];
    bool is_connz = strcmp(error->denied_subject, SYS_PING_CONNZ) == 0;
    conn->is_connz_denied = conn->is_connz_denied || is_connz;
    for (int s = 0; s < WRITE_PROBE_SUBJECTS; s++) {
        struct write_slot *row = &conn->probe->slots[s];
        write_info_subject(row, subject);
        if (is_connz && row->subscribers != WRITE_SUBSCRIBERS_NONE) {
            (void)write_find_view(conn); /* it connects before the next request */
            row->asked_ns = row->subscribers == WRITE_SUBSCRIBERS_UNASKED ? 0 : row->asked_ns;
        } else if (row->hash != 0 && strcmp(subject, error->denied_subject) == 0 &&
                   write_may_probe(conn, s)) {
            conn->states[s].open_id = 0;
            conn->states[s].info_denied_until_ns = clock_mono_ns() + WRITE_DENIED_AGAIN_NS;
            if (row->subscribers == WRITE_SUBSCRIBERS_SOME ||
                (conn->probe->mode == WRITE_UNLESS_SUBSCRIBED &&
                 (row->may_have_mqtt || !write_may_stay_in_account(conn->probe, s)))) {
                write_emit(conn, s,
                           (struct evt_write){
                               .result = WRITE_DENIED, .rtt_ns = -1, .detail = error->text});
            }
            return true;
        }
    }
    return is_connz || strcmp(error->denied_subject, JS_STREAM_NAMES) == 0;
}
