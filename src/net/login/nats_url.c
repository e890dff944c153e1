/*
 * nats_url.c - split a NATS URL the way nats.c does.
 */
#include "nats_url.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "farshore/base/text.h"
#include "farshore/net/nats_address.h"

#define SCHEME_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

struct nats_url nats_url_split(const char *url)
{
    size_t scheme = strspn(url, SCHEME_CHARS);
    size_t start = strncmp(url + scheme, "://", 3) == 0 ? scheme + 3 : 0;
    struct nats_url parts = {.user = start, .password = start, .host = start};
    const char *at = strrchr(url + start, '@');
    if (at != NULL) {
        size_t end = (size_t)(at - url);
        const char *colon = memchr(url + start, ':', end - start);
        parts.user_length = colon != NULL ? (size_t)(colon - url) - start : end - start;
        parts.password = colon != NULL ? (size_t)(colon - url) + 1 : end;
        parts.password_length = end - parts.password;
        parts.host = end + 1;
    }
    return parts;
}

const char *nats_url_address(const char *url)
{
    return url + nats_url_split(url).host;
}

void nats_url_decode(struct strbuf *out, const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        long byte = 0;
        if (text[i] == '%' && length - i > 2 && isxdigit((unsigned char)text[i + 1]) &&
            isxdigit((unsigned char)text[i + 2])) {
            byte = strtol((const char[]){text[i + 1], text[i + 2], '\0'}, NULL, 16);
        }
        strbuf_put_char(out, (char)(byte != 0 ? byte : text[i]));
        i += byte != 0 ? 2 : 0;
    }
}

void nats_url_strip(char *out, size_t out_bytes, const char *url)
{
    struct nats_url parts = nats_url_split(url);
    text_copy(out, parts.user < out_bytes ? parts.user + 1 : out_bytes, url);
    if (parts.user < out_bytes) {
        text_copy(out + parts.user, out_bytes - parts.user, url + parts.host);
    }
}

const char *nats_url_problem(const char *url)
{
    const char *host = nats_url_address(url);
    const char *bracket = strrchr(host, ']');
    const char *colon = strrchr(bracket != NULL ? bracket : host, ':');
    if (strncasecmp(url, "ws://", 5) == 0 || strncasecmp(url, "wss://", 6) == 0) {
        return "nats.c does not support WebSocket; use a nats:// or tls:// URL";
    }
    if (colon != NULL) {
        size_t digits = strspn(colon + 1, "0123456789");
        char next = colon[1 + digits];
        if ((next != '\0' && next != '/') || digits > 5 || strtol(colon + 1, NULL, 10) > 65535) {
            return "a URL has an invalid port; in a password, write a comma as %2C and a space as "
                   "%20";
        }
    }
    return NULL;
}
