/*
 * dns_find.h - which servers have the zone that a name is in. Private to feeds.
 *
 * A search asks a resolver for the zone (SOA), its NS records and their addresses. It always ends by itself;
 * whoever closes the resolver before may free it.
 */
#ifndef FARSHORE_SRC_FEEDS_DNS_FIND_H
#define FARSHORE_SRC_FEEDS_DNS_FIND_H

#include "farshore/net/dns_wire.h"
#include "farshore/net/resolver.h"

#define FIND_NAMES 16   /* NS records that are followed */
#define FIND_SERVERS 32 /* addresses of them */
#define FIND_ADDRESS_BYTES 48

struct found_server {
    const char *name;                 /* "ns1.example.org." */
    char address[FIND_ADDRESS_BYTES]; /* "" it has none */
};

struct dns_find;

struct find_name {
    struct dns_find *find;
    char *name;
    bool has_address;
};

struct dns_find {
    struct resolver *resolver;
    void (*done)(void *context, const struct dns_find *find);
    void *context;
    const char *asked;          /* the name, or what is left of it */
    unsigned pending;           /* questions; 0: no search is under way */
    char zone[WIRE_NAME_BYTES]; /* "" not found */
    struct find_name names[FIND_NAMES];
    size_t name_count;
    struct found_server servers[FIND_SERVERS];
    size_t server_count;
    bool is_cut; /* there are more than fit */
};

/* Begin; zeroed before its first use. name lives until the end. done is called once, with what was found: server_count 0, nothing. */
void dns_find_begin(struct dns_find *find, struct resolver *resolver, const char *name,
                    void (*done)(void *context, const struct dns_find *find), void *context);

/* Free what it holds. */
void dns_find_end(struct dns_find *find);

#endif
