/*
 * fuzz_core_meta_members.c - a stream's config with the record of a removed server, which any account can forge.
 */
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/core/formats/meta_members.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char record[REMOVED_RECORD_BYTES];
    struct removed_server removed;
    if (removed_server_find(json_span((const char *)data, size), record) &&
        removed_server_read(record, &removed)) {
        FS_ASSERT(removed.server[0] != '\0' && removed.members > 0);
        FS_ASSERT(strpbrk(removed.server, "\033\n") == NULL);
        FS_ASSERT(strpbrk(removed.region, "\033\n") == NULL);
    }
    return 0;
}
