/*
 * source_servers.c - servers, their load and their gateways, from replies and pushes.
 *
 * Rules: a server is identified by its name; its id changes with each start. A SHUTDOWN holds until
 *        a new process replies, or the same one does much later (a late reply is not a return). A
 *        gateway that a complete reply omits is gone: the servers keep no trace of it.
 * See:   tests/unit/core/sources/test_model_servers.c
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/health/regions/slow_servers.h"
#include "core/health/regions/witness_impl.h"
#include "core/model/wiring.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "source.h"

#define LATE_REPLY_NS (3 * NS_PER_S)
#define LEFTOVER_NS (NS_PER_S / 2) /* parts of one reply are posted within milliseconds */

/* A push that was queued during a stall has an unknown time. */
static int64_t time_of_answer(const struct model *model, const struct evt_server *event)
{
    if (event->kind == ASK_PUSH && witness_is_refilling(model)) {
        return NEVER;
    }
    return model_time_of_reply(model, event->rtt_ns, QUEUED_NS);
}

/* A sign of life of a server also counts for its region, and shows that our network works. */
static void note_sign_of_life(struct model *model, struct server_row *row, int64_t at_mono_ns)
{
    if (at_mono_ns == NEVER) {
        return;
    }
    if (judge_is_deaf(model)) {
        model->hearing_mono_ns = model->mono_ns;
    }
    struct region_row *region = &model->regions[row->region];
    if (region->last_mono_ns != NEVER &&
        model_age(model, region->last_mono_ns) > MISSES * model->interval_ns) {
        region->back_mono_ns = model->mono_ns;
    }
    int64_t *times[] = {&row->last_mono_ns, &model->last_answer_mono_ns, &region->last_mono_ns,
                        &region->life_mono_ns};
    for (size_t i = 0; i < ARRAY_COUNT(times); i++) {
        *times[i] = at_mono_ns > *times[i] ? at_mono_ns : *times[i];
    }
}

static void apply_server(struct model *model, const struct event *any)
{
    const struct evt_server *event = &any->u.server;
    uint32_t server = server_take(model, event->server, event->cluster);
    if (server == ROW_NONE) {
        return;
    }
    uint32_t cluster = model_region(model, event->cluster);
    if (cluster != ROW_NONE && cluster != model->servers[server].region) {
        server_move(model, server, cluster);
    }
    struct server_row *row = &model->servers[server];
    if (row->has_shut_down) {
        bool is_new_process = event->id != NULL && !text_equal(event->id, row->bye_id);
        if (!is_new_process && model_age(model, row->bye_mono_ns) < LATE_REPLY_NS) {
            return;
        }
        row->has_shut_down = false;
        row->is_lameduck = false;
    }
    if (!text_equal(row->id, event->id)) {
        row->is_lameduck = false;
        row->meta.has_empty_log = TRI_UNKNOWN;
        row->id_mono_ns = model->mono_ns;
        model_set_text(model, &row->id, event->id);
    }
    model_set_text(model, &row->version, event->version);
    model_set_text(model, &row->host, event->host);
    row->has_jetstream = event->has_jetstream;
    row->has_gate = event->has_gate;
    int64_t at_mono_ns = time_of_answer(model, event);
    row->reply_mono_ns = at_mono_ns;
    note_sign_of_life(model, row, at_mono_ns);
    struct region_row *region = &model->regions[row->region];
    uint32_t via = model_find_region(model, event->via);
    if (via != ROW_NONE && event->kind != ASK_PUSH) {
        region->via = via;
        if (via == row->region && at_mono_ns > row->own_mono_ns) {
            row->own_mono_ns = at_mono_ns;
        }
    }
    if (event->rtt_ns >= 0) {
        row->rtt_ns = event->rtt_ns;
        row->rtt_mono_ns = model->mono_ns;
        slow_servers_note_reply(model, row, event);
    }
    judge_server(model, server);
    judge_life(model, row->region);
}

static void sum_clients(struct model *model, uint32_t region)
{
    int64_t total = 0;
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->region == region && row->state == SERVER_UP) {
            total = wide_add(total, row->connections);
        }
    }
    series_add(&model->regions[region].clients, model->mono_ns, total);
}

