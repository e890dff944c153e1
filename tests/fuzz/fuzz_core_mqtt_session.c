/*
 * fuzz_core_mqtt_session.c - whatever a session's record says, each consumer's name is one token of a subject.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/core/formats/mqtt.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool check_consumer(void *context, const char *stream, const char *name,
                           struct json_span config)
{
    (void)context;
    FS_ASSERT(mqtt_is_stream(stream) && json_type(config, "") == JSON_OBJECT);
    FS_ASSERT(name[0] != '\0' && strpbrk(name, " \t\r\n.*>") == NULL);
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    (void)mqtt_read_session(json_span((const char *)data, size), check_consumer, NULL);
    return 0;
}
