/*
 * feed_impl.h - the parts of the NATS feed. Private to feeds.
 *
 * Threads  "loop" members belong to the loop thread. "shared" ones are guarded by feed->mutex:
 *          nats.c's delivery threads read origins there and settle duplicates.
 */
#ifndef FARSHORE_SRC_FEEDS_FEED_IMPL_H
#define FARSHORE_SRC_FEEDS_FEED_IMPL_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

#include <ev.h>

#include "farshore/core/formats/client_census.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/util/json_out.h"
#include "farshore/feeds/nats_feed.h"

#define FEED_RTTS 8 /* fastest replies to the last small requests */
#define FEED_NAME_BYTES 256
#define FEED_SUBSCRIPTIONS 5 /* and then that of feed_closed.c */
#define FEED_CLOSED_NAMES 32 /* in one interval */
#define FEED_PUSHERS 1024    /* servers whose last push is remembered */
#define FEED_ADVISORIES 256
#define FEED_NOTES 128
#define FEED_ACCOUNTS 20000 /* JSZ pages over accounts, 1024 by default */
#define FEED_LISTERS 32     /* servers of one region whose consumers can be requested in turn */

#define FEED_NO_REGION (-1)

/* The tag of a request. */
struct feed_request {
    int region; /* the target; the link may be another region's */
    enum ask_kind kind;
    bool is_leaders_only, has_consumers, has_copies;
    bool needs_followers; /* is_leaders_only is left to the decoder, which keeps their consumers */
    bool is_to_all;       /* to every cluster; it has no window */
    bool is_connz, only_pending; /* of feed_connections.c; `kind` then means nothing */
    bool is_leafz : 1;           /* with is_connz: it is of feed_edges.c */
    bool is_to_watchers : 1;     /* of feed_watchers.c; `kind` then means nothing */
    bool is_accountz : 1;        /* of feed_expiry.c; the same */
    uint64_t
        clients_page; /* the page_id of feed_clients.c, or a round of edges or watchers; else 0 */
    int64_t busy_ns;  /* the link's busy_ns when it was sent */
};

/* Why no server answers on a connection that is up. A user outside the system account connects
 * normally but gets "no responders", which must not count as silence of the region. */
enum feed_fault {
    FAULT_NONE,
    FAULT_ACCOUNT,   /* no responders: it is not of the system account */
    FAULT_PERMISSION /* it may not send the requests */
};

/* How often one kind of request goes to one region. */
struct feed_pace {
    int64_t next_ns;
    int64_t interval_ns;
    int64_t cost_ns;      /* estimate, of the slowest server */
    int64_t ask_cost_ns;  /* slowest reply so far to the last request */
    uint64_t cost_ask_id; /* that request */
    bool is_reported;
    bool is_slowed;
};

/* What a server holds, by its last JSZ reply. */
struct feed_lister {
    char name[FEED_NAME_BYTES];
    int64_t streams, consumers;
    int64_t reply_ns;
};

/* How the consumers of one region are requested: feed_consumers.c. */
struct feed_listing {
    struct feed_lister servers[FEED_LISTERS];
    int server_count;
    int64_t item_bytes;        /* of one stream or consumer in a reply; 0 not measured */
    int64_t max_pending_bytes; /* the lowest of its servers; 0 unknown */
    int left;                  /* servers that the present round has not asked yet */
    int64_t asked_ns;          /* when servers[left] was asked; 0: no reply is awaited */
    int64_t sampled_ns;        /* when a due request for configs last left */
    int64_t hurried_ns;        /* when feed_consumers_hurry() last made a request due */
};

/* A region's round of counting clients: feed_clients.c. */
struct feed_clients {
    /* loop */
    int64_t servers; /* that should reply */
    int64_t limit;   /* connections in a page */
    int64_t pages;   /* requested in the present or last round */
    int64_t sent_ns, ended_ns;

    /* guarded by clients_mutex */
    struct client_census *census; /* NULL between rounds; only the loop sets it */
    uint64_t page_id;             /* of the request whose replies count */
    int64_t replies;              /* to that request */
    int64_t total;                /* the most connections on one server; -1 no reply */
};

/* A region's round of counting edges: feed_edges.c. */
struct feed_edges {
    /* loop */
    int64_t servers; /* that should reply */
    int64_t count;   /* of edges in the last round */
    int64_t sent_ns, next_ns;
    int64_t first_due_ns; /* when the first round could have begun; 0 before */

