/*
 * api_impl.h - internals of the API client: its connections, the change gate, and ungated sending.
 */
#ifndef FARSHORE_ACTIONS_API_IMPL_H
#define FARSHORE_ACTIONS_API_IMPL_H

#include <pthread.h>

#include "farshore/actions/api.h"
#include "farshore/actions/own_regions.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/formats/own_names.h"
#include "farshore/net/nats_queue.h"

#define REGION_BYTES 64
#define API_NAME_BYTES 192

/* A connection's account and the state of its lookup. Zeroed when the connection changes. */
struct api_identity {
    struct account_id account; /* key "": not known */
    uint64_t search;           /* identifies the requests about this connection; 0: none was sent */
    int64_t first_ns, due_ns;  /* when the first request was sent, and when the next is due */
    bool is_denied;            /* the server denies it USER.INFO */
    bool has_user_info;        /* the server answered USER.INFO */
    bool was_looked_up;        /* CONNZ was sent */
};

struct api_pool;

struct api_link {
    char region[REGION_BYTES];
    enum api_use use;
    size_t position;       /* among its region's logins of that use, from 0 */
    struct nats_link nats; /* never connected when its credentials could not be read */
    struct nats_link_status status;
    bool is_up;
    bool is_inbox_denied; /* no reply can reach it */
    bool is_awaited;      /* api_route_to() has had its one wait for this link */
    bool is_hub;
    int64_t silent_until_ns; /* own_region_note() */
    int64_t round_trip_ns;   /* its quickest reply; 0 before the first */
    struct api_identity identity;
    struct nats_login login; /* these four are for api_second.c */
    char **urls;
    size_t url_count;
    char inbox_prefix[NATS_INBOX_BYTES];
    bool is_unanswered; /* its last request was a heartbeat, and no reply has come */
};

struct api {
    struct api_pool *pool;
    struct api *next;
    char key[ACCOUNT_BYTES]; /* "": the account of the first login */
    bool is_of_step;         /* it sends only what `kind` declares */
    enum plan_kind kind;
};

/* A thread's claim on an inbox for snapshot chunks or pulled messages, on all connections. */
struct api_inbox {
    pthread_t thread;
    size_t users;    /* open bulks of that thread; 0 if the inbox is free */
    bool is_retired; /* parts of an abandoned snapshot may still arrive */
};

struct api_flight;
struct pair_request;
struct api_stream;

/* What api_identity.c knows of the streams. Times are of clock_boot_ns(). */
struct api_streams {
    struct api_stream *rows; /* a hash table */
    size_t count, capacity;
    int64_t listed_ns;             /* when all running servers were asked for their streams */
    int64_t active_ns, stalled_ns; /* a step's last request; the end of the last gap between two */
};

#define LOCK_STREAMS_MOST OWN_REGIONS_MOST

/* The regions' lock streams, by name. */
struct lock_streams {
    char names[LOCK_STREAMS_MOST][OWN_NAME_BYTES];
    size_t count;
    bool is_listed; /* by the meta leader */
};

/* Written under the pool's mutex. */
struct api_load {
    _Atomic int64_t delay_ns, peak_ns; /* smoothed, and its recent maximum */
    int64_t peak_at_ns;
};

struct api_pool {
    struct nats_client *client;
    char name[API_NAME_BYTES]; /* of its connections */
    pthread_mutex_t mutex;     /* guards the rest; taken before the client's */
    pthread_cond_t changed;
    uint64_t last_search;
    size_t inbox_count; /* api_name_inbox() */
    int64_t opened_ns;
    struct api_flight *flights;         /* shared reads that have not ended */
    struct pair_request *pair_requests; /* of pair_store.c */
    struct api_inbox inboxes[NATS_DELIVERY_INBOXES];
    size_t writers; /* open ones of bulk_open_writer() */
    struct api_streams streams;
    struct api_load load;
    struct api *heartbeats;    /* api_for_heartbeat(); NULL before the first */
    struct lock_streams locks; /* lock_remember() */
    int64_t locks_until_ns;
    int64_t leaderless_until_ns;     /* until then, a read expects no meta leader */
    const struct strategy *strategy; /* as in api_options */
    struct api first;                /* the other handles are listed after it */
    struct api nowhere;              /* a handle that matches no account and sends nothing */
    size_t link_count;
    struct api_link links[];
};

/* As api_open(), with this name for the connections. */
enum fs_status api_open_named(struct api **out, const char *name, const struct api_options *options,
                              struct err *err);

/* Send any request and wait, without the gate's checks. Only api.c, lock*.c, bulk.c,
 * stream_reader.c, canary_load.c, own_*.c and shared_value.c may call it; they apply their
 * own rules. */
enum fs_status api_send(struct api *api, const struct api_request *request, struct api_reply *reply,
                        struct err *err);

/* api_shared.c: as api_send(), for a read with is_shared. */
enum fs_status api_send_shared(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);

/* A change as it is journaled, and the function that sends it once and fills in the reply. Unless
 * send() returns ST_OK, nothing was sent. It must not return ST_REFUSED or ST_TIMEOUT: those are
 * reserved for the gate. */
struct api_passing {
    const char *region, *subject, *body;
    enum fs_status (*send)(void *context, struct api_reply *reply, struct err *err);
    /* Called between the intent and the send, which only ST_OK allows. May be NULL. */
    enum fs_status (*prove)(void *context, struct api_reply *reply, struct err *err);
    void *context;
    bool is_nats; /* subject and body are a NATS request; a limited permit allows no other kind */
    bool
        needs_own_lock; /* it changes a JetStream domain, so the lock of that region must be held */
};

