/*
 * copy_message.h - what a stream's message is when it is copied to another stream, or to a file.
 */
#ifndef FARSHORE_ACTIONS_COPY_MESSAGE_H
#define FARSHORE_ACTIONS_COPY_MESSAGE_H

#include "actions/stream/stream_reader.h"
#include "farshore/base/strbuf.h"

#define COPY_ID "Nats-Msg-Id"
#define COPY_MARKER "Nats-Marker-Reason" /* of what a server writes where a key ended */
#define COPY_ID_BYTES 320                /* "recon:STREAM:SEQ" */

/* The id of a copy whose original has none. */
void copy_make_id(const char *stream, uint64_t seq, char out[COPY_ID_BYTES]);

/* Is there room for that beside the message's own headers? most_bytes: of headers and payload; 0 any. */
bool copy_has_room(const struct stream_message *message, const char *stream, size_t most_bytes);

/* How large its payload is, also of one that came without. */
uint64_t copy_size(const struct stream_message *message);

/*
 * Append the headers of its copy, "name\0value\0" each: its own, but for those that told the servers once
 * how to store it, and its id. is_renamed: not its own id.
 */
void copy_put_headers(const struct stream_message *message, const char *stream, size_t most_bytes,
                      bool is_renamed, struct strbuf *out);

/*
 * Did a server write it by itself: the marker of a key that ended, or what a schedule sent when its time came?
 * The successor has its own servers for that.
 */
bool copy_is_by_server(const struct stream_message *message);
/* In a stream with sources: did it come from one of them? Published again, it would land in that source. */
bool copy_is_sourced(const struct stream_message *message);

/* Append it as one line of JSON (docs/OPERATIONS.md "Reconcile"), with all of its headers. */
void copy_put_line(const struct stream_message *message, struct strbuf *out);

#endif
