/*
 * stored_message.h - get one message of a stream from the stream's leader.
 */
#ifndef FARSHORE_ACTIONS_STORED_MESSAGE_H
#define FARSHORE_ACTIONS_STORED_MESSAGE_H

#include "farshore/actions/api.h"
#include "stream_reader.h"

struct stored_message {
    uint64_t seq;
    int64_t at_ns;       /* UTC, when it was stored; a mirror keeps its origin's time */
    const char *headers; /* in base64, borrowed from the reply; NULL if none */
    size_t header_bytes;
};

/*
 * Get the first message at or after sequence `from`. The reply includes the payload, so use it
 * sparingly.
 *
 * reply    the caller must call api_reply_end(), whatever is returned.
 * Returns  ST_OK; ST_END if there is no such message; ST_TIMEOUT for any other failed reply.
 */
enum fs_status stored_message_query(struct api *api, const char *region, const char *stream,
                                    uint64_t from, struct api_reply *reply,
                                    struct stored_message *out, struct err *err);

/* As stored_message_query(), among the messages that match filter: a JSON string, or empty for all. */
enum fs_status stored_message_match(struct api *api, const char *region, const char *stream,
                                    uint64_t from, struct json_span filter, struct api_reply *reply,
                                    struct stored_message *out, struct err *err);

/* As stored_message_query(), with subject, headers and payload, which point into storage. May also
 * return ST_CORRUPT or ST_NO_MEMORY. */
enum fs_status stored_message_fetch(struct api *api, const char *region, const char *stream,
                                    uint64_t from, struct strbuf *storage,
                                    struct stream_message *out, struct err *err);

/* Append the bytes of a message's member "hdrs" or "data". A missing one is empty. False if it is malformed. */
bool stored_message_put_bytes(struct json_span value, struct strbuf *out);

/* Decode a STREAM.MSG.GET reply into out and storage. False if malformed or out of memory. */
bool stored_message_decode(struct json_span reply, struct strbuf *storage,
                           struct stream_message *out);

#endif
