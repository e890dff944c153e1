/*
 * fuzz_actions_stored_message.c - any reply to STREAM.MSG.GET is refused, or decodes into a message
 * whose headers can be walked.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "actions/streams/stored_message.h"
#include "farshore/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct strbuf storage;
    struct stream_message message;
    strbuf_init(&storage, alloc_heap());
    if (stored_message_decode(json_span((const char *)data, size), &storage, &message)) {
        const char *name = NULL, *value = NULL;
        size_t at = 0;
        while (stream_message_next(&message, &at, &name, &value)) {
            FS_ASSERT(value + strlen(value) < message.body);
        }
        FS_ASSERT(at == message.header_bytes);
        FS_ASSERT(message.body + message.length == storage.text + storage.length);
    }
    strbuf_destroy(&storage);
    return 0;
}
