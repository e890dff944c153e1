/*
 * fuzz_net_nkey.c - seeds and creds files: a public key, or a reason.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/net/nats_login.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup((const char *)data, size);
    const struct nats_login logins[] = {{.nkey = text}, {.creds = text}};
    for (size_t i = 0; text != NULL && i < 2; i++) {
        char key[NATS_USER_KEY_BYTES];
        struct err err = {.status = ST_OK};
        bool is_valid = nats_login_check_keys(&logins[i], 2000, key, &err) == ST_OK;
        FS_ASSERT(is_valid ? key[0] == 'U' : err.text[0] != '\0');
    }
    free(text);
    return 0;
}
