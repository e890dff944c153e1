/*
 * dns_word.h - what a server's answer says of a record. Private to feeds.
 */
#ifndef FARSHORE_SRC_FEEDS_DNS_WORD_H
#define FARSHORE_SRC_FEEDS_DNS_WORD_H

#include "farshore/base/strbuf.h"
#include "farshore/core/names_dns.h"
#include "farshore/net/resolver.h"

struct dns_word {
    enum dns_outcome outcome;
    bool is_reported; /* values hold what it has, perhaps nothing */
    int64_t ttl_s;    /* -1 not told */
    uint32_t serial;  /* of an SOA that came with it; 0 none */
    char detail[32];  /* "rcode 17"; "" nothing to add */
};

/*
 * name, type     that were asked for
 * is_of_zone     only what the server has of its own counts
 * values         emptied; receives the set as in core/events_dns.h
 */
void dns_word(const struct resolver_answer *answer, const char *name, uint16_t type,
              bool is_of_zone, struct dns_word *out, struct strbuf *values);

/* The zone that a name is in, by the SOA that came with an answer. false: it tells none. */
bool dns_word_zone(const struct resolver_answer *answer, char *out, size_t out_bytes);

#endif
