/*
 * fuzz_actions_removal_log.c - whatever times are stored, only what a comparison has found is chosen.
 */
#include <stddef.h>
#include <stdint.h>

#include "actions/steps/mirrors/repair_impl.h"
#include "actions/upkeep/removal_log.h"
#include "farshore/base/assert.h"

#define NOW_NS INT64_C(1800000000000000000)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct removal_log log = {0};
    struct removal_source source = {.log = &log};
    struct seq_set removed = {0}, chosen = {0}, others = {0};
    removal_log_read(&log, json_span((const char *)data, size));
    seq_set_add(&removed, (struct seq_range){3, 9, 3});
    seq_set_add(&removed, (struct seq_range){20, 25, 20});
    FS_ASSERT(removal_log_update(&log, &removed, 30, size % 2 == 0, NOW_NS));
    FS_ASSERT(removal_choose(&source, 1, NOW_NS));
    FS_ASSERT(removal_log_select(&log, source.quota, &chosen) == 26);
    seq_set_select(&chosen, &removed, false, UINT64_MAX - 1, &others);
    FS_ASSERT(others.total == 0 && chosen.total == removed.total);
    seq_set_end(&others);
    seq_set_end(&chosen);
    seq_set_end(&removed);
    removal_log_end(&log);
    return 0;
}
