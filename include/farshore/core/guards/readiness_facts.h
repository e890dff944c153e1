/*
 * readiness_facts.h - slow-changing inputs of the readiness checks, collected on demand.
 *
 * A survey (feeds/survey.h) collects subjects, retention, consumers, disks, logins and directories.
 * Owner  the caller of ready_facts_begin(); texts live until ready_facts_end().
 * Rules: texts are clean (base/text.h) and never secret. Unreported numbers are -1.
 */
#ifndef FARSHORE_CORE_READINESS_FACTS_H
#define FARSHORE_CORE_READINESS_FACTS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/alloc.h"
#include "farshore/core/formats/canary.h"
#include "farshore/core/formats/names.h"
#include "farshore/core/formats/names_dns.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/rehearsal.h"
#include "farshore/core/formats/server_space.h"
#include "farshore/core/guards/readiness_account.h"
#include "farshore/core/guards/readiness_control_plane.h"
#include "farshore/core/guards/readiness_leaf.h"
#include "farshore/core/guards/readiness_plan.h"
#include "farshore/core/guards/readiness_replica.h"
#include "farshore/core/model/strategy.h"
#include "farshore/core/views/accept.h"
#include "farshore/core/views/priority.h"

/* The steps of failover.steps, switchover.steps and failback.steps. */
struct ready_custom_steps {
    int64_t configured, failing; /* failing: this machine cannot start them */
    bool fails_failover;
    char problem[384]; /* of the first that fails */
};

/* What a stream discards messages by; 0 is no limit. */
struct ready_limits {
    int64_t msgs, bytes, age_ns, msgs_per_subject, msg_bytes;
    bool discards_new;
};

/* Of a stream that has a tail mirror's name (tail_mirror.h). */
struct ready_tail {
    bool is_held;
    uint64_t
        after_seq;     /* it copies, or holds for reconcile, the origin's messages after this one */
    int64_t active_ns; /* since its last contact with the origin; -1 never */
    const char *error; /* of its source; NULL none */
};

/* One stream, by account key, name and scope, as its leader reported it if the leader responded. */
struct ready_stream {
    const char *account, *name, *region, *leader; /* leader NULL: none */
    const char *scope;                            /* ready_scope() of its region, once settled */
    const char *subjects, *sources;               /* joined by blanks; NULL none */
    const char *origin, *external;                /* of a mirror; NULL none */
    const char *retention, *storage;              /* NULL without config */
    const char *config;        /* raw JSON, not cleaned; NULL unless it is from STREAM.INFO */
    const char *consumer_list; /* a raw JSON array of CONSUMER.INFO; NULL unless setup listed it */
    int64_t msgs, bytes, replicas, peers;
    int64_t consumers;         /* that the stream counts */
    int64_t consumers_known;   /* with a known config */
    int64_t consumers_durable; /* of those */
    int64_t max_consumers;
    uint64_t first_seq, last_seq;
    int64_t config_first_seq;    /* 0: it is not set */
    int64_t created_ns, last_ns; /* UTC; the latter of its last message, 0 none */
    int64_t first_ns;            /* of its first message; 0 none */
    struct ready_limits limits;
    struct queue_hazard hazard; /* of a mirror; meaningful only if the report had its consumers */
    struct ready_tail tail;
    const char *tail_obstacle; /* why it must not have a tail mirror; NULL: it can */
    const char *override_info; /* its raw report, if it may have overrides (overrides.h); or NULL */
    bool has_counters, has_schedules, denies_purge;
    /* The operators' own thresholds, metadata io.nats.monitor.*; -1 not given. */
    int64_t lag_critical, seen_critical_ns, peer_expect;
    bool is_leader, has_config, has_bad_monitor, is_filtered; /* a mirror of only some subjects */
    bool is_queue_copy;                                       /* see core/formats/queue_copy.h */
    bool is_unclustered;                                      /* its server is in no cluster */
    bool has_ephemerals; /* such as ordered consumers and KV watches */
    struct ready_planned planned;
    uint32_t first_copy, next_copy; /* list of its mirrors: 1-based rows, 0 ends */
};

/* A durable consumer of an application. */
struct ready_consumer {
    const char *account, *stream, *name;
    const char *scope; /* of its stream */
    const char *deliver_policy;
    uint64_t ack_seq;       /* its ack floor in the stream */
    uint64_t delivered_seq; /* of the last message that it delivered; 0 none */
    uint64_t replicas;      /* 0: as many as its stream */
    bool is_push;
    bool is_paced; /* priority groups or the replay policy original decide when it delivers */
};

/* What a server's watcher reported (watcher_report.h). A problem is NULL if there is none. */
struct ready_watcher {
    enum tri is_running; /* UNKNOWN: no login may ask, or the request was not sent */
    const char *region, *store_problem, *login_problem, *server_problem;
    const char *lock_account; /* its gate.lock_account; NULL if it has none */
    int64_t self_fence_ns, released_early_bytes;
    bool has_disk;      /* it reports the next member */
    int64_t free_bytes; /* on the store's file system, with what only its links hold */
};

