/*
 * event_table.c - each event type's fields as data.
 *
 * Why:   one table drives the codec both ways, exports and tests; a member that is missing here
 *        would silently not be recorded, so a test adds up the sizes against the structs.
 * How:   event_fields.h has what a line is made of; event_table_handover.c the types that are handed on,
 *        event_table_run.c those of runs, event_table_dns.c those of DNS.
 * See:   tests/unit/core/event/test_event_codec.c
 */
#include "farshore/core/event_table.h"

#include <string.h>

#include "event_fields.h"
#include "farshore/base/duration.h"

static const struct event_field start_fields[] = {
    TEXT(start, program), TEXT(start, version),       TEXT(start, mode),
    TEXT(start, context), TEXT(start, operator_name), TEXT(start, host),
};

static const struct event_field settings_fields[] = {
    I64(settings, interval_ns, UNIT_NS),   I64(settings, hold_ns, UNIT_NS),
    I64(settings, clear_ns, UNIT_NS),      I64(settings, lag_warn_ns, UNIT_NS),
    I64(settings, rpo_ns, UNIT_NS),        I64(settings, api_rto_ns, UNIT_NS),
    I64(settings, stream_rto_ns, UNIT_NS), TEXT(settings, accept_loss),
};

static const struct event_field region_fields[] = {
    KEY_TEXT(region, region),
    ENUM(region, role, names_region_role),
};

static const struct event_field tick_fields[] = {
    MOVES(tick, late_ns, UNIT_NS, NS_PER_MS),
    I64(tick, suspended_ns, UNIT_NS),
};

static const struct event_field conn_fields[] = {
    KEY_TEXT(conn, region), ENUM(conn, state, names_conn_state),
    TEXT(conn, url),        TEXT(conn, server),
    TEXT(conn, reason),
};

static const struct event_field ask_fields[] = {
    KEY_TEXT(ask, region),
    TEXT(ask, via),
    KEY_ENUM(ask, kind, names_ask_kind),
};

static const struct event_field window_fields[] = {
    KEY_TEXT(window, region),
    TEXT(window, via),
    KEY_ENUM(window, kind, names_ask_kind),
    I64(window, replies, UNIT_COUNT),
    I64(window, window_ns, UNIT_NS),
    MOVES(window, rtt_ns, UNIT_NS, RTT_STEP),
};

static const struct event_field pace_fields[] = {
    KEY_TEXT(pace, region),          KEY_ENUM(pace, kind, names_ask_kind),
    I64(pace, interval_ns, UNIT_NS), I64(pace, cost_ns, UNIT_NS),
    I64(pace, streams, UNIT_COUNT),  BOOL(pace, is_slowed),
};

static const struct event_field server_fields[] = {
    KEY_TEXT(server, server),
    TEXT(server, id),
    TEXT(server, cluster),
    TEXT(server, version),
    TEXT(server, host),
    TEXT(server, via),
    KEY_ENUM(server, kind, names_ask_kind),
    MOVES(server, rtt_ns, UNIT_NS, RTT_STEP),
    BOOL(server, has_jetstream),
};

static const struct event_field stats_fields[] = {
    KEY_TEXT(stats, server),
    TEXT(stats, cluster),
    I64(stats, start_ns, UNIT_UTC_NS),
    I64(stats, connections, UNIT_COUNT),
    I64(stats, subscriptions, UNIT_COUNT),
    I64(stats, slow_consumers, UNIT_COUNT),
    MOVES(stats, cpu_milli_pct, UNIT_MILLI_PCT, 1),
    MOVES(stats, mem_bytes, UNIT_BYTES, 1),
    MOVES(stats, in_msgs, UNIT_MSGS, 1),
    MOVES(stats, out_msgs, UNIT_MSGS, 1),
    MOVES(stats, in_bytes, UNIT_BYTES, 1),
    MOVES(stats, out_bytes, UNIT_BYTES, 1),
    I64(stats, active_servers, UNIT_COUNT),
    KEY_BOOL(stats, is_push),
    TEXT(stats, raw),
};

static const struct event_field bye_fields[] = {
    KEY_TEXT(bye, server),
    TEXT(bye, id),
    TEXT(bye, cluster),
    ENUM(bye, kind, names_bye_kind),
};

