/*
 * http_retry.c - parse Retry-After. libcurl parses the date form.
 */
#include "farshore/net/http_retry.h"

#include <string.h>

#include <curl/curl.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"

int64_t http_retry_after_ns(const char *value, size_t length, int64_t now_at_ns)
{
    char text[64];
    uint64_t seconds = 0;
    if (length >= sizeof(text)) {
        return 0;
    }
    memcpy(text, value, length);
    text[length] = '\0';
    if (!number_parse_u64(text, length, &seconds)) {
        int64_t ahead_s = (int64_t)curl_getdate(text, NULL) - now_at_ns / NS_PER_S;
        seconds = ahead_s > 0 ? (uint64_t)ahead_s : 0;
    }
    return (int64_t)(seconds < HTTP_RETRY_AFTER_MAX_S ? seconds : HTTP_RETRY_AFTER_MAX_S) *
           NS_PER_S;
}
