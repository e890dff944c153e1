/*
 * fuzz_feeds_accountz.c - ACCOUNTZ replies.
 */
#include <stddef.h>
#include <stdint.h>

#include "decode_target.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_expiry(void *context, const struct event *event)
{
    check_event(context, event);
    FS_ASSERT(event->u.account_expiry.issued_at_ns >= 0 &&
              event->u.account_expiry.expires_at_ns >= 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    decode_accountz((const char *)data, size, &(struct event_sink){.put = check_expiry});
    return 0;
}
