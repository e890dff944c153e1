/*
 * home_marker.c - the names of home markers.
 *
 * See:   include/farshore/core/formats/home_marker.h; tests/unit/core/plan/promotion/test_plan_empty.c
 */
#include "farshore/core/formats/home_marker.h"

#include <string.h>

#include "farshore/base/text.h"

#define PREFIX_LENGTH (sizeof(HOME_MARKER_PREFIX) - 1)

bool home_marker_name(const char *origin, char out[STREAM_NAME_BYTES])
{
    text_copy(out, STREAM_NAME_BYTES, HOME_MARKER_PREFIX);
    text_copy(out + PREFIX_LENGTH, STREAM_NAME_BYTES - PREFIX_LENGTH, origin);
    return PREFIX_LENGTH + strlen(origin) < STREAM_NAME_BYTES;
}

const char *home_marker_origin(const char *stream)
{
    return stream != NULL && strncmp(stream, HOME_MARKER_PREFIX, PREFIX_LENGTH) == 0 &&
                   stream[PREFIX_LENGTH] != '\0'
               ? stream + PREFIX_LENGTH
               : NULL;
}
