/*
 * http_transfer.h - what each of our transfers has in common, whoever waits for it: loop or thread.
 */
#ifndef FARSHORE_NET_HTTP_TRANSFER_H
#define FARSHORE_NET_HTTP_TRANSFER_H

#include <curl/curl.h>

#include "farshore/net/http.h"

struct http_transfer {
    CURL *easy;
    struct curl_slist *connect_to;
    int64_t mono_begin_ns, timeout_ns;
    bool is_connect_only, is_body_cut;
    char text[CURL_ERROR_SIZE];
};

/* Whom to ask, and for how long; texts are copied. */
struct http_target {
    const char *url, *pin, *ca_file; /* as in http.h */
    int64_t timeout_ns;
    bool is_connect_only;
    bool reuses_connection;
};

/* ST_OK; ST_INVALID, ST_NO_MEMORY or ST_UNSUPPORTED. http_transfer_free() is due either way. */
enum fs_status http_transfer_set(struct http_transfer *transfer, const struct http_target *target,
                                 struct err *err);

/* What came of it: outcome, status, elapsed_ns and, in HTTP_REASON_BYTES of its own, reason. */
enum http_outcome http_transfer_judge(const struct http_transfer *transfer, CURLcode code,
                                      int *status, int64_t *elapsed_ns, char *reason);

/* Not while it is part of a multi. */
void http_transfer_free(struct http_transfer *transfer);

#endif
