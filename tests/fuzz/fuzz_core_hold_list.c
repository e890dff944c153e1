/*
 * fuzz_core_hold_list.c - any two lines as the CONSUMER.LIST of a work queue, and as its config. The
 * first is also given to the audit, as an acknowledgement and as a STREAM.INFO.
 */
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/core/health/hold_keeper.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *text = (const char *)data, *end = size > 0 ? memchr(text, '\n', size) : NULL;
    size_t length = end != NULL ? (size_t)(end - text) : size;
    const struct json_span config =
        end != NULL ? json_span(end + 1, size - length - 1) : json_span_text(NULL);
    struct hold_list list;
    if (hold_list_read(json_span(text, length), config, &list)) {
        FS_ASSERT(!list.is_covered || end != NULL);
    }
    struct job_audit audit;
    const struct stream_info info = stream_info_of(json_span(text, length));
    job_audit_init(&audit, alloc_heap());
    job_audit_note_ack(&audit, size, text, length);
    for (int64_t round = 0; round < 2; round++) {
        job_audit_note_info(&audit, audit.turn, &info, round);
        (void)job_audit_note_list(&audit, audit.turn, round, true, round);
    }
    job_audit_destroy(&audit);
    return 0;
}
