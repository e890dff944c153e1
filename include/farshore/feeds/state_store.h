/*
 * state_store.h - the bucket FARSHORE_STATE in the standby, where an observer shares its state.
 *
 * Every process reads it once at start (as the events of core/events/handover.h, with their ages), and
 * then reads the observer's heartbeat every 10 s. An observer also writes its model: every 10 s, at
 * once on a change, and the heartbeat and verdicts every second while a region is unhealthy.
 *
 * Safety: nothing is written until everything was read, so that an observer that starts during an
 *         outage never overwrites what an earlier one knew.
 * Roles:  the observer that started last writes. The others report that they stand by, and take
 *         over after 30 s of silence.
 * Domains: each has a bucket. An observer writes all of them, and has its role in each separately.
 *         Other processes read one.
 * Errors: a region that is down, or a missing bucket or permission, is reported once and retried.
 * Thread: the loop's; events reach the sink there too.
 * See:   docs/guide/observer.md "The observer" for keys and values
 */
#ifndef FARSHORE_FEEDS_STATE_STORE_H
#define FARSHORE_FEEDS_STATE_STORE_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/events/event.h"
#include "farshore/core/model/model.h"
#include "farshore/core/model/strategy.h"
#include "farshore/feeds/nats_feed.h"

struct ev_loop;
struct state_store;

struct state_store_options {
    struct ev_loop *loop;
    struct event_sink sink; /* what was read, and notes */
    /* Called once, when the first read has ended or 3 s have passed. May be NULL. */
    void (*ready)(void *context);
    void *context;
    /* Set in an observer, to the model that the sink feeds; NULL to only read. */
    const struct model *model;
    const char *host, *version;
    const char *user; /* signs the marks; may be NULL */
    /* The login is `view`: it reads through subjects that the servers map to direct gets. */
    bool is_view;
    bool has_kubernetes;    /* the clusters' workloads are read and written too */
    bool is_across_domains; /* then each region has a bucket */
};

/* Start without a connection, after nats_lib_open(). The options and their strings are copied.
 * Returns ST_OK or ST_NO_MEMORY. */
enum fs_status state_store_open(struct state_store **out, const struct state_store_options *options,
                                struct err *err);

/* Add a connection; this does not block. Returns as nats_feed_open(). is_first marks the region
 * that has the bucket; the others are used while it is down. */
enum fs_status state_store_connect(struct state_store *store, const struct nats_endpoint *region,
                                   bool is_first, struct err *err);

/* True until a reader has reported the observer's heartbeat, or why it has none. store may be NULL. */
bool state_store_awaits_heartbeat(const struct state_store *store);

/* True if the model has some of the observer's state, and still lacks the streams, consumers, servers or
 * workloads. Such a model looks complete, but is not. store may be NULL. */
bool state_store_is_partly_read(const struct state_store *store);

/* Every process passes its events: a run's end starts writes or reads, a console's marks go to the
 * observer, and an observer keeps verdicts. */
void state_store_note(struct state_store *store, const struct event *event);

/* What the bucket says about this observer. Across domains, it is active if any bucket accepts it. */
struct state_role {
    bool is_standing_by;     /* another observer is active, and was seen within the last 30 s */
    int64_t confirmed_at_ns; /* UTC: when the bucket last accepted it as the active one; 0 never */
    int64_t started_at_ns;   /* as in its own EVT_OBSERVER */
};

struct state_role state_store_role(const struct state_store *store);

/* Write at the next tick, which shows whether another observer has taken over. */
void state_store_confirm_role(struct state_store *store);

/* Set a warning of the observer's heartbeat; "" ends it. The text is copied. Accepts a NULL store. */
void state_store_warn(struct state_store *store, enum observer_warning kind, const char *text);

/* Set the heartbeat's scheduled check. Its text is copied. Accepts a NULL store. */
void state_store_report_check(struct state_store *store, const struct scheduled_check *check);

/* Name a webhook that keeps failing in the heartbeat; "" ends that. Accepts a NULL store. */
void state_store_report_webhook(struct state_store *store, const char *problem);

/* Report a broken file in the heartbeat; "" ends that. The text is copied. True if it is news. */
bool state_store_report_file(struct state_store *store, const char *problem);

/* Begin to store an EVT_ACKNOWLEDGED, which every process reads within 10 s. Not for an observer. */
void state_store_acknowledge(struct state_store *store, const char *by, int64_t until_ns);

/* How that ended: ST_AGAIN not yet; ST_OK; ST_REFUSED by permissions; ST_TIMEOUT unknown; or ST_IO. */
enum fs_status state_store_acknowledgement(const struct state_store *store);

/* Stop all requests and events, and begin to close the connections. Accepts NULL. */
void state_store_stop(struct state_store *store);

/* Stop, wait at most wait_ms for the connection, free. As nats_feed_close(). */
enum fs_status state_store_close(struct state_store *store, int wait_ms);

#endif
