/*
 * http_proxy.c - the environment's HTTPS proxy, for calls to a provider's API.
 *
 * Rules: a plain http URL never uses a proxy, which would see its API key.
 *        libcurl quotes a malformed proxy URL with its password, so its own texts are not used here.
 * See:   tests/integration/dns/proxies.py
 */
#include "http_proxy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "farshore/base/text.h"

const char *http_proxy_for(const char *url)
{
    static const char *const names[] = {"https_proxy", "HTTPS_PROXY"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        const char *value = getenv(names[i]);
        if (value != NULL && value[0] != '\0' && strncasecmp(url, "https://", 8) == 0) {
            return value;
        }
    }
    return NULL;
}

bool http_proxy_set(CURL *easy, const char *proxy)
{
    return curl_easy_setopt(easy, CURLOPT_PROXY, proxy) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L) == CURLE_OK;
}

void http_proxy_explain(CURL *easy, const char *proxy, CURLcode code, enum http_outcome outcome,
                        char *reason)
{
    char host[40];
    char cause[HTTP_REASON_BYTES];
    long status = 0;
    const char *at = strrchr(proxy, '@'); /* a password may hold any character */
    const char *shown = at != NULL ? at + 1 : proxy;
    (void)text_clean(host, sizeof(host), shown, strlen(shown));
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
        (void)snprintf(reason, HTTP_REASON_BYTES, "%.38s (HTTPS_PROXY is %s)", cause, host);
        (void)text_drop_partial(reason);
    }
}
