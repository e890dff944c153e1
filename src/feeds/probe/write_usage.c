/*
 * write_usage.c - poll each account's JetStream limits and usage, through the write probe's logins.
 *
 * Why:   a trace passes a full account or server, which would refuse a real write. Also, only a meta leader
 *        reports the limits, and a failover without one must know them before its rescue. The system
 *        account cannot read them.
 * Rules: one connection of each account polls. A denied request is repeated rarely, because the server
 *        logs each.
 * See:   src/core/events/source_accounts.c; tests/integration/keep_names/step_down.py
 */
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"
#include "write_impl.h"

#define POLL_NS (10 * NS_PER_S)
#define FULL_POLL_NS (2 * NS_PER_S) /* to notice soon that there is space again */
#define FRESH_NS (3 * POLL_NS)
#define DENIED_NS (10 * NS_PER_MINUTE)
#define USAGE_BYTES 4096 /* five tiers need half of that */

static bool can_poll(const struct write_conn *conn, int64_t now_ns)
{
    return conn->is_up && !conn->is_view && !conn->is_deaf &&
           conn->account_state == WRITE_ACCOUNT_KNOWN && now_ns >= conn->usage_due_ns;
}

/* Across domains an account has separate limits in each region. */
static bool has_same_usage(const struct write_conn *conn, const struct write_conn *other)
{
    return strcmp(other->account_key, conn->account_key) == 0 &&
           (!conn->probe->is_across_domains || strcmp(other->name, conn->name) == 0);
}

/* Postpone the polls of all connections in the account. */
static void postpone_account(const struct write_conn *conn, int64_t due_ns)
{
    for (int c = 0; c < conn->probe->conn_count; c++) {
        struct write_conn *other = &conn->probe->conns[c];
        if (has_same_usage(conn, other) && other->usage_due_ns < due_ns) {
            other->usage_due_ns = due_ns;
        }
    }
}

void write_poll_usage(struct write_probe *probe, int64_t now_ns)
{
    const struct write_request tag = {.kind = WRITE_REQUEST_USAGE};
    const struct nats_request_options options = {.tag = &tag, .tag_bytes = sizeof(tag)};
    for (int c = 0; c < probe->conn_count; c++) {
        struct write_conn *conn = &probe->conns[c];
        if (can_poll(conn, now_ns)) {
            (void)nats_request_send(&conn->link,
                                    &(struct nats_outgoing){.subject = JS_ACCOUNT_INFO, .body = ""},
                                    &options, NULL);
            postpone_account(conn, now_ns + POLL_NS);
            conn->usage_due_ns += POLL_NS / 2; /* it may be silent, so another one polls next */
        }
    }
}

/* The counts of API requests differ in each reply, and would have all of it recorded again. NULL without memory. */
static char *copy_usage(struct json_span info)
{
    static const struct edit without_counts = {"api", NULL};
    TEXT_BUF(text);
    bool is_edited = edit_object(info.text, info.length, &without_counts, 1, &text, NULL) == ST_OK;
    return is_edited ? strdup(text.text) : NULL;
}

void write_read_usage(const struct nats_reply *reply)
{
    const struct nats_message *message = reply->message;
    struct json_span info = json_span(message->data, message->length);
    struct write_conn *conn = reply->request->link->context;
    if (info.length < USAGE_BYTES && json_is_valid(info) && !json_has(info, "error")) {
        struct write_usage space;
        write_decode_usage(info.text, info.length, &space);
        free(atomic_exchange(&conn->usage, copy_usage(info)));
        nats_reply_post(reply, &space, sizeof(space));
    }
}

static void share_space(const struct write_conn *conn, const struct write_usage *space)
{
    for (int c = 0; c < conn->probe->conn_count; c++) {
        struct write_conn *other = &conn->probe->conns[c];
        if (has_same_usage(conn, other)) {
            other->space = *space;
            other->space_ns = clock_mono_ns();
        }
    }
}

void write_take_usage(struct write_conn *conn, const struct nats_result *result)
{
    AUTO_FREE char *usage = atomic_exchange(&conn->usage, NULL);
    /* Finer digits would be noise in the recording. */
    int64_t age_ns = (result->rtt_ns / NS_PER_MS + 1) * NS_PER_MS;
    const struct event event = {
        .type = EVT_ACCOUNT_USAGE,
        .u.account_usage = {.account_key = conn->account_key, .age_ns = age_ns, .raw = usage}};
    /* The connection may have been in another account when it sent the request. */
    if (usage != NULL && conn->account_state == WRITE_ACCOUNT_KNOWN &&
        result->request->sent_ns >= conn->up_ns) {
        share_space(conn, result->data);
        if (conn->probe->reports_usage) {
            conn->probe->sink.put(conn->probe->sink.context, &event);
        }
    }
}

void write_usage_denied(struct write_conn *conn)
{
    conn->usage_due_ns = clock_mono_ns() + DENIED_NS;
    if (conn->probe->reports_usage) {
        write_note(conn, SEV_WARN,
                   "the account's limits are not saved for a failover, and a full account is not "
                   "noticed: allow this login to publish to " JS_ACCOUNT_INFO);
    }
}

void write_apply_limits(struct write_conn *conn, int slot, struct evt_write *found)
{
    const struct write_probe *probe = conn->probe;
    const struct write_target target =
        probe->describe(probe->context, conn->name, probe->slots[slot].account, found->stream);
    bool is_sampled = conn->space_ns != 0 && clock_mono_ns() - conn->space_ns < FRESH_NS;
    if (target.is_server_full) {
        found->result = WRITE_ERROR;
        found->code = JS_ERR_NO_RESOURCES;
        found->detail = "the leader's server has exceeded its JetStream storage limit";
    } else if (is_sampled && target.replicas > 0 && target.replicas <= ACCOUNT_TIERS &&
               conn->space.is_full[target.replicas - 1][target.is_in_memory]) {
        found->result = WRITE_ERROR;
        found->code = JS_ERR_ACCOUNT_FULL;
        found->detail = "the account has reached its JetStream storage limit";
        conn->usage_due_ns = wide_least(conn->usage_due_ns, conn->space_ns + FULL_POLL_NS);
    }
}
