/*
 * fuzz_actions_flip_history.c - any text as the shared history of flips: nothing crashes, and what is
 * read has no empty set.
 */
#include <stdint.h>

#include "farshore/actions/flip_history.h"
#include "farshore/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct flip_history history = {0};
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    flip_history_add(&history, json_span((const char *)data, size));
    for (size_t i = 0; i < history.count; i++) {
        const struct record_change *change = &history.entries[i].change;
        FS_ASSERT(change->before.value_count > 0 && change->after.value_count > 0);
    }
    flip_history_print(&history, &text);
    FS_ASSERT(json_u64(json_span_buf(&text), "format") == 1);
    strbuf_destroy(&text);
    flip_history_free(&history);
    return 0;
}
