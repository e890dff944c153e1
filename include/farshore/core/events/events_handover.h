/*
 * events_handover.h - bodies of events with the state that another farshore process handed over.
 *
 * An observer stores them in the standby, where a console that starts during an outage reads them.
 * Each event carries its age; this process's own observations are newer and take precedence.
 * Rules and lifetimes: event.h. EVT_PAST, a region's verdict, is in events_probe.h.
 */
#ifndef FARSHORE_CORE_EVENTS_HANDOVER_H
#define FARSHORE_CORE_EVENTS_HANDOVER_H

#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/formats/names_recorder.h"
#include "farshore/core/formats/observer_warning.h"

struct evt_past_server {
    const char *server;
    const char *cluster;
    const char *id, *version, *host; /* NULL unknown */
    bool has_jetstream;
    bool has_shut_down;
    int64_t age_ns;       /* since it last answered; -1 never */
    int64_t push_age_ns;  /* since its last unsolicited STATSZ; -1 never */
    const char *raw;      /* that STATSZ, verbatim; NULL none */
    bool lacks_consumers; /* it never listed its consumers */
    enum tri has_gate;
    const char *sole_durables; /* as in evt_streams */
};

/* A stream that is not a mirror. */
struct evt_past_stream {
    const char *account;
    const char *stream;
    const char *cluster;
    int64_t age_ns; /* of the numbers */
    int64_t created_ns;
    int64_t msgs;
    int64_t bytes;
    uint64_t first_seq;
    uint64_t last_seq;
    int64_t last_ts_ns;
    int64_t deleted;
    int64_t peak_per_s;      /* peak rate in the preceding 60 s */
    const char *samples;     /* "9812@0 9714@1000 | 9600@9000": handover.h */
    int64_t config_age_ns;   /* since a server last reported the config; -1 never */
    const char *raw;         /* the config, byte for byte; NULL never seen */
    const char *before;      /* the config before a fence moved its subjects; NULL not fenced */
    const char *successor;   /* the mirror that was promoted in its place; NULL none */
    uint64_t successor_seq;  /* the successor's last sequence at promotion */
    uint64_t end_seq;        /* last sequence when the region returned; 0 no outage */
    int64_t away_at_ns;      /* a time during that outage */
    bool is_end_unsure;      /* the real end may be slightly after end_seq */
    const char *account_key; /* NULL: the same as the name, or not recorded */
    const char *moved_from;  /* the region that it left without a run; NULL none */
    int64_t moved_at_ns;     /* UTC */
    uint64_t oldest_seq;     /* as in evt_stream_config */
    int64_t oldest_ts_ns;
    bool is_gone; /* it was deleted, and has mirrors */
    enum origin_break origin_break;
    uint64_t thrown_seq, thrown_held_seq; /* ORIGIN_THROWN_BACK: its and its mirrors' sequence */
    int64_t thrown_at_ns;                 /* UTC */
    int64_t
        mirrored_at_ns;  /* UTC: when its old origin in another domain became its mirror; 0 not */
    int64_t taken_at_ns; /* UTC: when its mirror could last take its jobs; 0 no alarm */
    uint64_t taken_after_seq; /* workers had finished the jobs up to this one */
    const char *sole_server;  /* the server of its only replica; NULL if it has several */
    const char *taken_floors; /* with taken_at_ns: see core/formats/queue_floors.h; NULL unknown */
    int64_t skipped, skipped_at_ns; /* messages that a mirror was seen to lack; when, in UTC */
};

/* What was seen when the region returned that a failover deleted this stream from. Times are UTC. */
struct evt_past_return {
    const char *account;
    const char *stream;
    const char *account_key; /* NULL: the same as the name */
    const char *cluster;     /* where the stream is */
    const char *region;      /* that returned */
    int64_t back_at_ns;
    int64_t stale_since_ns, stale_at_ns; /* the first and last report of the stale copy; 0 none */
    uint64_t first_seq, last_seq;        /* what that copy stored after the failover; 0 none */
    /* An earlier return, whose harm may outlast it. Times are UTC. */
    const char *past_region; /* NULL none */
    int64_t past_first_ns, past_last_ns;
    int64_t past_writes, past_written_ns;
};

/* An account's JetStream limits and usage. */
struct evt_account_usage {
    const char *account_key;
    int64_t age_ns;
    const char *raw; /* the reply to $JS.API.INFO */
};

/* What an account without tiers stores in all regions, by a server's JSZ. A limit of 0 is none. */
struct evt_account_storage {
    const char *account_key;
    int64_t file_bytes, file_limit_bytes, memory_bytes, memory_limit_bytes;
};

/* The dates of an account's JWT, as one server has it. */
struct evt_account_expiry {
    const char *account_key;
    int64_t issued_at_ns;
    int64_t expires_at_ns; /* 0: never */
};

