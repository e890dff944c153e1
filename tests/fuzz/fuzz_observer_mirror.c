/*
 * fuzz_observer_mirror.c - whatever `farshore setup` prints, the observer logs clean lines.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "observer/observer_mirror.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void note(void *context, enum severity severity, const char *text)
{
    (void)context;
    (void)severity;
    FS_ASSERT(strpbrk(text, "\n\r\x1b") == NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct observer_mirror observer;
    observer_mirror_begin(&observer, &(struct config_list){0}, note, NULL);
    strbuf_put_bytes(&observer.output, (const char *)data, size);
    observer_mirror_finish(&observer, 0);
    observer_mirror_finish(&observer, 0);
    observer_mirror_end(&observer);
    return 0;
}
