/*
 * fuzz_actions_source_header.c - whatever Nats-Stream-Source holds, reading and matching it stays inside.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "actions/streams/source_header.h"
#include "farshore/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char entry[] = "{\"name\":\"A\",\"subject_transforms\":[{\"src\":\"a\"},{}]}";
    struct source_header header;
    char *text = malloc(size + 1);
    FS_ASSERT(text != NULL);
    if (size > 0) {
        memcpy(text, data, size);
    }
    text[size] = '\0';
    if (source_header_read(text, &header)) {
        FS_ASSERT(header.stream.text == text && header.stream.length < size);
        FS_ASSERT(!source_header_matches(&header, json_span_text(entry)) || text[0] == 'A');
    }
    free(text);
    return 0;
}
