/*
 * http_retry.h - the Retry-After header of a response (RFC 9110, section 10.2.3). Thread: any.
 */
#ifndef FARSHORE_NET_HTTP_RETRY_H
#define FARSHORE_NET_HTTP_RETRY_H

#include <stddef.h>
#include <stdint.h>

#define HTTP_RETRY_AFTER_MAX_S 900

/*
 * How long the value asks to wait: it is a number of seconds or an HTTP date, and needs no terminator.
 *
 * Returns  at most HTTP_RETRY_AFTER_MAX_S; 0 for a malformed value, or a date before now_at_ns.
 */
int64_t http_retry_after_ns(const char *value, size_t length, int64_t now_at_ns);

#endif
