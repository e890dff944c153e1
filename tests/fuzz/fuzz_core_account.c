/*
 * fuzz_core_account.c - any reply to USER.INFO or CONNZ gives a key, or nothing at all.
 */
#include <stdint.h>

#include "farshore/base/assert.h"
#include "farshore/core/formats/account.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct account_id account;
    bool is_read = account_read_user_info((const char *)data, size, &account);
    FS_ASSERT(is_read == (account.key[0] != '\0'));
    is_read = account_read_connz((const char *)data, size, "N1", 7, &account);
    FS_ASSERT(is_read == (account.key[0] != '\0'));
    return 0;
}
