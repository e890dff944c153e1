/*
 * fuzz_gate_server_name.c - any bytes as a nats-server's arguments, environment and configuration.
 */
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "gate/gate_server_name.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char name[32];
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    strbuf_put_bytes(&text, size > 0 ? (const char *)data : "", size);
    const char *value = gate_find_option(&text, TEXT_PARTS("c", "name"));
    FS_ASSERT(value == NULL || value + strlen(value) <= text.text + text.length);
    if (gate_parse_server_name(text.text, &text, name, sizeof(name))) {
        FS_ASSERT(text_is_clean(name, strlen(name)));
    }
    strbuf_destroy(&text);
    return 0;
}
