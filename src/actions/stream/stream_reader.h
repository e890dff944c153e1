/*
 * stream_reader.h - all messages of a stream from one to another, in order, however many.
 *
 * A consumer of its own reads them, which acknowledges nothing and which the servers forget by
 * themselves. Several hundred messages are on their way at a time, so that a long way costs little.
 *
 * Rules  a stream that deletes what was read needs is_queue.
 * Thread one run's; one reader a region at a time.
 */
#ifndef FARSHORE_ACTIONS_STREAM_READER_H
#define FARSHORE_ACTIONS_STREAM_READER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/actions/api.h"
#include "farshore/core/json_decode.h"

struct stream_range {
    const char *region; /* by whose connection */
    const char *stream;
    uint64_t first, last; /* both are read; a message that is not there is passed over */
    int64_t after_ns;     /* not 0: begin with what was stored about then, or later */
    bool is_bare;         /* without payloads */
    bool is_queue;        /* one STREAM.MSG.GET for each message, instead of a consumer */
    struct json_span
        filters_of; /* a consumer's config: only the subjects that it filters; or none */
};

/* Borrowed until the next call. */
struct stream_message {
    uint64_t seq;
    int64_t at_ns; /* UTC, when it was stored */
    const char *subject;
    const char *headers; /* "name\0value\0" each */
    size_t header_bytes;
    const char *body;
    size_t length;
};

struct stream_reader;

/* Returns  ST_OK; ST_REFUSED, err says why; ST_TIMEOUT: nobody answers; ST_NO_MEMORY. */
enum fs_status stream_reader_open(struct stream_reader **out, struct api *api,
                                  const struct stream_range *range, struct err *err);
void stream_reader_close(struct stream_reader *reader);

/*
 * Returns  ST_OK; ST_END behind the last; ST_CORRUPT for a message whose headers nobody can read; ST_IO
 *          and ST_TIMEOUT when the way broke: begin again behind the last message.
 */
enum fs_status stream_reader_next(struct stream_reader *reader, struct stream_message *out,
                                  struct err *err);

/* How many messages the stream has from range->first on. Not for streams that delete what was consumed. */
enum fs_status stream_reader_count(struct api *api, const struct stream_range *range, uint64_t *out,
                                   struct err *err);

/* The next header of a message; *at begins with 0. False: there is none. */
bool stream_message_next(const struct stream_message *message, size_t *at, const char **name,
                         const char **value);

/* The value of a message's header; NULL none. */
const char *stream_message_header(const struct stream_message *message, const char *name);

#endif
