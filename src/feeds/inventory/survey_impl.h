/*
 * survey_impl.h - one survey in progress. Private to feeds.
 */
#ifndef FARSHORE_SRC_FEEDS_SURVEY_IMPL_H
#define FARSHORE_SRC_FEEDS_SURVEY_IMPL_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/util/json_out.h"
#include "farshore/feeds/survey.h"
#include "farshore/net/nats_queue.h"
#include "survey_decode.h"

#define SURVEY_CONNECTION_NAME "farshore check"
#define SURVEY_REGIONS 16
/* Above this many replicated streams and consumers on a server, followers are queried in turn. */
#define SURVEY_MANY_ASSETS 2000
#define SURVEY_TURN_NS (2 * NS_PER_S) /* silence before the next connection is tried */

enum survey_kind {
    SURVEY_PING, /* of a region's servers, by the view login */
    SURVEY_JSZ,
    SURVEY_RESAMPLE, /* JSZ with only the streams' states, for the second sample */
    SURVEY_COUNTS,   /* JSZ without details, to estimate the size of a full one */
    SURVEY_VARZ,     /* for max_pending, and the leaf node listener */
    SURVEY_USER,     /* USER.INFO, by the login itself */
    SURVEY_CONNZ,    /* by the view login: which account another connection is in */
    SURVEY_SYS_PING,
    SURVEY_REHEARSAL,         /* the result of the last `drill canary` */
    SURVEY_STREAMS_REHEARSAL, /* of the last `drill streams` */
    SURVEY_WATCHERS,          /* by the view login */
    SURVEY_INFO,
    SURVEY_NAMES
};

/* The tag of a request. */
struct survey_request {
    enum survey_kind kind;
    size_t region;             /* of PING and JSZ */
    struct survey_link *about; /* of CONNZ */
    int64_t sent_wall_ns;
};

struct survey_link {
    struct survey *survey;
    const struct survey_login *login;
    const struct survey_region *region;
    struct nats_link nats;
    char reason[SURVEY_TEXT_BYTES]; /* why it is not up, or what is forbidden */
    bool is_up, has_failed, is_forbidden;
    /* Which replies have arrived. For a view login, has_ping means any server's reply. */
    bool has_user, has_ping, is_ping_refused, has_info, has_names;
    struct account_id account; /* its key is "" until it is established */
    char server_id[SURVEY_TEXT_BYTES];
    char system_account[ACCOUNT_BYTES]; /* its key, by the VARZ of that server; "" unknown */
    uint64_t client_id;
    char cluster[SURVEY_TEXT_BYTES]; /* of its server, by USER.INFO */
    bool is_scanned;                 /* its account's streams were read through it */
    unsigned lookups;                /* CONNZ requests sent about it */
    bool is_connz_denied;            /* of a view login */
    bool is_user_info_denied;
    bool is_watchers_denied, has_no_watchers; /* the latter: no responders */
    struct survey_answer user, info, names;
    const char *publish, *usage; /* from USER.INFO and $JS.API.INFO; owned by the facts */
};

/* The progress of a region's ping; times are 0 at first. */
struct survey_ping {
    uint64_t tried;          /* a bit for the view link of each region */
    struct survey_link *way; /* brought the first reply; NULL if none yet */
    int64_t sent_mono_ns, last_mono_ns;
    int64_t trip_ns;         /* the longest round trip */
    bool are_watchers_asked; /* over `way` */
};

/* What the servers of the region whose streams are read next hold. */
struct survey_sizes {
    size_t region;
    int64_t replies, consumers;
    int64_t bytes, largest_bytes; /* estimated, of all replies with consumers and of one */
    int64_t max_pending_bytes;    /* the lowest on the route; 0 if unknown */
};

struct survey {
    const struct survey_options *options;
    struct ready_facts *facts;
    struct nats_client *client;
    struct nats_queue *queue;
    int64_t begin_ns;
    struct survey_ping asked[SURVEY_REGIONS];
    unsigned open_rehearsal_reads;
    int64_t open_resamples;
    bool has_lost;                  /* a queue of the library was full */
    int64_t assets[SURVEY_REGIONS]; /* the most of one server */
    enum tri has_system_watchers[SURVEY_REGIONS];
    struct survey_sizes sizes;
    int64_t certificate_life_s; /* the shortest of the servers' in a handshake; 0 none */
    struct survey_link *links;  /* one for each login */
};

