/*
 * stored_message.h - one message of a stream, by the word of the stream's leader.
 */
#ifndef FARSHORE_ACTIONS_STORED_MESSAGE_H
#define FARSHORE_ACTIONS_STORED_MESSAGE_H

#include "farshore/actions/api.h"
#include "stream_reader.h"

struct stored_message {
    uint64_t seq;
    int64_t at_ns;       /* UTC, when it was stored first: a mirror's is its origin's */
    const char *headers; /* in base64, borrowed from the reply; NULL none */
    size_t header_bytes;
};

/*
 * The first message from a number on; payload and all, so ask for few.
 *
 * reply    api_reply_end() it, whatever is returned.
 * Returns  ST_OK; ST_END: there is none; ST_TIMEOUT: nobody told, err says why.
 */
enum fs_status stored_message_query(struct api *api, const char *region, const char *stream,
                                    uint64_t from, struct api_reply *reply,
                                    struct stored_message *out, struct err *err);

/* The same with subject, headers and payload, which point into storage. Also ST_CORRUPT, ST_NO_MEMORY. */
enum fs_status stored_message_fetch(struct api *api, const char *region, const char *stream,
                                    uint64_t from, struct strbuf *storage,
                                    struct stream_message *out, struct err *err);

/* Decode a reply to STREAM.MSG.GET in that way. False: it is malformed, or memory ran out. */
bool stored_message_decode(struct json_span reply, struct strbuf *storage,
                           struct stream_message *out);

#endif
