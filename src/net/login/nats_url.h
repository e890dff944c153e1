/*
 * nats_url.h - the login inside a NATS URL. Private to net.
 *
 * As in nats.c, everything between the scheme and the last @ is the login: "user:password" or a
 * token. As in the nats CLI, %XX in it encodes a byte.
 */
#ifndef FARSHORE_SRC_NET_NATS_URL_H
#define FARSHORE_SRC_NET_NATS_URL_H

#include <stddef.h>

#include "farshore/base/strbuf.h"

/* Offsets into a URL. A part that is absent is empty. */
struct nats_url {
    size_t user, user_length;
    size_t password, password_length;
    size_t host; /* equal to user when there is no login */
};

struct nats_url nats_url_split(const char *url);

/* Append text with each %XX decoded; any other % stays. */
void nats_url_decode(struct strbuf *out, const char *text, size_t length);

/* Copy url without its login: "nats://u:p@h:4222" is "nats://h:4222". */
void nats_url_strip(char *out, size_t out_bytes, const char *url);

/* Why nats.c cannot connect to this URL, without quoting it; NULL when it can try. */
const char *nats_url_problem(const char *url);

#endif
