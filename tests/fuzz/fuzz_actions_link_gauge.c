/*
 * fuzz_actions_link_gauge.c - whatever the servers reply to GATEWAYZ, the link's load is not negative.
 */
#include <stddef.h>
#include <stdint.h>

#include "actions/client/link_gauge.h"
#include "farshore/base/assert.h"
#include "farshore/base/duration.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct link_gauge gauge = {.regions = {"east", "west"}};
    for (size_t region = 0; region < 2; region++) {
        link_gauge_take(&gauge, region, json_span((const char *)data, size), NS_PER_S);
    }
    for (size_t direction = 0; direction < 2; direction++) {
        const struct link_load load = link_gauge_load(&gauge, direction, 2 * NS_PER_S);
        FS_ASSERT(load.bytes_per_s >= 0 && load.backlog_ns >= 0);
    }
    return 0;
}
