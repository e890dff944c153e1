/*
 * rows.h - the rows of regions, the observer, the recorder and the log, and the parts that all rows
 * share.
 */
#ifndef FARSHORE_CORE_ROWS_H
#define FARSHORE_CORE_ROWS_H

#include "core/util/history.h"
#include "core/util/index.h"
#include "farshore/core/formats/names.h"
#include "farshore/core/formats/names_recorder.h"
#include "farshore/core/formats/observer_warning.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/health/witness.h"
#include "farshore/core/model/model.h"
#include "farshore/core/util/attention.h"
#include "farshore/core/views/view.h"

#define STEPS VIEW_HISTORY /* of the small bars and of the minute's series */
#define STEP_NS (5 * INT64_C(1000000000))
#define SERIES (STEPS + 1) /* one more: a minute ago is twelve steps back */
#define MISSES 3           /* intervals without an answer that count as silence */
#define SERVER_DOWN_NS (10 * INT64_C(1000000000))
#define CONTACT_STALLED_NS (3 * INT64_C(500000000)) /* 1.5 s: heartbeats come each second */
#define LAG_BEHIND_NS INT64_C(1000000000)
#define PEER_ALIVE_NS (3 * INT64_C(1000000000))
/* a longer time between ticks is a stall of this process */
#define GAP_NS (3 * INT64_C(1000000000))
/* For this long after a stall, the data that arrives may have been queued during it. */
#define DELIVERED_NS (500 * INT64_C(1000000))
#define RETURN_NS (5 * INT64_C(1000000000)) /* gateways connect a second or two after a start */
#define NEVER INT64_MIN
#define CLAIMS 4
#define FLAPS 8
#define CHANGE_TEXT_BYTES 144
#define GAPS 4                           /* stalls of this process that ages leave out */
#define MONO_MAX_NS (INT64_MAX / 4)      /* of an event; sums of times then never overflow */
#define INTERVAL_MIN_NS INT64_C(1000000) /* 1 ms */
#define INTERVAL_MAX_NS (3600 * INT64_C(1000000000))
#define NAME_MAX_BYTES 1024                   /* a server allows 255; cleaning may lengthen */
#define RAW_MAX_BYTES 32768                   /* one raw config or push */
#define RAW_ALL_MAX_BYTES (INT64_C(16) << 20) /* all of them together */
#define TRANSITIONS 32
#define TRANSITION_BYTES 4096
#define TRANSITION_TAIL_BYTES 24 /* room for the truncation notice */
#define STATE_BUCKET "KV_FARSHORE_STATE"

/* A state and when it began. */
struct since {
    int64_t mono_ns;
    int64_t at_ns;
};

/* Storage that is used, and its limit, which is 0 if there is none or it is unknown. */
struct storage_use {
    int64_t bytes, limit_bytes;
};

/* A time in which this process did not run. */
struct gap {
    int64_t begin_ns, end_ns; /* monotonic; both 0: none */
};

/* A number sampled each STEP_NS, newest last; step is the mono_ns / STEP_NS of the newest. */
struct series {
    int64_t values[SERIES];
    int64_t step;
    uint32_t count;
};

/* The meta group of a JetStream domain, where there are several. */
struct domain_meta {
    int64_t size, quorum;  /* 0: not reported */
    int64_t sized_mono_ns; /* when a size was first reported */
    enum tri has_quorum;
};

/* How a region is joined to the others; see wiring.h. All 0 until a server reports it. */
struct region_wiring {
    char *tag;               /* from the configuration; NULL none */
    char *domain_name;       /* NULL none */
    char *configured_domain; /* NULL none */
    uint32_t domain;
    bool is_known, is_clustered, has_gateway, has_leaf_nodes;
    struct domain_meta meta; /* in the first region of a domain */
};

/* The last shared record of a region's outage. It counts only while outage_is_shared(). */
struct region_outage {
    char *host;         /* NULL: no record */
    int64_t died_at_ns; /* UTC, by the clock of that host */
    int64_t died_mono_ns;
    int64_t fence_ns; /* as in evt_outage */
    /* The last contact of a recorded mirror, which dates a region that this process never saw. */
    int64_t contact_mono_ns;
    bool has_contact;
    bool is_withdrawn, is_exact;
};

/* The write rate of all streams of a region, in thousandths of a message a second (write_peak.c). */
struct region_writes {
    int64_t poll_mono_ns, minute_mono_ns; /* when the current poll and minute began */
    int64_t poll, earlier_poll;           /* sums of the streams' rates */
    int64_t peak, earlier_peak;           /* of this minute and the one before; 0 unknown */
};