static void apply_stats(struct model *model, const struct event *any)
{
    const struct evt_stats *event = &any->u.stats;
    uint32_t server = model_find_server(model, event->server);
    if (server == ROW_NONE) {
        return;
    }
    struct server_row *row = &model->servers[server];
    row->stats_mono_ns = model->mono_ns;
    row->start_ns = event->start_ns != 0 ? event->start_ns : row->start_ns;
    row->connections = wide_count(event->connections);
    row->subscriptions = wide_count(event->subscriptions);
    row->slow_consumers = wide_count(event->slow_consumers);
    row->cpu_milli_pct = wide_count(event->cpu_milli_pct);
    row->mem_bytes = wide_count(event->mem_bytes);
    series_add(&row->clients, model->mono_ns, row->connections);
    sum_clients(model, row->region);
    row->push_mono_ns = event->is_push ? model->mono_ns : row->push_mono_ns;
    if (event->is_push && event->raw != NULL) {
        model_set_raw(model, &row->raw_stats, event->raw);
    }
}

/* Add the peer, so that a server that never replied counts as silent. */
static void apply_replica(struct model *model, const struct event *any)
{
    (void)server_take(model, any->u.replica.peer, any->u.replica.cluster);
}

static void apply_bye(struct model *model, const struct event *any)
{
    const struct evt_bye *event = &any->u.bye;
    uint32_t server = server_take(model, event->server, event->cluster);
    if (server == ROW_NONE) {
        return;
    }
    struct server_row *row = &model->servers[server];
    if (row->id != NULL && event->id != NULL && !text_equal(row->id, event->id)) {
        return; /* from an earlier process */
    }
    if (event->kind == BYE_LAMEDUCK) {
        if (!row->is_lameduck) {
            NOTE_OF(model, TOPIC_SERVER, SEV_WARN, "server ", row->name, " entered lame duck mode");
        }
        row->is_lameduck = true;
        return;
    }
    row->has_shut_down = true;
    row->bye_mono_ns = model->mono_ns;
    model_set_text(model, &row->bye_id, event->id);
    judge_server(model, server);
    judge_links_of(model, row->region);
    judge_meta(model);
    judge_regions(model);
}

/* ---- gateways ---- */

static void count_arrived(struct model *model, const struct server_row *receiver,
                          const struct evt_gateway *event)
{
    for (uint32_t i = 0; event->peer_id != NULL && i < model->server_count; i++) {
        struct server_row *sender = &model->servers[i];
        if (text_equal(sender->id, event->peer_id) &&
            server_outbound(sender, receiver->region) != NULL) {
            gateway_queue_take_arrived(&server_take_gateway(model, sender, receiver->region)->queue,
                                       wide_count(event->bytes), model->mono_ns, model->mono_ns);
        }
    }
}

/* Inbound traffic on a gateway is a sign of life of the remote region. */
static void take_inbound(struct model *model, struct server_row *row,
                         const struct evt_gateway *event)
{
    row->inbounds_taken = wide_add(row->inbounds_taken, 1);
    uint32_t remote = model_region(model, event->remote);
    struct gateway_row *gateway = remote != ROW_NONE && remote != row->region
                                      ? server_take_gateway(model, row, remote)
                                      : NULL;
    if (gateway != NULL) {
        gateway->in_taken = wide_add(gateway->in_taken, wide_count(event->msgs));
        count_arrived(model, row, event);
    }
}

static bool is_silent_id(const struct model *model, const char *id)
{
    for (uint32_t i = 0; id != NULL && i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (row->name != NULL && text_equal(row->id, id)) {
            return row->state != SERVER_UP && row->state != SERVER_STALE;
        }
    }
    return id != NULL;
}

