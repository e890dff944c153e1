/*
 * fuzz_feeds_state.c - a value of the bucket FARSHORE_STATE, into the model of who starts with it.
 */
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/alloc.h"
#include "farshore/base/assert.h"
#include "farshore/core/model/model.h"
#include "farshore/core/views/view_kept.h"
#include "feeds/kv/state_value.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void put(void *context, const struct event *event)
{
    struct event stamped = *event;
    FS_ASSERT(event->type != EVT_VERDICT && event->type != EVT_START && event->type != EVT_TICK);
    stamped.mono_ns = 1000000000;
    model_apply(context, &stamped);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct state_head head;
    const char *body = NULL;
    struct observer_view observer;
    if (state_read_head((const char *)data, size, &head, &body, NULL) != ST_OK) {
        return 0;
    }
    FS_ASSERT(head.part >= 1 && head.part <= head.parts && head.parts <= STATE_PARTS_MOST);
    struct model *model = model_create(alloc_heap(), NULL);
    if (model != NULL) {
        struct event_sink sink = {model, put};
        size_t length = size - (size_t)(body - (const char *)data);
        (void)state_read_body(body, length, head.at_ns, &sink, NULL);
        struct event tick = {.type = EVT_TICK, .mono_ns = 2000000000};
        model_apply(model, &tick);
        view_observer(model, &observer);
        for (size_t i = 0; i < view_kept_consumers(model); i++) {
            struct kept_consumer consumer;
            view_kept_consumer(model, i, &consumer);
            FS_ASSERT(consumer.age_ns >= 0 && consumer.consumer != NULL);
        }
    }
    model_destroy(model);
    return 0;
}
