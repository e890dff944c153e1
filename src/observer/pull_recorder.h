/*
 * pull_recorder.h - listen to pull requests, and store their clients' inboxes (core/plan/pull_log.h).
 *
 * Each `observe` login of one living region gets a connection of its own, for as long as it is needed.
 *
 * Thread: the loop's, except for the hook `takes`.
 */
#ifndef FARSHORE_OBSERVER_PULL_RECORDER_H
#define FARSHORE_OBSERVER_PULL_RECORDER_H

#include "farshore/core/plan/pull_log.h"
#include "farshore/net/nats_conn.h"
#include "farshore/session/feed.h"

struct pull_recorder;

/* The texts are borrowed. */
struct pull_recorder_options {
    const char *name;    /* of its connections */
    const char *subject; /* to which each of them subscribes */
    const char *keys;    /* precedes a shard's number in its key */
    int64_t write_ns;    /* between two writes of a shard */
    /* It keeps its rows from one period of listening to the next, and writes no status. It always
     * prefers the standby, because its rows are lost with a change of the region. */
    bool is_lasting;
    /* True if the request is to be stored; `pull` is NULL if it cannot be. On nats.c's threads. May be NULL. */
    bool (*takes)(void *context, struct nats_conn *conn, const char *subject,
                  const struct pull *pull);
    void *context;
};

/* It does not connect yet. Returns ST_OK or ST_NO_MEMORY. Close *out even after a failure. */
enum fs_status pull_recorder_open(struct pull_recorder **out, const struct feed_env *env,
                                  const struct pull_recorder_options *options, struct err *err);

/* Call it every second. Returns true while it listens. After false, every subscription is over. */
bool pull_recorder_tick(struct pull_recorder *self, bool is_needed);

/* Also subscribe to this subject in the account of that key. Returns the connection, which lasts
 * while the recorder listens, or NULL if it has none for the account now. */
struct nats_conn *pull_recorder_subscribe(struct pull_recorder *self, const char *account,
                                          const char *subject);

/* As the hooks of a session_feed. NULL is fine. */
void pull_recorder_stop(void *recorder);
enum fs_status pull_recorder_disconnect(void *recorder, int wait_ms);
void pull_recorder_close(void *recorder);

#endif
