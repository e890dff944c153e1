/*
 * fuzz_core_leaf_link.c - a reply to LEAFZ, and the stored result of the link's test.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/guards/leaf_link.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct json_span text = json_span((const char *)data, size);
    const struct ready_region receiver = {.name = "west", .domain = "W"};
    struct ready_facts facts;
    struct leaf_test test;
    struct leaf_sighting seen = {0};
    struct leaf_result result;
    ready_facts_begin(&facts, alloc_heap());
    leaf_test_begin(&test, &facts, "A", &receiver, 0);
    leaf_test_take(&test, text, &seen);
    FS_ASSERT(seen.has_link || (!seen.has_control && seen.crossing[0] == '\0'));
    leaf_test_end(&test);
    ready_facts_end(&facts);
    if (leaf_result_read(text, &result)) {
        FS_ASSERT(text_is_clean(result.crossing, strlen(result.crossing)));
        (void)leaf_result_covers(&result, "A", "orders.>");
    }
    return 0;
}
