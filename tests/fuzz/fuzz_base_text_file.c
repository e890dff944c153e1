/*
 * fuzz_base_text_file.c - decoded UTF-16 is valid UTF-8, and other text loses only its byte order mark.
 */
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/base/text_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *bytes = (const char *)data;
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    strbuf_put_bytes(&text, bytes, size);
    bool is_decoded = text_file_decode(&text, NULL) == ST_OK;
    FS_ASSERT(!is_decoded || strlen(text.text) == text.length);
    if (is_decoded && text_file_is_utf16(bytes, size)) {
        for (size_t at = 0; at < text.length;) {
            uint32_t point = 0;
            size_t length = text_decode(text.text + at, text.length - at, &point);
            FS_ASSERT(length > 0);
            at += length;
        }
    } else if (is_decoded && size > 0) {
        FS_ASSERT(text.length == size || text.length + 3 == size);
        FS_ASSERT(memcmp(text.text, bytes + size - text.length, text.length) == 0);
    }
    strbuf_destroy(&text);
    return 0;
}
