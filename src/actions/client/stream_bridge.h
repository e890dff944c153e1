/*
 * stream_bridge.h - repeat a stream's pull requests and direct gets to its interim stream.
 *
 * A request keeps its reply subject, so messages and acks do not pass through the run. Each bridge has
 * a connection and a thread of its own, and repeats nothing while the run is unsure of its lock.
 *
 * Thread  any but the event loop's. One lane uses a bridge; its calls may be concurrent.
 */
#ifndef FARSHORE_ACTIONS_STREAM_BRIDGE_H
#define FARSHORE_ACTIONS_STREAM_BRIDGE_H

#include <pthread.h>

#include "farshore/actions/api.h"
#include "farshore/core/plan/pull_bridge.h"

struct stream_bridge;
struct watch_listener;

/* The open bridges of one run. */
struct stream_bridges {
    pthread_mutex_t mutex;
    struct stream_bridge *first;
    struct watch_listener *listeners; /* see watch_listener.h */
};

/* Close those that a stopped lane has left. */
void stream_bridges_close(struct stream_bridges *bridges);

enum bridge_kind {
    BRIDGE_OF_GETS,
    BRIDGE_OF_PULLS,
};

struct stream_bridge_options {
    enum bridge_kind kind;
    struct api *api;
    const char *region, *stream, *interim; /* borrowed until the bridge is closed */
    struct json_span consumers;            /* of pulls: an array of objects with a `name` */
    bool may_have_copy; /* of gets: none is repeated before the stream was looked at */
    /* For pausing an interim consumer that leaves the bridge. Its `step` is copied. */
    struct api_right right;
};

/*
 * Connect, and prove that the login may send all that the bridge and its end need.
 *
 * Returns  ST_OK; ST_REFUSED if a permission is missing; ST_TIMEOUT; ST_NO_MEMORY; ST_IO.
 */
enum fs_status stream_bridge_open(struct stream_bridges *bridges,
                                  const struct stream_bridge_options *options,
                                  struct stream_bridge **out, struct err *err);

/* NULL if there is none, or if bridges is NULL. */
struct stream_bridge *stream_bridge_find(struct stream_bridges *bridges, enum bridge_kind kind,
                                         const struct api *api, const char *stream);

/* The calls below accept NULL for the bridge. */

void stream_bridge_close(struct stream_bridge *bridge);

/* Let a consumer reach this stage, unless it is past it. */
void stream_bridge_advance(struct stream_bridge *bridge, const char *consumer,
                           enum bridge_stage stage);

/* Why the consumer has left the bridge early; NULL if it has not. */
const char *stream_bridge_fault(struct stream_bridge *bridge, const char *consumer);

/* Send CONSUMER.PAUSE with the bridge's time, or with none. */
enum fs_status stream_bridge_pause(struct api *api, const struct api_right *right,
                                   const char *region, const char *stream, const char *consumer,
                                   bool is_paused, struct api_reply *reply, struct err *err);

#endif
