/*
 * http_request.h - the head of an HTTP/1.x request, as far as a server of fixed pages needs it.
 */
#ifndef FARSHORE_NET_HTTP_REQUEST_H
#define FARSHORE_NET_HTTP_REQUEST_H

#include <stddef.h>

#define HTTP_REQUEST_MAX_BYTES 4096

struct http_request_head {
    const char *method, *path; /* printable ASCII, never empty; the path has no query */
};

enum http_request_result {
    HTTP_REQUEST_COMPLETE,
    HTTP_REQUEST_PARTIAL, /* call again with more bytes */
    HTTP_REQUEST_MALFORMED,
    HTTP_REQUEST_TOO_LARGE, /* the head does not end within HTTP_REQUEST_MAX_BYTES */
};

/*
 * Parse what has arrived of a request. Header fields and a body are ignored.
 *
 * bytes  needs no terminator. A complete request changes it, and out then points into it.
 */
enum http_request_result http_request_parse(char *bytes, size_t count,
                                            struct http_request_head *out);

#endif
