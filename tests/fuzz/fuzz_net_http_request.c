/*
 * fuzz_net_http_request.c - requests to the HTTP server: the result must not depend on how the bytes
 * are split into packets, and a parsed request holds only printable text.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/net/http_request.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_token(const char *text)
{
    FS_ASSERT(text[0] != '\0');
    for (const char *at = text; *at != '\0'; at++) {
        FS_ASSERT(*at > ' ' && *at <= '~');
    }
}

/* The copy has the exact size, so that a sanitizer sees any access beyond it. */
static enum http_request_result parse(const uint8_t *data, size_t size)
{
    struct http_request_head request;
    char *bytes = malloc(size);
    FS_ASSERT(bytes != NULL);
    memcpy(bytes, data, size);
    enum http_request_result result = http_request_parse(bytes, size, &request);
    if (result == HTTP_REQUEST_COMPLETE) {
        check_token(request.method);
        check_token(request.path);
        FS_ASSERT(request.path[0] == '/' && strchr(request.path, '?') == NULL);
    } else if (result == HTTP_REQUEST_PARTIAL) {
        FS_ASSERT(size < HTTP_REQUEST_MAX_BYTES && memcmp(bytes, data, size) == 0);
    }
    free(bytes);
    return result;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    enum http_request_result whole = parse(data, size);
    enum http_request_result part = parse(data, (size + 1) / 2);
    FS_ASSERT(part == HTTP_REQUEST_PARTIAL || part == whole);
    return 0;
}