/* `farshore acknowledge` has ended the alarms about the harm that was seen until then. */
struct evt_acknowledged {
    const char *user;
    int64_t until_ns; /* UTC */
};

/* A durable consumer of an origin, with what is needed to resume it on the promoted stream. */
struct evt_consumer {
    const char *server; /* the reporter; NULL in a handover */
    const char *cluster;
    const char *account;
    const char *stream;
    const char *consumer;
    bool is_leader; /* of the consumer: a follower's numbers lag behind */
    int64_t age_ns; /* 0: now */
    int64_t created_ns;
    uint64_t ack_seq;        /* of the stream: everything up to it is acknowledged */
    uint64_t delivered_seq;  /* of the stream */
    int64_t unacked;         /* delivered and not acknowledged */
    int64_t pending;         /* not delivered yet */
    const char *raw;         /* its config, byte for byte */
    const char *account_key; /* NULL: the same as the name, or not recorded */
    const char *clients;     /* waiting on a fenced stream: "pull" or "push"; NULL none */
    int64_t redelivered;     /* unacknowledged messages that were delivered more than once */
    bool has_redelivered;    /* false in what 0.1.0 wrote */
    bool has_pull_request;   /* one waits; in a handover, one did at pulled_at_ns */
    /* In a handover, of a failed-over stream: when it was last pulled (UTC), and its usual pause. */
    int64_t pulled_at_ns, pull_pause_ns;
    int64_t deliveries;      /* so far; 0 if unknown. A follower has it only while ack_seq is 0 */
    bool is_push_bound;      /* a subscriber receives from it */
    int64_t open_deliveries; /* since the ack floor, while a message is unacked; 0 if unknown */
    bool is_leaderless;      /* the reporter knows no leader of it */
};

/* The outage of a region, as one process recorded it for all; see outage_record.h. */
struct evt_outage {
    const char *region;
    const char *host;   /* of that process */
    int64_t died_at_ns; /* UTC; also identifies the record */
    int64_t age_ns;     /* of died_at_ns */
    int64_t fence_ns;   /* from died_at_ns until the fence window closes; 0 unknown */
    bool is_withdrawn;  /* the region was, or may have been, alive at died_at_ns */
    bool is_exact; /* a reset dates the death; otherwise it was up to a polling interval later */
};

/* What a stream loses in that outage: a mirror that is promoted, or a stream without a copy. */
struct evt_outage_loss {
    const char *account;
    const char *stream;
    const char *account_key;                              /* NULL: the same as the name */
    const char *cluster;                                  /* where this stream is */
    const char *region;                                   /* that died */
    int64_t died_at_ns;                                   /* as in its evt_outage */
    uint64_t last_seq;                                    /* of this stream */
    int64_t low, high, missing_low, missing_high, rpo_ns; /* as in loss_view */
    bool is_rpo_at_least;
    int64_t unseen, region_unseen, region_per_s; /* as in loss_view; 0 before version 0.6.0 */
};

/* A stream of a dead region that no server has reported. A failover found it in the meta leader's list. */
struct evt_unseen_stream {
    const char *account;
    const char *stream;
    const char *account_key; /* NULL: the same as the name */
    const char *cluster;
};

/* The times of the current incident (view_incident.h). */
struct evt_past_incident {
    const char *region;
    int64_t age_ns;     /* of this report */
    int64_t elapsed_ns; /* since the outage began, then; -1 unknown */
    int64_t over_ns;    /* since the incident ended, then; -1 it has not */
    bool has_moved;     /* a stream was failed over */
    bool is_from_harm;  /* it began when applications failed, before the region died */
    /* By enum stage: from the outage until it was done; -1 not done, -2 done at an unknown time. */
    int64_t after_ns[6];
};

/* The heartbeat of the observer, which stores its state in the standby. */
struct evt_observer {
    const char *host;
    const char *version;
    const char *also;   /* host of a second, idle observer; NULL none */
    int64_t started_ns; /* UTC */
    int64_t age_ns;     /* of the heartbeat; -1: there is none, and `trouble` has the reason */
    enum recorder_health recording;
    const char *trouble; /* a recording error, or why there is no heartbeat; NULL none */
    const char *warnings[OBSERVER_WARNINGS]; /* NULL none */
    bool has_seen_watcher;
    /* For processes that send no write probes or cannot read the DNS provider, such as the wallboard. */
    const char *serving_standby; /* see view_dns_serving_standby(); NULL none */
    bool has_dns_detour;         /* see dns_alarm_view.is_detour */
    struct scheduled_check check;
    const char *failing_webhook; /* "NAME: ERROR" of one that keeps failing; NULL none */
};

#endif
