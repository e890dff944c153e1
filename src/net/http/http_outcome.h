/*
 * http_outcome.h - classify libcurl's result of a transfer.
 */
#ifndef FARSHORE_NET_HTTP_OUTCOME_H
#define FARSHORE_NET_HTTP_OUTCOME_H

#include <curl/curl.h>

#include "farshore/net/http.h"

/* What is known of a transfer that ended. */
struct http_ending {
    CURLcode code;
    const char *text; /* libcurl's error text; may be "" */
    int error_number; /* errno of the last connect; 0 none */
    bool is_connect_only;
    bool is_resolved;  /* the name had an address */
    bool is_connected; /* TCP, and TLS where there is any */
    bool is_body_cut;  /* we ended it, because enough was read */
    int64_t timeout_ns;
};

/* `reason` has HTTP_REASON_BYTES. It is clean, and "" for HTTP_ANSWERED and HTTP_CONNECTED. */
enum http_outcome http_outcome_of(const struct http_ending *ending, char *reason);

#endif
