/*
 * ends_value.c - the value of the key `ends`: the last sequences of streams that have returned.
 *
 * See:   run_watch.h; state_value.h for the format
 */
#include <stdlib.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/feeds/run_watch.h"
#include "state_value.h"

#define VALUE_BYTES ((size_t)256 << 10)
#define RETAIN_NS (30 * 24 * 60 * NS_PER_MINUTE)

struct merge {
    struct event_sink parts;
    const struct evt_stream_end *ends;
    size_t count;
    int64_t oldest_ns;
};

static bool is_of_same_stream(const struct evt_stream_end *a, const struct evt_stream_end *b)
{
    return text_equal(a->account, b->account) && text_equal(a->stream, b->stream);
}

/* Retain recent entries of other fence watchdogs, except for these streams. */
static void put_old(void *context, const struct event *event)
{
    const struct merge *merge = context;
    if (event->type != EVT_STREAM_END || event->u.stream_end.after_ns < merge->oldest_ns) {
        return;
    }
    for (size_t i = 0; i < merge->count; i++) {
        if (is_of_same_stream(&merge->ends[i], &event->u.stream_end)) {
            return;
        }
    }
    merge->parts.put(merge->parts.context, event);
}

void ends_value_print(const char *old, size_t old_bytes, const struct evt_stream_end *ends,
                      size_t count, const char *host, struct strbuf *out)
{
    AUTO_FREE struct state_parts *parts = calloc(1, sizeof(*parts));
    struct state_head head;
    const char *body = NULL;
    if (parts == NULL) {
        out->has_failed = true;
        return;
    }
    state_parts_begin(parts, VALUE_BYTES);
    int64_t now_ns = clock_wall_ns();
    struct merge merge = {state_parts_sink(parts), ends, count, now_ns - RETAIN_NS};
    for (size_t i = 0; i < count; i++) {
        merge.parts.put(merge.parts.context,
                        &(struct event){.type = EVT_STREAM_END, .u.stream_end = ends[i]});
    }
    if (state_read_head(old, old_bytes, &head, &body, NULL) == ST_OK) {
        (void)state_read_body(body, old_bytes - (size_t)(body - old), 0,
                              &(struct event_sink){&merge, put_old}, NULL);
    }
    parts->count = 1; /* drops the oldest entries if they do not fit */
    head = (struct state_head){.at_ns = now_ns};
    text_copy(head.writer, sizeof(head.writer), host);
    state_parts_print(parts, 0, &head, out);
    state_parts_end(parts);
}
