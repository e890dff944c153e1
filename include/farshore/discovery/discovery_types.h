/*
 * discovery_types.h - what a discovery holds; discovery.h has its functions.
 */
#ifndef FARSHORE_DISCOVERY_DISCOVERY_TYPES_H
#define FARSHORE_DISCOVERY_DISCOVERY_TYPES_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/config/config_types.h"
#include "farshore/config/options.h"
#include "farshore/core/formats/account.h"

#define DISCOVERY_CONTEXTS 32
#define DISCOVERY_LOGINS (DISCOVERY_CONTEXTS + 1) /* the contexts, and the login of the options */
#define DISCOVERY_URLS 16
#define DISCOVERY_URL_BYTES 288
#define DISCOVERY_NAME_BYTES 65
#define DISCOVERY_ID_BYTES 128 /* a post-quantum server id has up to 111 characters */
#define DISCOVERY_PATH_BYTES 1025
#define DISCOVERY_SERVERS 256
#define DISCOVERY_EDGES 10
/* In place of a region's index: the domain `missing_domain`, and any other that is no region. */
#define DISCOVERY_MISSING ((size_t)CONFIG_MAX_REGIONS)
#define DISCOVERY_ELSEWHERE (DISCOVERY_MISSING + 1)

/* URLs that are valid in a configuration, each once. */
struct discovery_urls {
    char rows[DISCOVERY_URLS][DISCOVERY_URL_BYTES];
    size_t count;
};

struct discovery_region {
    char name[DISCOVERY_NAME_BYTES];
    char domain[DISCOVERY_NAME_BYTES]; /* with is_by_domain */
    uint64_t meta_size;                /* with is_by_domain: the servers in its own meta group */
    bool is_left_out;                  /* with is_by_domain: it is neither primary nor standby */
    bool is_edge;                      /* and that is because it looks like an edge */
    bool has_remotes, accepts_leaf_nodes, has_own_streams; /* the last: farshore's */
    size_t servers;      /* that answered; 0: the region is dead or cut off */
    size_t gateway_urls; /* that the other regions have for it: about one a server */
    bool has_storage;    /* a server of it may store streams */
    struct discovery_urls advertised;
    struct discovery_urls urls; /* at which the system login has reached one of its servers */
    size_t origins, mirrors;    /* farshore's own streams are not counted */
    enum region_role role;
    bool is_guess;
    const char *why; /* the reason for the role */
};

struct discovery_server {
    char id[DISCOVERY_ID_BYTES];
    size_t region;
    bool has_varz, has_jsz, has_jetstream;
};

struct discovery_account {
    struct account_id id;
    size_t jetstream; /* as in a login */
    size_t streams;   /* farshore's own are not counted */
    bool has_lock;
};

/* One replica of a stream. */
struct discovery_stream {
    uint64_t id;     /* a hash of the account's key and the name */
    uint64_t origin; /* the id of the stream that it mirrors in the same account; 0 none */
    size_t account, region;
    bool is_external;     /* with is_by_domain: it mirrors a stream of another domain */
    size_t origin_region; /* of such a mirror */
};

enum discovery_use {
    DISCOVERY_SYSTEM,
    DISCOVERY_APP,
    DISCOVERY_SPARE,   /* another login has its account: only its URLs are used */
    DISCOVERY_OUTSIDE, /* with is_by_domain: it reaches neither the primary nor the standby */
};

struct discovery_login {
    char label[DISCOVERY_PATH_BYTES + 16]; /* for messages: `context NAME` */
    struct config_login source;            /* holds no secret, only where it comes from */
    char path[DISCOVERY_PATH_BYTES];       /* the file that source names, if any */
    struct discovery_urls urls;
    bool is_rerouted; /* its own URLs do not answer: it has connected at those of another */
    bool can_monitor; /* the servers answer its system requests */
    struct account_id account; /* the key is "" when no server reports it */
    /* What its account lacks of ample space for farshore's streams, by their replicas less one. */
    int64_t lacking_bytes[3];
    enum discovery_use use;
    char server_id[DISCOVERY_ID_BYTES];   /* "" when it has not connected */
    char domain[DISCOVERY_NAME_BYTES];    /* of that server; "" none or unknown */
    char cluster[DISCOVERY_NAME_BYTES];   /* of that server; "" none or unknown */
    bool is_at_leaf, is_at_single_server; /* that server dials a hub; it has no cluster */
    bool is_at_edge;                      /* that server is an edge leaf node */
    char system_account[ACCOUNT_BYTES];   /* that server's, if can_monitor */
    size_t jetstream; /* with is_by_domain: the index of its region plus 1, or 0 for none; else 0 */
};

/* Large: allocate it zeroed. Release it with discovery_free(). */
struct discovery {
    struct discovery_login logins[DISCOVERY_LOGINS];
    size_t login_count;
    size_t order[DISCOVERY_LOGINS]; /* indexes of logins, as the configuration lists them */
    bool has_no_system_account;     /* set by the caller: only the logins' own accounts are read */
    const char *wanted_primary;     /* set by the caller: a region or a domain; NULL none */
    const char *accept_two_regions; /* set by the caller: the team's reason; NULL none */
    size_t silent_streams;          /* of those accounts, that did not respond */
    struct config_tls tls;          /* of the options; its place has line 0 when they give none */
    char tls_paths[3][DISCOVERY_PATH_BYTES];

    struct discovery_region regions[CONFIG_MAX_REGIONS];
    size_t region_count;
    struct discovery_server servers[DISCOVERY_SERVERS];
    size_t server_count;
    struct discovery_account *accounts;
    size_t account_count, account_capacity;
    struct discovery_stream *streams;
    size_t stream_count, stream_capacity;
    char system_account[ACCOUNT_BYTES];        /* its key */
    char lock_region[DISCOVERY_NAME_BYTES];    /* where the lock bucket is, or is to be */
    char skipped[DISCOVERY_NAME_BYTES];        /* a cluster that cannot be a region; "" none */
    char old_version[DISCOVERY_NAME_BYTES];    /* of a server too old for keep_names; "" none */
    uint64_t meta_size;                        /* servers in JetStream's meta group */
    char missing_domain[DISCOVERY_NAME_BYTES]; /* that mirrors name and no login reaches; "" none */
    bool has_gateway;                          /* the server of a system login has one */
    bool is_by_domain; /* each region is a JetStream domain with its own logins and accounts */
    char edges[DISCOVERY_EDGES][DISCOVERY_NAME_BYTES]; /* the first by name of those left out */
    size_t edge_count;
    size_t edge_peers; /* servers of edges that extend the regions' meta group */
    bool has_more_edges;
    bool has_gateway_elsewhere; /* any server that replies has one */
    bool has_leaf_connections;  /* a server of a region has some, so edges may still answer */
    char gateway_domain[DISCOVERY_NAME_BYTES]; /* the first one reported in a super-cluster */
    bool has_mixed_domains; /* another server of the super-cluster reports another one */
    bool has_standalone_server, has_failed; /* has_failed: out of memory */
};

#endif
