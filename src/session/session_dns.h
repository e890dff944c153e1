/*
 * session_dns.h - the configuration's DNS records as one feed.
 */
#ifndef FARSHORE_SESSION_SESSION_DNS_H
#define FARSHORE_SESSION_SESSION_DNS_H

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/config/config_types.h"
#include "farshore/feeds/dns_feed.h"

/*
 * Open the feed of all records. Needs no key of any provider.
 *
 * Returns  ST_OK, also when none is configured (*out is NULL then); ST_INVALID, ST_NO_MEMORY.
 */
enum fs_status session_dns_open(struct dns_feed **out, struct ev_loop *loop,
                                const struct config *config, struct event_sink sink,
                                struct err *err);

/* Append a record's name as events spell it: in lower case, with a trailing dot. */
void session_dns_put_name(struct strbuf *out, const char *name);

#endif
