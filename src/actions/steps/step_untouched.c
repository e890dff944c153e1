/*
 * step_untouched.c - is what a fenced stream got since its server's own writing alone?
 *
 * Why:   a fence keeps clients away. Its server goes on writing a marker for each key that ends, and what was
 *        scheduled: neither is missing elsewhere, and neither ever stops.
 * See:   copy_message.h; step_drain.c; step_remove.c
 */
#include <inttypes.h>
#include <stdio.h>

#include "actions/reconcile/copy_message.h"
#include "actions/stream/stream_reader.h"
#include "farshore/base/text.h"
#include "step_ops.h"

enum step_truth step_is_untouched(struct stepping *stepping, uint64_t behind, uint64_t last,
                                  uint64_t *count)
{
    const struct plan_step *step = stepping->step;
    const struct stream_range range = {.region = step->region,
                                       .stream = step->stream,
                                       .first = behind + 1,
                                       .last = last,
                                       .is_bare = true};
    struct stream_reader *reader = NULL;
    struct stream_message message = {0};
    struct err err = {0};
    bool is_untouched = true;
    *count = 0;
    enum fs_status status = stream_reader_open(&reader, stepping->api, &range, &err);
    while (status == ST_OK && is_untouched) {
        status = stream_reader_next(reader, &message, &err);
        is_untouched = status != ST_OK || copy_is_by_server(&message);
        *count += status == ST_OK ? 1 : 0;
    }
    stream_reader_close(reader);
    if (!is_untouched) {
        (void)snprintf(stepping->text, sizeof(stepping->text),
                       "message %" PRIu64 " of %.200s came behind the fence", message.seq,
                       step->stream);
        return TRUTH_NO;
    }
    if (status != ST_END) {
        text_copy(stepping->text, sizeof(stepping->text), err.text);
        return TRUTH_UNTOLD;
    }
    return TRUTH_YES;
}
