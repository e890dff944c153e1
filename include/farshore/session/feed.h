/*
 * feed.h - how a session opens, drives and closes the feed of one data source.
 *
 * A feed is one file, session_NAME.c, that defines `const struct session_feed feed_NAME`, and one line
 * of SESSION_FEEDS. session_probes.c is the smallest. A module above adds a feed of its own with
 * session_add_feed(). Thread: the loop's, for every hook.
 */
#ifndef FARSHORE_SESSION_FEED_H
#define FARSHORE_SESSION_FEED_H

#include "farshore/net/loop_queue.h"
#include "farshore/session/session.h"

/* What a feed may use; all of it outlives the feed. */
struct feed_env {
    struct session *session;
    const struct session_options *options;
    const struct config *config;
    struct ev_loop *loop;
    struct loop_queue *loop_queue; /* from worker threads to the loop */
    struct event_sink sink;        /* where its events go */
    struct bus *bus;
    const struct model *model;
    const char *host, *operator_name;
    int64_t interval_ns;
};

/* Only open() is required. The others run in this order, and only while the state is not NULL. */
struct session_feed {
    /* Start without blocking; nats_lib_open() was called. Leave *state NULL if there is nothing to
     * do. A non-NULL state is closed later, even after a failure. */
    enum fs_status (*open)(const struct feed_env *env, void **state, struct err *err);
    /* True once the feed has delivered its initial data. */
    bool (*is_ready)(const void *state);
    /* Send the first round of requests now, not at a timer. True once it is complete. */
    bool (*hurry)(void *state, const struct agreement *agreement, enum agreement_use use);
    /* True while the first round is being answered slowly, which is worth a little more time. */
    bool (*needs_time)(const void *state);
    /* After each EVT_TICK. */
    void (*tick)(void *state, const struct feed_env *env);
    /* Send and fetch nothing more, without blocking. The loop queue is stopped. */
    void (*stop)(void *state);
    /* Wait for the feed's workers and NATS connections. ST_TIMEOUT: a thread still runs. */
    enum fs_status (*join)(void *state, int wait_ms);
    enum fs_status (*disconnect)(void *state, int wait_ms);
    /* Free the state. Not called if a thread of any feed still runs; the process exits instead. */
    void (*close)(void *state);
};

/* Call it before session_start(), for at most 8 feeds. Their hooks follow those of SESSION_FEEDS. */
void session_add_feed(struct session *session, const struct session_feed *feed);

/* The feeds of every session, in the order in which each hook is called. */
/* clang-format off */
#define SESSION_FEEDS \
    FEED(nats) \
    FEED(account) \
    FEED(probes) \
    FEED(ports) \
    FEED(dns) \
    FEED(dns_api) \
    FEED(kube) \
    FEED(remote_runs) \
    FEED(state) \
    FEED(handover) \
    FEED(successors) \
    FEED(writes)
/* clang-format on */

#define FEED(name) extern const struct session_feed feed_##name;
SESSION_FEEDS
#undef FEED

#endif
