/*
 * dns_peer.h - a DNS server on 127.0.0.1, UDP and TCP, that behaves as told, on the test's own loop.
 */
#ifndef FARSHORE_TESTS_NET_DNS_PEER_H
#define FARSHORE_TESTS_NET_DNS_PEER_H

#include <stddef.h>
#include <stdint.h>

#include <ev.h>

#include "farshore/net/dns_wire.h"

#define DNS_PEER_SETS 16

/* One record; several of a name and type are a set. */
struct dns_peer_record {
    const char *name; /* "api.example.org." */
    uint16_t type;    /* WIRE_A, WIRE_AAAA, WIRE_NS, WIRE_CNAME, WIRE_TXT */
    uint32_t ttl_s;
    const char *value; /* "192.0.2.10", "ns1.example.org." */
};

struct dns_peer {
    struct ev_loop *loop;
    const char *zone; /* whose SOA denials carry; "." none */
    uint32_t serial;
    struct dns_peer_record records[DNS_PEER_SETS]; /* name NULL: free */
    bool is_cache;                                 /* answers without authority */
    bool is_silent, cuts_udp;
    uint8_t rcode; /* of every answer; 0: as it fits */
    int port, udp_fd, tcp_fd;
    char address[32]; /* "127.0.0.1:5300" */
    ev_io udp, tcp;
    unsigned questions, tcp_questions, recursive;
    unsigned by_type[256];
};

void dns_peer_open(struct dns_peer *peer, struct ev_loop *loop, const char *zone);
void dns_peer_close(struct dns_peer *peer);

/* The record in this place. */
void dns_peer_set(struct dns_peer *peer, size_t place, const char *name, uint16_t type,
                  uint32_t ttl_s, const char *value);

#endif
