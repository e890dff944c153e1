/*
 * url.c - check URLs, and remove their secrets for display.
 */
#include "farshore/net/url.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"

void url_public(char *out, size_t out_bytes, const char *url)
{
    char text[1024];
    const char *scheme = strstr(url, "://");
    const char *host = scheme != NULL ? scheme + 3 : url;
    size_t host_length = strcspn(host, "/?#");
    const char *at = memrchr(host, '@', host_length);
    const char *from = at != NULL ? at + 1 : host;
    size_t length = strcspn(from, "?#");
    snprintf(text, sizeof(text), "%.*s%.*s%s", (int)(host - url), url, (int)length, from,
             from[length] == '?' ? "?..." : "");
    (void)text_clean(out, out_bytes, text, strlen(text));
}

bool url_is_web(const char *url)
{
    size_t scheme = strncmp(url, "https://", 8) == 0 ? 8 : strncmp(url, "http://", 7) == 0 ? 7 : 0;
    const char *host = url + scheme;
    size_t host_length = strcspn(host, "/?#");
    for (const char *at = url; *at != '\0'; at++) {
        if (*at <= ' ' || *at > '~') {
            return false;
        }
    }
    return scheme > 0 && host_length > 0 && host[0] != ':' &&
           memchr(host, '@', host_length) == NULL;
}
