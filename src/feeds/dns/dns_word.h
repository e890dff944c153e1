/*
 * dns_word.h - interpret a server's answer for a record. Private to feeds.
 */
#ifndef FARSHORE_SRC_FEEDS_DNS_WORD_H
#define FARSHORE_SRC_FEEDS_DNS_WORD_H

#include "farshore/base/strbuf.h"
#include "farshore/core/formats/names_dns.h"
#include "farshore/net/resolver.h"

struct dns_word {
    enum dns_outcome outcome;
    bool is_reported; /* the values are valid, even if empty */
    int64_t ttl_s;    /* -1 if unknown */
    uint32_t serial;  /* of an SOA that came with it; 0 none */
    char detail[32];  /* such as "rcode 17"; may be "" */
};

/* name and type are those of the query. With is_of_zone, only an authoritative answer counts.
 * `values` is replaced by the set, in the format of core/events/events_dns.h. */
void dns_word(const struct resolver_answer *answer, const char *name, uint16_t type,
              bool is_of_zone, struct dns_word *out, struct strbuf *values);

/* The zone of the SOA that came with an answer; false if there is none. */
bool dns_word_zone(const struct resolver_answer *answer, char *out, size_t out_bytes);

#endif
