/*
 * move_copy.h - the temporary mirrors that keep a stream's messages in both regions while it moves.
 *
 * A move copy mirrors its origin. That of a work queue or interest stream mirrors the origin's mirror
 * instead, because such a stream cannot be read safely while it moves. farshore treats both as mirrors
 * of the origin, and a failover promotes them like any other.
 *
 * Source  docs/develop/stored-formats.md "Move copies"
 */
#ifndef FARSHORE_CORE_MOVE_COPY_H
#define FARSHORE_CORE_MOVE_COPY_H

#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/stream_ref.h"

#define MOVE_COPY_PREFIX "FARSHORE_COPY_"
/* Metadata key of a move copy: the name of the origin's permanent mirror. */
#define MOVE_COPY_KEY "farshore.mirror"

/* Named values of steps. */
#define MOVE_COPY_STARTS_WITH "starts_with" /* CLONE: skip what this stream no longer holds */
#define MOVE_COPY_ALSO "move_copy"          /* RENEW_TAIL: also cover what this copy lacks */
#define MOVE_COPY_MIRROR "mirror"           /* END_COPY: the mirror that replaces the copy */
#define MOVE_COPY_MIRROR_IN "mirror_in"     /* END_COPY: the region that this mirror must be in */

/* FARSHORE_COPY_REGION_ORIGIN. False if that is too long for a stream. */
bool move_copy_name(const char *region, const char *origin, char out[STREAM_NAME_BYTES]);

/* The origin's name, which points into `stream`; NULL if that is not the name of a move copy. */
const char *move_copy_origin(const char *stream);

/* True if this stream is a move copy. `mirror` receives MOVE_COPY_KEY, and may be NULL. */
bool move_copy_read(const char *stream, struct json_span config, char mirror[STREAM_NAME_BYTES]);

#endif
