/*
 * stream_message.h - a stream's message, and its line in an export.
 */
#ifndef FARSHORE_CORE_STREAM_MESSAGE_H
#define FARSHORE_CORE_STREAM_MESSAGE_H

#include "farshore/base/strbuf.h"

/* Borrowed until its reader's next call. */
struct stream_message {
    uint64_t seq;
    int64_t at_ns; /* UTC, when it was stored */
    const char *subject;
    const char *headers; /* "name\0value\0" each */
    size_t header_bytes;
    const char *body;
    size_t length;
};

/* The next header of a message; *at begins with 0. False: there is none. */
bool stream_message_next(const struct stream_message *message, size_t *at, const char **name,
                         const char **value);

/* Append it as one line of JSON (docs/reference/formats.md "The reconcile export"), with all of its headers. */
void stream_message_put_line(const struct stream_message *message, struct strbuf *out);

/* Append a time from 1970 on as a JSON string, with nanoseconds as streams store it. */
void stream_message_put_time(struct strbuf *out, int64_t at_ns);

#endif
