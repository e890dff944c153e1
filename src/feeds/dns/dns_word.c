/*
 * dns_word.c - interpret a server's answer for a record.
 *
 * Rules: a non-authoritative answer from a zone's server is unusable: it may be a cache, or have
 *        lost the zone. For a CNAME whose target is not in the answer, the value is the target's
 *        name.
 * See:   include/farshore/net/dns_wire.h; tests/unit/feeds/dns/test_dns_word.c,
 *        tests/fuzz/fuzz_feeds_dns.c
 */
#include "dns_word.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/net/dns_wire.h"

static enum dns_outcome outcome_of(const struct wire_answer *answer, bool is_of_zone)
{
    const struct wire_reader *header = &answer->header;
    bool is_denied = header->rcode == WIRE_NXDOMAIN;
    if (header->rcode == WIRE_SERVFAIL) {
        return DNS_ANSWER_SERVFAIL;
    }
    if (header->rcode == WIRE_REFUSED) {
        return DNS_ANSWER_REFUSED;
    }
    if (header->rcode != WIRE_NOERROR && !is_denied) {
        return DNS_ANSWER_ERROR;
    }
    if (is_of_zone && !header->is_authoritative) {
        return DNS_ANSWER_NOT_AUTH;
    }
    return is_denied                 ? DNS_ANSWER_NXDOMAIN
           : answer->value_count > 0 ? DNS_ANSWER_OK
                                     : DNS_ANSWER_NODATA;
}

static void read_answer(const struct resolver_answer *answer, const char *name, uint16_t type,
                        bool is_of_zone, struct dns_word *out, struct strbuf *values)
{
    struct wire_answer wire;
    char room[16];
    if (!wire_answer_read(answer->bytes, answer->length, name, type, &wire, values) ||
        wire.header.is_cut) {
        out->outcome = DNS_ANSWER_GARBLED;
        text_copy(out->detail, sizeof(out->detail), wire.header.is_cut ? "cut" : "");
        return;
    }
    out->outcome = outcome_of(&wire, is_of_zone);
    out->serial = wire.serial;
    out->ttl_s = wire.ttl_s;
    if (out->outcome == DNS_ANSWER_ERROR) {
        text_copy(out->detail, sizeof(out->detail), wire_rcode_word(wire.header.rcode, room));
    }
    bool is_bare_cname = strcmp(wire.name, name) != 0 && wire.value_count == 0;
    if (is_bare_cname && is_of_zone &&
        (out->outcome == DNS_ANSWER_NODATA || out->outcome == DNS_ANSWER_NXDOMAIN)) {
        out->outcome = DNS_ANSWER_OK;
        strbuf_put(values, wire.name);
    }
    out->is_reported = out->outcome == DNS_ANSWER_OK || out->outcome == DNS_ANSWER_NODATA ||
                       out->outcome == DNS_ANSWER_NXDOMAIN;
}

void dns_word(const struct resolver_answer *answer, const char *name, uint16_t type,
              bool is_of_zone, struct dns_word *out, struct strbuf *values)
{
    *out = (struct dns_word){.ttl_s = -1};
    strbuf_reset(values);
    switch (answer->outcome) {
    case RESOLVER_ANSWERED:
        read_answer(answer, name, type, is_of_zone, out, values);
        break;
    case RESOLVER_TIMEOUT:
        out->outcome = DNS_ANSWER_TIMEOUT;
        break;
    case RESOLVER_UNREACHABLE:
        out->outcome = DNS_ANSWER_UNREACHABLE;
        break;
    case RESOLVER_FAILED:
        out->outcome = DNS_ANSWER_ERROR;
        text_copy(out->detail, sizeof(out->detail), "not queried");
        break;
    }
    if (out->outcome != DNS_ANSWER_OK) {
        strbuf_reset(values); /* a client uses no address that comes with NXDOMAIN */
    }
    if (!out->is_reported) {
        out->ttl_s = -1;
    }
}

bool dns_word_zone(const struct resolver_answer *answer, char *out, size_t out_bytes)
{
    struct wire_reader in;
    struct wire_record record;
    if (answer->outcome != RESOLVER_ANSWERED || !wire_begin(&in, answer->bytes, answer->length) ||
        !in.is_reply) {
        return false;
    }
    while (wire_next(&in, &record)) {
        if (record.type == WIRE_SOA && record.section != WIRE_QUESTION) {
            text_copy(out, out_bytes, record.name);
            return strlen(record.name) < out_bytes;
        }
    }
    return false;
}