static void apply_gateway(struct model *model, const struct event *any)
{
    const struct evt_gateway *event = &any->u.gateway;
    uint32_t server = model_find_server(model, event->server);
    if (server == ROW_NONE) {
        return;
    }
    struct server_row *row = &model->servers[server];
    if (event->direction == GATEWAY_INBOUND) {
        take_inbound(model, row, event);
        return;
    }
    row->gateways_taken = wide_add(row->gateways_taken, 1);
    uint32_t remote = model_region(model, event->remote);
    if (remote == ROW_NONE || remote == row->region) {
        return;
    }
    struct gateway_row *gateway = server_take_gateway(model, row, remote);
    if (gateway == NULL || model_link(model, row->region, remote) == NULL) {
        return;
    }
    transfer_count(model, row->region, gateway, event);
    gateway->queue.has_sample = gateway->queue.has_sample && gateway->is_up;
    gateway_queue_take_sent(&gateway->queue,
                            (struct gateway_sent){gateway->bytes, gateway->pending_bytes},
                            (struct gateway_sent){event->bytes, event->pending_bytes},
                            model->mono_ns, model->interval_ns);
    if (event->rtt_ns >= 0 && (event->rtt_ns != gateway->rtt_ns || !gateway->is_up)) {
        gateway->rtt_ns = event->rtt_ns;
        gateway->rtt_mono_ns = model->mono_ns;
    }
    int64_t msgs = wide_count(event->msgs);
    bool is_same = gateway->is_up && msgs >= gateway->msgs;
    gateway->prev_msgs = is_same ? gateway->msgs : msgs;
    gateway->prev_mono_ns = is_same ? gateway->mono_ns : NEVER;
    gateway->msgs = msgs;
    gateway->bytes = wide_count(event->bytes);
    gateway->pending_bytes = wide_count(event->pending_bytes);
    gateway->mono_ns = model->mono_ns;
    int64_t uptime_ns =
        event->uptime_ns < 0 || event->uptime_ns > MONO_MAX_NS ? 0 : event->uptime_ns;
    gateway->up_mono_ns = model->mono_ns - uptime_ns;
    gateway->is_peer_silent = is_silent_id(model, event->peer_id);
    gateway->is_listed = true;
}

/* An incomplete reply marks no gateway as down. Leftovers of an earlier, unfinished reply do not
 * count. */
static void apply_gateways(struct model *model, const struct event *any)
{
    const struct evt_gateways *event = &any->u.gateways;
    uint32_t server = model_find_server(model, event->server);
    if (server == ROW_NONE) {
        return;
    }
    struct server_row *row = &model->servers[server];
    bool is_whole = row->gateways_taken >= event->outbound;
    bool has_leftovers = row->gateways_taken > event->outbound;
    for (uint32_t i = 0; i < row->gateway_count; i++) {
        struct gateway_row *gateway = &row->gateways[i];
        if (wiring_link_kind(model, row->region, gateway->remote) != LINK_BY_GATEWAYS) {
            continue;
        }
        bool is_old = has_leftovers && (gateway->mono_ns == NEVER ||
                                        model->mono_ns - gateway->mono_ns >= LEFTOVER_NS);
        bool is_listed = gateway->is_listed && !is_old;
        gateway->is_up = is_listed || (gateway->is_up && !is_whole);
        gateway->is_listed = false;
        if (row->inbounds_taken == event->inbound) {
            if (gateway->in_msgs >= 0 && gateway->in_taken > gateway->in_msgs) {
                gateway->received_mono_ns = model->mono_ns;
                gateway->received_span_ns = model->mono_ns - gateway->in_mono_ns;
            }
            gateway->in_msgs = gateway->in_taken;
            gateway->in_mono_ns = model->mono_ns;
        }
        gateway->in_taken = 0;
    }
    row->inbounds_taken = 0;
    row->gateways_taken = 0;
    row->gateways_mono_ns = model->mono_ns;
    uint64_t before = model->changes;
    judge_links_of(model, row->region);
    if (model->changes != before) {
        judge_regions(model); /* else the next tick does */
    }
}

static void apply_gateway_config(struct model *model, const struct event *any)
{
    const struct evt_gateway_config *event = &any->u.gateway_config;
    uint32_t from = model_region(model, event->cluster);
    uint32_t to = model_region(model, event->remote);
    if (from != ROW_NONE && to != ROW_NONE && from != to) {
        model_link(model, from, to);
    }
}

/* ---- event types ---- */

static const struct event_field server_fields[] = {
    KEY_TEXT("server", server.server),
    TEXT("id", server.id),
    TEXT("cluster", server.cluster),
    TEXT("version", server.version),
    TEXT("host", server.host),
    TEXT("via", server.via),
    KEY_ENUM("kind", server.kind, names_ask_kind),
    MOVES("rtt_ns", server.rtt_ns, UNIT_NS, RTT_STEP),
    BOOL("has_jetstream", server.has_jetstream),
    ENUM("has_gate", server.has_gate, names_tri),
};