    /* guarded by clients_mutex */
    struct client_census *census; /* NULL between rounds; only the loop sets it */
    uint64_t round;               /* whose replies count */
    int64_t replies, connections;
    bool may_have_link; /* a leaf node may be another region's server */
};

/* A region's polls of its watchers: feed_watchers.c. */
struct feed_watchers {
    uint64_t round; /* the last one that began */
    int via;        /* its route */
    bool is_open;
    int64_t next_ns;
    int64_t denied_until_ns; /* of requests over this region's connection */
};

/* What identifies a region that is one server without a cluster. "" is not known. */
struct feed_single {
    char connected_id[FEED_NAME_BYTES]; /* of the server that its connection led to last */
    char name[FEED_NAME_BYTES], domain[FEED_NAME_BYTES];
};

struct feed_region {
    struct nats_feed *feed;
    int index;
    char name[FEED_NAME_BYTES];
    char tag[FEED_NAME_BYTES]; /* of its servers, in a stretch cluster; "" none */
    bool is_configured;
    struct nats_link link; /* if never connected, other regions' links are used */
    atomic_llong busy_ns;  /* time spent decoding its messages */

    struct feed_single single; /* shared */

    /* loop */
    char url[FEED_NAME_BYTES];
    char server_id[FEED_NAME_BYTES], server_name[FEED_NAME_BYTES];
    char elsewhere[FEED_NAME_BYTES]; /* the wrong cluster that its URL reaches; "" none */
    int64_t who_ns;                  /* when to ping all servers to identify the connected one */
    enum conn_state state;
    bool has_reply;        /* a server has answered since the link came up */
    enum feed_fault fault; /* why none has */
    int via;               /* route of the last request; a change resets the round trips */
    int64_t asked_ns[NATS_FEED_REGIONS]; /* by route: first unanswered request; 0 none */
    int64_t rtts[FEED_RTTS];
    unsigned rtt_count;
    struct feed_pace pace[ASK_KINDS];
    struct feed_listing listing;
    struct feed_clients clients;
    struct feed_edges edges;
    struct feed_watchers watchers;
    int64_t configs_ns;                         /* of the last request for configs */
    int64_t contact_ns, back_ns;                /* last reply; end of the last silence; 0 never */
    int64_t streams, streams_next;              /* most on one server, -1 unknown; being counted */
    bool has_asked_configs, is_large, was_home; /* its URL once reached its own cluster */
    bool is_wiring_known, has_gateway, has_leaf_nodes; /* from VARZ */
    bool has_asked_who;                                /* since its connection came up */
    bool is_single;                                    /* it is queried by its server's name */
};

/* The closed connections of the present interval: feed_closed.c. */
struct feed_closed {
    struct census_closed clients[FEED_CLOSED_NAMES];
    int64_t counts[FEED_CLOSED_NAMES];
    size_t count;
    int64_t lost; /* of further names */
};

struct pusher {
    uint64_t server; /* hash of its id; 0 free */
    uint64_t seq;
};

struct nats_feed {
    struct ev_loop *loop;
    struct event_sink sink;
    int64_t interval_ns;
    enum feed_consumers consumers;
    bool saves_positions;
    bool is_across_domains;
    bool is_stretched;    /* the regions have tags */
    int64_t run_until_ns; /* a run made progress lately; 0 never */
    struct nats_client *client;
    struct ev_timer ticker;
    struct ev_timer meta_poll; /* see nats_feed_poll_meta() */
    struct feed_region regions[NATS_FEED_REGIONS];
    atomic_int region_count;
    uint64_t notes[FEED_NOTES];
    unsigned note_count;
    struct feed_connections *connections; /* NULL before their first poll; partly shared */

    bool lists_clients, polls_expiry, polls_watchers;
    int64_t hurry_until_ns, clients_denied_until_ns, edges_denied_until_ns; /* 0 never */

    pthread_mutex_t clients_mutex;        /* its own, because counting a page takes milliseconds */
    char system_account[FEED_NAME_BYTES]; /* guarded by it; "" unknown */
    struct feed_closed closed;            /* guarded by it */
    char closed_subject[FEED_NAME_BYTES];
    struct nats_subscription subscriptions[FEED_SUBSCRIPTIONS + 1];

