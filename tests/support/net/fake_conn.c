/*
 * fake_conn.c - NATS connections that a test plays.
 */
#include "fake_conn.h"

#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"

struct fake_nats fake_nats;

enum fs_status __wrap_nats_conn_open(struct nats_conn **out,
                                     const struct nats_conn_options *options, struct err *err);
enum fs_status __wrap_nats_conn_publish(struct nats_conn *conn,
                                        const struct nats_outgoing *message);
void __wrap_nats_conn_stop(struct nats_conn *conn);
enum fs_status __wrap_nats_conn_close(struct nats_conn *conn, int wait_ms);

enum fs_status __wrap_nats_conn_open(struct nats_conn **out,
                                     const struct nats_conn_options *options, struct err *err)
{
    (void)err;
    FS_ASSERT(fake_nats.conn_count < FAKE_CONNS);
    struct nats_conn *conn = &fake_nats.conns[fake_nats.conn_count++];
    conn->handler = options->handler;
    conn->gathers_writes = options->gathers_writes;
    conn->subscription_count = options->subscription_count;
    text_copy(conn->replies, sizeof(conn->replies), options->subscriptions[0].subject);
    *out = conn;
    return ST_OK;
}

enum fs_status __wrap_nats_conn_publish(struct nats_conn *conn, const struct nats_outgoing *message)
{
    if (fake_nats.publish_status != ST_OK) {
        return fake_nats.publish_status;
    }
    FS_ASSERT(fake_nats.message_count < FAKE_MESSAGES);
    struct fake_message *copy = &fake_nats.messages[fake_nats.message_count++];
    copy->conn = (size_t)(conn - fake_nats.conns);
    copy->order = message->order;
    text_copy(copy->subject, sizeof(copy->subject), message->subject);
    text_copy(copy->reply, sizeof(copy->reply), message->reply);
    text_copy(copy->body, sizeof(copy->body), message->body);
    return ST_OK;
}

void __wrap_nats_conn_stop(struct nats_conn *conn)
{
    (void)conn;
}

enum fs_status __wrap_nats_conn_close(struct nats_conn *conn, int wait_ms)
{
    (void)conn;
    (void)wait_ms;
    return ST_OK;
}

void fake_nats_reset(void)
{
    memset(&fake_nats, 0, sizeof(fake_nats));
}

void fake_set_state(size_t conn, enum conn_state state)
{
    const struct nats_conn_handler *handler = &fake_nats.conns[conn].handler;
    const struct nats_conn_report up = {.state = state, .server_id = "N1", .client_id = 10 + conn};
    const struct nats_conn_report down = {.state = state, .reason = "connection lost"};
    handler->on_state(handler->context, state == CONN_UP ? &up : &down);
}

void fake_deny(size_t conn, const char *text)
{
    const struct nats_conn_handler *handler = &fake_nats.conns[conn].handler;
    handler->on_trouble(handler->context, NATS_FAULT_PERMISSION, text, 0);
}

void fake_set_sent(size_t message, bool is_sent)
{
    const struct fake_message *sent = &fake_nats.messages[message];
    const struct nats_conn_handler *handler = &fake_nats.conns[sent->conn].handler;
    (is_sent ? handler->on_sent : handler->on_unsent)(handler->context, sent->reply);
}

void fake_deliver(size_t conn, size_t subscription, const char *subject, const char *body)
{
    const struct nats_conn_handler *handler = &fake_nats.conns[conn].handler;
    const struct nats_message message = {.subject = subject,
                                         .data = body,
                                         .length = strlen(body),
                                         .mono_ns = clock_mono_ns(),
                                         .status = body[0] == '\0' ? NATS_STATUS_NO_RESPONDERS : 0};
    handler->on_message(handler->context, subscription, &message);
}

void fake_reply(size_t message, const char *body)
{
    FS_ASSERT(message < fake_nats.message_count);
    fake_deliver(fake_nats.messages[message].conn, 0, fake_nats.messages[message].reply, body);
}
