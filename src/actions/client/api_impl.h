/*
 * api_impl.h - how a request leaves, for api_change() and for the lock, which cannot wait for itself;
 * and the connections, for what travels beside requests (bulk.c).
 */
#ifndef FARSHORE_ACTIONS_API_IMPL_H
#define FARSHORE_ACTIONS_API_IMPL_H

#include <pthread.h>

#include "farshore/actions/api.h"
#include "farshore/core/account.h"
#include "farshore/net/nats_queue.h"

#define REGION_BYTES 64

/* Which account a connection is in, and the search for it; zeroed when the connection changes. */
struct api_identity {
    struct account_id account; /* key "": not known */
    uint64_t search;           /* identifies the requests about this connection; 0: none was sent */
    int64_t first_ns, due_ns;  /* when the first request left, and the next one does */
    bool is_denied;            /* the server denies it USER.INFO */
    bool has_user_info;        /* the server answered USER.INFO */
    bool was_looked_up;        /* by CONNZ */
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
    bool is_awaited;      /* by api_route_to(): not again */
    struct api_identity identity;
};

struct api {
    struct api_pool *pool;
    struct api *next;
    char key[ACCOUNT_BYTES]; /* "": the account of the first login */
    bool is_of_step;         /* it sends only what `kind` declares */
    enum plan_kind kind;
};

/* Who takes the deliveries to one inbox, on any connection. */
struct api_inbox {
    pthread_t thread;
    size_t users;    /* bulks of that thread; 0: it is free */
    bool is_retired; /* parts of an abandoned snapshot may still arrive */
};

struct api_flight;

struct api_pool {
    struct nats_client *client;
    pthread_mutex_t mutex; /* guards the rest; taken before the client's */
    pthread_cond_t changed;
    uint64_t last_search;
    int64_t opened_ns;
    struct api_flight *flights; /* shared reads that have not ended */
    struct api_inbox inboxes[NATS_DELIVERY_INBOXES];
    struct api first;   /* the other handles are listed after it */
    struct api nowhere; /* of no account */
    size_t link_count;
    struct api_link links[];
};

/* Send whatever it is and wait. Rules are the callers': api.c, lock.c, bulk.c,
 * stream_reader.c, canary_load.c, own_streams.c and shared_value.c alone. */
enum fs_status api_send(struct api *api, const struct api_request *request, struct api_reply *reply,
                        struct err *err);

/* api_shared.c: the same for a read with is_shared. */
enum fs_status api_send_shared(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);

/* A request as the journal has it, and who sends it: once, and fills in the reply. Unless ST_OK nothing was sent;
 * never ST_REFUSED or ST_TIMEOUT, which are the gate's own. */
struct api_passing {
    const char *region, *subject, *body;
    enum fs_status (*send)(void *context, struct api_reply *reply, struct err *err);
    void *context;
    bool is_nats; /* subject and body are a NATS request; a limited permit allows no other kind */
};

/* The gate before each change: api_change() for what is no request of NATS. Returns as that one. */
enum fs_status api_pass(const struct api_right *right, const struct api_passing *passing,
                        struct api_reply *reply, struct err *err);

/*
 * By whose connection to ask for farshore's own streams: the region's, or NULL, any that is up, when that one
 * is not. Waits for it once, for 2 s at most.
 */
const char *api_route_to(struct api *api, const char *region);

/* Another region than this one whose connection is up; NULL none. What one region's gateways do not reach the
 * other's own servers may answer. */
const char *api_route_beside(struct api *api, const char *region);

/* Fill outcome, code and text from an answer's body. */
void api_parse_reply(struct api_reply *reply, const char *body, size_t length);

/* Does the subject only ask? */
bool api_is_reading(const char *subject);

/* ---- api_step.c ---- */

/* ST_REFUSED when the handle is a step's, and its kind does not declare the subject. */
enum fs_status api_check_subject(struct api *api, const char *subject, struct err *err);
/* Note, for this thread, why a request of the handle was denied; NULL: it was not. */
void api_note_denial(struct api *api, const char *why);

/* ---- for bulk.c; under the mutex ---- */

/* The connection for a request of this handle: a ready one, else one that may become so; NULL none. */
struct api_link *api_find_link(const struct api *api, const char *region, bool is_system);
/* May a request of this handle leave on it now? */
bool api_is_ready(const struct api *api, const struct api_link *link);
/* api_find_link(), after waiting at most until then for it to be ready. */
struct api_link *api_await_link(const struct api *api, const char *region, bool is_system,
                                int64_t until_ns);
/* Why no request can leave on what api_await_link() gave. */
void api_why_unready(const struct api *api, const struct api_link *link, bool is_system, char *out,
                     size_t out_bytes);
/* api_account.c: the client's hook for replies about a connection's account. Takes the mutex. */
void api_on_identity_reply(void *context, const struct nats_reply *reply);
/* Wait for news; false when the time is over. */
bool api_wait_until(struct api_pool *pool, int64_t until_ns);
/* The right to send, with the lock and the permit of this moment. Not under the mutex. */
enum fs_status api_check_right(const struct api_right *right, struct err *err);
/* The same for one NATS request, which a limited permit may allow too. subject NULL: for any change. */
enum fs_status api_check_request(const struct api_right *right, const char *subject,
                                 const char *body, struct err *err);
/* Tell who listens that a change got there. */
void api_reach(const struct api_right *right, const char *point);

#endif
