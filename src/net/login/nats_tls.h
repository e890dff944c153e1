/*
 * nats_tls.h - the TLS settings of a login, as nats.c options. Private to net.
 */
#ifndef FARSHORE_SRC_NET_NATS_TLS_H
#define FARSHORE_SRC_NET_NATS_TLS_H

#include <nats/nats.h>

#include "farshore/net/nats_login.h"

#define NATS_HAS_TLS_FIRST (NATS_VERSION_NUMBER >= 0x030900)

/* Turn TLS on with the login's CA, certificate and handshake order. */
enum fs_status nats_tls_set(natsOptions *options, const struct nats_login *login, struct err *err);

/* True if this thread has sent or received a fatal TLS alert since its last call. */
bool nats_tls_take_refusal(void);

#endif
