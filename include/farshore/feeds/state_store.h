/*
 * state_store.h - the bucket FARSHORE_STATE in the standby: what one farshore keeps for the others.
 *
 * Whoever starts reads it once and begins with what it says (events of core/hand_over.h, with their
 * ages); then it hears each 10 s how the observer is. An observer reads it, too, and then writes
 * what its model knows: each 10 s, each second its own word and the verdicts while a region is in
 * doubt, and at once on a change.
 *
 * Safety   nothing is written before all that is there was read, so that an observer that starts in
 *          an outage never puts its ignorance in the place of what another one knew.
 * Two      of several observers the one that began last writes; the others stand by, say so, and
 *          take over when it has been silent for 30 s.
 * Trouble  a region that is down, a missing bucket or permission is said once and tried again.
 * Thread   everything here is for the loop thread; events reach the sink there too.
 * Source   docs/SETUP.md "The observer" has keys and values
 */
#ifndef FARSHORE_FEEDS_STATE_STORE_H
#define FARSHORE_FEEDS_STATE_STORE_H

#include <stdbool.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/event.h"
#include "farshore/core/model.h"
#include "farshore/feeds/nats_feed.h"

struct ev_loop;
struct state_store;

struct state_store_options {
    struct ev_loop *loop;
    struct event_sink sink; /* what was read, and notes */
    /* Called once, when the first reading has ended or 3 s have passed. NULL: who cares. */
    void (*ready)(void *context);
    void *context;
    /* Of an observer; NULL: it only reads. The model is the one that the sink feeds. */
    const struct model *model;
    const char *host, *version;
    /* The login is `view`: it reads through farshore.told.state.KEY, which the servers map to direct gets. */
    bool is_view;
    bool has_kubernetes; /* the clusters' workloads are read and written too */
};

/*
 * Start, without a connection.
 *
 * options  copied, texts too. nats_lib_open() was called before.
 * Returns  ST_OK, ST_NO_MEMORY.
 */
enum fs_status state_store_open(struct state_store **out, const struct state_store_options *options,
                                struct err *err);

/*
 * A connection by which it asks. Returns at once; as nats_feed_open().
 *
 * is_first  to the region that has the bucket. The others are used while that one is down.
 */
enum fs_status state_store_connect(struct state_store *store, const struct nats_endpoint *region,
                                   bool is_first, struct err *err);

/* Write an event of the bus down: changes of verdicts make the history. Others are passed over. */
void state_store_note(struct state_store *store, const struct event *event);

/* What the bucket says about this observer. */
struct state_role {
    bool is_standing_by;     /* another observer is active, and was seen within the last 30 s */
    int64_t confirmed_at_ns; /* UTC: when the bucket last accepted it as the active one; 0 never */
    int64_t started_at_ns;   /* as in its own EVT_OBSERVER */
};

struct state_role state_store_role(const struct state_store *store);

/* Write at the next tick, which shows whether another observer has taken over. */
void state_store_confirm_role(struct state_store *store);

/* Nothing is sent or told any more; the connection begins to close. NULL is fine. */
void state_store_stop(struct state_store *store);

/* Stop, wait at most wait_ms for the connection, free. As nats_feed_close(). */
enum fs_status state_store_close(struct state_store *store, int wait_ms);

#endif
