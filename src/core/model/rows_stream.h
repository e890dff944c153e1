/*
 * rows_stream.h - the rows of accounts, streams, mirrors and consumers.
 */
#ifndef FARSHORE_CORE_ROWS_STREAM_H
#define FARSHORE_CORE_ROWS_STREAM_H

#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/monitor.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/health/view_harm.h"
#include "farshore/core/health/view_subjects.h"
#include "rows.h"
#include "stream_traits.h"

#define CONSUMERS_MOST 50000
#define SPLITS_MOST 1024 /* streams whose servers disagree, at once */
#define SPLIT_SERVERS 5  /* replicas that a stream can have */
#define CONTACT_REGIONS 16
#define NOTABLE_ROWS 20480 /* a row beyond these always counts as notable */

/* An account whose name differs from its key, as in operator mode. Streams have its display name. */
struct account_row {
    char *key;
    char *name;                          /* the first one that was reported for the key */
    bool is_ambiguous;                   /* another key has the same name */
    int64_t issued_at_ns, expires_at_ns; /* of its newest JWT; 0 unknown, or never */
};

struct usage_row {
    char *key;
    char *raw;       /* of the account's newest EVT_ACCOUNT_USAGE; NULL none */
    int64_t mono_ns; /* of that; NEVER */
    /* From that, or from EVT_ACCOUNT_STORAGE. */
    bool is_tiered;
    struct storage_use tiers[ACCOUNT_TIERS][2]; /* by replicas less one, and is_in_memory */
    int64_t tiers_mono_ns;
};

struct account_table {
    struct account_row *rows; /* sorted by key */
    uint32_t count, capacity;
    struct usage_row *usages;
    uint32_t usage_count, usage_capacity;
};

bool account_has_expired(const struct model *model, const struct account_row *row);

/* NULL if no usage of the account with this key was reported. */
struct usage_row *account_find_usage(const struct account_table *table, const char *key);

/* Connections of one name that servers have lately refused, or closed as slow consumers. */
struct closed_client_row {
    char *account_key, *name, *reason; /* as in evt_closed_client */
    bool is_slow;
    int64_t count;
    int64_t mono_ns; /* of the last one */
};

struct closed_client_table {
    struct closed_client_row *rows;
    uint32_t count, capacity;
};

/* Of a stream whose region was away and came back. */
struct moved_end {
    uint64_t seq;       /* its last message before the outage; 0 none, or no outage */
    int64_t away_at_ns; /* UTC: in the middle of its silence; 0 none */
    bool is_unsure;     /* writes arrived before its leader had reported seq */
    /* From the fence watchdog: the last remaining message before the outage and the first after it;
     * 0 none. */
    uint64_t before_seq, after_seq;
    int64_t before_ns, after_ns;
};

/* Of a stream that kept its name, when the region that it was deleted from is back. Times are UTC. */
struct return_harm {
    char *region;                        /* NULL: no return is known */
    int64_t back_at_ns;                  /* of its latest return */
    int64_t stale_since_ns, stale_at_ns; /* the first and last report of the stale copy; 0 none */
    uint64_t end_seq;             /* the stale copy's last message from before the failover */
    uint64_t first_seq, last_seq; /* its messages that are known to be later; 0 none */
    int64_t logged_writes;
    enum harm_state state;
    bool has_end;    /* the stale copy's leader has reported end_seq */
    bool is_away;    /* the region does not answer */
    bool is_watched; /* this process saw the region come back */
    bool is_raised;  /* the state is an alarm */
};

/* What remains of a return after a failback or demote, and of two writers across domains. Times are UTC. */
struct past_harm {
    char *region;              /* NULL: nothing */
    int64_t first_ns, last_ns; /* of the return, at which consumers may have stopped; 0 none */
    int64_t writes;            /* that the old copy accepted after the failover, at least */
    int64_t written_ns;        /* when they were last seen */
};

/* The lowest number of messages that the stale copy stored after the failover. */
static inline int64_t harm_writes(const struct return_harm *harm)
{
    uint64_t before = harm->first_seq > harm->end_seq ? harm->first_seq - 1 : harm->end_seq;
    uint64_t count = harm->last_seq > before ? harm->last_seq - before : 0;
    return count < INT64_MAX ? (int64_t)count : INT64_MAX;
}

