/*
 * resolve.h - query one DNS server on loopback for a name's addresses.
 */
#ifndef FARSHORE_LAB_RESOLVE_H
#define FARSHORE_LAB_RESOLVE_H

#include <stdint.h>

#define RESOLVE_BYTES 256

struct resolved {
    char addresses[RESOLVE_BYTES]; /* "127.0.1.1 127.0.2.1", sorted; never empty */
    int64_t ttl_ms;                /* how long it may be cached */
};

/* Query 127.0.0.1:port once for the A records of host, from any thread. It blocks, and returns
 * false without an address within timeout_ms. */
bool resolve_host(int port, const char *host, int timeout_ms, struct resolved *out);

/* Is the address one of them? */
bool resolved_has(const struct resolved *resolved, const char *address);

#endif
