/*
 * home_marker.h - the stream that remembers where an emptied stream came from.
 *
 * A failover stores a stream's home (PLAN_HOME) and the record of its tail (tail_record.h) in the metadata
 * of its mirror. A stream that was created empty has no mirror, and its own metadata belongs to its
 * application, whose next update would replace it. So it gets a marker beside it, which has that metadata
 * and no messages. Plans use the marker wherever they would use the mirror, and delete it after a move.
 *
 * Source  docs/variants/special-streams.md "Streams without a mirror"
 */
#ifndef FARSHORE_CORE_HOME_MARKER_H
#define FARSHORE_CORE_HOME_MARKER_H

#include "farshore/core/util/stream_ref.h"

#define HOME_MARKER_PREFIX "FARSHORE_HOME_"

/* False if the name would be too long. */
bool home_marker_name(const char *origin, char out[STREAM_NAME_BYTES]);

/* The name of the stream that this one marks; NULL if it is no marker, or is NULL. */
const char *home_marker_origin(const char *stream);

#endif
