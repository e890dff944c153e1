/*
 * view.h - read access to the model: rows with computed ages, rates and trust.
 *
 * Views are computed from samples on each read, and never change the model. Strings are borrowed
 * until the next model_apply(). Indexes run from 0 to below the table's count. struct value pairs a
 * number with its trust, and both are always shown together.
 */
#ifndef FARSHORE_CORE_VIEW_H
#define FARSHORE_CORE_VIEW_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"
#include "farshore/core/views/view_mirror.h"
#include "farshore/core/views/view_recorder.h"
#include "farshore/core/views/view_value.h"

#define VIEW_REASON_BYTES 112
/* The longest time for which a run explains one stream's failing writes, or an election. */
#define RUN_PAUSE_MOST_NS (30 * INT64_C(1000000000))

#define WRITE_CALM_NS (10 * INT64_C(1000000000))

struct session_view {
    const char *version, *mode, *context, *operator_name, *host; /* NULL before EVT_START */
    int64_t data_age_ns; /* since any server answered; -1 never */
    int64_t interval_ns; /* the polling interval */
    int64_t late_ns;     /* longest lateness of a tick in the last 10 s: the console's own stall */
    int64_t hold_ns;     /* of silence, until DOWN */
    int64_t lag_warn_ns, rpo_ns, api_rto_ns, stream_rto_ns; /* objectives; 0 not set */
    enum verdict own_link;
    uint32_t connections_up, connections_all; /* one for each configured region */
};

/* Why a region's DEGRADED, which may have ended a moment ago, deserves no attention. */
enum blip {
    BLIP_NONE,     /* it does, or there was none */
    BLIP_BRIEF,    /* by attention.h */
    BLIP_INTENDED, /* a run explains it */
};

struct region_view {
    const char *name;
    enum region_role role; /* the current role: swapped after a switchover */
    bool is_configured;
    enum verdict verdict;
    int64_t for_ns, since_at_ns;
    int64_t past_ns;                /* since another farshore's verdict was taken over; -1 never */
    uint32_t servers_up, servers;   /* servers: all that were ever seen and not forgotten */
    struct value clients;           /* connections, all servers together */
    struct value shown_clients;     /* for people: without farshore's own, if they are known */
    int64_t shown_delta_60s;        /* against a minute ago; 0 when not known */
    bool shows_own_clients;         /* there is no census, so that number includes farshore's own */
    enum conn_state conn;           /* our own connection to it */
    const char *conn_reason;        /* why it is down or unusable; NULL if healthy */
    const char *login_fault;        /* why its credentials fail; NULL if they work */
    const char *via;                /* the region whose connection carries its replies; NULL none */
    int64_t streams_interval_ns;    /* the current polling interval of its streams */
    bool is_slowed;                 /* slower than configured, to spare the servers */
    char reason[VIEW_REASON_BYTES]; /* the basis of the verdict, in one line */
    enum blip blip;
};

/* The verdict for people: without blips. */
static inline enum verdict region_news(const struct region_view *region)
{
    return region->blip != BLIP_NONE ? VERDICT_OK : region->verdict;
}

struct server_view {
    const char *name, *region, *version, *host; /* version, host NULL when unknown */
    enum server_state state;
    int64_t for_ns, since_at_ns;
    int64_t age_ns; /* since its last answer; -1 never */
    struct value rtt_ns, connections, slow_consumers, cpu_milli_pct, mem_bytes;
    int64_t connections_delta_60s;
    bool has_listed_streams; /* listed its streams at least once */
    enum tri has_gate;       /* it declares that it starts through `farshore gate` */
    bool has_jetstream, is_meta_leader, is_lameduck,
        is_via_other; /* answers only through another region */
};

struct link_view {
    const char *from, *to;
    enum link_state state;
    int64_t for_ns, since_at_ns;
    uint32_t servers_up; /* servers of `from` with an outbound to `to` */
    uint32_t servers;    /* servers of `from` that answer */
    uint32_t servers_known;
    struct value rtt_ns;     /* median of the outbounds; stale between pings */
    struct value msgs_per_s; /* sent by `from`'s outbounds */
    struct value pending_bytes;
    struct value bytes_per_s; /* that leave the outbounds */
    struct value backlog_ns;  /* how long a message waits on the worst outbound */
    enum tri is_congested;    /* that backlog stays long; `state` does not depend on it */
    int64_t shown_for_ns,
        shown_since_at_ns;          /* of the congestion if that is shown, else of `state` */
    char history[VIEW_HISTORY + 1]; /* '#' up, '+' degraded, '.' down, '?' unknown; oldest first */
};

