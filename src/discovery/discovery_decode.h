/*
 * discovery_decode.h - the requests that discovery sends to every server, and the reading of their replies.
 */
#ifndef FARSHORE_DISCOVERY_DISCOVERY_DECODE_H
#define FARSHORE_DISCOVERY_DISCOVERY_DECODE_H

#include <stddef.h>

#include "farshore/discovery/discovery.h"

#define ASK_JSZ_BODY "{\"accounts\":true,\"streams\":true,\"config\":true,\"limit\":20000}"

/* Add one server's reply to `found`. The text may be anything. */
void config_ask_take_varz(struct discovery *found, const char *text, size_t length);
void config_ask_take_jsz(struct discovery *found, const char *text, size_t length);

/* Is this a server's reply to SYS_PING_VARZ? `system_account` is set to that account's key, or "". */
bool config_ask_is_varz(const char *text, size_t length, char system_account[ACCOUNT_BYTES]);

/* Have all regions and all servers of the meta group sent both replies? */
bool config_ask_is_complete(const struct discovery *found);

#endif
