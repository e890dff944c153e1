/*
 * fuzz_net_listen_address.c - the value of --listen: refused with a reason, or printed as a text that
 * means the same address.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/net/listen_address.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct listen_address address;
    struct err err = {0};
    char first[LISTEN_ADDRESS_TEXT_BYTES];
    char second[LISTEN_ADDRESS_TEXT_BYTES];
    char *text = calloc(1, size + 1);
    FS_ASSERT(text != NULL);
    memcpy(text, data, size);
    if (listen_address_parse(text, &address, &err) == ST_OK) {
        listen_address_print(&address, first);
        FS_ASSERT(listen_address_parse(first, &address, &err) == ST_OK);
        FS_ASSERT(strcmp(first, listen_address_print(&address, second)) == 0);
    } else {
        FS_ASSERT(err.text[0] != '\0');
    }
    free(text);
    return 0;
}
