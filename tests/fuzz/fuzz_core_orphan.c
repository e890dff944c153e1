/*
 * fuzz_core_orphan.c - any two lines as the STREAM.INFO of a copy and of its origin. The first
 * is also read as a queue's floors.
 */
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/orphan.h"
#include "farshore/core/formats/queue_floors.h"
#include "farshore/core/formats/queue_mirror.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_covered(void *context, const char *subject)
{
    return queue_consumer_covers(*(const struct json_span *)context, subject);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char subject[QUEUE_SUBJECT_BYTES];
    const char *text = (const char *)data, *end = size > 0 ? memchr(text, '\n', size) : NULL;
    size_t length = end != NULL ? (size_t)(end - text) : size;
    const struct orphan_evidence evidence = {
        .copy = json_span(text, length),
        .origin = end != NULL ? json_span(end + 1, size - length - 1) : json_span_text(NULL),
        .shared_ns = 1,
        .keep_ns = 1};
    struct json_span config = json_get(evidence.copy, "config");
    enum orphan_action action = orphan_judge(&evidence);
    FS_ASSERT(action == ORPHAN_NONE || auto_mark_is_set(config));
    FS_ASSERT(action != ORPHAN_EXPIRE || evidence.origin.length == 0);
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    (void)orphan_put_kept(evidence.copy, &out, NULL);
    (void)orphan_put_saved(config, &out, NULL);
    strbuf_destroy(&out);
    (void)queue_find_uncovered(json_get(evidence.origin, "config"), is_covered, &config, subject);
    uint64_t floor = 0;
    (void)queue_floors_find(evidence.copy, "jobs.a", &floor);
    FS_ASSERT(queue_floors_since_ns(evidence.copy) >= 0);
    return 0;
}