struct ready_server {
    const char *name, *region;
    const char *version, *domain; /* NULL unless has_listed */
    const char *cluster, *tags;   /* likewise; tags is a JSON array, or NULL if it has none */
    int64_t meta_size;            /* the servers in its meta group; 0 or -1 unknown */
    bool has_jetstream, has_store, has_clock, has_listed; /* has_listed: all its streams */
    bool has_gate; /* it declares that it starts through `farshore gate` */
    bool has_varz, accepts_leaf_nodes;
    struct ready_watcher watcher;
    int64_t offset_ns;            /* its clock minus ours */
    int64_t error_ns;             /* half the round trip: the offset may be off by this much */
    struct server_space space[2]; /* on disk, and in memory */
    int64_t ha_assets, ha_assets_limit; /* its Raft groups; a limit of 0 is none, or not reported */
};

struct ready_place {
    const char *purpose, *path;
    const char *why;    /* it is not writable; NULL when it is */
    int64_t free_bytes; /* -1 unknown */
};

/* Could a DNS record be flipped, as far as its provider is concerned? */
enum ready_flip {
    READY_FLIP_UNVERIFIED,  /* nothing speaks against it, but write permission was not tested */
    READY_FLIP_PROVEN,      /* it was read, can be planned, and the login may write it */
    READY_FLIP_INCOMPLETE,  /* the read was throttled or cancelled */
    READY_FLIP_UNREACHABLE, /* the API did not answer */
    READY_FLIP_NO_LOGIN,    /* the credentials or the zone are missing or wrong */
    READY_FLIP_UNPLANNABLE, /* `plan flip` would refuse the record */
    READY_FLIP_READ_ONLY,   /* the login may not write it */
};

/* A configured DNS record, as its provider's API has it. */
struct ready_record {
    const char *name, *type, *provider;
    enum ready_flip flip;
    const char *why;    /* the cause, or how write permission was verified; never NULL */
    const char *values; /* joined by blanks; NULL: it was not read */
    const char *region; /* whose targets those are; NULL none */
    bool is_indirect;   /* DNS answers do not show these values: an alias, a proxy or a pool */
    bool is_weighted;   /* an answer may have only some of them */
    bool is_proxied;    /* a flip changes no DNS answer, so the TTL is no delay */
    bool is_private;    /* its zone is */
    int64_t ttl_s;
    bool is_slow; /* the read took longer than a failover waits */
    struct dns_pair pair;
    const char *pair_region; /* of the SECONDARY record's values; NULL none */
};

/* How complete the survey of a configured region is. */
struct ready_region {
    const char *name;
    const char *domain; /* its JetStream domain by the configuration; NULL none */
    enum region_role role;
    int64_t servers;     /* with JetStream that answered anything */
    int64_t listed;      /* of those that listed all their streams */
    bool has_no_urls;    /* by the configuration: it gets no connection of its own */
    bool has_server_url; /* its only URL is that of one particular server, not of a load balancer */
    bool is_own_link_up; /* it answered over its own connection; else over another's, or not */
};

/* Subjects of all streams by their first token, for finding overlaps fast. */
struct ready_subject {
    uint64_t token; /* hash of account and first token; of the account alone for a wildcard */
    const char *text;
    uint32_t stream;
};

enum ready_rehearsal {
    READY_REHEARSAL_UNASKED,
    READY_REHEARSAL_UNKNOWN, /* no reply, or a value that cannot be read */
    READY_REHEARSAL_NEVER,
    READY_REHEARSAL_PASSED, /* a result is stored; that of `drill streams` may have failures */
};

/* How complete the replies to one kind of request are; the later value is the worse one. */
enum ready_replies {
    READY_NOT_ASKED,
    READY_ALL_REPLIED,
    READY_NOT_ALLOWED, /* no login may send the request */
    READY_SOME_SILENT,
};

/* The rows are in readiness_settings.h. */
struct ready_settings {
    bool is_surveyed;
    enum ready_replies servers, accounts, services;
    uint32_t unasked_accounts;  /* at least this many were beyond what a survey queries */
    const char *system_account; /* its key; NULL unknown */
    struct ready_values *values;
    struct ready_responder *responders;
    uint32_t value_count, value_capacity, responder_count, responder_capacity;
};

