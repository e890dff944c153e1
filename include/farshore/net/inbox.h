/*
 * inbox.h - inboxes that nobody guesses: what comes to them is trusted. Private to feeds.
 */
#ifndef FARSHORE_SRC_FEEDS_INBOX_H
#define FARSHORE_SRC_FEEDS_INBOX_H

#include <stddef.h>

#include "farshore/base/err.h"

/*
 * Make one: the prefix (NULL is _INBOX), a dot, 128 random bits.
 *
 * region   named in err.
 * Returns  ST_OK; ST_INVALID when the prefix is too long; ST_IO without random bytes.
 */
enum fs_status inbox_make(char *out, size_t out_bytes, const char *prefix, const char *region,
                          struct err *err);

#endif
