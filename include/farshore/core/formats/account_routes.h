/*
 * account_routes.h - the subjects on which another stream may reply to a publish, or none.
 *
 * The account maps such a subject to another one, or imports it as a service. A run's write probe then
 * says nothing about the stream that has the subject.
 *
 * Source  nats-server monitor.go (AccountInfo); docs/reference/configuration.md "Write probes"
 */
#ifndef FARSHORE_CORE_ACCOUNT_ROUTES_H
#define FARSHORE_CORE_ACCOUNT_ROUTES_H

#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_decode.h"

#define ACCOUNT_ROUTES_BYTES 700

struct account_routes {
    char patterns[ACCOUNT_ROUTES_BYTES]; /* each ends with a blank; "> " if they do not fit */
};

/* Append the body of a SYS_PING_ACCOUNTZ request. */
void account_routes_request(const char *account_key, struct strbuf *out);

/* Read one server's reply. A server that has not loaded the account reports none. */
void account_routes_read(struct json_span reply, struct account_routes *out);

/* True if a publish on this subject takes one of the routes. It must not begin with "$". */
bool account_routes_take(const struct account_routes *routes, const char *subject);

#endif
