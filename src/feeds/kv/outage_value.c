/*
 * outage_value.c - the value of the key `outage`: the shared record of a region's death.
 *
 * It is a single value, so that a conditional put replaces all of it or nothing.
 *
 * See:   include/farshore/core/events/outage_record.h; state_value.h for the format
 */
#include <stdlib.h>

#include "farshore/base/text.h"
#include "farshore/core/events/outage_record.h"
#include "run_watch_impl.h"
#include "state_value.h"

#define VALUE_BYTES ((int64_t)256 << 10)

bool outage_value_print(const struct model *model, const char *host, int64_t max_payload,
                        struct strbuf *out)
{
    AUTO_FREE struct state_parts *parts = calloc(1, sizeof(*parts));
    struct state_head head = {.at_ns = model_at_ns(model)};
    if (parts == NULL) {
        out->has_failed = true;
        return true;
    }
    state_parts_begin(
        parts, (size_t)(max_payload > 0 && max_payload < VALUE_BYTES ? max_payload : VALUE_BYTES));
    const struct event_sink sink = state_parts_sink(parts);
    outage_record_emit(model, host, &sink);
    bool is_whole = parts->count <= 1;
    parts->count = is_whole ? parts->count : 1;
    text_copy(head.writer, sizeof(head.writer), host);
    state_parts_print(parts, 0, &head, out);
    state_parts_end(parts);
    return is_whole;
}
