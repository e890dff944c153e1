/*
 * events_stream.h - bodies of events about streams and mirrors, by account + stream.
 *
 * Rules and lifetimes: event.h.
 */
#ifndef FARSHORE_CORE_EVENTS_STREAM_H
#define FARSHORE_CORE_EVENTS_STREAM_H

#include <stdint.h>

#include "farshore/core/formats/names.h"

struct evt_stream {
    const char *server;
    const char *cluster;
    const char *account;
    const char *stream;
    const char *leader;
    bool is_leader;
    int64_t msgs;
    int64_t bytes;
    uint64_t first_seq;
    uint64_t last_seq;
    int64_t last_ts_ns; /* UTC of the last message; 0 none */
    int64_t deleted;
    int64_t consumers;
    int64_t created_ns;      /* UTC; identifies a recreated stream */
    const char *account_key; /* NULL: the same as the name, or not recorded */
    const char *peers;       /* stretch cluster, from the leader: its servers, joined by blanks */
    /*
     * The Raft group: STATE:SERVER, joined by blanks, with the leader first. STATE is leader or unknown,
     * and from the leader also current, silent, offline, or a lag. NULL with one replica.
     */
    const char *raft;
    const char *lost_leader; /* still named by a replica that has stopped; else NULL */
    const char *group;       /* the Raft group's name, which a move keeps; NULL if not reported */
    bool is_sole;            /* this server has its only replica */
};

struct evt_mirror {
    const char *server;
    const char *cluster;
    const char *account;
    const char *stream;
    const char *origin;
    const char *external; /* API prefix when the origin is in another domain or account */
    int64_t lag;          /* the server's own; frozen when the origin dies */
    int64_t active_ns;    /* since last contact; -1 never */
    const char *error;
    const char *account_key; /* NULL: the same as the name, or not recorded */
};

/* A peer in a stream's Raft group. It belongs to the region even if it never replied. */
struct evt_replica {
    const char *server; /* the reporter */
    const char *cluster;
    const char *peer; /* another server of the same cluster */
};

struct evt_stream_config {
    const char *server;
    const char *cluster;
    const char *account;
    const char *stream;
    const char *subjects; /* joined by blanks, in the config's order; NULL none */
    const char *origin;   /* mirror.name; NULL if not a mirror */
    const char *external;
    const char *retention;
    const char *storage;
    int64_t replicas;
    const char *sources; /* names that it sources, joined by blanks; NULL none */
    const char *raw;     /* the config's own bytes; NULL unless a mirror or possibly an origin */
    const char *account_key; /* NULL: the same as the name, or not recorded */
    /* Its first message, from its leader; else 0. Not in evt_stream, where it would fill recordings. */
    uint64_t oldest_seq;
    int64_t oldest_ts_ns;
    const char *removed; /* of farshore's journal: its record of a removed server; NULL none */
};

struct evt_streams {
    const char *server;
    const char *cluster;
    int64_t streams; /* in the reply */
    bool is_leaders_only;
    bool has_config;
    bool is_complete;          /* false: the reply broke off or a limit was reached */
    bool is_disabled;          /* JetStream is off, as after a full disk: the reply is empty */
    bool has_consumers;        /* the reply included durable consumers */
    const char *limits;        /* with has_consumers: its JetStream limits, as JSON; NULL none */
    const char *sole_durables; /* with has_consumers: meta_members.h; NULL unknown */
    /* What the server stores, and its max_file_store and max_memory_store; a limit of 0 is unknown. */
    int64_t file_bytes, file_limit_bytes, memory_bytes, memory_limit_bytes;
};

struct evt_advisory {
    enum advisory_kind kind;
    const char *account;
    const char *stream;
    const char *leader;
    const char *cluster; /* of the leader; NULL unknown */
};

#endif