static const struct event_field gateway_fields[] = {
    KEY_TEXT(gateway, server),
    TEXT(gateway, cluster),
    KEY_TEXT(gateway, remote),
    KEY_ENUM(gateway, direction, names_gateway_direction),
    KEY_TEXT(gateway, peer_id),
    I64(gateway, rtt_ns, UNIT_NS),
    MOVES(gateway, msgs, UNIT_MSGS, 1),
    MOVES(gateway, bytes, UNIT_BYTES, 1),
    I64(gateway, pending_bytes, UNIT_BYTES),
    CLOCK(gateway, uptime_ns, UNIT_NS, NS_PER_S),
    BOOL(gateway, is_configured),
};

static const struct event_field gateways_fields[] = {
    KEY_TEXT(gateways, server),
    TEXT(gateways, cluster),
    I64(gateways, outbound, UNIT_COUNT),
    I64(gateways, inbound, UNIT_COUNT),
};

static const struct event_field gateway_config_fields[] = {
    KEY_TEXT(gateway_config, server),
    TEXT(gateway_config, cluster),
    KEY_TEXT(gateway_config, remote),
};

static const struct event_field meta_peer_fields[] = {
    KEY_TEXT(meta_peer, server),
    KEY_TEXT(meta_peer, peer),
    BOOL(meta_peer, is_current),
    BOOL(meta_peer, is_offline),
    MOVES(meta_peer, active_ns, UNIT_NS, NS_PER_MS),
    MOVES(meta_peer, lag, UNIT_MSGS, 1),
};

static const struct event_field meta_fields[] = {
    KEY_TEXT(meta, server),
    TEXT(meta, cluster),
    TEXT(meta, leader),
    BOOL(meta, is_leader),
    I64(meta, size, UNIT_COUNT),
    I64(meta, quorum_needed, UNIT_COUNT),
    I64(meta, pending, UNIT_COUNT),
    I64(meta, peers, UNIT_COUNT),
};

static const struct event_field stream_fields[] = {
    TELLER(stream, server),
    TEXT(stream, cluster),
    KEY_TEXT(stream, account),
    KEY_TEXT(stream, stream),
    SHARED_TEXT(stream, leader),
    BOOL(stream, is_leader),
    SHARED_MOVES(stream, msgs, UNIT_MSGS, 1),
    SHARED_MOVES(stream, bytes, UNIT_BYTES, 1),
    SHARED_U64(stream, first_seq, UNIT_SEQ),
    SHARED_MOVES_U64(stream, last_seq, UNIT_SEQ),
    SHARED_MOVES(stream, last_ts_ns, UNIT_UTC_NS, NS_PER_MS),
    SHARED_I64(stream, deleted, UNIT_MSGS),
    SHARED_I64(stream, consumers, UNIT_COUNT),
    SHARED_I64(stream, created_ns, UNIT_UTC_NS),
    TEXT(stream, account_key),
};

static const struct event_field mirror_fields[] = {
    KEY_TEXT(mirror, server),
    TEXT(mirror, cluster),
    KEY_TEXT(mirror, account),
    KEY_TEXT(mirror, stream),
    TEXT(mirror, origin),
    TEXT(mirror, external),
    MOVES(mirror, lag, UNIT_MSGS, 1),
    MOVES(mirror, active_ns, UNIT_NS, NS_PER_MS),
    TEXT(mirror, error),
    TEXT(mirror, account_key),
};

static const struct event_field replica_fields[] = {
    KEY_TEXT(replica, server),
    TEXT(replica, cluster),
    KEY_TEXT(replica, peer),
};

static const struct event_field stream_config_fields[] = {
    TELLER(stream_config, server),        TEXT(stream_config, cluster),
    KEY_TEXT(stream_config, account),     KEY_TEXT(stream_config, stream),
    SHARED_TEXT(stream_config, subjects), SHARED_TEXT(stream_config, origin),
    SHARED_TEXT(stream_config, external), SHARED_TEXT(stream_config, retention),
    SHARED_TEXT(stream_config, storage),  SHARED_I64(stream_config, replicas, UNIT_COUNT),
    SHARED_TEXT(stream_config, sources),  SHARED_TEXT(stream_config, raw),
    TEXT(stream_config, account_key),
};

static const struct event_field streams_fields[] = {
    KEY_TEXT(streams, server),         TEXT(streams, cluster),
    I64(streams, streams, UNIT_COUNT), BOOL(streams, is_leaders_only),
    KEY_BOOL(streams, has_config),     BOOL(streams, is_complete),
    BOOL(streams, is_disabled),        BOOL(streams, has_consumers),
};

