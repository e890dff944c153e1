/*
 * move_copy.c - see include/farshore/core/formats/move_copy.h.
 *
 * See: tests/unit/core/plan/moves/test_plan_relocate.c
 */
#include "farshore/core/formats/move_copy.h"

#include <string.h>

#include "farshore/base/text.h"

#define PREFIX_LENGTH (sizeof(MOVE_COPY_PREFIX) - 1)

static bool is_alphanumeric(char c)
{
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
}

bool move_copy_name(const char *region, const char *origin, char out[STREAM_NAME_BYTES])
{
    size_t at = PREFIX_LENGTH;
    text_copy(out, STREAM_NAME_BYTES, MOVE_COPY_PREFIX);
    if (at + strlen(region) + 1 + strlen(origin) >= STREAM_NAME_BYTES) {
        return false;
    }
    for (; *region != '\0'; region++) { /* without an underscore, so that the first one ends it */
        out[at++] = (char)(is_alphanumeric(*region) ? *region : '-');
    }
    out[at++] = '_';
    text_copy(out + at, STREAM_NAME_BYTES - at, origin);
    return true;
}

const char *move_copy_origin(const char *stream)
{
    const char *end = stream != NULL && strncmp(stream, MOVE_COPY_PREFIX, PREFIX_LENGTH) == 0
                          ? strchr(stream + PREFIX_LENGTH, '_')
                          : NULL;
    return end != NULL && end[1] != '\0' ? end + 1 : NULL;
}

bool move_copy_read(const char *stream, struct json_span config, char mirror[STREAM_NAME_BYTES])
{
    char unused[STREAM_NAME_BYTES];
    return move_copy_origin(stream) != NULL &&
           json_get_text(json_member(json_get(config, "metadata"), MOVE_COPY_KEY), "",
                         mirror != NULL ? mirror : unused, STREAM_NAME_BYTES);
}
