/*
 * link_gauge.c - see link_gauge.h.
 *
 * Facts: a sender counts bytes when it queues them, and lowers pending_bytes only after it has written
 *        a whole batch, which can take seconds (2.15.3). So only the receiver's count gives a rate.
 * See:   tests/unit/actions/client/test_link_pace.c
 */
#include "link_gauge.h"

#include "farshore/actions/link_pace.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/wide.h"

#define FRESH_NS (4 * NS_PER_S)
#define INTERVAL_LEAST_NS (200 * NS_PER_MS) /* a shorter one would turn a burst into a rate */

static bool is_fresh(int64_t at_ns, int64_t now_ns)
{
    return at_ns != 0 && now_ns - at_ns < FRESH_NS;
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
        if (unused == NULL && !is_fresh(wide_later(row->pending_ns, row->arrived_ns), now_ns)) {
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
    sender->pending_bytes[1] = is_fresh(sender->pending_ns, now_ns) ? sender->pending_bytes[0] : 0;
    sender->pending_bytes[0] = wide_signed(json_u64(connection, "pending_bytes"));
    sender->pending_ns = now_ns;
}

static void take_inbound(struct link_sender *sender, struct json_span connection,
                         int64_t counted_at_ns, int64_t now_ns)
{
    int64_t bytes = wide_signed(json_u64(connection, "in_bytes"));
    int64_t interval_ns = wide_minus(counted_at_ns, sender->counted_at_ns);
    bool is_comparable = is_fresh(sender->arrived_ns, now_ns) && interval_ns >= INTERVAL_LEAST_NS;
    sender->bytes_per_s =
        is_comparable ? wide_scale(wide_minus(bytes, sender->arrived_bytes), NS_PER_S, interval_ns)
                      : 0;
    sender->arrived_bytes = bytes;
    sender->arrived_ns = now_ns;
    sender->counted_at_ns = counted_at_ns;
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
            take_inbound(sender, connection, wide_count(counted_at_ns), now_ns);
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
        int64_t rate = is_fresh(sender->arrived_ns, now_ns) ? sender->bytes_per_s : 0;
        /* The rate is that of a busy connection only if bytes have waited since the reply before. */
        int64_t waiting = wide_least(sender->pending_bytes[0], sender->pending_bytes[1]);
        load.bytes_per_s = wide_add(load.bytes_per_s, rate);
        if (is_fresh(sender->pending_ns, now_ns) && waiting > LINK_NEGLIGIBLE_BYTES) {
            load.backlog_ns =
                wide_later(load.backlog_ns, wide_scale(waiting, NS_PER_S, wide_later(rate, 1)));
        }
    }
    return load;
}

bool link_gauge_has_both(const struct link_gauge *gauge, int64_t now_ns)
{
    return is_fresh(gauge->answered_ns[0], now_ns) && is_fresh(gauge->answered_ns[1], now_ns);
}
