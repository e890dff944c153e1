/*
 * fuzz_actions_job_page.c - any text as a page of a queue's copy is indexed, and is restored or refused.
 */
#include <stdint.h>
#include <stdlib.h>

#include "actions/steps/consumers/copied_jobs.h"
#include "actions/streams/job_copier_impl.h"
#include "farshore/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct held_page page = {};
    struct copied_jobs jobs = {};
    TEXT_BUF(archive);
    strbuf_init(&jobs.lines, alloc_heap());
    strbuf_put_bytes(&jobs.lines, (const char *)data, size);
    if (size > 0) {
        FS_ASSERT(copier_index_page(&page, json_span_buf(&jobs.lines), NULL) == ST_OK);
        FS_ASSERT(page.bytes == size && page.count <= size);
    }
    enum fs_status status = copied_jobs_put(&jobs, &archive, NULL);
    FS_ASSERT(status == ST_OK || status == ST_CORRUPT);
    FS_ASSERT(status != ST_OK || (archive.length > 0) == (page.count > 0));
    copied_jobs_end(&jobs);
    free(page.seqs);
    return 0;
}
