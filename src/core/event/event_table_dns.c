/*
 * event_table_dns.c - the fields of events about DNS.
 *
 * See: event_table.c; include/farshore/core/events_dns.h
 */
#include "event_fields.h"

static const struct event_field dns_record_fields[] = {
    KEY_TEXT(dns_record, name), KEY_TEXT(dns_record, kind), KEY_TEXT(dns_record, region),
    TEXT(dns_record, values),   TEXT(dns_record, provider),
};

static const struct event_field dns_server_fields[] = {
    KEY_TEXT(dns_server, name),
    KEY_TEXT(dns_server, kind),
    KEY_ENUM(dns_server, role, names_dns_role),
    KEY_TEXT(dns_server, server),
    BOOL(dns_server, is_asked),
};

static const struct event_field dns_answer_fields[] = {
    KEY_TEXT(dns_answer, name),
    KEY_TEXT(dns_answer, kind),
    KEY_ENUM(dns_answer, role, names_dns_role),
    KEY_TEXT(dns_answer, server),
    ENUM(dns_answer, outcome, names_dns_outcome),
    TEXT(dns_answer, values),
    TEXT(dns_answer, region),
    MOVES(dns_answer, ttl_s, UNIT_NONE, 1),
    U64(dns_answer, serial),
    MOVES(dns_answer, rtt_ns, UNIT_NS, RTT_STEP),
    TEXT(dns_answer, detail),
};

const struct event_info event_infos_dns[EVENT_DNS_LAST - EVENT_DNS_FIRST + 1] = {
    /* EVT_DNS_RECORD is the first. */
    [0] = INFO_APART(dns_record, "a DNS record of the config, and where it leads in one region"),
    [EVT_DNS_SERVER - EVENT_DNS_FIRST] = INFO_APART(dns_server, "who is asked for a DNS record"),
    [EVT_DNS_ANSWER - EVENT_DNS_FIRST] =
        INFO_APART(dns_answer, "what somebody answered for a DNS record"),
};
