/*
 * state_fields_dns.c - the fields of DNS records, their targets and answers.
 *
 * See: state_table.h for what a line means
 */
#include "state_fields.h"

#define LIST(fields)                                                                               \
    {                                                                                              \
        fields, sizeof(fields) / sizeof((fields)[0])                                               \
    }
#define AT(of) ((of)-STATE_DNS_RECORD)

#define R(name, member, kind) PLAIN(name, struct dns_row, member, kind)
static const struct state_field record_fields[] = {
    R("name", name, STATE_TEXT),
    R("record_type", type, STATE_TEXT),
    R("provider", provider, STATE_TEXT),
    R("values", values, STATE_RAW),
    R("serial", serial, STATE_NUMBER),
    WORD("verdict", struct dns_row, verdict, names_dns_verdict),
    SINCE(struct dns_row, since),
    R("old_mono_ns", old_mono_ns, STATE_TIME),
};
#undef R

static const struct state_field target_fields[] = {
    BELOW("region", struct dns_target_row, region, STATE_ROW, STATE_REGION),
    PLAIN("values", struct dns_target_row, values, STATE_RAW),
};

#define A(name, member, kind) PLAIN(name, struct dns_answer_row, member, kind)
static const struct state_field answer_fields[] = {
    WORD("role", struct dns_answer_row, role, names_dns_role),
    WORD("outcome", struct dns_answer_row, outcome, names_dns_outcome),
    A("server", server, STATE_TEXT),
    A("values", values, STATE_RAW),
    A("detail", detail, STATE_TEXT),
    BELOW("region", struct dns_answer_row, region, STATE_ROW, STATE_REGION),
    A("serial", serial, STATE_NUMBER),
    BELOW("news", struct dns_answer_row, news, STATE_NUMBER, DNS_NEWS + 1),
    A("ttl_s", ttl_s, STATE_I64),
    A("rtt_ns", rtt_ns, STATE_I64),
    A("said_mono_ns", mono_ns, STATE_TIME),
    A("told_mono_ns", told_mono_ns, STATE_TIME),
    A("old_mono_ns", old_mono_ns, STATE_TIME),
};
#undef A

const struct state_list state_lists_dns[] = {
    [AT(STATE_DNS_RECORD)] = LIST(record_fields),
    [AT(STATE_DNS_TARGET)] = LIST(target_fields),
    [AT(STATE_DNS_ANSWER)] = LIST(answer_fields),
};