static const struct event_field advisory_fields[] = {
    KEY_ENUM(advisory, kind, names_advisory_kind),
    KEY_TEXT(advisory, account),
    KEY_TEXT(advisory, stream),
    TEXT(advisory, leader),
    TEXT(advisory, cluster),
};

static const struct event_field probe_config_fields[] = {
    KEY_TEXT(probe_config, name),
    KEY_TEXT(probe_config, region),
    ENUM(probe_config, kind, names_probe_kind),
    TEXT(probe_config, target),
    TEXT(probe_config, pin),
    BOOL(probe_config, is_third_party),
    I64(probe_config, interval_ns, UNIT_NS),
};

static const struct event_field probe_fields[] = {
    KEY_TEXT(probe, name),
    KEY_TEXT(probe, region),
    ENUM(probe, result, names_probe_result),
    I64(probe, status, UNIT_NONE),
    MOVES(probe, rtt_ns, UNIT_NS, RTT_STEP),
    TEXT(probe, detail),
};

static const struct event_field write_fields[] = {
    KEY_TEXT(write, via), KEY_TEXT(write, subject),    ENUM(write, result, names_write_result),
    TEXT(write, stream),  I64(write, code, UNIT_NONE), MOVES(write, rtt_ns, UNIT_NS, RTT_STEP),
    TEXT(write, detail),  TEXT(write, account_key),
};

static const struct event_field verdict_fields[] = {
    KEY_TEXT(verdict, region),
    ENUM(verdict, before, names_verdict),
    ENUM(verdict, after, names_verdict),
    ENUM(verdict, confidence, names_confidence),
    I64(verdict, before_for_ns, UNIT_NS),
    TEXT(verdict, inputs),
};

static const struct event_field past_fields[] = {
    KEY_TEXT(past, region),         ENUM(past, verdict, names_verdict),
    I64(past, age_ns, UNIT_NS),     I64(past, for_ns, UNIT_NS),
    I64(past, silent_ns, UNIT_NS),  I64(past, trouble_ns, UNIT_NS),
    I64(past, watched_ns, UNIT_NS), I64(past, flaps, UNIT_COUNT),
    BOOL(past, was_apart),
};

static const struct event_field drop_fields[] = {
    KEY_TEXT(drop, where),
    I64(drop, count, UNIT_COUNT),
};

static const struct event_field note_fields[] = {
    KEY_ENUM(note, severity, names_severity),
    KEY_TEXT(note, source),
    TEXT(note, text),
};

static const struct event_field key_fields[] = {
    TEXT(key, key),
    TEXT(key, action),
};

static const struct event_field resize_fields[] = {
    I64(resize, cols, UNIT_COUNT),
    I64(resize, rows, UNIT_COUNT),
};

static const struct event_field fault_fields[] = {
    TEXT(fault, words),
    TEXT(fault, outcome),
    BOOL(fault, is_ok),
};

static const struct event_field recorder_fields[] = {
    ENUM(recorder, health, names_recorder_health),
    TEXT(recorder, file),
    TEXT(recorder, reason),
    I64(recorder, lost, UNIT_COUNT),
};

static const struct event_field mark_fields[] = {
    TEXT(mark, text),
};

static const struct event_field screen_fields[] = {
    TEXT(screen, state),
};

static const struct event_field shown_fields[] = {
    U64(shown, hash),
};

