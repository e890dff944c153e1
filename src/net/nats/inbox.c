/*
 * inbox.c - inboxes that nobody guesses.
 */
#include "farshore/net/inbox.h"

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/random.h>

enum fs_status inbox_make(char *out, size_t out_bytes, const char *prefix, const char *region,
                          struct err *err)
{
    uint64_t random[2];
    if (getrandom(random, sizeof(random), 0) != (ssize_t)sizeof(random)) {
        return err_set_errno(err, ST_IO, errno, "region %s: no random bytes", region);
    }
    int length = snprintf(out, out_bytes, "%s.%016llx%016llx", prefix == NULL ? "_INBOX" : prefix,
                          (unsigned long long)random[0], (unsigned long long)random[1]);
    if (length < 0 || (size_t)length >= out_bytes) {
        return err_set(err, ST_INVALID, "region %s: the inbox prefix is too long", region);
    }
    return ST_OK;
}
