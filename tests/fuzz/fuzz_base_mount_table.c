/*
 * fuzz_base_mount_table.c - any bytes as a path, on the first line, and a process's mount table.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/mount_table.h"

#define HOST "1 0 8:1 / / rw - ext4 /dev/a rw\n"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *path = strndup(size > 0 ? (const char *)data : "", size);
    char *end = path != NULL ? strchr(path, '\n') : NULL;
    if (end != NULL) {
        *end = '\0';
        const char *table = end + 1;
        FS_ASSERT(mount_tables_agree(table, HOST, path) == mount_tables_agree(HOST, table, path));
    }
    free(path);
    return 0;
}
