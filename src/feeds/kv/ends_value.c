/*
 * ends_value.c - the value of the key `ends`: where returned streams ended, as each keeper found it.
 *
 * See: run_watch.h; state_value.h has the form
 */
#include <stdlib.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/feeds/run_watch.h"
#include "state_value.h"

#define VALUE_BYTES ((size_t)256 << 10)
#define KEPT_NS (30 * 24 * 60 * NS_PER_MINUTE)

struct merging {
    struct event_sink parts;
    const struct evt_stream_end *ends;
    size_t count;
    int64_t oldest_ns;
};

static bool is_of_same_stream(const struct evt_stream_end *a, const struct evt_stream_end *b)
{
    return text_equal(a->account, b->account) && text_equal(a->stream, b->stream);
}

/* What another keeper found stays for a while, but of these streams. */
static void put_old(void *context, const struct event *event)
{
    const struct merging *merging = context;
    if (event->type != EVT_STREAM_END || event->u.stream_end.after_ns < merging->oldest_ns) {
        return;
    }
    for (size_t i = 0; i < merging->count; i++) {
        if (is_of_same_stream(&merging->ends[i], &event->u.stream_end)) {
            return;
        }
    }
    merging->parts.put(merging->parts.context, event);
}

void ends_value_print(const char *old, size_t old_bytes, const struct evt_stream_end *ends,
                      size_t count, const char *host, struct strbuf *out)
{
    struct state_parts *parts = calloc(1, sizeof(*parts));
    struct state_head head;
    const char *body = NULL;
    if (parts == NULL) {
        out->has_failed = true;
        return;
    }
    state_parts_begin(parts, VALUE_BYTES);
    int64_t now_ns = clock_wall_ns();
    struct merging merging = {state_parts_sink(parts), ends, count, now_ns - KEPT_NS};
    for (size_t i = 0; i < count; i++) {
        merging.parts.put(merging.parts.context,
                          &(struct event){.type = EVT_STREAM_END, .u.stream_end = ends[i]});
    }
    if (state_read_head(old, old_bytes, &head, &body, NULL) == ST_OK) {
        (void)state_read_body(body, old_bytes - (size_t)(body - old), 0,
                              &(struct event_sink){&merging, put_old}, NULL);
    }
    parts->count = 1; /* the oldest are behind it */
    head = (struct state_head){.at_ns = now_ns};
    text_copy(head.writer, sizeof(head.writer), host);
    state_parts_print(parts, 0, &head, out);
    state_parts_end(parts);
    free(parts);
}
