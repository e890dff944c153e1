/*
 * short_range.h - read a range of a few sequences from the stream's leader, in one round trip.
 *
 * A consumer takes three round trips, and changes the meta group twice. After a failover, most streams
 * have only a few messages to compare, or none.
 */
#ifndef FARSHORE_ACTIONS_SHORT_RANGE_H
#define FARSHORE_ACTIONS_SHORT_RANGE_H

#include "actions/streams/stream_reader.h"

#define SHORT_RANGE_MOST 8 /* sequences */

struct short_range;

/*
 * Fetch the range's messages, with their payloads even if it is bare.
 *
 * Returns  NULL if the range is long from its first message on, may be large, or needs a consumer's features; and after any
 *          failure. stream_reader_open() then reads it, or reports the cause.
 */
struct short_range *short_range_fetch(struct api *api, const struct stream_range *whole);
void short_range_free(struct short_range *messages); /* NULL is fine */

/* Returns ST_OK, or ST_END after the last message. *out is valid until short_range_free(). */
enum fs_status short_range_next(struct short_range *messages, struct stream_message *out);

#endif