static const struct event_field stats_fields[] = {
    KEY_TEXT("server", stats.server),
    TEXT("cluster", stats.cluster),
    I64("start_ns", stats.start_ns, UNIT_UTC_NS),
    I64("connections", stats.connections, UNIT_COUNT),
    I64("subscriptions", stats.subscriptions, UNIT_COUNT),
    I64("slow_consumers", stats.slow_consumers, UNIT_COUNT),
    MOVES("cpu_milli_pct", stats.cpu_milli_pct, UNIT_MILLI_PCT, 1),
    MOVES("mem_bytes", stats.mem_bytes, UNIT_BYTES, 1),
    MOVES("in_msgs", stats.in_msgs, UNIT_MSGS, 1),
    MOVES("out_msgs", stats.out_msgs, UNIT_MSGS, 1),
    MOVES("in_bytes", stats.in_bytes, UNIT_BYTES, 1),
    MOVES("out_bytes", stats.out_bytes, UNIT_BYTES, 1),
    I64("active_servers", stats.active_servers, UNIT_COUNT),
    KEY_BOOL("is_push", stats.is_push),
    TEXT("raw", stats.raw),
};

static const struct event_field bye_fields[] = {
    KEY_TEXT("server", bye.server),
    TEXT("id", bye.id),
    TEXT("cluster", bye.cluster),
    ENUM("kind", bye.kind, names_bye_kind),
};

static const struct event_field replica_fields[] = {
    KEY_TEXT("server", replica.server),
    TEXT("cluster", replica.cluster),
    KEY_TEXT("peer", replica.peer),
};

static const struct event_field gateway_fields[] = {
    KEY_TEXT("server", gateway.server),
    TEXT("cluster", gateway.cluster),
    KEY_TEXT("remote", gateway.remote),
    KEY_ENUM("direction", gateway.direction, names_gateway_direction),
    KEY_TEXT("peer_id", gateway.peer_id),
    I64("rtt_ns", gateway.rtt_ns, UNIT_NS),
    MOVES("msgs", gateway.msgs, UNIT_MSGS, 1),
    MOVES("bytes", gateway.bytes, UNIT_BYTES, 1),
    I64("pending_bytes", gateway.pending_bytes, UNIT_BYTES),
    CLOCK("uptime_ns", gateway.uptime_ns, UNIT_NS, NS_PER_S),
    BOOL("is_configured", gateway.is_configured),
};

static const struct event_field gateways_fields[] = {
    KEY_TEXT("server", gateways.server),
    TEXT("cluster", gateways.cluster),
    I64("outbound", gateways.outbound, UNIT_COUNT),
    I64("inbound", gateways.inbound, UNIT_COUNT),
};

static const struct event_field gateway_config_fields[] = {
    KEY_TEXT("server", gateway_config.server),
    TEXT("cluster", gateway_config.cluster),
    KEY_TEXT("remote", gateway_config.remote),
};

static const struct event_info events[] = {
    {.type = EVT_SERVER,
     .name = "server",
     BODY(server),
     FIELDS(server_fields),
     .apply = apply_server},
    {.type = EVT_STATS, .name = "stats", BODY(stats), FIELDS(stats_fields), .apply = apply_stats},
    {.type = EVT_BYE, .name = "bye", BODY(bye), FIELDS(bye_fields), .apply = apply_bye},
    {.type = EVT_REPLICA,
     .name = "replica",
     BODY(replica),
     FIELDS(replica_fields),
     .apply = apply_replica},
    {.type = EVT_GATEWAY,
     .name = "gateway",
     BODY(gateway),
     FIELDS(gateway_fields),
     .apply = apply_gateway},
    {.type = EVT_GATEWAYS,
     .name = "gateways",
     BODY(gateways),
     FIELDS(gateways_fields),
     .apply = apply_gateways},
    {.type = EVT_GATEWAY_CONFIG,
     .name = "gateway_config",
     BODY(gateway_config),
     FIELDS(gateway_config_fields),
     .apply = apply_gateway_config},
};

/* ---- tables ---- */

