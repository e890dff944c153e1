/*
 * state_lines.c - write a snapshot with its count of lines and its digest.
 *
 * See:   docs/develop/stored-formats.md "Recording"
 */
#include "state_lines.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/core/util/json_out.h"

static size_t count_lines(const struct strbuf *text)
{
    size_t count = 0;
    const char *at = text->text;
    const char *end = text->text + text->length;
    while (at < end && (at = memchr(at, '\n', (size_t)(end - at))) != NULL) {
        at++;
        count++;
    }
    return count;
}

bool state_lines_make(const struct recorder_snapshot *state, struct strbuf *out)
{
    char digest[17];
    if (state->write != NULL) {
        state->write(state->context, out);
    }
    (void)snprintf(digest, sizeof(digest), "%016" PRIx64,
                   state->digest != NULL ? state->digest(state->context) : 0);
    struct json_out end = json_out_object(out);
    json_text(&end, "type", "state_end");
    json_uint(&end, "lines", count_lines(out));
    json_text(&end, "digest", digest);
    json_close(&end, '}');
    strbuf_put_char(out, '\n');
    return !out->has_failed && out->length <= UINT32_MAX / 2;
}
