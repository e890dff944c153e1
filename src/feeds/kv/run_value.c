/*
 * run_value.c - the value of the key `run`: a run and its steps.
 *
 * See:   run_watch.h; state_value.h for the format
 */
#include <stdlib.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/events/handover.h"
#include "farshore/feeds/run_watch.h"
#include "state_value.h"

#define VALUE_BYTES ((size_t)256 << 10) /* enough for any output of hand_over_run() */

struct print_ctx {
    struct event_sink parts;
    const struct evt_run *end;
};

static void put_run_event(void *context, const struct event *event)
{
    const struct print_ctx *print_ctx = context;
    struct event copy = *event;
    if (event->type == EVT_RUN && print_ctx->end != NULL) {
        copy.u.run.state = print_ctx->end->state;
        copy.u.run.text = print_ctx->end->text;
        copy.u.run.counts = print_ctx->end->counts;
        copy.u.run.has_failed_again = print_ctx->end->has_failed_again;
        copy.u.run.is_lasting = print_ctx->end->is_lasting;
        copy.u.run.except = print_ctx->end->except;
        copy.u.run.age_ns = 0;
    }
    print_ctx->parts.put(print_ctx->parts.context, &copy);
}

void run_value_print(const struct model *model, const char *host, const struct evt_run *end,
                     struct strbuf *out)
{
    AUTO_FREE struct state_parts *parts = calloc(1, sizeof(*parts));
    struct state_head head = {.at_ns = clock_wall_ns()};
    if (parts == NULL) {
        return;
    }
    struct print_ctx print_ctx = {state_parts_sink(parts), end};
    text_copy(head.writer, sizeof(head.writer), host);
    state_parts_begin(parts, VALUE_BYTES);
    hand_over_run(model, &(struct event_sink){&print_ctx, put_run_event});
    if (parts->count > 0) {
        state_parts_print(parts, 0, &head, out);
    }
    state_parts_end(parts);
}
