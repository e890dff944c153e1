/*
 * run_value.c - the value of the key `run`: a run and its steps, as the bucket's other values are.
 *
 * See: run_watch.h; state_value.h has the form
 */
#include <stdlib.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/handover.h"
#include "farshore/feeds/run_watch.h"
#include "state_value.h"

#define VALUE_BYTES ((size_t)256 << 10) /* as much as hand_over_run() ever tells fits */

struct printing {
    struct event_sink parts;
    const struct evt_run *end;
};

static void put(void *context, const struct event *event)
{
    const struct printing *printing = context;
    struct event copy = *event;
    if (event->type == EVT_RUN && printing->end != NULL) {
        copy.u.run.state = printing->end->state;
        copy.u.run.text = printing->end->text;
        copy.u.run.age_ns = 0;
    }
    printing->parts.put(printing->parts.context, &copy);
}

void run_value_print(const struct model *model, const char *host, const struct evt_run *end,
                     struct strbuf *out)
{
    struct state_parts *parts = calloc(1, sizeof(*parts));
    struct state_head head = {.at_ns = clock_wall_ns()};
    if (parts == NULL) {
        return;
    }
    struct printing printing = {state_parts_sink(parts), end};
    text_copy(head.writer, sizeof(head.writer), host);
    state_parts_begin(parts, VALUE_BYTES);
    hand_over_run(model, &(struct event_sink){&printing, put});
    if (parts->count > 0) {
        state_parts_print(parts, 0, &head, out);
    }
    state_parts_end(parts);
    free(parts);
}
