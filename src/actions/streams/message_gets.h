/*
 * message_gets.h - get many messages from a stream's leader in one round trip, without a consumer.
 */
#ifndef FARSHORE_ACTIONS_MESSAGE_GETS_H
#define FARSHORE_ACTIONS_MESSAGE_GETS_H

#include "farshore/actions/api.h"

#define MESSAGE_GETS_MOST 1024

/* As in bulk_get(). */
struct message_get {
    const char *subject;
    uint64_t from;
};

struct message_gets {
    struct api *api;
    const char *region, *stream;
    /* Called in the order of the requests. `message` is the reply's member, and empty if there is no such message. */
    enum fs_status (*visit)(void *context, size_t index, struct json_span message, struct err *err);
    void *context;
};

/* Nothing is visited unless every request was answered.
 * Returns  ST_OK; ST_REFUSED if the login may not read the stream; ST_TIMEOUT; ST_IO; as visit(). */
enum fs_status message_gets_send(const struct message_gets *gets, const struct message_get *rows,
                                 size_t count, struct err *err);

#endif