/* Of a stream that is no mirror, across configured domains; see core/health/domains/domain_pairs.c. 0 is none. */
struct domain_pair {
    char *origin; /* from its record of a promotion, as are the next two */
    uint64_t boundary_seq;
    int64_t promoted_at_ns;
    int64_t mirrored_at_ns; /* UTC: when that origin was created again, as its mirror */
    uint64_t subjects_hash; /* of the subjects on which its leader accepts writes */
    int64_t
        since_mono_ns; /* when the leader first reported it open, fenced or neither, as it is now */
    int64_t report_mono_ns;  /* when the leader's last config arrived */
    int64_t sampled_mono_ns; /* the earliest time at which the leader can have read that config */
    bool is_fenced, was_fenced;
    bool is_accident; /* its successor is its own origin: no failover has moved the stream */
    enum writers_cause alarm;
};

/* As in evt_outage_loss. */
struct shared_loss {
    int64_t died_at_ns; /* 0: none */
    uint64_t last_seq;
    int64_t low, high, missing_low, missing_high, rpo_ns;
    int64_t unseen, region_unseen, region_per_s;
    uint32_t region; /* that died; not checked when a snapshot is read */
    bool is_rpo_at_least;
};

/* Of a mirrored work queue; see core/health/mirrors/taken_jobs.h. */
struct taken_jobs {
    char *uncovered;     /* a subject that no consumer covers now; NULL none */
    int64_t at_ns;       /* UTC: when the mirror could last take a job; 0 never */
    uint64_t after_seq;  /* workers had finished the jobs up to this one; 0 unknown */
    char *floors;        /* raw: see core/formats/queue_floors.h; NULL unknown */
    bool is_suspect;     /* the last sweep found an uncovered subject */
    uint64_t hold_floor; /* only the snapshots of 0.8.0 set these two */
    int64_t hold_at_ns;
};