#define ROW struct link_row
static const struct state_field link_columns[] = {
    COLUMN_REF("from", from, region_table),
    COLUMN_REF("to", to, region_table),
    COLUMN_ENUM("state", state, names_link_state),
    COLUMN_SINCE("since", since),
    COLUMN("healed_mono_ns", healed_mono_ns, STATE_TIME),
    COLUMN_ARRAY("bar", bar, STATE_CHARS, STEPS),
    COLUMN("bar_step", bar_step, STATE_TIME),
    COLUMN_ADDED("was_connected", was_connected, STATE_BOOL),
    COLUMN_DERIVED("has_long_backlog", congestion.is_long, STATE_BOOL),
    COLUMN_DERIVED("backlog_mono_ns", congestion.changed_mono_ns, STATE_TIME),
    COLUMN_DERIVED("is_congested", congestion.is_on, STATE_BOOL),
    COLUMN_DERIVED("congested_mono_ns", congestion.since.mono_ns, STATE_TIME),
    COLUMN_DERIVED("congested_at_ns", congestion.since.at_ns, STATE_I64),
};
#undef ROW

static const struct state_table link_table = {
    .id = 2,
    .name = "link",
    FIELDS(link_columns),
    ARRAY(struct model, links, link_count, link_capacity),
    LIMIT(link_limit),
};

