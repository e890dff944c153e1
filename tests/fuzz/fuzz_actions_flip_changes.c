/*
 * fuzz_actions_flip_changes.c - any text as the body of a flip: nothing crashes, and nobody is led nowhere.
 */
#include <stdint.h>
#include <string.h>

#include "actions/steps/dns/flip_changes.h"
#include "farshore/base/assert.h"
#include "farshore/base/strbuf.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct flip_changes changes;
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    strbuf_put_bytes(&text, (const char *)data, size);
    if (flip_changes_read(text.text, &changes, NULL) == ST_OK) {
        FS_ASSERT(changes.count > 0 && changes.provider != NULL);
        for (size_t i = 0; i < changes.count; i++) {
            FS_ASSERT(changes.rows[i].after.value_count > 0);
            FS_ASSERT(changes.wanted[i].name != NULL && changes.wanted[i].type != NULL);
        }
        flip_changes_free(&changes);
    }
    strbuf_destroy(&text);
    return 0;
}