/* A row whose name is NULL is free. */
struct stream_row {
    uint32_t next_free;
    uint32_t key_bytes;     /* of both names below */
    int64_t gone_mono_ns;   /* since when its servers list it no more; NEVER while they do */
    char *account, *stream; /* account owns both: "account\0stream\0" */
    uint64_t hash;
    uint32_t region;
    uint32_t mirror;         /* its row when it is a mirror, or ROW_NONE */
    uint32_t first_mirror;   /* of those that mirror it, or ROW_NONE */
    uint32_t first_consumer; /* of the chain, or ROW_NONE; follows from the rows */
    int64_t created_ns;
    int64_t seen_mono_ns;   /* any replica's report */
    int64_t sample_mono_ns; /* of the numbers below; NEVER */
    int64_t prev_mono_ns;   /* of the sample before; NEVER */
    uint64_t prev_seq;      /* last_seq of the sample before */
    bool is_from_leader;
    bool is_past;             /* the numbers were handed over, and we have no newer sample */
    bool drops_on_purge_only; /* retention is by limits, and no age is among them */
    bool drops_on_age;        /* or it may also expire */
    uint32_t sample_server;   /* the source of the numbers; ROW_NONE unknown */
    int64_t past_mono_ns;     /* when the handed-over numbers were sampled */
    int64_t msgs, bytes, last_ts_ns, deleted, consumers;
    uint64_t first_seq, last_seq;
    struct history history; /* of last_seq, kept for origins of mirrors */
    int64_t peak_per_s;     /* its highest rate of the last 60 s, worked out once a sample */
    enum origin_break origin_break; /* the last one that was seen */
    uint8_t replicas;               /* 0 unknown */
    int64_t thrown_mono_ns;         /* when it was rolled back; NEVER */
    uint64_t thrown_from_seq;       /* its sequence before the rollback */
    uint64_t replica_seq;           /* the highest that a follower reported recently */
    int64_t replica_mono_ns;        /* when; NEVER */
    int64_t applying_mono_ns;       /* since when its leader is below replica_seq; NEVER */
    uint64_t thrown_seq;            /* its sequence after the rollback */
    char *raw_config;               /* of origins, and of mirrors while they are few */
    char *raw_before;               /* the same before a fence; NULL: not fenced, or not seen */
    char *successor;                /* the mirror that was promoted in its place; NULL none */
    uint64_t successor_seq;         /* the successor's last sequence as a mirror */
    int64_t successor_at_ns;        /* UTC: when we saw that; 0 unknown */
    struct moved_end end;           /* where it ended when its region went away */
    int64_t config_mono_ns;         /* when a server last reported the config; NEVER */
    char *sources;                  /* names that it sources, joined by blanks; NULL none */
    int64_t bare_mono_ns;   /* since when nothing copies this stream of the primary; NEVER */
    uint64_t subjects_hash; /* that all its servers say; 0 not known. See subject_drift.h */
    uint8_t subjects_reports;
    bool is_copied;   /* a mirror or a sourcing stream in the standby copies it */
    bool is_restored; /* from a snapshot, and not yet open for writes */
    bool wants_probe; /* is or was an origin, or was promoted: view_subjects.h */
    enum subject_lack subject_lack;
    char *subject; /* that a write probe uses; NULL while none is known */
    /*
     * Where a failover that keeps names deleted its predecessor; NULL none. Cleared once that region is
     * back and the stream is no longer waiting for a failback or a demote.
     */
    char *former_region;
    char *replaced_from; /* the same while it is not known whether a failover did it; NULL none */
    int64_t replaced_mono_ns;    /* since when */
    int64_t deleted_created_ns;  /* creation time of a deleted stream of this name; 0 none known */
    int64_t alias_created_ns;    /* a second one that its own replicas report; 0 none */
    int64_t split_mono_ns;       /* when one in its region last did so; 0 never */
    uint64_t group_hash;         /* of its Raft group's name; 0 none known */
    char *moved_from;            /* the region that it left without a known run; NULL none */
    int64_t moved_at_ns;         /* UTC */
    int64_t quorum_lost_mono_ns; /* of an advisory while a run moved it; 0 none is pending */
    bool is_move_raised;
    bool is_unprotected;  /* it and all its mirrors are in one region */
    bool is_interim;      /* a promoted mirror that hands its subjects on to the original name */
    bool is_home_retired; /* a mirror whose metadata says that its former region was retired */
    bool is_held_tail;    /* a tail mirror that holds messages of a deleted origin */
    bool is_parked;       /* config_is_parked() of raw_config, from which it follows */
    bool has_kept_traits; /* `traits` are known to be those of raw_config */
    uint8_t tail_state;   /* of a mirror or home marker: enum tail_state of its record */
    uint32_t domain;      /* see wiring.h */
    char *peers; /* in a stretch cluster: its replicas' servers, joined by blanks; NULL none */
    char *raft;  /* as in evt_stream; NULL none */
    char *sole_server; /* the server of its only replica; NULL if it has several */
    struct stream_traits traits;
    uint64_t oldest_seq;  /* its first message when its config was last read; 0 unknown */
    int64_t oldest_ts_ns; /* UTC of that message */
    int64_t bare_peak_per_s,
        bare_peak_mono_ns;    /* peak_per_s while it has no mirror, and its time */
    int64_t thrown_at_ns;     /* UTC of thrown_mono_ns */
    uint64_t thrown_held_seq; /* the highest of its mirrors', as another process saw it; 0 none */
    int64_t skipped, skipped_at_ns; /* see shortfall_remember(); the time is UTC */
    /* Streams' rows plus 1, or 0; as fate_link_copies() last found them, so they may be free by now. */
    uint64_t sourcer, foreign_mirror;
    char *stuck_server;    /* the last one whose replica had stopped; NULL none */
    int64_t stuck_mono_ns; /* of that report */
    bool refuses_writes;   /* ALARM_NO_WRITES */
    bool has_wrong_reads;  /* of a mirror: ALARM_WRONG_READS */
    struct return_harm harm;
    struct past_harm past_harm;
    struct domain_pair pair;
    struct shared_loss shared;
    struct taken_jobs taken;
};

