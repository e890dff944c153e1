/*
 * write_usage.c - poll each account's JetStream limits and usage, through the write probe's logins.
 *
 * Why:   only a meta leader reports them, and a failover without one must know them before its rescue.
 *        The system account cannot read the limits.
 * Rules: one connection of each account polls. A denied request is repeated rarely, because the server
 *        logs each.
 * See:   src/core/events/source_accounts.c; tests/integration/keep_names/step_down.py
 */
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"
#include "write_impl.h"

#define POLL_NS (10 * NS_PER_S)
#define DENIED_NS (10 * NS_PER_MINUTE)
#define USAGE_BYTES 4096 /* five tiers need half of that */

static bool can_poll(const struct write_conn *conn, int64_t now_ns)
{
    return conn->is_up && !conn->is_view && !conn->is_deaf &&
           conn->account_state == WRITE_ACCOUNT_KNOWN && now_ns >= conn->usage_due_ns;
}

/* Postpone the polls of all connections in the account. */
static void postpone_account(const struct write_conn *conn, int64_t due_ns)
{
    for (int c = 0; c < conn->probe->conn_count; c++) {
        struct write_conn *other = &conn->probe->conns[c];
        if (strcmp(other->account_key, conn->account_key) == 0 && other->usage_due_ns < due_ns) {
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

void write_read_usage(const struct nats_reply *reply)
{
    const struct nats_message *message = reply->message;
    struct json_span info = json_span(message->data, message->length);
    struct write_conn *conn = reply->request->link->context;
    if (info.length < USAGE_BYTES && json_is_valid(info) && !json_has(info, "error")) {
        free(atomic_exchange(&conn->usage, strndup(info.text, info.length)));
        nats_reply_post(reply, "", 0);
    }
}

void write_take_usage(struct write_conn *conn, const struct nats_result *result)
{
    char *usage = atomic_exchange(&conn->usage, NULL);
    const struct event event = {.type = EVT_ACCOUNT_USAGE,
                                .u.account_usage = {.account_key = conn->account_key,
                                                    .age_ns = result->rtt_ns,
                                                    .raw = usage}};
    /* The connection may have been in another account when it sent the request. */
    if (usage != NULL && conn->account_state == WRITE_ACCOUNT_KNOWN &&
        result->request->sent_ns >= conn->up_ns) {
        conn->probe->sink.put(conn->probe->sink.context, &event);
    }
    free(usage);
}

void write_usage_denied(struct write_conn *conn)
{
    conn->usage_due_ns = clock_mono_ns() + DENIED_NS;
    write_note(conn, SEV_WARN,
               "the account's limits are not saved for a failover: allow this login to publish "
               "to " JS_ACCOUNT_INFO);
}