    struct feed_account *accounts; /* loop; see feed_expiry.c */
    size_t account_count;

    pthread_mutex_t mutex; /* shared, from here on */
    struct pusher pushers[FEED_PUSHERS];
    uint64_t advisories[FEED_ADVISORIES];
    unsigned next_advisory;
    uint64_t *origins; /* open addressing over hashes of account and stream */
    size_t origin_capacity;
    size_t origin_count;
};

/* nats_feed.c: loop thread */

/* Report a warning about the region's link, once. */
void feed_warn(struct feed_region *region, const char *text);

/*
 * FAULT_NONE means that a server answered. After any reply, the login no longer counts as faulty.
 */
void feed_set_fault(struct feed_region *region, enum feed_fault fault);

/* feed_route.c: loop thread, except feed_find_region() */

/* The region of a cluster; FEED_NO_REGION when unknown. */
int feed_find_region(const struct nats_feed *feed, const char *cluster);

/* Is the region's own connection up? */
bool feed_route_is_up(const struct feed_region *region);

/* The region whose connection carries the next request; FEED_NO_REGION if none. */
int feed_route_choose(const struct feed_region *region, int64_t now_ns);

/* Note that a request was sent, a server answered, or a connection changed state. */
void feed_route_asked(struct feed_region *region, int via, int64_t now_ns);
void feed_route_answered(struct feed_region *region, int via);
void feed_route_reset(struct nats_feed *feed, int via);

/* feed_place.c: any thread */

/* The decoder's `place` for what came over a region's connection, which is the context. */
bool feed_place_server(void *context, struct jsz_server *server, struct json_span tags);

/* The region's connection is now to the server with this id. */
void feed_place_connected(struct feed_region *region, const char *server_id);

/* Copy the name of the region's one server. False: it is a cluster, or no server has answered. */
bool feed_place_single(struct feed_region *region, char name[FEED_NAME_BYTES]);

/* feed_request.c: loop thread */

/* Write the members that limit a request to the region's servers. */
void feed_put_filter(struct json_out *out, struct feed_region *region);

/* Send the requests that are due; called on each tick and when a route opens. */
void feed_send_due(struct nats_feed *feed);
void feed_send_meta(struct nats_feed *feed);

/* The client's on_timeout: a request's window is over. */
void feed_close_window(void *context, const struct nats_request *request);

/* A server of the region answered. net_ns: the round trip without our own decoding. */
void feed_note_reply(struct nats_feed *feed, const struct nats_result *result, int64_t net_ns,
                     int64_t streams);

/* A connection changed state: poll at once the regions whose route changes. */
void feed_route_changed(struct nats_feed *feed);

/* How to query the region has just become known: do not wait for the next tick. */
void feed_poll_now(struct feed_region *region);
/* After a server of the region has reported no meta leader. Sends at most once in an interval. */
void feed_poll_meta_logs(struct feed_region *region);
/* True if the denied subject is that request's. */
bool feed_meta_logs_note_denial(struct feed_region *connection, const char *subject);

/* feed_consumers.c: loop thread */

/* What a reply says about the size of its server's lists. */
struct feed_sizes {
    char server[FEED_NAME_BYTES];
    int64_t streams, consumers; /* -1: it is no JSZ reply */
    int64_t reply_bytes;
    int64_t max_pending_bytes; /* 0: it is no VARZ reply */
};

/* A request for configs is about to leave: add the consumers to it, or if it is a due one, begin a
 * round for them. */
void feed_consumers_plan(struct feed_region *region, struct feed_request *request, bool is_due);
/* Ask the next server of the round, unless a reply is still awaited. */
void feed_consumers_continue(struct feed_region *region);
void feed_consumers_note_reply(struct feed_region *region, const struct feed_request *request,
                               const struct feed_sizes *sizes);

/* How many of the region's servers have listed their streams lately. */
int feed_consumers_servers(const struct feed_region *region);
/* Make the next request for configs due when an observer needs the consumers' positions. */
void feed_consumers_keep_fresh(struct feed_region *region);
/* Sample the consumers every other second, if their list is small. */
void feed_consumers_hurry(struct feed_region *region, int64_t now_ns);

/* feed_clients.c */