/* A row that is not shown is free. */
struct mirror_row {
    uint32_t next_free;
    uint32_t stream;
    uint32_t origin;  /* stream row; a placeholder when never seen */
    uint32_t sibling; /* next mirror of the same origin, or ROW_NONE */
    char *external, *error;
    int64_t report_mono_ns; /* of the leader's last report; NEVER */
    int64_t lag, active_ns;
    int64_t contact_mono_ns;      /* its last contact with the origin; NEVER */
    int64_t gap_end_mono_ns;      /* when the origin was sampled again after a silence; NEVER */
    struct monitor_limits limits; /* of its stream's metadata */
    bool is_partial;              /* its filter skips messages of the origin */
    bool renames;                 /* it stores some of them under other subjects */
    enum mirror_state state;
    struct since since;
    uint64_t thrown_held_seq; /* its sequence when the origin was rolled back below it; 0 never */
    uint64_t held_seq;        /* its sequence when it was last reported as a mirror */
    int64_t lags[STEPS];      /* highest of each step; -1 unknown */
    int64_t lag_step;
    /* The longest active_ns after which the mirror had contact again, in this and the previous period. */
    int64_t pause_ns, earlier_pause_ns;
    int64_t pauses; /* how many were sampled */
    bool is_gone;
    struct attention attention;
    uint8_t logged_state; /* 1 + the last state in the log, while a change is withheld; else 0 */
    bool is_hidden;       /* it is not in model->shown; see core/health/mirrors/orphans.c */
    /* Where model->mirrored counts it; derived by roles.c. */
    bool is_counted;
    uint8_t counted_from, counted_to;
};

/* The last contact of one region's mirrors with their origins in another region. */
struct contact {
    int64_t report_mono_ns;  /* of their last report; NEVER */
    int64_t contact_mono_ns; /* NEVER */
};

/* What one server says of a stream that its servers do not agree on. */
struct split_entry {
    uint32_t server;
    uint32_t reports; /* of this hash since the disagreement began */
    uint64_t hash;    /* of the subjects */
    uint64_t process; /* hash of the server's id, which changes with each start */
    int64_t mono_ns;
    int64_t before_mono_ns[2]; /* of its two reports before, the later one first; NEVER */
    int64_t changed_mono_ns;   /* when this running process changed to hash; NEVER */
};

/* A stream whose servers disagree; its row goes when they agree again. */
struct split_row {
    uint32_t stream;
    uint32_t count;
    uint64_t old_hash; /* what all said before; 0 not known */
    bool is_said;      /* already logged */
    struct split_entry entries[SPLIT_SERVERS];
};

/* How an application uses a consumer of a failed-over stream. */
struct consumer_pulls {
    int64_t at_ns;    /* UTC of the last sample with a waiting request or progress; 0 none */
    int64_t pause_ns; /* the longest recent time between two such samples, with others in between */
    bool was_waiting; /* that sample had a waiting request */
    bool is_stopped;  /* an alarm */
};

#define CONSUMER_SAMPLES 3

/* A consumer's progress at one time, from which its rates follow. */
struct consumer_sample {
    int64_t mono_ns;
    int64_t delivered; /* messages so far; -1 unknown */
    int64_t pending;
};

/* See core/health/consumers/consumer_trouble.c. A time of 0 is none. */
struct consumer_trouble {
    int64_t leaderless_mono_ns; /* the first report without a leader, after the leader's last */
    int64_t worker_mono_ns;     /* the last sample with a worker or no backlog, or else the first */
    int64_t worker_pending;     /* of that sample */
    uint64_t read_seq;          /* up to here, messages were delivered or are gone */
    int64_t deliveries;         /* at that position */
    int64_t discarded;          /* unread, since the last long pause in that */
    int64_t discarded_mono_ns;
};

/* A durable consumer of an origin. The table is dense: the last row replaces a removed one. */
struct consumer_row {
    char *name;
    uint32_t stream;
    uint32_t next; /* of the same stream, or ROW_NONE; follows from the rows */
    bool is_from_leader;
    bool has_clients; /* its stream is fenced, and pull requests wait or a subscriber is bound */
    bool is_stranded; /* that is an alarm: the report is recent, and no run explains the fence */
    uint8_t lists;    /* lists from its stream's leader, counting from the last that had it */
    int64_t created_ns, unacked, pending;
    int64_t mono_ns; /* of the numbers */
    uint64_t ack_seq, delivered_seq;
    char *raw;
    int64_t redelivered;
    int64_t deliveries;      /* while ack_seq is 0 */
    int64_t open_deliveries; /* since the ack floor; 0 if unknown */
    bool has_redelivered;
    struct consumer_pulls pulls;
    struct consumer_trouble trouble;
    uint8_t sample_count;
    struct consumer_sample samples[CONSUMER_SAMPLES]; /* newest first */
};

