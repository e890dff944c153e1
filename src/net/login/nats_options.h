/*
 * nats_options.h - a login and its nats.c options. Private to net.
 */
#ifndef FARSHORE_SRC_NET_NATS_OPTIONS_H
#define FARSHORE_SRC_NET_NATS_OPTIONS_H

#include <stddef.h>

#include <nats/nats.h>

#include "farshore/base/err.h"
#include "farshore/net/nats_conn.h"

/*
 * nats.c options for a connection that reconnects for ever (timings: nats_options.c). Callbacks are
 * the caller's to set.
 *
 * keys_fd  as for nats_creds_set().
 * Returns  ST_OK, or a failure with a text that holds no secret.
 */
enum fs_status nats_options_make(natsOptions **out, const char *name, const char *const *urls,
                                 size_t url_count, const struct nats_login *login, int *keys_fd,
                                 struct err *err);

#endif