#define ROW struct server_row
static const struct state_field server_columns[] = {
    COLUMN_REF("next_free", next_free, server_table),
    COLUMN("name", name, STATE_TEXT),
    COLUMN("id", id, STATE_TEXT),
    COLUMN("version", version, STATE_TEXT),
    COLUMN("host", host, STATE_TEXT),
    COLUMN("bye_id", bye_id, STATE_TEXT),
    COLUMN("raw_stats", raw_stats, STATE_RAW),
    COLUMN_REF("region", region, region_table),
    COLUMN("has_jetstream", has_jetstream, STATE_BOOL),
    COLUMN("is_lameduck", is_lameduck, STATE_BOOL),
    COLUMN("has_said_bye", has_shut_down, STATE_BOOL),
    COLUMN("is_disabled", is_disabled, STATE_BOOL),
    COLUMN("last_mono_ns", last_mono_ns, STATE_TIME),
    COLUMN("past_mono_ns", past_mono_ns, STATE_TIME),
    COLUMN("reply_mono_ns", reply_mono_ns, STATE_TIME),
    COLUMN("own_mono_ns", own_mono_ns, STATE_TIME),
    COLUMN("bye_mono_ns", bye_mono_ns, STATE_TIME),
    COLUMN("rtt_ns", rtt_ns, STATE_TIME),
    COLUMN("rtt_mono_ns", rtt_mono_ns, STATE_TIME),
    COLUMN("push_mono_ns", push_mono_ns, STATE_TIME),
    COLUMN("stats_mono_ns", stats_mono_ns, STATE_TIME),
    COLUMN("start_ns", start_ns, STATE_I64),
    COLUMN("connections", connections, STATE_I64),
    COLUMN("subscriptions", subscriptions, STATE_I64),
    COLUMN("slow_consumers", slow_consumers, STATE_I64),
    COLUMN("cpu_milli_pct", cpu_milli_pct, STATE_I64),
    COLUMN("mem_bytes", mem_bytes, STATE_I64),
    COLUMN_SERIES("clients", clients),
    COLUMN("gateways_mono_ns", gateways_mono_ns, STATE_TIME),
    COLUMN("gateways_taken", gateways_taken, STATE_I64),
    COLUMN("inbounds_taken", inbounds_taken, STATE_I64),
    COLUMN("streams_mono_ns", streams_mono_ns, STATE_TIME),
    COLUMN("streams_prev_mono_ns", streams_prev_mono_ns, STATE_TIME),
    COLUMN("leads_mono_ns", leads_mono_ns, STATE_TIME),
    COLUMN("leads_prev_mono_ns", leads_prev_mono_ns, STATE_TIME),
    COLUMN("meta_mono_ns", meta_mono_ns, STATE_TIME),
    COLUMN("meta_leader", meta_leader, STATE_TEXT),
    COLUMN("moved_fenced", moved.fenced, STATE_NUMBER),
    COLUMN("moved_split", moved.split, STATE_NUMBER),
    COLUMN("moved_unserved", moved.unserved, STATE_NUMBER),
    COLUMN("moved_taken_fenced", moved_taken.fenced, STATE_NUMBER),
    COLUMN("moved_taken_split", moved_taken.split, STATE_NUMBER),
    COLUMN("moved_taken_unserved", moved_taken.unserved, STATE_NUMBER),
    COLUMN("moved_mono_ns", moved_mono_ns, STATE_TIME),
    COLUMN_ENUM("state", state, names_server_state),
    COLUMN_SINCE("since", since),
    COLUMN_ADDED("stale", stale, STATE_NUMBER),
    COLUMN_ADDED("stale_taken", stale_taken, STATE_NUMBER),
    COLUMN_ADDED("stale_stream", stale_stream, STATE_TEXT),
    COLUMN_ADDED("foreign_hash", foreign_hash, STATE_U64),
    COLUMN_ADDED("consumers_mono_ns", consumers_mono_ns, STATE_TIME),
    COLUMN_ADDED("max_ack_pending", max_ack_pending, STATE_I64),
    COLUMN_ADDED("max_batch", max_batch, STATE_I64),
    COLUMN_ADDED("max_consumers", max_consumers, STATE_I64),
    COLUMN_ADDED("domain", domain, STATE_NUMBER),
    COLUMN_ADDED("has_gateway", wiring.has_gateway, STATE_BOOL),
    COLUMN_ADDED("has_leaf_nodes", wiring.has_leaf_nodes, STATE_BOOL),
    COLUMN_ADDED("has_leaf_remotes", wiring.has_leaf_remotes, STATE_BOOL),
    COLUMN_ADDED("has_unknown_peers", wiring.has_unknown_peers, STATE_BOOL),
    COLUMN_ADDED("link_lists", wiring.lists, STATE_NUMBER),
    COLUMN_ADDED("links_mono_ns", wiring.links_mono_ns, STATE_TIME),
    COLUMN_ADDED("links_taken", wiring.links_taken, STATE_I64),
    COLUMN_ADDED("unknown_taken", wiring.unknown_taken, STATE_I64),
    COLUMN_OF("has_gate", has_gate, STATE_WORD, .count = 1, .names = &names_tri, .is_added = true),
    COLUMN_ADDED("sole_durables", sole_durables, STATE_RAW),
    COLUMN_ADDED("removed_in", removed_in, STATE_TEXT),
    COLUMN_OF("is_member", meta.is_member, STATE_WORD, .count = 1, .names = &names_tri,
              .is_added = true),
    COLUMN_OF("has_empty_log", meta.has_empty_log, STATE_WORD, .count = 1, .names = &names_tri,
              .is_added = true),
    COLUMN_ADDED("is_rescued", meta.is_rescued, STATE_BOOL),
    COLUMN_ADDED("is_rescue_timed", meta.is_rescue_timed, STATE_BOOL),
    COLUMN_ADDED("rescue_mono_ns", meta.rescue_mono_ns, STATE_TIME),
    COLUMN_DERIVED("id_mono_ns", id_mono_ns, STATE_TIME),
    COLUMN_ADDED("removed_at_ns", removed_at_ns, STATE_I64),
    COLUMN_ADDED("file_bytes", storage[0].bytes, STATE_I64),
    COLUMN_ADDED("file_limit_bytes", storage[0].limit_bytes, STATE_I64),
    COLUMN_ADDED("memory_bytes", storage[1].bytes, STATE_I64),
    COLUMN_ADDED("memory_limit_bytes", storage[1].limit_bytes, STATE_I64),
    COLUMN_DERIVED("late_replies", late.count, STATE_I64),
    COLUMN_DERIVED("late_mono_ns", late.mono_ns, STATE_TIME),
    COLUMN_DERIVED("late_worst_ns", late.worst_ns, STATE_TIME),
    COLUMN_DERIVED("late_sent_mono_ns", late.sent_mono_ns, STATE_TIME),
    COLUMN_DERIVED("late_lasted_ns", late.lasted_ns, STATE_I64),
    COLUMN_DERIVED("late_missed_mono_ns", late.missed_mono_ns, STATE_TIME),
};
#undef ROW

const struct state_table server_table = {
    .id = 3,
    .name = "server",
    FIELDS(server_columns),
    ARRAY(struct model, servers, server_count, server_capacity),
    LIMIT(limits.servers),
    .adopt = server_adopt,
};

