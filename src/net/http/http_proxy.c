/*
 * http_proxy.c - the proxy of a call to an API.
 *
 * Rules: a plain http URL never uses the environment's proxy, which would see its API key.
 *        libcurl quotes a malformed proxy URL with its password, so its own texts are not used here.
 * See:   tests/integration/dns/proxies.py
 */
#include "http_proxy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"

/* It may hold a password. libcurl applies NO_PROXY by itself. */
static const char *environment_proxy(const char *url)
{
    static const char *const names[] = {"https_proxy", "HTTPS_PROXY"};
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        const char *value = getenv(names[i]);
        if (value != NULL && value[0] != '\0' && strncasecmp(url, "https://", 8) == 0) {
            return value;
        }
    }
    return NULL;
}

bool http_proxy_set(struct http_proxy *proxy, CURL *easy, const struct http_call_request *request)
{
    proxy->is_from_environment = request->proxy == NULL && request->uses_proxy;
    const char *url = proxy->is_from_environment ? environment_proxy(request->url) : request->proxy;
    proxy->is_used = url != NULL;
    if (url == NULL) {
        return true;
    }
    const char *at = strrchr(url, '@'); /* a password may hold any character */
    const char *shown = at != NULL ? at + 1 : url;
    (void)text_clean(proxy->host, sizeof(proxy->host), shown, strlen(shown));
    return (proxy->is_from_environment ||
            curl_easy_setopt(easy, CURLOPT_NOPROXY, "") == CURLE_OK) &&
           curl_easy_setopt(easy, CURLOPT_PROXY, url) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L) == CURLE_OK;
}

void http_proxy_explain(const struct http_proxy *proxy, CURL *easy, CURLcode code,
                        enum http_outcome outcome, char *reason)
{
    const char *host = proxy->host;
    char cause[HTTP_REASON_BYTES];
    long status = 0;
    (void)curl_easy_getinfo(easy, CURLINFO_HTTP_CONNECTCODE, &status);
    text_copy(cause, sizeof(cause), outcome == HTTP_FAILED ? curl_easy_strerror(code) : reason);
    if (status >= 300) {
        (void)snprintf(reason, HTTP_REASON_BYTES, "proxy %s refused the tunnel: HTTP %d", host,
                       (int)status);
    } else if (code == CURLE_COULDNT_RESOLVE_PROXY) {
        (void)snprintf(reason, HTTP_REASON_BYTES, "proxy %s: invalid URL, or unknown host", host);
    } else if (outcome == HTTP_TLS) {
        return; /* the certificate's problem needs all the space */
    } else {
        (void)snprintf(reason, HTTP_REASON_BYTES, "%.38s (%s is %s)", cause,
                       proxy->is_from_environment ? "HTTPS_PROXY" : "the proxy", host);
        (void)text_drop_partial(reason);
    }
}
