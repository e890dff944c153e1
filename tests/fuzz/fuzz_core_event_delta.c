/*
 * fuzz_core_event_delta.c - any lines read as a frame's events: nothing crashes, texts are clean,
 * and what was read is what is read again of what is written of it.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/events/event_delta.h"
#include "farshore/core/events/event_table.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void put_plain(const struct event *event, struct strbuf *plain)
{
    const struct event_info *info = event_info(event->type);
    for (size_t i = 0; i < info->field_count; i++) {
        const char *text = NULL;
        if (info->fields[i].kind == FIELD_TEXT) {
            memcpy(&text, (const char *)event + info->fields[i].offset, sizeof(text));
            FS_ASSERT(text == NULL || text_is_clean(text, strlen(text)));
        }
    }
    event_encode(event, plain);
    strbuf_put_char(plain, '\n');
}

/* Read lines; what they hold goes into plain, and through a writer into again. */
static void read_lines(const char *text, size_t size, struct strbuf *plain, struct strbuf *again)
{
    static struct event_texts texts;
    struct event_delta *in = event_delta_create(alloc_heap());
    struct event_delta *out = event_delta_create(alloc_heap());
    for (size_t at = 0; at < size;) {
        const char *end = memchr(text + at, '\n', size - at);
        size_t length = end != NULL ? (size_t)(end - text) - at : size - at;
        struct event event;
        if (event_delta_line(in, text + at, length, NULL) == ST_OK) {
            while (event_delta_next(in, &event, &texts, NULL) == ST_OK) {
                put_plain(&event, plain);
                if (again != NULL) {
                    event_delta_write(out, &event, again);
                }
            }
        }
        at += length + 1;
    }
    if (again != NULL) {
        event_delta_end(out, again);
    }
    event_delta_destroy(in);
    event_delta_destroy(out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct strbuf first;
    struct strbuf lines;
    struct strbuf second;
    strbuf_init(&first, alloc_heap());
    strbuf_init(&lines, alloc_heap());
    strbuf_init(&second, alloc_heap());
    read_lines((const char *)data, size, &first, &lines);
    read_lines(lines.text, lines.length, &second, NULL);
    FS_ASSERT(first.length == second.length && memcmp(first.text, second.text, first.length) == 0);
    strbuf_destroy(&first);
    strbuf_destroy(&lines);
    strbuf_destroy(&second);
    return 0;
}
