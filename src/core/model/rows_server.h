/*
 * rows_server.h - the rows of servers, their gateways, links between regions, and the meta group.
 */
#ifndef FARSHORE_CORE_ROWS_SERVER_H
#define FARSHORE_CORE_ROWS_SERVER_H

#include "farshore/core/util/gateway_queue.h"
#include "rows.h"

/* The last counters of an outbound gateway connection that were added to its link's transfer. */
struct gateway_counters {
    int64_t msgs, bytes, uptime_ns, mono_ns;
    bool is_set;
};

/* The rows are in rows_transfer.h. */
struct transfer_tables {
    struct cost_row *cost; /* one row once the counting has started */
    uint32_t cost_count, cost_capacity;
    struct transfer_row *rows; /* one for each direction */
    uint32_t count, capacity;
};

/* A server's gateways, leaf node connections or routes to a region. Times are NEVER before there is one. */
struct gateway_row {
    uint32_t remote; /* region */
    bool is_up;      /* in the server's last complete reply */
    bool is_listed;  /* in the reply that is being applied */
    int64_t rtt_ns, rtt_mono_ns;
    int64_t up_mono_ns; /* when it was connected */
    int64_t msgs, bytes, pending_bytes, mono_ns;
    int64_t in_msgs, in_taken;       /* sum of all inbounds; the same for the reply being applied */
    int64_t in_mono_ns;              /* when in_msgs was counted; NEVER */
    int64_t received_mono_ns;        /* when messages were last seen to have come in; NEVER */
    int64_t received_span_ns;        /* they may have come so much earlier */
    int64_t prev_msgs, prev_mono_ns; /* of the sample before, for a rate */
    bool is_spoke;                   /* this server made the leaf node connection */
    bool is_peer_silent;             /* the server at its other end does not respond to farshore */
    struct gateway_counters counted;
    struct gateway_queue queue;
};

/* What a server reports of its leaf node connections or routes. */
struct server_wiring {
    bool has_gateway, has_leaf_nodes, has_leaf_remotes; /* in its configuration */
    bool has_unknown_peers;             /* it is connected to a server of no configured region */
    uint32_t lists;                     /* complete replies, counted up to 2 */
    int64_t links_mono_ns;              /* of the last one */
    int64_t links_taken, unknown_taken; /* of the reply that is being applied */
};

/* What a server's own configs say of streams that were fenced or promoted elsewhere. */
struct moved_words {
    uint32_t fenced;   /* that have their parking subject */
    uint32_t split;    /* that have the subjects which another stream took over */
    uint32_t unserved; /* of the fenced ones: nothing was promoted in their place */
};

/* A server's part in the meta group. */
struct server_meta {
    enum tri is_member;     /* see judge_is_member() */
    enum tri has_empty_log; /* see evt_meta_log; unknown while it knows a leader */
    bool is_rescued;        /* as in evt_meta */
    bool is_rescue_timed;   /* the report before rescue_mono_ns was recent, and had no rescue */
    int64_t rescue_mono_ns; /* the first report of the present rescue */
};

/* Replies that came late, without a long pause (slow_servers.c). */
struct late_replies {
    int64_t count;   /* of different seconds */
    int64_t mono_ns; /* of the last one that was counted */
    int64_t worst_ns;
    int64_t lasted_ns;      /* from the first one's request until mono_ns */
    int64_t sent_mono_ns;   /* of the newest request that has a reply, late or not */
    int64_t missed_mono_ns; /* when the meta group last missed its heartbeats; 0 never */
};

/* A row whose name is NULL is free: its region is ROW_NONE. */
struct server_row {
    uint32_t next_free;
    char *name, *id, *version, *host, *bye_id, *raw_stats;
    uint32_t region;
    bool has_jetstream, is_lameduck, has_shut_down;
    enum tri has_gate;     /* it declares that it starts through `farshore gate` */
    bool is_disabled;      /* it had JetStream and has shut it off */
    int64_t last_mono_ns;  /* last reply over any connection */
    int64_t past_mono_ns;  /* last reply that another process handed over; NEVER */
    int64_t id_mono_ns;    /* when its present process first responded */
    int64_t reply_mono_ns; /* when the current reply was valid; NEVER unknown */
    int64_t own_mono_ns;   /* last answer over its own region's connection */
    int64_t bye_mono_ns;
    int64_t rtt_ns, rtt_mono_ns;
    int64_t push_mono_ns; /* of its last unsolicited STATSZ, a broadcast; NEVER */
    int64_t stats_mono_ns, start_ns, connections, subscriptions, slow_consumers, cpu_milli_pct;
    int64_t mem_bytes;
    struct storage_use storage[2]; /* by is_in_memory, as of its last list of streams */
    struct late_replies late;
    struct series clients;
    int64_t gateways_mono_ns; /* last complete GATEWAYZ reply */
    int64_t gateways_taken;   /* outbounds in the reply that is being applied */
    int64_t inbounds_taken;
    struct gateway_row *gateways; /* outbound */
    uint32_t gateway_count, gateway_capacity;
    int64_t streams_mono_ns; /* last complete JSZ reply with all its streams */
    int64_t streams_prev_mono_ns;
    int64_t leads_mono_ns; /* last one with at least all streams that it leads */
    int64_t leads_prev_mono_ns;
    int64_t meta_mono_ns; /* last view of the meta group */
    char *meta_leader;    /* according to this server */
    struct server_meta meta;
    struct moved_words moved,
        moved_taken;             /* of its last list of configs; of the one that comes in */
    int64_t moved_mono_ns;       /* of that list; NEVER */
    uint32_t stale, stale_taken; /* deleted streams in its last list; in the one that comes in */
    char *stale_stream;          /* one of those; NULL none */
    uint64_t foreign_hash; /* of the row whose name it is reporting another stream under; 0 none */
    int64_t consumers_mono_ns; /* last complete list of its consumers; 0 never */
    char *sole_durables;       /* of that list (meta_members.h); NULL unknown */
    char *removed_in;      /* the account whose record says that a failover removed it; NULL none */
    int64_t removed_at_ns; /* of that record, by the clock of the run's host; 0 unknown */
    int64_t max_ack_pending, max_batch; /* its limits for each consumer; 0 none */
    int64_t max_consumers;              /* of a stream that sets no limit; 0 none */
    enum server_state state;
    struct since since;
    uint32_t domain; /* see wiring.h */
    struct server_wiring wiring;
};

