/*
 * connections.h - the busiest client connections, from CONNZ replies.
 *
 * They are polled only while their page is open, so they are not events and are never recorded. A reply
 * also holds users' JWTs and tokens: those members are not decoded.
 *
 * Source: nats-server server/monitor.go (Connz, ConnInfo), 2.9.10 to 2.15.3.
 * Thread: any, but one at a time for each table. Memory: none.
 */
#ifndef FARSHORE_CORE_CONNECTIONS_H
#define FARSHORE_CORE_CONNECTIONS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/jsz.h"

#define CONNECTIONS_MOST 512
#define CONNECTIONS_POLL_NS INT64_C(5000000000)
#define CONNECTIONS_STALE_NS (CONNECTIONS_POLL_NS + INT64_C(3000000000))
#define CONNECTIONS_EXPIRE_NS (2 * CONNECTIONS_POLL_NS + INT64_C(3000000000))
#define CONNECTION_NAME_BYTES 96 /* a longer name ends in an ellipsis */

/* "In" is what the server received from the client. */
enum connection_counter {
    COUNTER_MSGS_IN,
    COUNTER_MSGS_OUT,
    COUNTER_BYTES_IN,
    COUNTER_BYTES_OUT,
    CONNECTION_COUNTERS
};

/* Texts are clean, and "" when not reported. Numbers are -1 when unknown. */
struct connection {
    char server[CONNECTION_NAME_BYTES], region[CONNECTION_NAME_BYTES];
    char account[CONNECTION_NAME_BYTES]; /* its key */
    char name[CONNECTION_NAME_BYTES];
    char ip[48], language[24], version[24];
    uint64_t id;      /* the server's "cid" */
    int64_t start_ns; /* UTC */
    int64_t port, rtt_ns, pending_bytes, subscriptions;
    int64_t totals[CONNECTION_COUNTERS], per_s[CONNECTION_COUNTERS];
    int64_t mono_ns; /* when its last report arrived */
    /* The sample that the next rates are measured from, by the server's clock. */
    int64_t base_at_ns, base_totals[CONNECTION_COUNTERS];
};

enum connections_state {
    CONNECTIONS_NO_SYSTEM_ACCOUNT,
    CONNECTIONS_POLLING,
    CONNECTIONS_DENIED, /* no connection to NATS may publish the request */
    CONNECTIONS_OFFLINE /* no connection to NATS is up */
};

struct connections {
    enum connections_state state;
    int64_t mono_ns;   /* of connections_expire(); ages count from it */
    bool is_starting;  /* the first replies may still come */
    bool is_cut;       /* more were reported than the table holds */
    char problem[256]; /* regions without a reply, or a server's error; "" none */
    size_t count;
    struct connection rows[CONNECTIONS_MOST];
};

/*
 * Merge the "data" of a CONNZ reply into the table. server->cluster is the region. With only_pending, new
 * connections without pending bytes are left out. A full table keeps those with the most messages.
 *
 * Returns  false when data has no list of connections, or breaks off; what came before is merged.
 */
bool connections_merge(struct connections *table, const struct jsz_server *server,
                       struct json_span data, bool only_pending, int64_t mono_ns);

/* Remove the rows that no reply has listed for CONNECTIONS_EXPIRE_NS. */
void connections_expire(struct connections *table, int64_t mono_ns);

/* For qsort(): the highest message rate first, then the most pending bytes, then the most messages. */
int connection_compare(const void *one, const void *other);

#endif
