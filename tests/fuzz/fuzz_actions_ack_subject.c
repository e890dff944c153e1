/*
 * fuzz_actions_ack_subject.c - whatever a message's reply subject is, reading it stays inside.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/actions/ack_subject.h"
#include "farshore/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct ack_subject ack;
    char *text = malloc(size + 1);
    FS_ASSERT(text != NULL);
    if (size > 0) {
        memcpy(text, data, size);
    }
    text[size] = '\0';
    if (ack_subject_read(text, &ack)) {
        FS_ASSERT(ack.consumer >= text && ack.consumer + ack.consumer_bytes < text + size);
    }
    free(text);
    return 0;
}
