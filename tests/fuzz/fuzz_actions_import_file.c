/*
 * fuzz_actions_import_file.c - any bytes as a file of `gate export`, and as a watcher's listed folder.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "actions/reconcile/import_lines.h"
#include "farshore/actions/tail_import.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* A run reads each folder again from its offset. */
static void check_offset(FILE *file, const struct plan_import *row)
{
    struct import_lines lines;
    bool is_open = fseek(file, 0, SEEK_SET) == 0 && import_lines_begin(&lines, file, row->offset);
    if (row->stream[0] != '\0' &&
        (!is_open || import_lines_next(&lines, NULL) != ST_OK ||
         json_u64(json_span_buf(&lines.line), "after_seq") != row->after_seq)) {
        abort();
    }
    import_lines_end(&lines);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct tail_imports imports = {0};
    char *copy = size > 0 ? malloc(size) : NULL;
    FILE *file = copy != NULL ? fmemopen(memcpy(copy, data, size), size, "r") : NULL;
    if (file != NULL) {
        (void)tail_imports_scan(&imports, file, "file", NULL);
        for (size_t i = 0; i < imports.count; i++) {
            check_offset(file, &imports.rows[i]);
        }
        (void)fclose(file);
    }
    (void)tail_imports_add_listed(&imports, "n1", json_span((const char *)data, size), NULL);
    tail_imports_end(&imports);
    free(copy);
    return 0;
}
