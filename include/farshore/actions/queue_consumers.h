/*
 * queue_consumers.h - free a queue of what its mirror has left: the consumers of core/formats/queue_mirror.h, and
 * the finished jobs that those have kept.
 *
 * api      acts in the queue's account.
 * Returns  ST_OK; ST_REFUSED; ST_TIMEOUT; as api_change(). Each call may be repeated.
 * Thread   any but the event loop's.
 */
#ifndef FARSHORE_ACTIONS_QUEUE_CONSUMERS_H
#define FARSHORE_ACTIONS_QUEUE_CONSUMERS_H

#include "farshore/actions/api.h"

/*
 * Delete the window that this config of a mirror or tail mirror names, and the hold if no other window is left.
 * Call it before that stream is deleted, because a window alone keeps every finished job in the queue.
 */
enum fs_status queue_consumers_remove(struct api *api, const struct api_right *right,
                                      const char *region, struct json_span config, struct err *err);

/* Remove a work queue's newest finished jobs, which a deleted mirror had not acknowledged. The servers take minutes. */
enum fs_status queue_remove_finished(struct api *api, const struct api_right *right,
                                     const char *region, const char *queue, struct err *err);

#endif
