/*
 * resolver.h - non-blocking queries to one DNS server, on the loop.
 *
 * A resolver has one address, so every answer can be attributed. It uses UDP, and TCP after a
 * truncated answer. There is no cache, search list or hosts file. Answers, errors included, are
 * passed on as raw bytes (see net/dns_wire.h).
 *
 * Thread: the loop's.
 */
#ifndef FARSHORE_NET_RESOLVER_H
#define FARSHORE_NET_RESOLVER_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"

struct ev_loop;
struct resolver;

struct resolver_options {
    struct ev_loop *loop;
    const char
        *address;      /* "192.0.2.53", "192.0.2.53:5300", "2001:db8::53", "[2001:db8::53]:5300" */
    bool is_recursive; /* request recursion */
    int64_t wait_ns;   /* for the first of two tries; the second waits twice as long */
};

enum resolver_outcome {
    RESOLVER_ANSWERED, /* the answer is in `bytes` */
    RESOLVER_TIMEOUT,
    RESOLVER_UNREACHABLE, /* the port is closed, or there is no route */
    RESOLVER_FAILED,      /* a local error: no memory, or an invalid name */
};

/* Valid during `done`. */
struct resolver_answer {
    enum resolver_outcome outcome;
    const void *bytes;
    size_t length;
    int64_t rtt_ns; /* includes the second try */
};

typedef void resolver_done(void *context, const struct resolver_answer *answer);

/* Uses no network. Returns ST_OK, ST_INVALID for a malformed address, or ST_NO_MEMORY. */
enum fs_status resolver_open(struct resolver **out, const struct resolver_options *options,
                             struct err *err);

/*
 * Query a name ("api.example.org.") and type (enum wire_type). `done` is called once, perhaps
 * before this returns, unless the resolver is closed first. It may query again, but must not close
 * the resolver.
 */
void resolver_query(struct resolver *resolver, const char *name, uint16_t type, resolver_done *done,
                    void *context);

/* Drop the open queries and close. Accepts NULL. */
void resolver_close(struct resolver *resolver);

/* Is there a route to this address (without a port)? Sends nothing. */
bool resolver_has_route(const char *address);

#endif
