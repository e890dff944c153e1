/*
 * fuzz_core_saved_holes.c - any text as a sample of an origin's holes.
 */
#include <stdint.h>

#include "farshore/base/assert.h"
#include "farshore/core/formats/saved_holes.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct holes_sample sample;
    uint64_t last = 0;
    if (!holes_sample_read(json_span((const char *)data, size), &sample)) {
        return 0;
    }
    for (struct hole_runs runs = hole_runs_of(&sample, 0); hole_runs_next(&runs);) {
        FS_ASSERT(last < runs.first && sample.first_seq <= runs.first && runs.first <= runs.last);
        last = runs.last;
    }
    FS_ASSERT(holes_count(&sample, holes_find_newest(&sample, 1, size)) <= size);
    for (struct hole_subjects each = hole_subjects_of(&sample); hole_subjects_next(&each);) {
        FS_ASSERT(each.subject[0] != '\0' && each.last_seq > 0);
    }
    FS_ASSERT(holes_are_of(&sample, sample.created_ns));
    return 0;
}
