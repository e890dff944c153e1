/*
 * http_request.c - find the end of a request's head, and split its first line.
 *
 * See:   tests/fuzz/fuzz_net_http_request.c
 */
#include "farshore/net/http_request.h"

#include <string.h>

/* The length of the run of printable ASCII, without spaces, at the start of text. */
static size_t token_length(const char *text, const char *end)
{
    const char *at = text;
    while (at < end && *at > ' ' && *at <= '~') {
        at++;
    }
    return (size_t)(at - text);
}

/* end is the line feed of the first line. */
static bool parse_line(char *line, const char *end, struct http_request_head *out)
{
    static const char version[] = " HTTP/1.";
    char *method_end = line + token_length(line, end);
    if (method_end == line || *method_end != ' ') {
        return false;
    }
    char *path = method_end + 1;
    char *path_end = path + token_length(path, end);
    if (*path != '/' || (size_t)(end - path_end) < sizeof(version) ||
        memcmp(path_end, version, sizeof(version) - 1) != 0) {
        return false;
    }
    *method_end = '\0';
    *path_end = '\0';
    path[strcspn(path, "?")] = '\0';
    *out = (struct http_request_head){.method = line, .path = path};
    return true;
}

enum http_request_result http_request_parse(char *bytes, size_t count,
                                            struct http_request_head *out)
{
    char *line_end = NULL;
    for (size_t i = 0; i < count && i < HTTP_REQUEST_MAX_BYTES; i++) {
        if (bytes[i] == '\0') {
            return HTTP_REQUEST_MALFORMED; /* a TLS handshake, for example */
        }
        if (bytes[i] != '\n') {
            continue;
        }
        if (line_end == NULL) {
            line_end = bytes + i;
        } else if (bytes[i - 1] == '\n' || (bytes[i - 1] == '\r' && bytes[i - 2] == '\n')) {
            return parse_line(bytes, line_end, out) ? HTTP_REQUEST_COMPLETE
                                                    : HTTP_REQUEST_MALFORMED;
        }
    }
    return count < HTTP_REQUEST_MAX_BYTES ? HTTP_REQUEST_PARTIAL : HTTP_REQUEST_TOO_LARGE;
}
