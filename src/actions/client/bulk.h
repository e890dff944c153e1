/*
 * bulk.h - message flows beyond request and reply: snapshot chunks in both directions, the messages
 * of a stream being read, and the acks of pipelined publishes.
 *
 * A bulk is a private inbox on a region's connection. It queues what arrives, so that a slow disk
 * write stalls neither the connection nor the lock's heartbeat.
 *
 * Thread  one run's.
 */
#ifndef FARSHORE_ACTIONS_BULK_H
#define FARSHORE_ACTIONS_BULK_H

#include <stddef.h>
#include <stdint.h>

#include "api_erase.h"
#include "farshore/actions/api.h"
#include "farshore/net/nats_queue.h"

struct bulk;

/* ST_NOT_FOUND without a login for the region; ST_TIMEOUT if not connected; ST_NO_MEMORY. */
enum fs_status bulk_open(struct api *api, const char *region, struct bulk **out, struct err *err);
void bulk_close(struct bulk *bulk);
DEFINE_AUTO(bulk_close, struct bulk *)
/* Never reuse this inbox: late chunks of the abandoned snapshot would corrupt another one. */
void bulk_retire_inbox(struct bulk *bulk);

/* Open a bulk for reading a stream: its messages keep their subjects and headers. Waits while 32
 * other threads have one. */
enum fs_status bulk_open_reader(struct api *api, const char *region, struct bulk **out,
                                struct err *err);
/* The same for megabytes of payloads, which only 4 threads read at a time. */
enum fs_status bulk_open_large_reader(struct api *api, const char *region, struct bulk **out,
                                      struct err *err);
/* Open a bulk for publishing, with up to `numbers` unacknowledged messages. */
enum fs_status bulk_open_writer(struct api *api, const char *region, uint64_t numbers,
                                struct bulk **out, struct err *err);
/* The same for one request whose replies keep their headers. */
enum fs_status bulk_open_batch(struct api *api, const char *region, struct bulk **out,
                               struct err *err);

/* How many writers, or threads with a reader of this one's size, there are now; at least 1. */
size_t bulk_peers(const struct bulk *bulk);

/* The inbox subject, for the deliver_subject of a snapshot request. */
const char *bulk_inbox(const struct bulk *bulk);

/* Request a snapshot. ST_INVALID, and nothing is sent, unless it is delivered to this bulk. */
enum fs_status bulk_request(struct bulk *bulk, const struct api_request *request,
                            struct api_reply *reply, struct err *err);

/* The max_payload of a region's server, in bytes; 0 while it is not connected. */
size_t bulk_payload(struct api *api, const char *region);

/* The largest chunk size in bytes, for both directions. Small chunks make servers slow. */
size_t bulk_most(const struct bulk *bulk);

/*
 * Wait for the next message; the caller frees it.
 *
 * Returns  ST_OK; ST_TIMEOUT; ST_IO if a message may be missing, because the connection broke or
 *          memory ran out; ST_REFUSED if the server denied a publish of this bulk.
 */
enum fs_status bulk_take(struct bulk *bulk, int64_t wait_ns, struct nats_event **out,
                         struct err *err);

/* Acknowledge a part of a snapshot, or a consumer's message. */
enum fs_status bulk_acknowledge(struct bulk *bulk, const struct nats_event *part, struct err *err);
/* Send to this ack subject of a consumer. The reply arrives under `number`. */
enum fs_status bulk_send_ack(struct bulk *bulk, const char *subject, uint64_t number,
                             struct err *err);

/*
 * Send one chunk of a restore that api_change() began. Replies arrive in the bulk.
 *
 * subject  from the server's reply; ST_INVALID if it is not a restore subject.
 * right    checked again for each chunk.
 * length   not 0: an empty chunk ends the restore, and must go through api_change().
 */
enum fs_status bulk_send(struct bulk *bulk, const struct api_right *right, const char *subject,
                         const char *bytes, size_t length, struct err *err);

/* Send a pull request to one of farshore's consumers; the messages arrive in this bulk. */
enum fs_status bulk_pull(struct bulk *bulk, const char *stream, const char *consumer,
                         const char *body, struct err *err);
/* The same for any consumer, with the response sent to `inbox`. */
enum fs_status bulk_pull_to(struct bulk *bulk, const char *stream, const char *consumer,
                            const char *inbox, const char *body, struct err *err);

#define BULK_LAST 0

/* Request a subject's first message at or after the sequence `from`, or with BULK_LAST its last one,
 * from the stream's leader. Without a subject, only the message `from` will do. The reply arrives under `number`. */
enum fs_status bulk_get(struct bulk *bulk, const char *stream, const char *subject, uint64_t from,
                        uint64_t number, struct err *err);

/* Request the messages from the sequence `from` on by a direct get, until they are so many or exceed `bytes`. */
enum fs_status bulk_get_batch(struct bulk *bulk, const char *stream, uint64_t from, uint64_t count,
                              uint64_t bytes, struct err *err);

/* Send one of many erasures that the run's plan lists. The reply arrives under `number`. */
enum fs_status bulk_erase(struct bulk *bulk, const struct api_right *right,
                          const struct api_erasure *erasure, uint64_t number, struct err *err);

/*
 * Publish one of many messages that form one change. The caller journals the intent and checks the
 * right. The ack arrives in this bulk. A stalled connection may drop a message; then no later one
 * is sent, and no ack comes.
 *
 * number   identifies the ack.
 * Returns  ST_OK; ST_INVALID for a $JS or $SYS subject; ST_REFUSED or ST_FULL: nothing was sent.
 */
enum fs_status bulk_publish(struct bulk *bulk, const struct nats_outgoing *message, uint64_t number,
                            struct err *err);

#endif
