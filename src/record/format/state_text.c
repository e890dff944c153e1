/*
 * state_text.c - a frame's snapshot as it stands in the frame.
 *
 * See:   docs/RECORDING.md section 3
 */
#include "state_text.h"

#include <string.h>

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

void state_text_put(const struct recorder_source *source, struct strbuf *out)
{
    static const char hex[] = "0123456789abcdef";
    uint64_t digest = 0;
    if (source->snapshot != NULL) {
        source->snapshot(source->context, out);
    }
    if (source->digest != NULL) {
        digest = source->digest(source->context);
    }
    size_t lines = count_lines(out);
    strbuf_put(out, "{\"type\":\"state_end\",\"lines\":");
    strbuf_put_u64(out, lines);
    strbuf_put(out, ",\"digest\":\"");
    for (int shift = 60; shift >= 0; shift -= 4) {
        strbuf_put_char(out, hex[digest >> shift & 15]);
    }
    strbuf_put(out, "\"}\n");
}
