/*
 * nats_creds.h - the user JWT and seed of a login, validated and handed to nats.c. Private to net.
 */
#ifndef FARSHORE_SRC_NET_NATS_CREDS_H
#define FARSHORE_SRC_NET_NATS_CREDS_H

#include <nats/nats.h>

#include "farshore/core/formats/validity.h"
#include "farshore/net/nats_login.h"

/* Does the text contain something with the shape of a JWT? */
bool nats_creds_has_jwt(const char *text);

/* Of the login's user JWT; zero if it has none that can be read. */
struct validity nats_creds_validity(const struct nats_login *login);

/*
 * Give nats.c the login's creds or nkey, if it has either.
 *
 * keys_fd  set to a memory file that nats.c reads at every reconnect, also on failure; left alone
 *          when none was made. The caller closes it after the connection.
 */
enum fs_status nats_creds_set(natsOptions *options, const struct nats_login *login, int *keys_fd,
                              struct err *err);

#endif
