/*
 * nats_reason.h - make nats.c's error texts readable, and free of secrets.
 */
#ifndef FARSHORE_NET_NATS_REASON_H
#define FARSHORE_NET_NATS_REASON_H

#include <stddef.h>

#include "farshore/net/nats_login.h"

/* "(comsock.c:452): recv error: 104" becomes "recv error: Connection reset by peer". NULL or ""
 * becomes "connection lost". The result is truncated to size, and terminated. Thread: any. */
void nats_reason_copy(char *out, size_t size, const char *text);

/*
 * Cut a text where it starts to quote our CONNECT or a secret of the login. nats.c copies a peer's
 * unexpected reply into its errors, and a proxy or a wrong port may echo what it received.
 */
void nats_reason_redact(char *text, const struct nats_login *login);

#endif
