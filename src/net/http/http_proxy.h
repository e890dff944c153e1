/*
 * http_proxy.h - the environment's HTTPS proxy, for calls to a provider's API.
 */
#ifndef FARSHORE_NET_HTTP_PROXY_H
#define FARSHORE_NET_HTTP_PROXY_H

#include <curl/curl.h>

#include "farshore/net/http.h"

/* The proxy for a URL, which may hold a password; NULL none. libcurl applies NO_PROXY by itself. */
const char *http_proxy_for(const char *url);

bool http_proxy_set(CURL *easy, const char *proxy);

/* Rewrite the reason (HTTP_REASON_BYTES) of a transfer that failed before its request was sent. */
void http_proxy_explain(CURL *easy, const char *proxy, CURLcode code, enum http_outcome outcome,
                        char *reason);

#endif
