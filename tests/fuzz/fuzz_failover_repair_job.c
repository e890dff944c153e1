/*
 * fuzz_failover_repair_job.c - whatever a child prints as its plan, the job's line is bounded.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/failover/repair_job.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct repair_job job = {0};
    char phrase[ERR_TEXT_BYTES] = "";
    bool may_run = repair_job_read_plan(&job, json_span((const char *)data, size), phrase);
    FS_ASSERT(strlen(job.text) < sizeof(job.text) && !(may_run && job.result == REPAIR_NOT_NEEDED));
    return 0;
}
