/*
 * watch_listener.h - collect the retries of an account's bucket watchers (core/formats/bucket_watch.h).
 *
 * A listener has a connection of its own. It only listens, and answers no request.
 *
 * Thread  any but the event loop's. The list changes only while no step runs.
 */
#ifndef FARSHORE_ACTIONS_WATCH_LISTENER_H
#define FARSHORE_ACTIONS_WATCH_LISTENER_H

#include "farshore/actions/api.h"

struct watch_listener;

/* Add one for the handle's account to the list, unless that has one. A failure shows in watch_listener_take(). */
void watch_listener_open(struct watch_listener **list, struct api *api, const char *region);

void watch_listeners_close(struct watch_listener **list);

struct watch_retries {
    struct strbuf configs; /* a JSON array, of the watchers that can be held */
    bool has_others;       /* or too many */
    bool is_listening;     /* or still connecting */
    int64_t listened_ns;   /* without a break, until now */
};

/* Take a stream's retries since the last call. The caller destroys `configs`. */
struct watch_retries watch_listener_take(struct watch_listener *list, const struct api *api,
                                         const char *stream);

#endif