struct region_row {
    char *name;
    char *conn_reason;
    int64_t conn_mono_ns; /* when conn last went up or down; NEVER if it was never up */
    int64_t last_mono_ns; /* of the last answer of any of its servers */
    int64_t back_mono_ns; /* when answers began again after a silence; NEVER */
    struct region_writes writes;
    int64_t life_mono_ns; /* of the last sign of life: an answer, or a connection made */
    int64_t streams_interval_ns;
    struct since since;
    struct conclusion said;    /* the latest conclusion, without hold-down */
    int64_t watch_mono_ns;     /* since when silence counts: we watched, and were not blind */
    int64_t seen_mono_ns;      /* of the last sign of life that any witness saw; NEVER */
    int64_t quiet_mono_ns;     /* when witnesses with a history last reported it silent; NEVER */
    int64_t quiet_life_ns;     /* its last sign of life as they knew it then; NEVER */
    int64_t unseen_mono_ns;    /* until when it may have lived unseen, as of then; NEVER */
    int64_t silence_mono_ns;   /* when the present silence began; NEVER while there is none */
    int64_t elsewhere_mono_ns; /* since when only indirect witnesses see it alive; NEVER */
    int64_t others_mono_ns;    /* since when a class other than A watches it; NEVER */
    int64_t watched_mono_ns;   /* when such a class last did; NEVER */
    int64_t past_mono_ns;      /* when a handover was applied; NEVER */
    int64_t reported_mono_ns;  /* when the observer saw it alive and cut off; 0 if not last time */
    int64_t trouble_mono_ns;   /* when it was last unhealthy; NEVER */
    int64_t cut_mono_ns;       /* since when some witness has lost it; NEVER */
    int64_t alone_mono_ns;     /* since when only this process reaches it; NEVER */
    int64_t edge_mono_ns;      /* when that last changed; NEVER */
    int64_t flaps[FLAPS];      /* when it was lost, the latest ones; NEVER */
    struct attention attention;
    struct series clients;
    struct series census; /* the applications' connections; empty unless the last list was whole */
    int64_t census_mono_ns;
    struct since moved_since;
    struct region_wiring wiring;
    struct region_outage outage;
    enum region_role role;
    enum conn_state conn;
    uint32_t via; /* region whose connection brought the last answer */
    enum verdict verdict;
    uint32_t flap_next;
    enum moved_state moved;                  /* its streams were fenced or promoted elsewhere */
    uint32_t successors, successor_replicas; /* its failed-over streams, and their replicas */
    uint32_t writers;                        /* current or former origins that accept writes here */
    uint32_t displaced;                      /* streams deleted here and recreated elsewhere */
    bool is_configured;
    bool is_met;           /* the connected server has confirmed that it is in this region */
    bool is_reset_watched; /* other regions still replied just after our connection was lost */
    bool is_slowed;
    bool is_lost;   /* for longer than a reply takes */
    bool was_apart; /* other regions lost it while it was alive, and have not seen it since */
    char reason[VIEW_REASON_BYTES];
    uint32_t blip_run; /* the run that explains its latest DEGRADED (run_effects.h); 0 none */
    bool is_blip_news; /* that DEGRADED has deserved attention */
    bool is_retired;   /* by its streams' metadata, until a demote or a failback to a new region */
};

/* The number of a region's JetStream domain (wiring.h); for ROW_NONE the primary's, which is 0. */
uint32_t model_domain(const struct model *model, uint32_t region);

struct transition_row {
    uint32_t region;
    enum verdict before, after;
    enum confidence confidence;
    int64_t at_ns, before_for_ns;
    char inputs[TRANSITION_BYTES];
};

/* The observer's last heartbeat. */
struct observer_row {
    char *host, *version, *also, *trouble; /* host NULL: no observer is known */
    char *warnings[OBSERVER_WARNINGS];     /* NULL none */
    bool has_seen_watcher;
    char *serving_standby; /* like the next: see struct evt_observer */
    bool has_dns_detour;
    int64_t checked_at_ns, check_paused_at_ns; /* these four: see struct scheduled_check */
    char *check_problem;
    bool is_check_stop;
    char *failing_webhook;
    int64_t started_ns;
    int64_t mono_ns; /* when it wrote; NEVER */
    uint32_t bucket; /* the stream that it writes to, or ROW_NONE */
    enum recorder_health recording;
    bool is_asked; /* the bucket was read, even if it names no observer */
};

/* The recorder's health, and the operator's last mark and screen. */
struct recorder_notes {
    enum recorder_health health;
    struct since since; /* NEVER before the first report */
    char *file, *reason;
    int64_t lost;
    char *mark; /* the last one; NULL none */
    struct since marked;
    char *screen; /* what the operator chose to see, as ui wrote it; NULL none */
};

/* What a line reports that a run may have intended, and the table of its subject. The values are stored. */
enum effect {
    EFFECT_NONE,
    EFFECT_RUN,     /* the run's first line, under which the others fold */
    EFFECT_STEP,    /* a step is done */
    EFFECT_VERDICT, /* regions */
    /* The rest is evaluated line by line. */
    EFFECT_STREAM,       /* streams: an election, a promotion or a deletion */
    EFFECT_UNPROTECTED,  /* streams */
    EFFECT_MIRROR_STATE, /* streams */
    EFFECT_WRITE_STATE,  /* writes */
    EFFECT_PROBED_STREAMS,
    EFFECT_META_LEADER,
    EFFECT_DNS_VALUES,   /* dns */
    EFFECT_DNS_STATE,    /* dns */
    EFFECT_SOURCE_STATE, /* sourcing */
    EFFECT_FENCE,        /* regions */
};

struct change_row {
    int64_t at_ns;
    enum severity severity;
    char text[CHANGE_TEXT_BYTES];
    uint32_t topic, state_at; /* enum change_topic; where its last part begins */
    uint32_t region;          /* a row plus 1, or 0; not checked when a snapshot is read */
    uint64_t number;          /* model->lines with this line */
    /* Only run_effects.c and source_runs.c set these. */
    uint32_t effect, subject;   /* enum effect; a row plus 1, like `region` */
    uint32_t run, dropped;      /* as in change_view */
    enum severity own_severity; /* while folding lowers `severity`; else SEV_OK */
    bool is_open;               /* it reports a problem that still lasts */
    bool is_news;               /* a run was active, and does not explain it */
};

#endif