/* The gate: api_change() for any transport. Returns as api_change(). */
enum fs_status api_pass(const struct api_right *right, const struct api_passing *passing,
                        struct api_reply *reply, struct err *err);

/* The region to send requests for farshore's own streams through: `region`, or NULL (any) if its
 * connection is down and another is up. The first call waits up to 2 s for the connection. */
const char *api_route_to(struct api *api, const char *region);

/* Another connected region, or NULL. Its servers may reply when the gateways are cut. */
const char *api_route_beside(struct api *api, const char *region);

/* Fill outcome, code and text from an answer's body. */
void api_parse_reply(struct api_reply *reply, const char *body, size_t length);

/* True if the subject is a known read-only request. */
bool api_is_reading(const char *subject);

/* ---- api_distance.c ---- */

/* Under the mutex: api_round_trip_ns(), and whether a wait for a reply may cost more than a thread. */
int64_t api_shortest_trip_ns(const struct api_pool *pool, const char *region);
bool api_is_far(const struct api_pool *pool);

/* ---- api_load.c ---- */

/* A step's request has succeeded, and took delay_ns longer than the round trip. */
void api_load_note(struct api_load *load, const char *subject, int64_t delay_ns, int64_t now_ns);

/* ---- api_drop.c ---- */

/* After each request, to remember a STREAM.INFO. */
void api_note_stream(struct api *api, const struct api_request *request,
                     const struct api_reply *reply);
/* ST_REFUSED if the request could remove messages that the claim does not cover; ST_TIMEOUT if the
 * servers do not show whether it could. */
enum fs_status api_prove_drop(struct api *api, const struct drop *drop,
                              const struct api_request *request, struct err *err);

/* ---- api_identity.c ---- */

struct api_moment {
    int64_t boot_ns, wall_ns;
};

/* Around each request, to note what its reply shows of a stream. */
struct api_moment api_begin_request(struct api *api);
void api_end_request(struct api *api, const struct api_request *request,
                     const struct api_reply *reply, struct api_moment sent);
/*
 * True if a reply to STREAM.INFO or CONSUMER.INFO is from a deleted stream. A slow server keeps its
 * replica for minutes, which responds beside the meta leader or the new stream's leader.
 */
bool api_is_of_deleted(struct api *api, const struct api_request *request, struct json_span reply);
/* ST_REFUSED if the request would change a later stream than the one that was meant. It may read. */
enum fs_status api_prove_stream(struct api *api, const struct api_right *right,
                                const struct api_request *request, struct err *err);

/* ---- api_second.c ---- */

/* Copy a login into its link, which api_forget_login() frees in any case. False without memory. */
bool api_keep_login(struct api_link *link, const struct api_login *login);
void api_forget_login(struct api_link *link);
/* The handle for a request with is_heartbeat. It is `api` while there is no other connection. */
struct api *api_for_heartbeat(struct api *api, const char *region);
/* A new inbox that the handle's login may subscribe to. ST_TIMEOUT if it is not connected. */
enum fs_status api_name_inbox(struct api *api, const char *region, char out[NATS_INBOX_BYTES],
                              struct err *err);
/* As nats_conn_open(), with the name, URLs and login of the handle's connection. */
enum fs_status api_connect_again(struct api *api, const char *region,
                                 struct nats_conn_options options, struct nats_conn **out,
                                 struct err *err);

/* ---- api_step.c ---- */

/* ST_REFUSED when the handle is a step's, and its kind does not declare the subject. */
enum fs_status api_check_subject(struct api *api, const char *subject, struct err *err);
/* Note, for this thread, why a request of the handle was denied; NULL: it was not. */
void api_note_denial(struct api *api, const char *why);

/* ---- for bulk.c; under the mutex ---- */

/* The connection for this handle: a ready one, else one that may become ready, else NULL. */
struct api_link *api_find_link(const struct api *api, const char *region, bool is_system);
/* True if a request of this handle can be sent on the link now. */
bool api_is_ready(const struct api *api, const struct api_link *link);
/* As api_find_link(), but waits up to until_ns for the link to be ready. */
struct api_link *api_await_link(const struct api *api, const char *region, bool is_system,
                                int64_t until_ns);
/* Describe why the link from api_await_link() is not ready. */
void api_why_unready(const struct api *api, const struct api_link *link, bool is_system, char *out,
                     size_t out_bytes);
/* api_account.c: the client's hook for replies about a connection's account. Takes the mutex. */
void api_on_identity_reply(void *context, const struct nats_reply *reply);
/* Wait for pool->changed. Returns false at the deadline. */
bool api_wait_until(struct api_pool *pool, int64_t until_ns);
/* Check that the permit and the lock allow a change now. Do not hold the mutex. */
enum fs_status api_check_right(const struct api_right *right, struct err *err);
/* The same for one NATS request, which a limited permit may allow too. subject NULL: for any change. */
enum fs_status api_check_request(const struct api_right *right, const char *subject,
                                 const char *body, struct err *err);
/* Call the right->reached test hook, if it is set. */
void api_reach(const struct api_right *right, const char *point);

/* True if a request that was not OK may succeed later as it is. */
static inline bool api_may_pass(const struct api_reply *reply)
{
    bool is_offline = reply->is_unsent && !reply->is_denied;
    bool is_busy = reply->code == JS_ERR_NO_META_LEADER || reply->code == JS_ERR_RECONFIGURING;
    return reply->outcome == OUTCOME_UNKNOWN || is_offline || is_busy;
}

#endif
