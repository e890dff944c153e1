/*
 * event_table_handover.c - the fields of events that an observer hands on.
 *
 * See: event_table.c; include/farshore/core/events_handover.h
 */
#include "event_fields.h"

static const struct event_field past_server_fields[] = {
    KEY_TEXT(past_server, server),
    TEXT(past_server, cluster),
    TEXT(past_server, id),
    TEXT(past_server, version),
    TEXT(past_server, host),
    BOOL(past_server, has_jetstream),
    BOOL(past_server, has_said_bye),
    I64(past_server, age_ns, UNIT_NS),
    I64(past_server, push_age_ns, UNIT_NS),
    TEXT(past_server, raw),
};

static const struct event_field past_stream_fields[] = {
    KEY_TEXT(past_stream, account),
    KEY_TEXT(past_stream, stream),
    TEXT(past_stream, cluster),
    I64(past_stream, age_ns, UNIT_NS),
    I64(past_stream, created_ns, UNIT_UTC_NS),
    I64(past_stream, msgs, UNIT_MSGS),
    I64(past_stream, bytes, UNIT_BYTES),
    U64(past_stream, first_seq),
    U64(past_stream, last_seq),
    I64(past_stream, last_ts_ns, UNIT_UTC_NS),
    I64(past_stream, deleted, UNIT_MSGS),
    I64(past_stream, peak_per_s, UNIT_MSGS),
    TEXT(past_stream, samples),
    I64(past_stream, config_age_ns, UNIT_NS),
    TEXT(past_stream, raw),
    TEXT(past_stream, before),
    TEXT(past_stream, heir),
    U64(past_stream, heir_seq),
    U64(past_stream, end_seq),
    I64(past_stream, away_at_ns, UNIT_UTC_NS),
    BOOL(past_stream, is_end_unsure),
    TEXT(past_stream, account_key),
};

static const struct event_field consumer_fields[] = {
    TELLER(consumer, server),
    TEXT(consumer, cluster),
    KEY_TEXT(consumer, account),
    KEY_TEXT(consumer, stream),
    KEY_TEXT(consumer, consumer),
    BOOL(consumer, is_leader),
    I64(consumer, age_ns, UNIT_NS),
    SHARED_I64(consumer, created_ns, UNIT_UTC_NS),
    SHARED_MOVES_U64(consumer, ack_seq, UNIT_SEQ),
    SHARED_MOVES_U64(consumer, delivered_seq, UNIT_SEQ),
    SHARED_MOVES(consumer, unacked, UNIT_MSGS, 1),
    SHARED_MOVES(consumer, pending, UNIT_MSGS, 1),
    SHARED_TEXT(consumer, raw),
    TEXT(consumer, account_key),
};

static const struct event_field observer_fields[] = {
    TEXT(observer, host),           TEXT(observer, version),
    TEXT(observer, also),           I64(observer, started_ns, UNIT_UTC_NS),
    I64(observer, age_ns, UNIT_NS), ENUM(observer, recording, names_recorder_health),
    TEXT(observer, trouble),
};

const struct event_info event_infos_past[EVENT_PAST_LAST - EVENT_PAST_FIRST + 1] = {
    /* EVT_PAST_SERVER is the first. */
    [0] = INFO(past_server, "what another process knew of a server, handed on"),
    [EVT_PAST_STREAM - EVENT_PAST_FIRST] =
        INFO(past_stream, "what another process knew of a mirror's origin, handed on"),
    [EVT_CONSUMER - EVENT_PAST_FIRST] = INFO(consumer, "a durable consumer of an origin"),
    [EVT_OBSERVER - EVENT_PAST_FIRST] = INFO(observer, "who keeps the state in the standby"),
};
