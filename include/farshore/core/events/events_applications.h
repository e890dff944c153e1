/*
 * events_applications.h - bodies of events about the clients, consumers and edges that applications use.
 *
 * Times are UTC. Rules and lifetimes: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_APPLICATIONS_H
#define FARSHORE_CORE_EVENTS_APPLICATIONS_H

#include <stdint.h>

/* The move that is compared, from another process. Without `run` it only starts the tracking: recordings
 * of earlier releases lack it, so their state stays as it was. */
struct evt_applications {
    const char *run, *from, *to;
    int64_t begun_at_ns, ended_at_ns; /* ended: 0 while it runs */
    bool is_done;
    int64_t consumers_at_ns, clients_at_ns; /* when their baseline was sampled; 0: there is none */
    bool is_partial;                        /* the clients' baseline lacks some */
    int64_t edges_at_ns, copies_at_ns;
    bool lacks_edges;
};

/* Connections of one name that servers have refused or closed since the last such event. */
struct evt_closed_client {
    const char *account_key; /* NULL: the login was refused before it had an account */
    const char *name;
    bool is_slow;       /* it was a slow consumer; else its login was refused */
    const char *reason; /* in the server's words */
    int64_t count;
};

/* A region's connections of one account and name. */
struct evt_client {
    const char *cluster;
    const char *account_key;
    const char *name;
    int64_t count;
    int64_t settled;     /* of them, those that are not short-lived */
    bool may_lack_timer; /* one has a library that is not known to repeat a lost pull request */
};

/* A stream's readers without a lasting name: the ordered or the ephemeral consumers that are in use on
 * one server, or the stream's own source behind an API prefix. */
struct evt_readers {
    const char *server;
    const char *account;
    const char *account_key; /* NULL: the same as the name */
    const char *stream;
    const char *source; /* the name of the sourced stream; NULL for consumers */
    int64_t count;      /* a source is 1 while it has contact */
    int64_t settled;    /* of them, those that are not short-lived */
    bool are_ephemeral; /* and not ordered consumers or watchers */
};

/* Every EVT_CLIENT of one round was sent. In a handover, also when consumers were listed. */
struct evt_application_list {
    const char *cluster;
    bool is_consumers;
    bool is_partial; /* there were too many, or a server did not send all pages */
    /* In a handover: the last list, and the first of the healthy region. Otherwise 0. */
    int64_t listed_at_ns, first_at_ns;
};

/* A consumer or client in one region, from another process. The members are those of its row. */
struct evt_past_application {
    const char *cluster;
    const char *account_key;
    const char *stream; /* NULL: a client */
    const char *name;
    int64_t count, seen_at_ns;
    int64_t usual, usual_at_ns;
    bool has_waited;
    const char *run; /* of the move that the next two belong to; NULL none */
    int64_t before, back_at_ns;
};

/* The events about edges have types of their own, which earlier releases skip. */

#define EDGES_NAMED_MOST 200 /* of one account in one region; more are only counted */

/* A region's leaf node connections from edges, of one account and server name. */
struct evt_edge {
    const char *cluster;
    const char *account_key;
    const char *name; /* NULL: all of the account */
    int64_t count;
};

/* The mirrors and sources that read an origin now, including the deployment's own. */
struct evt_edge_copies {
    const char *cluster;
    const char *account;
    const char *account_key; /* NULL: the same as the name */
    const char *stream;
    int64_t count;
    int64_t settled; /* of them, those that have read for some seconds */
    /* The first ones that name another JetStream domain, as "DOMAIN/STREAM", joined by blanks; NULL none.
     * Older servers do not name their copies. */
    const char *mirrors, *sources;
};

/* Every EVT_EDGE of one round was sent. In a handover, also when copies were listed. */
struct evt_edge_list {
    struct evt_application_list list; /* is_consumers: it is the list of copies */
};

/* An edge or an origin's copies on edges, from another process. */
struct evt_past_edge {
    struct evt_past_application row;
    int64_t first_at_ns;
    const char *mirrors, *sources;
};

#endif
