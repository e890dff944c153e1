/*
 * fuzz_net_http_retry.c - any value of Retry-After gives a wait within the limit.
 */
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/assert.h"
#include "farshore/base/duration.h"
#include "farshore/net/http_retry.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    int64_t wait_ns =
        http_retry_after_ns(size > 0 ? (const char *)data : "", size, 1000000000 * NS_PER_S);
    FS_ASSERT(wait_ns >= 0 && wait_ns <= HTTP_RETRY_AFTER_MAX_S * NS_PER_S);
    return 0;
}
