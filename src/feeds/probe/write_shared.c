/*
 * write_shared.c - keep write probes away from subjects that other accounts can receive.
 *
 * How:   a view connection requests each account's details from every server. A subject is probed only
 *        once they show that it stays in its account, and unchanged (core/formats/account_routes.h).
 * Rules: the servers' configurations may differ, so one server's route counts for a minute.
 * See:   docs/reference/configuration.md "Write probes"; tests/unit/feeds/probe/test_write_shared.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/core/formats/js_api.h"
#include "write_impl.h"

#define WINDOW_NS (2 * NS_PER_S)
#define AGAIN_NS (10 * NS_PER_S)
#define SHARED_NS NS_PER_MINUTE

static bool is_of_account(const struct write_slot *row, const struct write_slot *other)
{
    return row->hash != 0 && strcmp(row->account_key, other->account_key) == 0;
}

static bool can_query(const struct write_conn *conn)
{
    return conn->is_view && conn->is_up && !conn->is_deaf && !conn->is_details_denied;
}

static bool send_query(struct write_conn *view, int slot)
{
    const struct write_slot *row = &view->probe->slots[slot];
    const struct write_request tag = {
        .kind = WRITE_REQUEST_ROUTES, .subject = row->hash, .slot = slot};
    const struct nats_request_options options = {.replies = NATS_REPLIES_MANY,
                                                 .timeout_ns = WINDOW_NS,
                                                 .tag = &tag,
                                                 .tag_bytes = sizeof(tag)};
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    account_routes_request(row->account_key, &body);
    const struct nats_outgoing message = {.subject = SYS_PING_ACCOUNTZ, .body = body.text};
    bool is_sent =
        !body.has_failed && nats_request_send(&view->link, &message, &options, NULL) == ST_OK;
    strbuf_destroy(&body);
    return is_sent;
}

void write_check_routes(struct write_probe *probe, int slot, int64_t now_ns)
{
    const struct write_slot *row = &probe->slots[slot];
    bool is_sent = false;
    if (row->routes_asked_ns != 0 &&
        now_ns - row->routes_asked_ns < (row->has_routes ? AGAIN_NS : WINDOW_NS)) {
        return;
    }
    /* Each region may be a JetStream domain with a system account of its own. */
    for (int c = 0; c < probe->conn_count; c++) {
        is_sent = (can_query(&probe->conns[c]) && send_query(&probe->conns[c], slot)) || is_sent;
    }
    for (int s = 0; s < WRITE_PROBE_SUBJECTS && is_sent; s++) {
        if (is_of_account(&probe->slots[s], row)) {
            probe->slots[s].routes_asked_ns = now_ns;
        }
    }
}

static void note_shared(struct write_probe *probe, int slot)
{
    char line[2 * SUBJECT_BYTES];
    (void)snprintf(line, sizeof(line),
                   "%s is exported, imported or mapped, so the stream's leader is queried instead",
                   probe->slots[slot].subject);
    for (int c = 0; c < probe->conn_count; c++) {
        if (!probe->conns[c].is_view && write_may_probe(&probe->conns[c], slot)) {
            write_note(&probe->conns[c], SEV_INFO, line);
            return;
        }
    }
}

void write_take_routes(struct write_probe *probe, int slot, const struct account_routes *routes)
{
    int64_t now_ns = clock_mono_ns();
    size_t found = 0;
    for (int s = 0; s < WRITE_PROBE_SUBJECTS && routes->is_known; s++) {
        struct write_slot *row = &probe->slots[s];
        if (!is_of_account(row, &probe->slots[slot])) {
            continue;
        }
        row->has_routes = true;
        if (account_routes_take(routes, row->subject)) {
            if (row->shared_ns == 0 && found++ == 0) {
                note_shared(probe, s);
            }
            row->shared_ns = now_ns;
        } else if (now_ns - row->shared_ns >= SHARED_NS) {
            row->shared_ns = 0;
        }
    }
}

bool write_may_stay_in_account(const struct write_probe *probe, int slot)
{
    bool can_be_known = probe->slots[slot].has_routes;
    for (int c = 0; c < probe->conn_count; c++) {
        can_be_known = can_be_known || can_query(&probe->conns[c]);
    }
    return can_be_known && probe->slots[slot].shared_ns == 0;
}