/* People read CONGESTED in place of OK or UP. A worse state keeps its own word. */
static inline bool link_shows_congestion(const struct link_view *link)
{
    return link->state == LINK_UP && link->is_congested == TRI_YES;
}

static inline const char *link_label(const struct link_view *link)
{
    return link_shows_congestion(link) ? "CONGESTED" : name_of(&names_link_state, link->state);
}

static inline enum severity link_severity(const struct link_view *link)
{
    return link_shows_congestion(link) ? SEV_WARN : severity_of_link(link->state);
}

struct meta_view {
    const char *leader;        /* NULL unless a server recently claimed it, with a quorum */
    const char *leader_region; /* NULL without a leader */
    const char *last_leader;   /* the last confirmed leader; NULL never */
    int64_t for_ns;            /* since the leader last changed */
    int64_t leader_age_ns;     /* of the reply that says it; -1 never */
    struct value size, alive, quorum;
    enum tri has_quorum;
    int64_t silent; /* members that the leader misses, once that deserves attention */
    bool is_absent; /* a server without a cluster has no meta group, and needs no quorum */
};

/* What a log line is about. Those named _STATE end with the new state. */
enum change_topic {
    TOPIC_UNSET, /* only in the snapshot of an older recording */
    TOPIC_OTHER,
    TOPIC_REGION, /* "region NAME ..." */
    TOPIC_SERVER,
    TOPIC_SERVER_STATE,
    TOPIC_MIRROR,
    TOPIC_MIRROR_STATE,
    TOPIC_LINK,
    TOPIC_GATEWAY_STATE,
    TOPIC_WRITE_STATE,
    TOPIC_POLLING,
    TOPIC_KUBERNETES,
    TOPIC_STEP,
    TOPIC_ROUTINE, /* an election, or a stream that is not probed */
    TOPICS,
};

struct change_view {
    enum change_topic topic;
    const char *state;  /* the end of `text`, of a _STATE topic; else NULL */
    const char *region; /* of TOPIC_SERVER_STATE; else NULL */
    int64_t at_ns;
    enum severity severity;
    const char *text;
    uint64_t number;  /* what model_lines() was with this line */
    uint32_t run;     /* shared by a run's first line and those that fold under it; else 0 */
    bool is_intended; /* a completed step or its effect; may change for two minutes */
    bool is_news;     /* a run was active, and does not explain it */
    uint32_t dropped; /* of a run's first line: its folded lines that the log no longer has */
};

void view_session(const struct model *model, struct session_view *out);

size_t view_regions(const struct model *model);
void view_region(const struct model *model, size_t index, struct region_view *out);

enum blip view_blip(const struct model *model, const char *region);

/* How many mirrors are in the worst state that deserves attention; 0 if none does. Deleted ones do not count. */
size_t view_mirror_warning(const struct model *model, enum mirror_state *state);

/* May write probes be sent only every WRITE_CALM_NS? */
bool view_is_calm(const struct model *model);

/* Has an active run begun to change where writes are accepted, or where DNS points? */
bool view_run_redirects_clients(const struct model *model);

/* Servers in the order of their region, then by name. */
size_t view_servers(const struct model *model);
void view_server(const struct model *model, size_t index, struct server_view *out);

/* Ordered pairs of regions that have or should have a gateway. */
size_t view_links(const struct model *model);
void view_link(const struct model *model, size_t index, struct link_view *out);
/* The congested link with the longest backlog. False, and `from` is NULL, if there is none. */
bool view_congested_link(const struct model *model, struct link_view *out);

/* Of several JetStream domains (view_topology.h): the living one that most needs attention. */
void view_meta(const struct model *model, struct meta_view *out);

/* Would the meta group keep its quorum if this region died now? */
enum tri view_meta_survives(const struct model *model, size_t region_index);

/* Changes of state, newest first. A full log drops a run's folded lines before older ones. */
size_t view_changes(const struct model *model);
/* How many of them were logged after model_lines() was `lines`. */
size_t view_changes_after(const struct model *model, uint64_t lines);
void view_change(const struct model *model, size_t index, struct change_view *out);

#endif
