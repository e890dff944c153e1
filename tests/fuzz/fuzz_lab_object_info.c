/*
 * fuzz_lab_object_info.c - an object's metadata: its nuid goes into a subject and a purge request,
 * so it must be one plain token.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "lab/workload/bucket_client.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct object_info info;
    if (object_info_parse(json_span((const char *)data, size), &info) && info.chunks > 0) {
        FS_ASSERT(info.nuid[0] != '\0' && strpbrk(info.nuid, ".*> \"\\") == NULL);
    }
    return 0;
}
