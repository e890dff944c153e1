/*
 * fuzz_providers_arc.c - responses of a Route 53 ARC cluster endpoint, and the explanation of their errors.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "providers/arc/arc.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct arc_response response;
    char text[ERR_TEXT_BYTES];
    arc_parse_response(json_span((const char *)data, size), &response);
    arc_explain(&response, text, sizeof(text));
    FS_ASSERT(text_is_clean(text, strlen(text)));
    FS_ASSERT(text_is_clean(response.state, strlen(response.state)));
    FS_ASSERT(response.retry_s >= 0 && response.retry_s <= 3600);
    return 0;
}