/* On each tick: begin, continue or end the region's round. Thread: the loop's. */
void feed_clients_poll(struct feed_region *region, int64_t now_ns);
/* A publish was denied. True when it may have been a round's request. Thread: the loop's. */
bool feed_clients_note_denial(struct feed_region *connection, const char *subject);
/* A VARZ reply, which names the system account; and one server's page. Thread: nats.c's. */
void feed_clients_take_vars(struct nats_feed *feed, const struct nats_message *message);
void feed_clients_take_page(struct feed_region *region, uint64_t page_id, struct json_span data);

/* feed_closed.c: loop thread, except feed_closed_take() */
struct nats_subscription feed_closed_subscription(struct nats_feed *feed);
void feed_closed_take(struct nats_feed *feed, const struct nats_message *message);
void feed_closed_emit(struct nats_feed *feed);
bool feed_closed_note_denial(struct feed_region *connection, const char *error);

/* feed_expiry.c: loop thread, except feed_expiry_take_reply() */
void feed_expiry_note_event(struct nats_feed *feed, const struct event *event);
void feed_expiry_poll(struct nats_feed *feed, int64_t now_ns);
void feed_expiry_take_reply(const struct nats_reply *reply);

/* feed_edges.c: as feed_clients.c */
void feed_edges_poll(struct feed_region *region, int64_t now_ns);
bool feed_edges_note_denial(struct feed_region *connection, const char *subject);
void feed_edges_take_reply(struct feed_region *region, uint64_t round_id, struct json_span data);
/* How many edges all regions had in their last rounds. Thread: the loop's. */
int64_t feed_edges_count(const struct nats_feed *feed);

/* feed_watchers.c: loop thread, except feed_watchers_take_reply() */
void feed_watchers_poll(struct feed_region *region, int64_t now_ns);
void feed_watchers_take_reply(struct nats_feed *feed, const struct feed_request *request,
                              const struct nats_reply *reply);
void feed_watchers_note_result(struct nats_feed *feed, const struct nats_result *result);
/* The window of a request is over. was_sent: its silence means something. */
void feed_watchers_end_round(struct feed_region *region, uint64_t round, bool was_sent);
bool feed_watchers_note_denial(struct feed_region *connection, const char *subject);

/* feed_connections.c */

/* A publish was denied. True when it was a CONNZ request. Thread: the loop's. */
bool feed_connections_note_denial(struct feed_region *connection, const char *subject);
/* Thread: nats.c's. */
void feed_connections_take_reply(struct feed_region *connection, const struct feed_request *request,
                                 const struct nats_message *message);

/* feed_pace.c: loop thread */
void feed_pace_init(struct feed_region *region, int64_t interval_ns, int64_t now_ns);
void feed_pace_cost(struct feed_region *region, uint64_t request_id, enum ask_kind kind,
                    int64_t cost_ns);
void feed_pace_streams(struct feed_region *region, int64_t streams);
void feed_pace_emit(struct feed_region *region, enum ask_kind kind);
void feed_rtt_add(struct feed_region *region, int64_t rtt_ns);
int64_t feed_rtt_best(const struct feed_region *region);  /* 0 unknown */
int64_t feed_rtt_worst(const struct feed_region *region); /* 0 unknown */

/* feed_reply.c: the client's subscriptions and hooks; context is the feed */
extern const struct nats_subscription feed_pushes[FEED_SUBSCRIPTIONS];
void feed_on_push(void *context, struct nats_link *link, size_t subscription,
                  const struct nats_message *message, struct loop_queue_writer *writer);
void feed_on_reply(void *context, const struct nats_reply *reply);
bool feed_on_result(void *context, const struct nats_result *result);

/* feed_seen.c: any thread */
bool feed_is_new_push(struct nats_feed *feed, const char *server_id, uint64_t seq);
/* False if the server has since listed its streams on another route, as when a network heals. */
bool feed_is_latest_listing(void *feed, const struct jsz_server *server);
bool feed_is_new_advisory(struct nats_feed *feed, uint64_t identity);
void feed_add_origin(struct nats_feed *feed, const char *account, const char *stream);
bool feed_is_origin(void *context, const char *account, const char *stream);

/* Servers that have answered, by name and by id. The context is a region. */
void feed_add_server(struct nats_feed *feed, const char *name);
bool feed_is_server(void *context, const char *name);

/* feed_seen.c: loop thread. Is this the note's first occurrence? */
bool feed_is_new_note(struct nats_feed *feed, const struct evt_note *note);

#endif
