/*
 * rows_more.h - the rows of links, the meta group, streams, mirrors and the log.
 */
#ifndef FARSHORE_CORE_ROWS_MORE_H
#define FARSHORE_CORE_ROWS_MORE_H

#include "core/health/moved.h"
#include "farshore/core/monitor.h"
#include "farshore/core/names_recorder.h"
#include "farshore/core/view_subjects.h"
#include "rows.h"

struct link_row {
    uint32_t from, to; /* regions */
    enum link_state state;
    struct since since;
    int64_t healed_mono_ns; /* when its oldest connection was made, at the last change of state */
    char bar[STEPS];        /* worst of each step: '#', '+', '.', '?' ; ' ' none */
    int64_t bar_step;
};

struct peer_row {
    char *name;
    uint32_t server; /* its row, or ROW_NONE while it never answered */
    bool is_current, is_offline;
    int64_t active_ns, lag;
};

/* What a server that names itself leader says of the meta group. */
struct claim {
    uint32_t server; /* ROW_NONE: free */
    int64_t mono_ns, first_mono_ns;
    int64_t size, quorum;
    struct peer_row *peers;
    uint32_t peer_count, peer_capacity;
};

/* Peers that were taken in since the last EVT_META of the server that lists them. */
struct filling {
    uint32_t server; /* ROW_NONE: nobody's */
    struct peer_row *peers;
    uint32_t peer_count, peer_capacity;
};

struct meta_state {
    struct claim claims[CLAIMS];
    struct filling filling;
    uint32_t leader;      /* server, or ROW_NONE */
    uint32_t last_leader; /* server, or ROW_NONE */
    struct since since;
    enum tri has_quorum;
    int64_t size, quorum, alive; /* of the last claim that was judged; size 0: never */
    int64_t sized_mono_ns;       /* when a size was said first */
    int64_t judged_mono_ns;
    bool is_alive_counted; /* alive is our own count, without the word of a true leader */
    enum tri survives[16]; /* by region, for change lines; see judge_meta.c */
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
    bool is_past;             /* another farshore saw the numbers, we none since they were taken */
    bool drops_on_purge_only; /* retention is by limits, and no age is among them */
    bool drops_on_age;        /* or it may also expire */
    uint32_t sample_server;   /* whose numbers they are; ROW_NONE: nobody's that is known */
    int64_t past_mono_ns;     /* when those of the other farshore were taken */
    int64_t msgs, bytes, last_ts_ns, deleted, consumers;
    uint64_t first_seq, last_seq;
    struct history history; /* of last_seq, kept for origins of mirrors */
    int64_t peak_per_s;     /* its highest rate of the last 60 s, worked out once a sample */
    enum origin_break origin_break; /* the last one that was seen */
    uint8_t replicas;               /* 0 not told */
    int64_t thrown_mono_ns;         /* when it fell back; NEVER */
    uint64_t thrown_from_seq;       /* where it was before */
    uint64_t replica_seq;           /* the highest that a replica beside its leader told lately */
    int64_t replica_mono_ns;        /* when; NEVER */
    int64_t applying_mono_ns;       /* since when its leader has less than that; NEVER */
    uint64_t thrown_seq;            /* its sequence after it fell back */
    char *raw_config;               /* of origins, and of mirrors while they are few */
    char *raw_before;               /* the same before a fence; NULL: not fenced, or not seen */
    char *heir;                     /* the mirror that was promoted in its place; NULL none */
    uint64_t heir_seq;              /* where that one ended when it was a mirror last */
    int64_t heir_at_ns;             /* UTC: when we saw that; 0 unknown */
    struct moved_end end;           /* where it ended when its region went away */
    int64_t config_mono_ns;         /* when a server last told it; NEVER */
    char *sources;                  /* names that it sources, joined by blanks; NULL none */
    int64_t bare_mono_ns;   /* since when nothing copies this stream of the primary; NEVER */
    uint64_t subjects_hash; /* that all its servers say; 0 not known. See subject_drift.h */
    uint8_t subjects_reports;
    bool is_copied;   /* a mirror or a sourcing stream of the standby takes from it */
    bool is_restored; /* from a snapshot, and not opened: nobody writes to it */
    bool wants_probe; /* is or was an origin, or was promoted: view_subjects.h */
    enum subject_lack subject_lack;
    char *subject; /* that a write probe uses; NULL while none is known */
};

/* A row that is not shown is free. */
struct mirror_row {
    uint32_t next_free;
    uint32_t stream;
    uint32_t origin;  /* stream row; a placeholder when never seen */
    uint32_t sibling; /* next mirror of the same origin, or ROW_NONE */
    char *external, *error;
    int64_t report_mono_ns; /* of the leader's words; NEVER */
    int64_t lag, active_ns;
    int64_t contact_mono_ns;      /* when it last heard its origin; NEVER */
    int64_t gap_end_mono_ns;      /* when the origin was sampled again after a silence; NEVER */
    struct monitor_limits limits; /* of its stream's metadata */
    bool is_partial;              /* its filter passes over messages of the origin */
    enum mirror_state state;
    struct since since;
    uint64_t thrown_held_seq; /* its own when its origin fell back behind it; 0 never */
    uint64_t held_seq;        /* its own when it last said that it is a mirror */
    int64_t lags[STEPS];      /* highest of each step; -1 unknown */
    int64_t lag_step;
    bool is_gone;
};

/* What the recorder and the operator told of themselves. */
struct recorder_notes {
    enum recorder_health health;
    struct since since; /* NEVER before the first word */
    char *file, *reason;
    int64_t lost;
    char *mark; /* the last one; NULL none */
    struct since marked;
    char *screen; /* what the operator chose to see, as ui wrote it; NULL none */
};

struct change_row {
    int64_t at_ns;
    enum severity severity;
    char text[CHANGE_TEXT_BYTES];
};

#endif
