/*
 * copy_message.h - the form of a message when it is copied to another stream or exported to a file.
 */
#ifndef FARSHORE_ACTIONS_COPY_MESSAGE_H
#define FARSHORE_ACTIONS_COPY_MESSAGE_H

#include "actions/streams/stream_reader.h"
#include "farshore/base/strbuf.h"

#define COPY_ID "Nats-Msg-Id"
#define COPY_MARKER "Nats-Marker-Reason" /* a server's marker for an expired or deleted key */
#define COPY_OF "Farshore-Copy-Of" /* in a bucket: the "recon:" id of a copy that keeps its own */
#define COPY_CONFLICT_MARK                                                                         \
    "Farshore-Conflict" /* among the refused messages: append only on request */
#define COPY_TTL "Nats-TTL"
#define COPY_ID_BYTES 320 /* "recon:STREAM:SEQ" */

/* The id of a copy whose original has none. */
void copy_make_id(const char *stream, uint64_t seq, char out[COPY_ID_BYTES]);

/* True for a header that directs how a message is stored, and that no copy gets. */
bool copy_leaves_out(const char *name);

/* True if that id fits into the message. most_bytes limits headers plus payload, unless 0. */
bool copy_has_room(const struct stream_message *message, const char *stream, size_t most_bytes);

/* What a message with these packed headers and this payload counts against max_payload. */
size_t copy_wire_bytes(const struct strbuf *headers, size_t payload_bytes);

/* The payload's size, also for a message that was read without its payload. */
uint64_t copy_size(const struct stream_message *message);

/* A message that was read without its payload, as it is stored but with a NULL body. */
struct stream_message copy_without_payload(const struct stream_message *message);

/* Append the copy's headers, each as "name\0value\0": the original's, without its storage
 * directives, and an id. With is_renamed, a "recon:" id replaces the original's. */
void copy_put_headers(const struct stream_message *message, const char *stream, size_t most_bytes,
                      bool is_renamed, struct strbuf *out);

/* Append one header in that form. */
void copy_put_header(struct strbuf *out, const char *name, const char *value);

/* When the message expires, by its TTL or the stream's max_age (0: none); 0 if never. UTC. */
int64_t copy_expires_ns(const struct stream_message *message, int64_t max_age_ns);

/* If a stream's republish delivered the message, the id that the copy of its original gets. */
bool copy_make_republished_id(const struct stream_message *message, char out[COPY_ID_BYTES]);

/* The earlier sequence of a message that a failover has moved to its stream's end; otherwise 0. */
uint64_t copy_moved_from(const struct stream_message *message);

/* True for a message that a server generated: a delete marker or a scheduled message. The successor
 * generates its own, so these are not copied. */
bool copy_is_by_server(const struct stream_message *message);
/* True if the message came from a source stream. Republished, it would be stored in that source. */
bool copy_is_sourced(const struct stream_message *message);

#endif
