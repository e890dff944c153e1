/*
 * link_gauge.c - see link_gauge.h.
 *
 * See: core/util/gateway_queue.c; tests/unit/actions/client/test_link_pace.c
 */
#include "link_gauge.h"

#include "farshore/base/text.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/wide.h"

#define FRESH_NS (4 * NS_PER_S)

static bool is_fresh(int64_t at_ns, int64_t now_ns)
{
    return at_ns != 0 && now_ns - at_ns < FRESH_NS;
}

static bool is_reported(const struct link_sender *sender, int64_t now_ns)
{
    return is_fresh(wide_later(sender->sent_ns, sender->queue.arrived.mono_ns), now_ns);
}

/* A restarted server has a new id, so a new one takes the row of any that is no longer reported. */
static struct link_sender *find_sender(struct link_sender *rows, struct json_span id_json,
                                       int64_t now_ns)
{
    struct link_sender sender = {0}, *unused = NULL;
    if (!json_get_text(id_json, "", sender.id, sizeof(sender.id))) {
        return NULL;
    }
    for (struct link_sender *row = rows; row < rows + LINK_SENDERS_MOST; row++) {
        if (text_equal(row->id, sender.id)) {
            return row;
        }
        if (unused == NULL && !is_reported(row, now_ns)) {
            unused = row;
        }
    }
    if (unused != NULL) {
        *unused = sender;
    }
    return unused;
}

static void take_outbound(struct link_sender *sender, struct json_span connection, int64_t now_ns)
{
    const struct gateway_sent sent = {wide_signed(json_u64(connection, "out_bytes")),
                                      wide_signed(json_u64(connection, "pending_bytes"))};
    sender->queue.has_sample = is_fresh(sender->sent_ns, now_ns);
    gateway_queue_take_sent(&sender->queue, sender->sent, sent, now_ns, LINK_POLL_NS);
    sender->sent = sent;
    sender->sent_ns = now_ns;
}

static void take_reply(struct link_gauge *gauge, size_t region, struct json_span data,
                       int64_t now_ns)
{
    const char *other = gauge->regions[1 - region];
    struct json_span outbound = json_member(json_get(data, "outbound_gateways"), other);
    struct json_span inbound = json_member(json_get(data, "inbound_gateways"), other);
    struct link_sender *sender =
        find_sender(gauge->senders[1 - region], json_get(data, "server_id"), now_ns);
    int64_t counted_at_ns = 0;
    if (sender != NULL) {
        take_outbound(sender, json_get(outbound, "connection"), now_ns);
    }
    (void)json_get_time(data, "now", &counted_at_ns);
    for (struct json_list rows = json_list(inbound, ""); json_list_object(&rows);) {
        struct json_span connection = json_get(rows.item, "connection");
        sender = find_sender(gauge->senders[region], json_get(connection, "name"), now_ns);
        if (sender != NULL) {
            gateway_queue_take_arrived(&sender->queue,
                                       wide_signed(json_u64(connection, "in_bytes")),
                                       wide_count(counted_at_ns), now_ns);
        }
    }
}

void link_gauge_take(struct link_gauge *gauge, size_t region, struct json_span replies,
                     int64_t now_ns)
{
    for (struct json_lines lines = json_lines(replies); json_lines_next(&lines);) {
        if (json_is_text(lines.item, "server.cluster", gauge->regions[region])) {
            gauge->answered_ns[region] = now_ns;
            take_reply(gauge, region, json_get(lines.item, "data"), now_ns);
        }
    }
}

struct link_load link_gauge_load(const struct link_gauge *gauge, size_t direction, int64_t now_ns)
{
    struct link_load load = {0};
    for (size_t i = 0; i < LINK_SENDERS_MOST; i++) {
        const struct link_sender *sender = &gauge->senders[direction][i];
        if (is_fresh(sender->sent_ns, now_ns)) {
            link_load_add(&load, &sender->queue, now_ns);
        }
    }
    return load;
}

bool link_gauge_has_both(const struct link_gauge *gauge, int64_t now_ns)
{
    return is_fresh(gauge->answered_ns[0], now_ns) && is_fresh(gauge->answered_ns[1], now_ns);
}
