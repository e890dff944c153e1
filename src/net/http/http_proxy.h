/*
 * http_proxy.h - the proxy of a call to an API.
 */
#ifndef FARSHORE_NET_HTTP_PROXY_H
#define FARSHORE_NET_HTTP_PROXY_H

#include <curl/curl.h>

#include "farshore/net/http_call.h"

struct http_proxy {
    bool is_used;
    bool is_from_environment;
    char host[40]; /* for messages, without a password */
};

/* Apply the request's `proxy` or `uses_proxy`, if any. False: libcurl does not accept it. */
bool http_proxy_set(struct http_proxy *proxy, CURL *easy, const struct http_call_request *request);

/* Rewrite the reason (HTTP_REASON_BYTES) of a transfer that failed before its request was sent. */
void http_proxy_explain(const struct http_proxy *proxy, CURL *easy, CURLcode code,
                        enum http_outcome outcome, char *reason);

#endif
