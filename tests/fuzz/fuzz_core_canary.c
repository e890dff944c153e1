/*
 * fuzz_core_canary.c - the stored result of a rehearsal, and the configs that its permit examines.
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/core/formats/canary.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct canary_result result;
    if (canary_result_read(json_span((const char *)data, size), &result)) {
        FS_ASSERT(result.at_ns > 0 && strchr(result.account, '\033') == NULL);
    }
    char *text = strndup(size > 0 ? (const char *)data : "", size);
    if (text != NULL) {
        (void)canary_may_send("$JS.API.STREAM.UPDATE." CANARY_STREAM, text);
        FS_ASSERT(!canary_may_send("$JS.API.STREAM.UPDATE.ORDERS", text));
    }
    free(text);
    return 0;
}
