/*
 * url.h - check URLs, and remove their secrets for display.
 */
#ifndef FARSHORE_NET_URL_H
#define FARSHORE_NET_URL_H

#include <stddef.h>

/*
 * A URL as events, journals and screens may carry it: without user info, and "?..." for a query, which may hold a
 * key. Always NUL-terminated and clean.
 */
void url_public(char *out, size_t out_bytes, const char *url);

#define URL_WEB_FORM                                                                               \
    "http://HOST/... or https://HOST/..., without spaces, a user name or a password"

/* Is it URL_WEB_FORM, in printable ASCII? */
bool url_is_web(const char *url);

#endif
