/*
 * fuzz_core_drop.c - any text as a STREAM.INFO, and as the body of a purge or update of that stream.
 */
#include <stdint.h>

#include "farshore/base/assert.h"
#include "farshore/core/formats/drop.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_span info = json_span((const char *)data, size);
    struct drop_stream stream;
    if (!drop_read_stream(info, &stream)) {
        return 0;
    }
    for (enum drop_claim claim = DROP_NOTHING; claim <= DROP_ACCEPTED; claim++) {
        const struct drop drop = {.claim = claim, .holder = "H"};
        bool may_delete = drop_check_delete(&drop, "X", &stream, &stream, NULL) == ST_OK;
        FS_ASSERT(!may_delete || !stream.accepts_writes);
        (void)drop_check_purge(&drop, "X", &stream, DROP_BY_PURGE, info, NULL);
        /* A stream's own config removes nothing. */
        FS_ASSERT(drop_check_update(&drop, "X", &stream, json_get(info, "config"), INT64_MAX,
                                    NULL) == ST_OK);
    }
    return 0;
}
