/*
 * fuzz_providers_tsig_key.c - any text as a TSIG key file.
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "providers/rfc2136/tsig_key.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct tsig_settings wishes[] = {{NULL, NULL}, {"flip", "hmac-sha512"}};
    char *text = strndup((const char *)data, size);
    for (size_t i = 0; text != NULL && i < 2; i++) {
        struct tsig_key key;
        if (tsig_key_read(&key, text, &wishes[i], NULL) == ST_OK) {
            FS_ASSERT(key.algorithm != NULL && key.name[0] != '\0');
            FS_ASSERT(key.secret_bytes > 0 && key.secret_bytes <= TSIG_KEY_BYTES);
        }
    }
    free(text);
    return 0;
}
