/*
 * events_server.h - bodies of events about servers, their gateways and the meta group.
 *
 * Rules and lifetimes: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_SERVER_H
#define FARSHORE_CORE_EVENTS_SERVER_H

#include <stdint.h>

#include "farshore/core/formats/names.h"

struct evt_server {
    const char *server;
    const char *id; /* changes with each start of the process */
    const char *cluster;
    const char *version;
    const char *host;
    const char *via; /* region whose connection carried it */
    enum ask_kind kind;
    int64_t rtt_ns; /* from our request to this reply; -1 for a push */
    bool has_jetstream;
    enum tri has_gate; /* by its tags */
};

struct evt_stats {
    const char *server;
    const char *cluster;
    int64_t start_ns; /* UTC, when the process started; 0 unknown */
    int64_t connections;
    int64_t subscriptions;
    int64_t slow_consumers;
    int64_t cpu_milli_pct; /* thousandths of a percent of one core */
    int64_t mem_bytes;
    int64_t in_msgs;
    int64_t out_msgs;
    int64_t in_bytes;
    int64_t out_bytes;
    int64_t active_servers; /* servers that this one sees alive; -1 unknown */
    bool is_push;
    const char *raw; /* the whole push, for a later re-announcement; NULL for a reply */
};

struct evt_bye {
    const char *server;
    const char *id;
    const char *cluster;
    enum bye_kind kind;
};

struct evt_gateway {
    const char *server;
    const char *cluster; /* of that server */
    const char *remote;  /* cluster at the other end */
    enum gateway_direction direction;
    const char *peer_id; /* id of the server at the other end */
    int64_t rtt_ns;      /* refreshed by pings only; -1 unknown */
    int64_t msgs;        /* outbound: sent, inbound: received; the other is 0 by design */
    int64_t bytes;
    int64_t pending_bytes;
    int64_t uptime_ns;
    bool is_configured;
};

struct evt_gateways {
    const char *server;
    const char *cluster;
    int64_t outbound; /* EVT_GATEWAYs of each direction before this */
    int64_t inbound;
};

struct evt_gateway_config {
    const char *server;
    const char *cluster;
    const char *remote;
};

/* What a server is configured to join, from VARZ. */
struct evt_wiring {
    const char *server; /* NULL: another process hands over what it knows of the region */
    const char *cluster;
    const char *domain; /* of JetStream; NULL none */
    bool has_jetstream;
    bool is_clustered; /* the reporter, which claims to be the leader */
    bool has_gateway;
    bool accepts_leaf_nodes;
    int64_t leaf_remotes; /* leaf node connections that it makes itself */
};

/* All of a server's leaf node connections, or routes, to one other server that farshore knows. */
struct evt_peer_link {
    const char *server;
    const char *cluster; /* of that server */
    const char *peer;    /* the name of the other one; NULL in ROUTEZ before 2.10 */
    const char *peer_id; /* NULL in LEAFZ */
    bool is_route;
    bool is_spoke;  /* this server made the leaf node connection */
    int64_t rtt_ns; /* refreshed by pings only; -1 unknown */
    int64_t in_msgs, out_msgs;
    int64_t pending_bytes; /* 0 in LEAFZ, which has no such number */
};

struct evt_peer_links {
    const char *server;
    const char *cluster;
    int64_t links;   /* EVT_PEER_LINKs before this */
    int64_t unknown; /* further connections, to servers that farshore does not know */
};

struct evt_meta_peer {
    const char *server; /* who says so; it names itself leader */
    const char *peer;
    bool is_current;
    bool is_offline;
    int64_t active_ns;   /* since last contact; 0 means never, not "just now" */
    int64_t lag;         /* operations behind */
    const char *cluster; /* of the reporter */
};

struct evt_meta {
    const char *server;
    const char *cluster;
    const char *leader;    /* as this server believes; NULL none */
    bool is_leader;        /* server and leader are the same name */
    int64_t size;          /* cluster_size: all peers, dead ones too */
    int64_t quorum_needed; /* reported by servers >= 2.15; else 0 */
    int64_t pending;
    int64_t peers;   /* EVT_META_PEERs before this; from a leader, or a server that knows none */
    bool is_rescued; /* a rescue has lowered this server's quorum_needed */
};

/* From RAFTZ, which is requested only while servers know no meta leader. */
struct evt_meta_log {
    const char *server;
    bool is_empty; /* it has started without a meta log, and no leader has sent it one */
};

#endif