static const struct event_info infos[EVENT_TYPES] = {
    [EVT_START] = INFO(start, "a session begins: which program, which config"),
    [EVT_SETTINGS] = INFO(settings, "the numbers of the config that the rules need"),
    [EVT_REGION] = INFO(region, "a region of the config"),
    [EVT_TICK] = INFO(tick, "time passed; states are judged anew"),
    [EVT_CONN] = INFO(conn, "our own connection to a region changed"),
    [EVT_ASK] = INFO(ask, "a question left for a region's servers"),
    [EVT_WINDOW] = INFO(window, "its window closed: who was silent is silent"),
    [EVT_PACE] = INFO(pace, "how often a question is asked now, and why"),
    [EVT_SERVER] = INFO(server, "a server answered: a sign of life with its identity"),
    [EVT_STATS] = INFO(stats, "a server's load (STATSZ, VARZ)"),
    [EVT_BYE] = INFO(bye, "a server said goodbye (SHUTDOWN, LAMEDUCK)"),
    [EVT_GATEWAY] = INFO(gateway, "one gateway connection of a server; part of a GATEWAYZ reply"),
    [EVT_GATEWAYS] = INFO(gateways, "a GATEWAYZ reply is complete: what it did not list is gone"),
    [EVT_GATEWAY_CONFIG] = INFO(gateway_config, "a server is configured to reach a cluster"),
    [EVT_META_PEER] = INFO(meta_peer, "one peer of the meta group, as the meta leader sees it"),
    [EVT_META] = INFO(meta, "a server's view of the meta group; follows its peers"),
    [EVT_STREAM] = INFO(stream, "one replica's state of a stream"),
    [EVT_MIRROR] = INFO(mirror, "what a mirror's leader says of its origin"),
    [EVT_REPLICA] = INFO(replica, "a server of a region is said to hold replicas, heard or not"),
    [EVT_STREAM_CONFIG] = INFO(stream_config, "one server's config of a stream"),
    [EVT_STREAMS] = INFO(streams, "a JSZ reply with streams is complete"),
    [EVT_ADVISORY] = INFO(advisory, "JetStream advisory: leader elected, quorum lost"),
    [EVT_PROBE_CONFIG] =
        INFO(probe_config, "a probe of the config: a region's witness, or a control"),
    [EVT_PROBE] = INFO(probe, "what a probe found"),
    [EVT_WRITE] = INFO(write, "what a write probe found: who takes writes"),
    [EVT_VERDICT] = INFO(verdict, "a verdict changed, and from what it was concluded"),
    [EVT_PAST] = INFO(past, "what another process knew of a region, handed on"),
    [EVT_DROP] = INFO(drop, "something was dropped; counted where it happened"),
    [EVT_NOTE] = INFO(note, "a message for the operator"),
    [EVT_KEY] = INFO(key, "a key and what it meant"),
    [EVT_RESIZE] = INFO(resize, "the terminal's size"),
    [EVT_FAULT] = INFO(fault, "a fault injected into the lab"),
    [EVT_RECORDER] = INFO(recorder, "how this recording fares"),
    [EVT_MARK] = INFO(mark, "a moment that the operator marked, with a note"),
    [EVT_SCREEN] = INFO(screen, "what the operator chose to see"),
    [EVT_SHOWN] = INFO(shown, "a frame left for the terminal: its hash"),
};

static const char *const unit_names[] = {
    [UNIT_NONE] = "",     [UNIT_NS] = "ns",   [UNIT_UTC_NS] = "ns UTC", [UNIT_BYTES] = "bytes",
    [UNIT_MSGS] = "msgs", [UNIT_SEQ] = "seq", [UNIT_COUNT] = "",        [UNIT_MILLI_PCT] = "m%",
};

const struct event_info *event_info(enum event_type type)
{
    if (type >= EVENT_DNS_FIRST && type <= EVENT_DNS_LAST) {
        return &event_infos_dns[type - EVENT_DNS_FIRST];
    }
    if (type >= EVENT_RUN_FIRST && type <= EVENT_RUN_LAST) {
        return &event_infos_run[type - EVENT_RUN_FIRST];
    }
    bool is_handed_on = type >= EVENT_PAST_FIRST && type <= EVENT_PAST_LAST;
    return is_handed_on ? &event_infos_past[type - EVENT_PAST_FIRST] : &infos[type];
}

bool event_type_of(const char *name, enum event_type *type)
{
    for (unsigned i = 0; i < EVENT_TYPES; i++) {
        if (strcmp(event_info((enum event_type)i)->name, name) == 0) {
            *type = (enum event_type)i;
            return true;
        }
    }
    return false;
}

static void round_field(struct event *event, const struct event_field *field)
{
    char *at = (char *)event + field->offset;
    int64_t number = 0;
    memcpy(&number, at, sizeof(number));
    if (number <= 0) {
        return;
    }
    int64_t rest = number % field->step;
    number -= rest;
    bool is_up = field->unit != UNIT_UTC_NS && (rest > (field->step - 1) / 2 || number == 0);
    if (is_up && number <= INT64_MAX - field->step) {
        number += field->step;
    }
    memcpy(at, &number, sizeof(number));
}

void event_round(struct event *event)
{
    const struct event_info *info = event_info(event->type);
    for (size_t i = 0; i < info->field_count; i++) {
        if (info->fields[i].step > 1) {
            round_field(event, &info->fields[i]);
        }
    }
}

const char *field_unit_name(enum field_unit unit)
{
    return unit_names[unit];
}
