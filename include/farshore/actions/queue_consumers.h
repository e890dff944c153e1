/*
 * queue_consumers.h - create and delete what a mirror or tail mirror needs on its queue: its window
 * (core/formats/queue_window.h), and on a work queue the hold (core/formats/queue_hold.h).
 *
 * A window without its copy keeps every finished job in the queue. So it is deleted before the copy, and
 * also if the servers refuse to create the copy.
 *
 * config   is the copy's, and `api` acts in its account.
 * Returns  ST_OK; ST_REFUSED; ST_TIMEOUT; as api_change(). Each call may be repeated.
 * Thread   any but the event loop's.
 */
#ifndef FARSHORE_ACTIONS_QUEUE_CONSUMERS_H
#define FARSHORE_ACTIONS_QUEUE_CONSUMERS_H

#include "farshore/actions/api.h"

/*
 * Before a copy is created in its origin's JetStream: append the config to create it with. If the origin
 * takes a window, create the consumers first, and name the window in that config. For the copy of
 * core/formats/queue_copy.h, create its pages instead.
 */
enum fs_status queue_consumers_prepare(struct api *api, const struct api_right *right,
                                       const char *region, struct json_span config,
                                       struct strbuf *out, struct err *err);

/* For a copy that exists and names a window: create what is missing, and give the window this size. */
enum fs_status queue_consumers_repair(struct api *api, const struct api_right *right,
                                      const char *region, struct json_span config, int64_t jobs,
                                      struct err *err);

/* Delete the copy's window, and the hold if no other window is left. Sends nothing if it names none. */
enum fs_status queue_consumers_remove(struct api *api, const struct api_right *right,
                                      const char *region, struct json_span config, struct err *err);

#endif
