/*
 * dns_find.h - find the authoritative servers of a name. Private to feeds.
 *
 * A search queries a resolver for the zone (SOA), its NS records and their addresses. It always
 * ends by itself, and may be freed earlier once the resolver is closed.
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
    char address[FIND_ADDRESS_BYTES]; /* "" if it has none */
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
    const char *asked;          /* the name, or one of its parents */
    unsigned pending;           /* open queries; 0 when idle */
    char zone[WIRE_NAME_BYTES]; /* "" not found */
    struct find_name names[FIND_NAMES];
    size_t name_count;
    struct found_server servers[FIND_SERVERS];
    size_t server_count;
    bool is_cut; /* there are more than fit */
};

/* `find` is zeroed before its first use, and `name` outlives the search. `done` is called once;
 * server_count is 0 if nothing was found. */
void dns_find_begin(struct dns_find *find, struct resolver *resolver, const char *name,
                    void (*done)(void *context, const struct dns_find *find), void *context);

void dns_find_end(struct dns_find *find);

#endif
