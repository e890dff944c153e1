/*
 * connections.c - decode CONNZ replies into the table of connections, and work out their rates.
 *
 * Rules: a connection is its server, id and start time: a restarted server uses the same ids again. Rates
 *        use the server's clock, so that a delayed reply does not distort them.
 * See:   tests/unit/feeds/monitor/test_feed_connections.c
 */
#include "farshore/core/formats/connections.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"

#define RATE_LEAST_NS (500 * NS_PER_MS) /* the replies of one poll are closer together */

static const struct json_field fields[] = {
    {"cid", JSON_AS_U64(struct connection, id)},
    {"ip", JSON_AS_NAME(struct connection, ip)},
    {"port", JSON_AS_I64(struct connection, port)},
    {"start", JSON_AS_TIME(struct connection, start_ns)},
    {"rtt", JSON_AS_DURATION(struct connection, rtt_ns)},
    {"pending_bytes", JSON_AS_I64(struct connection, pending_bytes)},
    {"in_msgs", JSON_AS_I64(struct connection, totals[COUNTER_MSGS_IN])},
    {"out_msgs", JSON_AS_I64(struct connection, totals[COUNTER_MSGS_OUT])},
    {"in_bytes", JSON_AS_I64(struct connection, totals[COUNTER_BYTES_IN])},
    {"out_bytes", JSON_AS_I64(struct connection, totals[COUNTER_BYTES_OUT])},
    {"subscriptions", JSON_AS_I64(struct connection, subscriptions)},
    {"name", JSON_AS_NAME(struct connection, name)},
    {"lang", JSON_AS_NAME(struct connection, language)},
    {"version", JSON_AS_NAME(struct connection, version)},
    {"account", JSON_AS_NAME(struct connection, account)},
    {0},
};

static int64_t messages_of(const int64_t counters[CONNECTION_COUNTERS])
{
    return wide_add(counters[COUNTER_MSGS_IN], counters[COUNTER_MSGS_OUT]);
}

static struct connection *find_row(struct connections *table, const struct connection *report)
{
    for (size_t i = 0; i < table->count; i++) {
        struct connection *row = &table->rows[i];
        if (row->id == report->id && strcmp(row->server, report->server) == 0 &&
            strcmp(row->region, report->region) == 0) {
            return row;
        }
    }
    return NULL;
}

/* NULL: the table is full of busier ones. */
static struct connection *add_row(struct connections *table, const struct connection *report)
{
    if (table->count < CONNECTIONS_MOST) {
        return &table->rows[table->count++];
    }
    struct connection *least = &table->rows[0];
    for (size_t i = 1; i < table->count; i++) {
        if (messages_of(table->rows[i].totals) < messages_of(least->totals)) {
            least = &table->rows[i];
        }
    }
    table->is_cut = true;
    return messages_of(least->totals) < messages_of(report->totals) ? least : NULL;
}

static void set_rates(struct connection *report, const struct connection *before)
{
    if (before->start_ns != report->start_ns || before->base_at_ns <= 0 ||
        report->base_at_ns < before->base_at_ns) {
        return;
    }
    int64_t span_ns = report->base_at_ns - before->base_at_ns;
    if (span_ns < RATE_LEAST_NS) {
        memcpy(report->per_s, before->per_s, sizeof(report->per_s));
        memcpy(report->base_totals, before->base_totals, sizeof(report->base_totals));
        report->base_at_ns = before->base_at_ns;
        return;
    }
    for (size_t i = 0; i < CONNECTION_COUNTERS; i++) {
        if (before->base_totals[i] >= 0 && report->totals[i] >= before->base_totals[i]) {
            uint64_t added = (uint64_t)(report->totals[i] - before->base_totals[i]);
            report->per_s[i] = wide_signed(
                wide_mul_div(added, NS_PER_S, (uint64_t)span_ns, (uint64_t)span_ns / 2));
        }
    }
}

static void merge_report(struct connections *table, struct connection *report, bool only_pending)
{
    struct connection *row = find_row(table, report);
    for (size_t i = 0; i < CONNECTION_COUNTERS; i++) {
        report->totals[i] = wide_later(report->totals[i], -1);
        report->base_totals[i] = report->totals[i];
    }
    if (row != NULL) {
        set_rates(report, row);
    } else if (!only_pending || report->pending_bytes > 0) {
        row = add_row(table, report);
    }
    if (row != NULL) {
        *row = *report;
    }
}

bool connections_merge(struct connections *table, const struct jsz_server *server,
                       struct json_span data, bool only_pending, int64_t mono_ns)
{
    struct connection blank = {.port = -1,
                               .rtt_ns = -1,
                               .pending_bytes = -1,
                               .subscriptions = -1,
                               .totals = {-1, -1, -1, -1},
                               .per_s = {-1, -1, -1, -1},
                               .mono_ns = mono_ns};
    text_copy(blank.server, sizeof(blank.server), server->name);
    text_copy(blank.region, sizeof(blank.region), server->cluster);
    (void)json_get_time(data, "now", &blank.base_at_ns);
    if (json_type(data, "connections") == JSON_NULL) {
        return true;
    }
    struct json_list list = json_list(data, "connections");
    while (json_list_object(&list)) {
        struct connection report = blank;
        if (json_decode(list.item, fields, &report) && report.id != 0) {
            merge_report(table, &report, only_pending);
        }
    }
    return !list.in.has_failed;
}

void connections_expire(struct connections *table, int64_t mono_ns)
{
    for (size_t i = table->count; i > 0; i--) {
        if (mono_ns - table->rows[i - 1].mono_ns > CONNECTIONS_EXPIRE_NS) {
            table->rows[i - 1] = table->rows[--table->count];
        }
    }
    table->is_cut = table->is_cut && table->count == CONNECTIONS_MOST;
    table->mono_ns = mono_ns;
}

static int descending(int64_t one, int64_t other)
{
    return (one < other) - (one > other);
}

int connection_compare(const void *one, const void *other)
{
    const struct connection *a = one;
    const struct connection *b = other;
    int order = descending(wide_count(messages_of(a->per_s)), wide_count(messages_of(b->per_s)));
    order = order != 0 ? order : descending(a->pending_bytes, b->pending_bytes);
    order = order != 0 ? order : descending(messages_of(a->totals), messages_of(b->totals));
    order = order != 0 ? order : strcmp(a->server, b->server);
    return order != 0 ? order : (a->id > b->id) - (a->id < b->id);
}
