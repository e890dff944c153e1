/*
 * fuzz_net_kube_status.c - the body and the Retry-After header of an API server's error.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "net/kube/kube_exchange.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct kube_response response = {.status = 429};
    strbuf_init(&response.body, alloc_heap());
    strbuf_put_bytes(&response.body, (const char *)data, size);
    kube_response_decode(&response, (const char *)data, size);
    FS_ASSERT(response.retry_after_ns >= 0);
    FS_ASSERT(text_is_clean(response.message, strlen(response.message)));
    FS_ASSERT(text_is_clean(response.reason, strlen(response.reason)));
    kube_response_end(&response);
    return 0;
}
