/*
 * fuzz_feeds_peers.c - LEAFZ, ROUTEZ and RAFTZ replies.
 */
#include <stddef.h>
#include <stdint.h>

#include "decode_target.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    fuzz_reply(data, size, ASK_LEAF_NODES);
    fuzz_reply(data, size, ASK_ROUTES);
    fuzz_reply(data, size, ASK_META_LOG);
    return 0;
}
