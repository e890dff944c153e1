/*
 * fuzz_actions_snapshot_content.c - whatever a server sends as a snapshot, going through it stays inside, and the
 * answer does not depend on where its parts end.
 */
#include <stddef.h>
#include <stdint.h>

#include "actions/streams/snapshot_content.h"
#include "farshore/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static enum fs_status read_in(const char *data, size_t size, size_t step)
{
    struct snapshot_content *content = snapshot_content_new();
    enum fs_status status = ST_OK;
    FS_ASSERT(content != NULL);
    for (size_t at = 0; at < size && status == ST_OK; at += step) {
        size_t left = size - at;
        status = snapshot_content_put(content, data + at, left < step ? left : step, NULL);
    }
    status = status == ST_OK ? snapshot_content_end(content, NULL) : status;
    snapshot_content_free(content);
    return status;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    FS_ASSERT(read_in((const char *)data, size, size + 1) == read_in((const char *)data, size, 7));
    return 0;
}