void survey_take_reply(struct survey_link *link, const struct nats_request *request,
                       const struct nats_message *message);

enum survey_listing {
    SURVEY_AT_ONCE,
    SURVEY_IN_TURN,      /* one server after the other */
    SURVEY_NO_CONSUMERS, /* a reply with them would exceed max_pending */
};

/* How to request the streams and consumers of the region in survey->sizes. */
enum survey_listing survey_choose_listing(const struct survey *survey);

bool survey_is_stopping(const struct survey *survey);

/* Send a request; false when it was not queued. */
bool survey_send(struct survey_link *link, const char *subject, const char *body,
                 const struct survey_request *request);

/* Add the members that limit a request to the servers of a region. */
void survey_put_region(const struct survey *survey, size_t index, struct json_out *out);

/* ---- survey_settings.c ---- */

/* Fill facts->settings, once the logins are settled. */
void survey_query_settings(struct survey *survey);

/* ---- survey_login.c ---- */

/* Send each login's own requests. again: only those that are still unanswered. */
void survey_query_logins(struct survey *survey, bool again);

/* Look up by CONNZ the accounts that USER.INFO did not report. again: it was silent, or CONNZ was. */
void survey_look_up_accounts(struct survey *survey, bool again);

/* Is there no login whose replies are still to come? */
bool survey_have_logins_answered(const struct survey *survey);

/* ---- survey_watchers.c ---- */

/* Ask for the watchers' reports, once the servers are known. The replies arrive during later rounds. */
void survey_ask_watchers(struct survey *survey);

void survey_take_watcher(struct survey_link *link, size_t region,
                         const struct nats_message *message);

/* True if a server with a gate lacks its watcher's report, and could still get it. */
bool survey_misses_watchers(const struct survey *survey);

/* After the last reply: a watcher that was asked and is silent does not run. */
void survey_settle_watchers(struct survey *survey);

/* ---- survey_system.c ---- */

/* Set survey->has_system_watchers, once the watchers are known. */
void survey_find_system_watchers(struct survey *survey);

/* ---- survey_account.c ---- */

/* Without the system account: read the streams of every login's account. */
void survey_scan_accounts(struct survey *survey);

/* ---- across domains, on settled facts: survey_link.c, survey_users.c ---- */

void survey_test_link(struct survey *survey);
void survey_list_users(struct survey *survey);

/* In a super-cluster, after the settings: list the leaf nodes' users in the accounts with the mirrors' import. */
void survey_list_leaf_users(struct survey *survey);

/* The connections of one account in one region. The texts live as long as the facts. */
struct survey_users {
    struct ready_facts *facts;
    const char *account, *region;
    const char *claims;     /* the member `nats` of the account's JWT; NULL none */
    bool are_of_leaf_nodes; /* instead of clients */
};

/* Add the users of one server's reply to CONNZ with auth; it may be any bytes. context: survey_users. */
void survey_take_users(void *context, struct json_span reply);

/* ---- survey_route.c ---- */

/*
 * Send a request to the servers of a region, and pass each reply to `take`.
 * `body` is an open object, which is completed here. True if every server that is known has replied.
 */
bool survey_gather(struct survey *survey, size_t region, const char *subject, struct json_out *body,
                   void (*take)(void *context, struct json_span reply), void *context);

/* The region's own connection, else any other region's, that is up and was not tried; NULL none. */
struct survey_link *survey_next_route(struct survey *survey, size_t region);

/* A server of the region answered over link. */
void survey_note_ping(struct survey_link *link, size_t region, int64_t mono_ns, int64_t trip_ns);

enum survey_outcome {
    SURVEY_WAITING,
    SURVEY_SILENT, /* no reply over the connection that was tried last */
    SURVEY_QUIET,  /* the replies have stopped coming */
};

enum survey_outcome survey_ping_outcome(const struct survey *survey, size_t region, int64_t now_ns);

/* How many servers of the region are known, and how many of those listed their streams. */
void survey_count_servers(struct ready_facts *facts, struct ready_region *region);

/* Fill in the rows of all logins and accounts, after the last reply. */
void survey_settle_logins(struct survey *survey);

#endif
