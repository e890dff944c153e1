/*
 * fuzz_actions_import_file.c - any bytes as a file of `gate export`, and as a watcher's listed folder.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/actions/tail_import.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct tail_imports imports = {0};
    char *copy = size > 0 ? malloc(size) : NULL;
    FILE *file = copy != NULL ? fmemopen(memcpy(copy, data, size), size, "r") : NULL;
    if (file != NULL) {
        (void)tail_imports_scan(&imports, file, "file", NULL);
        (void)fclose(file);
    }
    (void)tail_imports_add_listed(&imports, "n1", json_span((const char *)data, size), NULL);
    tail_imports_end(&imports);
    free(copy);
    return 0;
}
