/*
 * stream_reader.h - read a range of a stream's messages in order, however large.
 *
 * An ephemeral consumer without acks delivers them. Hundreds of messages are in flight at a time,
 * so a long round trip costs little.
 *
 * Rules   a stream that deletes consumed messages needs is_queue.
 * Thread  one run's; one reader per region at a time.
 */
#ifndef FARSHORE_ACTIONS_STREAM_READER_H
#define FARSHORE_ACTIONS_STREAM_READER_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/actions/api.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/stream_message.h"

#define STREAM_SMALL_BYTES ((uint64_t)256 << 10)

struct stream_range {
    const char *region; /* whose connection to use */
    const char *stream;
    uint64_t first, last; /* inclusive; deleted messages are skipped */
    int64_t after_ns;     /* if not 0, start at about this time instead */
    /* About how much the range holds; 0 if unknown. Many threads may read bare ranges, or ranges of up
     * to STREAM_SMALL_BYTES. Other readers wait for their turn. */
    uint64_t bytes;
    bool is_bare;   /* without payloads */
    bool is_closed; /* known to be so (core/formats/closed_mirror.h), which saves two round trips */
    bool is_queue;  /* one STREAM.MSG.GET for each message, instead of a consumer */
    /* Continue after `last` until the reader has caught up, within a bound. A bucket's key that is
     * rewritten meanwhile is otherwise in no range. */
    bool catches_up;
    struct json_span filters_of; /* optional consumer config whose subject filters apply */
};

struct stream_reader;

/* Returns ST_OK; ST_REFUSED; ST_TIMEOUT without a response; ST_NO_MEMORY. */
enum fs_status stream_reader_open(struct stream_reader **out, struct api *api,
                                  const struct stream_range *range, struct err *err);
void stream_reader_close(struct stream_reader *reader);
DEFINE_AUTO(stream_reader_close, struct stream_reader *)
/* End the reading, so that another thread may close the reader while this one opens the next. */
void stream_reader_stop(struct stream_reader *reader);

/* Returns ST_OK; ST_END after the last message; ST_CORRUPT for malformed headers; ST_IO or
 * ST_TIMEOUT if delivery broke, and then the caller can reopen after the last message it got. */
enum fs_status stream_reader_next(struct stream_reader *reader, struct stream_message *out,
                                  struct err *err);

/* How many messages the stream has from range->first on. Not for streams that delete what was consumed. */
enum fs_status stream_reader_count(struct api *api, const struct stream_range *range, uint64_t *out,
                                   struct err *err);

/* The value of a message's header; NULL if none. */
const char *stream_message_header(const struct stream_message *message, const char *name);

#endif
