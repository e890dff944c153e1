/*
 * client_census.h - count a region's client connections by account and name, from pages of CONNZ.
 *
 * Connections without a name are counted by their library's language. The user is never read, because some
 * servers report a token there. farshore's own connections and leaf nodes are left out.
 *
 * A second census counts the edges, from LEAFZ.
 *
 * Source: nats-server server/monitor.go (Connz, ConnInfo, Leafz).
 * Thread: any, but one at a time for each census. Memory: none.
 */
#ifndef FARSHORE_CORE_CLIENT_CENSUS_H
#define FARSHORE_CORE_CLIENT_CENSUS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/connections.h"

#define CENSUS_CLIENTS_MOST 1024
#define CENSUS_SETTLED_NS INT64_C(15000000000) /* a younger connection may be short-lived */

struct census_client {
    char account[CONNECTION_NAME_BYTES]; /* its key */
    char name[CONNECTION_NAME_BYTES];    /* clean; "" only for the total of an account's edges */
    int64_t count, settled;
    bool may_lack_timer; /* as in struct evt_client */
};

/* Zero it first. */
struct client_census {
    size_t count;
    bool is_cut; /* there were more names */
    struct census_client clients[CENSUS_CLIENTS_MOST];
    uint16_t slots[2 * CENSUS_CLIENTS_MOST]; /* by hash: a client's index plus 1 */
};

/*
 * Count the connections in the "data" of a reply, except those of system_account.
 *
 * Returns  how many connections the server has in all pages; -1 if data has no list, or breaks off.
 */
int64_t census_add_page(struct client_census *census, struct json_span data,
                        const char *system_account);

/*
 * Count the edges in the "data" of a LEAFZ reply by name, and in a total for each account. An account with
 * more than EDGES_NAMED_MOST gets no further names. Left out are the system account, connections that this
 * server made as a leaf node itself, and peers for which is_region (which may be NULL) returns true.
 *
 * Returns  how many leaf node connections the server has; -1 if data has no list, or breaks off.
 */
int64_t census_add_edges(struct client_census *census, struct json_span data,
                         const char *system_account,
                         bool (*is_region)(void *context, const char *name), void *context);

/* An application's connection that a server has refused, or has closed as a slow consumer. */
struct census_closed {
    char
        account[CONNECTION_NAME_BYTES]; /* its key; "" if the login was refused before it had one */
    char name[CONNECTION_NAME_BYTES];
    const char *reason; /* a constant, in the server's words */
    bool is_slow;
};

/* Read a SYS_DISCONNECTS event. False if the connection ended for another reason, or is farshore's. */
bool census_read_closed(struct json_span event, const char *system_account,
                        struct census_closed *out);

/* Is it a total, or an edge of an account whose edges are all named? */
bool census_is_edge_listed(const struct client_census *census, const struct census_client *edge);

#endif
