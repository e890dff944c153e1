/*
 * resolve.h - where a name leads now, as one DNS server on loopback says it.
 */
#ifndef FARSHORE_LAB_RESOLVE_H
#define FARSHORE_LAB_RESOLVE_H

#include <stdbool.h>
#include <stdint.h>

#define RESOLVE_BYTES 256

struct resolved {
    char addresses[RESOLVE_BYTES]; /* "127.0.1.1 127.0.2.1", sorted; never empty */
    int64_t ttl_ms;                /* for so long it may be kept */
};

/*
 * Ask 127.0.0.1:port once for the A records of host. false: no answer within timeout_ms, or none that has an
 * address.
 *
 * Thread  any; blocks.
 */
bool resolve_host(int port, const char *host, int timeout_ms, struct resolved *out);

/* Is the address one of them? */
bool resolved_has(const struct resolved *resolved, const char *address);

#endif
