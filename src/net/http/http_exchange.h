/*
 * http_exchange.h - a request with headers and a body, and its whole response, on one transfer.
 */
#ifndef FARSHORE_NET_HTTP_EXCHANGE_H
#define FARSHORE_NET_HTTP_EXCHANGE_H

#include "farshore/net/http_call.h"
#include "http_proxy.h"
#include "http_transfer.h"

/* The caller sets the first four members, and zeroes the others and what the pointers point to. */
struct http_exchange {
    struct http_transfer *transfer;
    struct http_call_answer *answer;
    const atomic_bool *is_stopping; /* may be NULL */
    bool reuses_connection;

    size_t most_bytes;
    struct curl_slist *headers;
    struct http_proxy proxy;
    const char *fault; /* a local error; NULL if none */
    char fault_text[HTTP_REASON_BYTES];
    bool is_head_whole; /* libcurl accepts a response that ends amid its headers */
};

/* Set the transfer up. Only the request's body must outlive this call. Free both in any case. */
enum fs_status http_exchange_begin(struct http_exchange *exchange,
                                   const struct http_call_request *request, struct err *err);

bool http_exchange_is_stopped(const struct http_exchange *exchange);

/* Complete the answer with libcurl's result. */
void http_exchange_end(struct http_exchange *exchange, CURLcode code);

/* After http_transfer_free(). The answer is not freed. */
void http_exchange_free(struct http_exchange *exchange);

#endif
