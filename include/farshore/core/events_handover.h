/*
 * events_handover.h - bodies of events about what another farshore saw before this one began.
 *
 * An observer keeps them in the standby; a console that starts in the middle of an outage takes
 * them from there. Each carries its age: what this process sees itself is newer and wins.
 * Rules and lifetimes: event.h. EVT_PAST, a region's verdict, stands in events_probe.h.
 */
#ifndef FARSHORE_CORE_EVENTS_HANDOVER_H
#define FARSHORE_CORE_EVENTS_HANDOVER_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/core/names.h"
#include "farshore/core/names_recorder.h"

struct evt_past_server {
    const char *server;
    const char *cluster;
    const char *id, *version, *host; /* NULL unknown */
    bool has_jetstream;
    bool has_shut_down;
    int64_t age_ns;       /* since it last answered; -1 never */
    int64_t push_age_ns;  /* since its last STATSZ of its own accord; -1 never */
    const char *raw;      /* that push, whole; NULL none */
    bool lacks_consumers; /* it never listed its consumers */
};

/* A stream that is no mirror. */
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
    int64_t peak_per_s;    /* its highest rate of the last 60 s before that */
    const char *samples;   /* "9812@0 9714@1000 | 9600@9000": handover.h */
    int64_t config_age_ns; /* since a server last told the config; -1 never */
    const char *raw;       /* the config, byte for byte; NULL never seen */
    const char *before;    /* as it was before a fence moved its subjects; NULL: they are its own */
    const char *successor; /* the mirror that was promoted in its place; NULL none */
    uint64_t successor_seq;  /* where that one ended then */
    uint64_t end_seq;        /* where this one ended when it came back; 0 it was not away */
    int64_t away_at_ns;      /* in the middle of that silence */
    bool is_end_unsure;      /* it may have ended a little behind end_seq */
    const char *account_key; /* NULL: the same as the name, or not recorded */
    const char *moved_from;  /* the region that it left without a run; NULL none */
    int64_t moved_at_ns;     /* UTC */
    uint64_t oldest_seq;     /* as in evt_stream_config */
    int64_t oldest_ts_ns;
    bool is_gone; /* it was deleted, and has mirrors */
    enum origin_break origin_break;
    uint64_t thrown_seq,
        thrown_held_seq;  /* of ORIGIN_THROWN_BACK: to where, and where its mirrors were */
    int64_t thrown_at_ns; /* UTC */
};

/* A durable consumer of an origin: what a promoted stream needs to go on where it stood. */
struct evt_consumer {
    const char *server; /* that says so; NULL: handed on */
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
    const char
        *clients; /* of a fenced stream: "pull" requests wait, or "push" is bound; NULL none */
    int64_t redelivered;  /* unacknowledged messages that were delivered more than once */
    bool has_redelivered; /* false in what 0.1.0 wrote */
};

/* Who keeps the state in the standby, as it says itself. */
struct evt_observer {
    const char *host;
    const char *version;
    const char *also;   /* host of another one that runs and stands by; NULL none */
    int64_t started_ns; /* UTC */
    int64_t age_ns;     /* since it wrote so; -1: nobody ever did, trouble says what was found */
    enum recorder_health recording;
    const char *trouble; /* of its recording, or why nothing is known of it; NULL none */
};

#endif
