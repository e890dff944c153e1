/*
 * events_dns.h - bodies of events about DNS: what is configured, who is asked, what they answer.
 *
 * A record is known by its name ("api.example.org.", lower case, with its last dot) and kind. Sets of
 * values are texts: sorted, each once, joined by blanks; "" is an empty set. Rules and lifetimes: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_DNS_H
#define FARSHORE_CORE_EVENTS_DNS_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/base/duration.h"
#include "farshore/core/names_dns.h"

/* Nobody is asked more often, nor (while he is asked at all) more rarely than that. */
#define DNS_SOON_NS (2 * NS_PER_S)
#define DNS_CALM_NS (10 * NS_PER_S)
#define DNS_API_NS (30 * NS_PER_S)    /* the provider's API */
#define DNS_OWNER_NS (300 * NS_PER_S) /* between two lookups of external-dns's TXT records */

/* Stands for the values of a CNAME whose server returns addresses instead. No name looks like it: names end in a dot. */
#define DNS_FLATTENED "flattened"

/* A record of the configuration, and where it leads when it leads to one region: one event a region. */
struct evt_dns_record {
    const char *name, *kind; /* "A" */
    const char *region;
    const char *values;   /* of this region */
    const char *provider; /* who is told to change it */
    bool is_private;      /* the configuration declares its zone private */
    bool has_servers;     /* the configuration lists the servers that answer for it */
    bool may_be_weighted; /* its provider can answer with only a part of a region's values */
};

/* Somebody who is asked for a record, from now on or no longer. */
struct evt_dns_server {
    const char *name, *kind; /* "A" */
    enum dns_role role;
    const char *server; /* "ns1.example.org 192.0.2.53", "system 192.0.2.1" */
    bool is_asked;
};

/* What he answered, or that he did not. */
struct evt_dns_answer {
    const char *name, *kind; /* "A" */
    enum dns_role role;
    const char *server;
    enum dns_outcome outcome;
    const char *values; /* NULL: no set was told */
    const char *region; /* that serves it, by its own word (DNS_ROLE_HTTP); NULL */
    int64_t ttl_s;      /* that a cache may keep it, an empty set too; -1 not told */
    uint64_t serial;    /* of the zone, as this server had it just before; 0 not told */
    int64_t rtt_ns;     /* -1 without an answer */
    const char *detail; /* why, in words; NULL nothing to add */
    /* Only from DNS_ROLE_PROVIDER. */
    bool is_proxied;  /* DNS returns the addresses of a proxy, wherever the record points */
    bool is_private;  /* the zone is private */
    bool is_weighted; /* each DNS answer has only a part of the values */
};

/* The result of a completed lookup of the TXT records by which external-dns claims a record. */
struct evt_dns_owner {
    const char *name, *kind;
    const char *txt_name; /* of the TXT record that was found; NULL: there is none */
    const char *owner;    /* the --txt-owner-id in it; NULL none */
    const char *resource; /* "ingress/shop/api"; NULL none */
};

#endif
