/*
 * fuzz_feeds_write.c - answers to a write probe, and complaints about permissions.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "feeds/probe/write_decode.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_answer(const struct write_answer *answer)
{
    FS_ASSERT(text_is_clean(answer->stream, strlen(answer->stream)));
    FS_ASSERT(text_is_clean(answer->text, strlen(answer->text)));
    FS_ASSERT(answer->result != WRITE_STORED || (answer->stream[0] != '\0' && answer->code == 0));
    FS_ASSERT(answer->result != WRITE_TAKEN || answer->code != 0);
    FS_ASSERT(answer->result != WRITE_TIMEOUT && answer->result != WRITE_DENIED);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct write_answer answer;
    char subject[64] = "";
    write_decode((const char *)data, size, 0, &answer);
    check_answer(&answer);
    FS_ASSERT(answer.result != WRITE_NO_RESPONDERS);
    write_decode((const char *)data, size, size > 0 ? data[0] + 400 : 503, &answer);
    check_answer(&answer);
    FS_ASSERT(answer.result != WRITE_STORED && answer.result != WRITE_TAKEN);
    char *text = calloc(1, size + 1);
    if (text != NULL) {
        if (size > 0) {
            memcpy(text, data, size);
        }
        (void)write_decode_denial(text, "_INBOX.x", subject, sizeof(subject));
        FS_ASSERT(strlen(subject) < sizeof(subject));
        free(text);
    }
    return 0;
}
