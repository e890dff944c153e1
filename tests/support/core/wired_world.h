/*
 * wired_world.h - regions without gateways that tests play: leaf nodes, a stretch cluster, a single cluster.
 *
 * A test describes the servers and streams, and wired_seconds() posts what the feed would post for them.
 */
#ifndef FARSHORE_TESTS_CORE_WIRED_WORLD_H
#define FARSHORE_TESTS_CORE_WIRED_WORLD_H

#include "world.h"

#define WIRED_SERVERS 6
#define WIRED_STREAMS 6

struct wired_server {
    const char *name, *region;
    const char *domain; /* NULL none */
    bool is_standalone, is_meta_leader, is_dead;
    int hub;           /* 1 plus the server that it is a leaf of; 0 none */
    int64_t strangers; /* connections to servers of no region */
};

struct wired_stream {
    const char *account, *name;
    int leader;                    /* the server that reports it */
    const char *origin, *external; /* of a mirror */
    const char *peers;
    uint64_t last_seq;
    const char *subjects; /* NULL: orders.>, unless it is a mirror */
    const char *metadata; /* a JSON object; NULL none */
    const char *consumer; /* NULL none */
    int64_t created_ns;   /* 0: long ago, and later for a later server */
    int64_t last_ts_ns;
};

struct wired_world {
    struct world world;
    bool is_stretched;
    bool has_gateways;   /* one meta group, whose leader does not know servers of other domains */
    bool names_domains;  /* in the configuration; the servers then report raw configs too */
    bool is_cut;         /* no leaf node connection is up */
    const char *version; /* of all servers; NULL: 2.12.15 */
    struct wired_server servers[WIRED_SERVERS]; /* end with one without a name */
    struct wired_stream streams[WIRED_STREAMS];
};

/* harbor (primary) and inland (standby), two servers and a domain each; both of inland are leaves of the first. */
void wired_leaf_pair(struct wired_world *wired);

/* east, west and north, one server each; north leads the meta group. */
void wired_stretch(struct wired_world *wired);

/* Create the model, with the servers' regions in the roles primary, standby, arbiter. */
void wired_begin(struct wired_world *wired);

void wired_seconds(struct wired_world *wired, unsigned seconds);
void wired_kill(struct wired_world *wired, const char *region);

#endif
