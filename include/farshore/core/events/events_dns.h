/*
 * events_dns.h - bodies of events about DNS: configured records, queried servers and their answers.
 *
 * A record is identified by its kind and name ("api.example.org.": lower case, with the final dot).
 * A set of values is one string: sorted, unique and joined by blanks; "" is the empty set. Rules
 * and lifetimes: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_DNS_H
#define FARSHORE_CORE_EVENTS_DNS_H

#include <stdint.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/names_dns.h"

/* The shortest and longest interval between queries to a server. */
#define DNS_SOON_NS (2 * NS_PER_S)
#define DNS_CALM_NS (10 * NS_PER_S)
#define DNS_API_NS (30 * NS_PER_S)    /* the provider's API */
#define DNS_OWNER_NS (300 * NS_PER_S) /* between two lookups of external-dns's TXT records */

/* Replaces the values of a CNAME whose server returns addresses. Unlike a real name, it has no
 * final dot. */
#define DNS_FLATTENED "flattened"

/* A configured record's values for one region. There is one event for each region. */
struct evt_dns_record {
    const char *name, *kind; /* "A" */
    const char *region;
    const char *values;   /* of this region */
    const char *provider; /* the provider that updates the record */
    bool is_private;      /* the configuration declares its zone private */
    bool has_servers;     /* the configuration lists the servers that answer for it */
    bool may_be_weighted; /* its provider can answer with only a part of a region's values */
};

/* A server is added to, or removed from, those that are queried for a record. */
struct evt_dns_server {
    const char *name, *kind; /* "A" */
    enum dns_role role;
    const char *server; /* "ns1.example.org 192.0.2.53", "system 192.0.2.1" */
    bool is_asked;
};

/* A server's answer, or its failure to answer. */
struct evt_dns_answer {
    const char *name, *kind; /* "A" */
    enum dns_role role;
    const char *server;
    enum dns_outcome outcome;
    const char *values; /* NULL: the answer has no set */
    const char *region; /* the region that the HTTP response names; NULL none */
    int64_t ttl_s;      /* also of an empty set; -1 unknown */
    uint64_t serial;    /* the zone's, on this server just before; 0 unknown */
    int64_t rtt_ns;     /* -1 without an answer */
    const char *detail; /* an explanation; NULL none */
    /* Only from DNS_ROLE_PROVIDER. */
    bool is_proxied;      /* DNS returns the addresses of a proxy, wherever the record points */
    bool is_private;      /* the zone is private */
    bool is_weighted;     /* each DNS answer has only a part of the values */
    struct dns_pair pair; /* `values` are those that answer while all checks are healthy */
};

/* The result of a completed lookup of the TXT records by which external-dns claims a record. */
struct evt_dns_owner {
    const char *name, *kind;
    const char *txt_name; /* of the TXT record that was found; NULL: there is none */
    const char *owner;    /* the --txt-owner-id in it; NULL none */
    const char *resource; /* "ingress/shop/api"; NULL none */
};

#endif
