/*
 * bulk.h - messages that answer no request: the parts of a snapshot that comes, or of one that goes;
 * those of a stream that is read, and the acknowledgements of many that are published.
 *
 * A bulk is an inbox of its own on a region's connection. What arrives waits in it until it is taken,
 * so that whoever writes it to a disk holds up neither the connection nor the lock's heartbeat.
 *
 * Thread  one run's.
 */
#ifndef FARSHORE_ACTIONS_BULK_H
#define FARSHORE_ACTIONS_BULK_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/actions/api.h"
#include "farshore/net/nats_queue.h"

struct bulk;

/* Returns  ST_OK; ST_NOT_FOUND without a login for the region; ST_REFUSED when it is not connected;
 *          ST_NO_MEMORY. */
enum fs_status bulk_open(struct api *api, const char *region, struct bulk **out, struct err *err);
void bulk_close(struct bulk *bulk);
/* Parts of its snapshot may still arrive, and do not name their stream: no other snapshot gets its inbox. */
void bulk_retire_inbox(struct bulk *bulk);

/* One that reads a stream: its parts have subjects and headers. */
enum fs_status bulk_open_reader(struct api *api, const char *region, struct bulk **out,
                                struct err *err);
/* One that publishes: up to `numbers` messages wait for their acknowledgement. */
enum fs_status bulk_open_writer(struct api *api, const char *region, uint64_t numbers,
                                struct bulk **out, struct err *err);

/* The subject that a request names for a snapshot's parts. */
const char *bulk_inbox(const struct bulk *bulk);

/*
 * Ask for a snapshot. A question like others, but for its answer, which goes where the request says:
 * ST_INVALID, and nothing was sent, unless that is this bulk.
 */
enum fs_status bulk_request(struct bulk *bulk, const struct api_request *request,
                            struct api_reply *reply, struct err *err);

/* What a region's servers take as one message, in bytes; 0 while it is not connected. */
size_t bulk_payload(struct api *api, const char *region);

/* Most bytes of one part, both ways: servers are slow with small ones. */
size_t bulk_most(const struct bulk *bulk);

/*
 * The next part; free() it.
 *
 * Returns  ST_OK; ST_TIMEOUT; ST_IO when the connection broke since it was opened, or had no memory
 *          for a part: then one is missing. ST_REFUSED when the server denied a message of this bulk.
 */
enum fs_status bulk_take(struct bulk *bulk, int64_t wait_ns, struct nats_event **out,
                         struct err *err);

/* Acknowledge a part of a snapshot, or a consumer's message. */
enum fs_status bulk_acknowledge(struct bulk *bulk, const struct nats_event *part, struct err *err);

/*
 * Send a part of what api_change() began; answers come into the bulk.
 *
 * subject  as the server told it; ST_INVALID for one that takes no restore.
 * right    asked again for each part.
 * length   not 0: an empty one ends the restore, which is a change of its own.
 */
enum fs_status bulk_send(struct bulk *bulk, const struct api_right *right, const char *subject,
                         const char *bytes, size_t length, struct err *err);

/* Have a consumer of ours send messages here. */
enum fs_status bulk_pull(struct bulk *bulk, const char *stream, const char *consumer,
                         const char *body, struct err *err);

/*
 * Publish one message of many that are one change: the intent is the caller's, who asks for the right to
 * it, too. Its reply is this bulk's. On a way that stands still one may be dropped: then no later one is sent, and
 * no reply comes.
 *
 * number   of its acknowledgement's part.
 * Returns  ST_OK; ST_INVALID for a subject of the servers' own; ST_REFUSED, ST_FULL: nothing left.
 */
enum fs_status bulk_publish(struct bulk *bulk, const struct nats_outgoing *message, uint64_t number,
                            struct err *err);

#endif