struct ready_facts {
    const struct fs_alloc *alloc;
    int64_t mono_ns; /* when the survey ended; 0 never */
    /* From the configuration; borrowed. */
    const char *lock_region;
    int64_t lag_warn_ns, stream_rto_ns, self_fence_ns;
    struct stream_priority priority;
    struct stream_priority archives; /* copies.archives */
    bool has_auto_mirror;            /* copies.auto_mirror */
    struct stream_priority read_from_mirrors;
    struct accept_list accept;
    struct ready_control_plane control_plane;
    struct ready_custom_steps custom;
    int64_t silent_streams; /* without the system account: listed, but they did not respond */
    enum ready_rehearsal rehearsal;
    struct canary_result last_rehearsal;
    struct ready_plan plan;
    struct ready_plan reverse; /* for the standby's death; it has only a state and findings */
    enum ready_rehearsal streams_rehearsal;
    struct rehearsal_result last_streams_rehearsal;
    bool keeps_names;           /* as names_mode.h decides; until then, whether they may be */
    bool lacks_keep_names;      /* the configuration does not have the key */
    bool is_scheduled;          /* an observer checks, on a machine that runs no failover */
    bool has_rehearsal_streams; /* the rows leave them out */
    /* Rows; streams are sorted by account and name once ready_facts_settle() was called. */
    struct ready_region *regions;
    struct ready_stream *streams;
    struct ready_server *servers;
    struct ready_login *logins;
    struct ready_account *accounts;
    struct ready_place *places;
    struct ready_record *records;
    const char *flip_region; /* that the records were tested for; NULL none */
    struct ready_subject *subjects;
    struct ready_account_name *names;
    struct ready_replicas replicas;
    struct ready_leaf leaf;
    struct ready_settings settings;
    struct ready_consumer *consumers; /* sorted too, by account, stream and name */
    uint32_t region_count, stream_count, server_count, login_count, account_count, place_count,
        record_count, subject_count, name_count, consumer_count;
    uint32_t capacities[10];
    struct ready_expiry *expiries;
    uint32_t expiry_count, expiry_capacity;
    struct text_chunk *chunks; /* texts */
    bool has_failed, has_lost; /* something is missing: memory ran out; a queue was full */
};

void ready_facts_begin(struct ready_facts *facts, const struct fs_alloc *alloc);
void ready_facts_end(struct ready_facts *facts);

/* A copy that lives as long as the facts; NULL for NULL and without memory. */
const char *ready_text(struct ready_facts *facts, const char *text);

/* A new row at the table's end, zero or -1 where that is unknown; NULL without memory. */
struct ready_region *ready_add_region(struct ready_facts *facts);
struct ready_stream *ready_add_stream(struct ready_facts *facts);
struct ready_consumer *ready_add_consumer(struct ready_facts *facts);
struct ready_server *ready_add_server(struct ready_facts *facts);
struct ready_login *ready_add_login(struct ready_facts *facts);
struct ready_account *ready_add_account(struct ready_facts *facts);
struct ready_place *ready_add_place(struct ready_facts *facts);
struct ready_record *ready_add_record(struct ready_facts *facts);

/* Add a row, unless it never expires or is there already. The name is copied. */
void ready_add_expiry(struct ready_facts *facts, const char *name, const char *what,
                      struct validity validity);

/* Was any of the operator's logins left untested on purpose? */
bool ready_has_untested_login(const struct ready_facts *facts);

/* Remember an account's name; both texts are copied. A name that is empty or the key is ignored. */
void ready_name_account(struct ready_facts *facts, const char *key, const char *name);

/* NULL when no server reported a name other than the key. */
const char *ready_find_account_name(const struct ready_facts *facts, const char *key);

/* Sort the streams, keep one row of each (the leader's, else the furthest), index the subjects. */
void ready_facts_settle(struct ready_facts *facts);

/* The strategy of the regions that were scanned. */
const struct strategy *ready_strategy(const struct ready_facts *facts);

/* Where the name of a stream of this region is unique: across domains the region, else NULL. */
const char *ready_scope(const struct ready_facts *facts, const char *region);

/* The region of a server that reports this cluster and domain; either may be "". */
const char *ready_region_of_server(const struct ready_facts *facts, const char *cluster,
                                   const char *domain);

/* The region whose domain has this API prefix, such as "$JS.east.API"; NULL none. */
const char *ready_region_of_api(const struct ready_facts *facts, const char *prefix);

/* NULL when there is none. The region counts only across domains. After ready_facts_settle(). */
const struct ready_stream *ready_find_stream_in(const struct ready_facts *facts, const char *region,
                                                const char *account, const char *name);

/* The same for a caller that has no domains: across domains it finds nothing. */
const struct ready_stream *ready_find_stream(const struct ready_facts *facts, const char *account,
                                             const char *name);

/* The stream that a mirror copies, also from another region's domain; NULL if it is not known. */
const struct ready_stream *ready_find_origin(const struct ready_facts *facts,
                                             const struct ready_stream *mirror);

/* Has a JetStream server of the region responded, and does each one that did have a gate? */
bool ready_all_have_gates(const struct ready_facts *facts, const char *region);

/* The stream's consumers, which follow each other; *count may be 0. After ready_facts_settle(). */
const struct ready_consumer *ready_find_consumers(const struct ready_facts *facts,
                                                  const struct ready_stream *stream,
                                                  uint32_t *count);

/* A stream of the account, not one of skip, with a subject that overlaps one of the list. */
const struct ready_stream *ready_find_overlap(const struct ready_facts *facts, const char *account,
                                              const char *subjects,
                                              const struct ready_stream *const skip[2]);

#endif
