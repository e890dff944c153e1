/*
 * fuzz_actions_copy_scan.c - whatever STREAM.INFO says, its sequences match its count, and it equals itself.
 */
#include <stddef.h>
#include <stdint.h>

#include "actions/steps/mirrors/repair_impl.h"
#include "farshore/base/assert.h"
#include "farshore/core/formats/stream_info.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_span info = json_span((const char *)data, size), config = json_get(info, "config");
    struct json_span empty = json_span_text("{}");
    struct seq_set set = {0}, excess = {0};
    struct strbuf members, text;
    strbuf_init(&members, alloc_heap());
    strbuf_init(&text, alloc_heap());
    if (seq_set_read(info, &set)) {
        seq_set_select(&set, &set, false, INT64_MAX, &excess);
        FS_ASSERT(excess.total == 0 && set.total == stream_info_of(info).state.messages);
    }
    FS_ASSERT(!copy_compare_settings(config, config, &members, NULL) && members.length == 0);
    (void)copy_compare_settings(config, empty, &members, &text);
    (void)copy_apply_settings(config, json_span_buf(&members), &text);
    (void)copy_find_obstacle(info, info);
    strbuf_destroy(&text);
    strbuf_destroy(&members);
    seq_set_end(&excess);
    seq_set_end(&set);
    return 0;
}