#define ROW struct gateway_row
static const struct state_field gateway_columns[] = {
    COLUMN_REF("remote", remote, region_table),
    COLUMN("is_up", is_up, STATE_BOOL),
    COLUMN("is_listed", is_listed, STATE_BOOL),
    COLUMN("rtt_ns", rtt_ns, STATE_TIME),
    COLUMN("rtt_mono_ns", rtt_mono_ns, STATE_TIME),
    COLUMN("up_mono_ns", up_mono_ns, STATE_TIME),
    COLUMN("msgs", msgs, STATE_I64),
    COLUMN("bytes", bytes, STATE_I64),
    COLUMN("pending_bytes", pending_bytes, STATE_I64),
    COLUMN("sample_mono_ns", mono_ns, STATE_TIME),
    COLUMN("in_msgs", in_msgs, STATE_I64),
    COLUMN("in_taken", in_taken, STATE_I64),
    COLUMN("in_mono_ns", in_mono_ns, STATE_TIME),
    COLUMN("heard_mono_ns", received_mono_ns, STATE_TIME),
    COLUMN("heard_span_ns", received_span_ns, STATE_TIME),
    COLUMN("prev_msgs", prev_msgs, STATE_I64),
    COLUMN("prev_mono_ns", prev_mono_ns, STATE_TIME),
    COLUMN_ADDED("is_spoke", is_spoke, STATE_BOOL),
    COLUMN_ADDED("counted_msgs", counted.msgs, STATE_I64),
    COLUMN_ADDED("counted_bytes", counted.bytes, STATE_I64),
    COLUMN_ADDED("counted_uptime_ns", counted.uptime_ns, STATE_TIME),
    COLUMN_ADDED("counted_mono_ns", counted.mono_ns, STATE_TIME),
    COLUMN_ADDED("is_counted", counted.is_set, STATE_BOOL),
    COLUMN_DERIVED("drained_mono_ns", queue.drained_mono_ns, STATE_TIME),
    COLUMN_DERIVED("drained_bytes_per_s", queue.bytes_per_s, STATE_I64),
    COLUMN_DERIVED("backlog_ns", queue.backlog_ns, STATE_I64),
    COLUMN_DERIVED("has_queue_sample", queue.has_sample, STATE_BOOL),
    COLUMN_DERIVED("has_drain_rate", queue.has_rate, STATE_BOOL),
    COLUMN_DERIVED("has_backlog", queue.has_backlog, STATE_BOOL),
    COLUMN_DERIVED("is_saturated", queue.is_saturated, STATE_BOOL),
    COLUMN_DERIVED("arrived_bytes", queue.arrived.bytes, STATE_I64),
    COLUMN_DERIVED("arrived_at_ns", queue.arrived.at_ns, STATE_TIME),
    COLUMN_DERIVED("arrived_mono_ns", queue.arrived.mono_ns, STATE_TIME),
    COLUMN_DERIVED("arrived_bytes_per_s", queue.arrived.bytes_per_s, STATE_I64),
    COLUMN_ADDED("is_peer_silent", is_peer_silent, STATE_BOOL),
};
#undef ROW

static const struct state_table gateway_table = {
    .id = 4,
    .name = "gateway",
    FIELDS(gateway_columns),
    .parent = &server_table,
    ARRAY(struct server_row, gateways, gateway_count, gateway_capacity),
    LIMIT(limits.regions),
};

static void init(struct model *model)
{
    model->free_server = ROW_NONE;
    model->link_limit = model->limits.regions * model->limits.regions;
}

static void tick(struct model *model)
{
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        judge_server(model, model->server_order[i]);
    }
    for (uint32_t i = 0; i < model->region_count; i++) {
        judge_links_of(model, i);
    }
}

static bool check(const struct model *model)
{
    for (uint32_t i = 0; i < model->link_count; i++) {
        if (model->links[i].from >= model->region_count ||
            model->links[i].to >= model->region_count) {
            return false;
        }
    }
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *server = &model->servers[i];
        for (uint32_t g = 0; g < server->gateway_count; g++) {
            if (server->name == NULL || server->gateways[g].remote >= model->region_count) {
                return false;
            }
        }
    }
    uint32_t walked = 0;
    for (uint32_t i = model->free_server; i != ROW_NONE; i = model->servers[i].next_free) {
        if (i >= model->server_count || model->servers[i].name != NULL ||
            ++walked > model->server_count) {
            return false;
        }
    }
    return true;
}

static void destroy(struct model *model)
{
    alloc_release(model->alloc, model->server_order,
                  model->server_order_capacity * sizeof(*model->server_order));
    index_destroy(&model->server_index, model->alloc);
}

const struct source source_servers = {
    EVENTS(events), TABLES(&link_table, &server_table, &gateway_table),
    .init = init,   .tick = tick,
    .check = check, .destroy = destroy,
};