/* A watcher that has responded, or that a server with a gate should have. It may precede its server. */
struct watcher_row {
    char *server, *region;
    char *problem, *folder_streams; /* as in evt_watcher, like the numbers */
    int64_t free_bytes, folders, folder_bytes;
    int64_t reply_mono_ns; /* NEVER */
    uint32_t misses;       /* polls in a row without its reply, up to WATCHER_MISSES */
    bool has_replied;      /* since the last poll ended */
    bool is_stalled, is_denied;
};
#define WATCHER_MISSES 2

/* The watcher of a server; NULL if it has none. */
struct watcher_row *watcher_of(const struct model *model, const struct server_row *server);
bool watcher_has_any_replied(const struct model *model);
/* Its watcher has responded, or it has a gate in a deployment with watchers. Gates work without. */
bool watcher_is_expected(const struct model *model, const struct server_row *server);
/* It is expected, and was silent or stalled when its server last responded. */
bool watcher_is_broken(const struct model *model, const struct server_row *server);

struct link_congestion {
    bool is_long; /* the worst backlog, since changed_mono_ns */
    bool is_on;   /* the same, once that has lasted */
    int64_t changed_mono_ns;
    struct since since; /* of is_on */
};

struct link_row {
    uint32_t from, to; /* regions */
    enum link_state state;
    struct since since;
    int64_t healed_mono_ns; /* when its oldest connection was made, at the last change of state */
    char bar[STEPS];        /* worst of each step: '#', '+', '.', '?' ; ' ' none */
    int64_t bar_step;
    bool was_connected; /* by leaf node connections or routes, since the start */
    struct link_congestion congestion;
};

struct peer_row {
    char *name;
    uint32_t server; /* its row, or ROW_NONE while it never answered */
    bool is_current, is_offline;
    int64_t active_ns, lag;
};

/* The meta group as reported by a server that claims to be its leader. */
struct claim {
    uint32_t server; /* ROW_NONE: free */
    int64_t mono_ns, first_mono_ns;
    int64_t size, quorum;
    struct peer_row *peers;
    uint32_t peer_count, peer_capacity;
};

/* The peers that a server has listed since its last EVT_META. */
struct filling {
    uint32_t server; /* ROW_NONE: unused */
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
    int64_t sized_mono_ns;       /* when a size was first reported */
    int64_t judged_mono_ns;
    struct attention attention; /* to members that the leader misses */
    bool is_alive_counted;      /* alive is our own count, not a confirmed leader's */
    bool is_size_guessed;       /* only servers whose log may be empty have reported it */
    bool was_rescued;      /* a server has reported a rescue, so `quorum` may be a lowered one */
    enum tri survives[16]; /* by region, for change lines; see judge_meta.c */
};

/* The server of that name, preferably the one in the current event's JetStream domain; ROW_NONE. */
uint32_t model_find_server(const struct model *model, const char *name);
uint32_t server_find_in(const struct model *model, uint32_t domain, const char *name);

/* The server that a failover removed from the meta group, until its record is deleted; ROW_NONE. */
uint32_t server_find_removed(const struct model *model);
/* Apply an account's record of that (meta_members.h), which may be NULL. */
void server_note_removed(struct model *model, const char *account, const char *record);

/* The row of a server's connections to a region, added when new; NULL without memory. */
struct gateway_row *server_take_gateway(struct model *model, struct server_row *row,
                                        uint32_t remote);
/* The server's connection to a region; NULL unless it is up. */
const struct gateway_row *server_outbound(const struct server_row *row, uint32_t remote);

/* The row of a name, added when new; ROW_NONE when there is no room or no region. */
uint32_t server_take(struct model *model, const char *name, const char *cluster);

/* The server was restarted in another cluster, and must not make its old region look alive. */
void server_move(struct model *model, uint32_t server, uint32_t region);

/* Index a row that was read from a snapshot; a free one needs nothing. */
bool server_adopt(struct model *model, uint32_t server);

/* Is it known which streams the server runs? With JetStream disabled, it runs none. */
static inline bool server_has_listed(const struct server_row *row)
{
    return row->streams_mono_ns != NEVER || row->leads_mono_ns != NEVER || row->is_disabled;
}

#endif