/* Does every failover leave this origin out, so that its mirrors stay mirrors? */
static inline bool stream_cannot_move(const struct stream_row *row)
{
    return row->traits.is_sealed || row->traits.is_aggregate || row->mirror != ROW_NONE ||
           row->gone_mono_ns != NEVER;
}

/* Was it failed over? The loser of an accidental promotion has a successor too. */
static inline bool stream_is_failed_over(const struct stream_row *row)
{
    return row->successor != NULL && !row->pair.is_accident;
}

/* Add an account unless its key is known. Its streams may get another display name. */
void account_add(struct model *model, const char *key, const char *name);
void streams_rename_account(struct model *model, const char *from, const char *to);

/*
 * The stream of that name, preferably the one in the current event's JetStream domain; ROW_NONE. Across
 * configured domains, use it only while an event of a region is applied: then it looks nowhere else.
 */
uint32_t model_find_stream(const struct model *model, const char *account, const char *stream);
/*
 * The stream that a name means in a region. Across configured domains that is never the other region's.
 * Otherwise a name has one stream, wherever it is, and this is model_find_stream().
 */
uint32_t model_find_stream_in(const struct model *model, uint32_t region, const char *account,
                              const char *stream);
/* The same for a name in the region that the row's own is paired with. */
uint32_t model_find_across(const struct model *model, const struct stream_row *row,
                           const char *stream);
/* The row of its successor, which may be gone or a mirror again; ROW_NONE. */
uint32_t model_find_successor(const struct model *model, const struct stream_row *row);
/* Its region. An origin that was never seen counts as its configured domain's; else ROW_NONE. */
uint32_t stream_region(const struct model *model, const struct stream_row *row);

/* The same, with the primary instead of ROW_NONE. */
uint32_t stream_home(const struct model *model, const struct stream_row *row);
/* Is its origin in another account, or in a domain that farshore does not move streams from? */
bool mirror_is_foreign(const struct model *model, const struct mirror_row *row);
uint32_t stream_find_in(const struct model *model, uint32_t domain, const char *account,
                        const char *stream);
/* Do several accounts have a stream of this name? */
bool stream_name_is_shared(const struct model *model, const char *stream);
/* Make a row unfindable, before its names are freed. */
void stream_unindex(struct model *model, uint32_t stream);
uint32_t stream_take_in(struct model *model, uint32_t domain, const char *account,
                        const char *stream);

/* The row of a name, added when new; ROW_NONE when there is no room. */
uint32_t stream_take(struct model *model, const char *account, const char *stream);
uint32_t consumer_take(struct model *model, uint32_t stream, const char *name);
/* ROW_NONE if the stream has no such consumer. */
uint32_t consumer_find(const struct model *model, uint32_t stream, const char *name);

/* Remove a consumer; the last row takes its number. */
void consumer_forget(struct model *model, uint32_t consumer);
void consumers_forget_stream(struct model *model, uint32_t stream);

/*
 * Has the stream anything to do with a failover, an alarm, the lock or MQTT, or does it lack a copy? Few have, so whatever
 * looks for such streams walks only the marked rows. Every notable row is marked, and so may others be until
 * the next sweep. Setting a text of a row marks it; after setting another member that counts, call stream_mark().
 */
bool stream_is_notable(const struct stream_row *row);
void stream_mark(struct model *model, const struct stream_row *row);
void streams_unmark_plain(struct model *model);
/* The first marked row from this one on; stream_count after the last. */
uint32_t stream_next_marked(const struct model *model, size_t from);

/* In a pass over all streams, or over all shown mirrors: start loading the rows that follow this one. */
void streams_read_ahead(const struct model *model, size_t stream);
void mirrors_read_ahead(const struct model *model, size_t shown);

/* Index a row that was read from a snapshot; a free one needs nothing. */
bool stream_adopt(struct model *model, uint32_t stream);
bool consumer_adopt(struct model *model, uint32_t consumer);

/* ---- config_kept.c ---- */

/* Does a raw config have parking subjects alone? */
bool config_is_parked(const char *raw);

/* Set the row's traits from a reported config. */
void config_read_traits(struct stream_row *row, const char *raw);

/* Cache a stream's config as of mono_ns. raw is NULL if the report had none. */
void config_keep(struct model *model, struct stream_row *row, const char *raw, int64_t mono_ns);
void config_forget(struct model *model, struct stream_row *row);

#endif
