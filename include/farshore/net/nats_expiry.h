/*
 * nats_expiry.h - when the logins and certificates of NATS connections expire. Thread: any.
 */
#ifndef FARSHORE_NET_NATS_EXPIRY_H
#define FARSHORE_NET_NATS_EXPIRY_H

#include <stddef.h>

#include "farshore/core/formats/validity.h"
#include "farshore/net/nats_login.h"

#define NATS_CERTIFICATES_MOST 64

/* Reads the login's files. What is absent or unreadable is left zero. */
struct login_validity nats_login_validity(const struct nats_login *login);

/* A certificate in a server's chain, up to the CA that this machine trusts. */
struct nats_certificate {
    char subject[128]; /* clean */
    struct validity validity;
    bool is_ca;
    int64_t seen_mono_ns;
};

/* Those of this process's TLS handshakes since that time, also expired ones. Returns their number. */
size_t nats_list_certificates(int64_t since_mono_ns,
                              struct nats_certificate out[NATS_CERTIFICATES_MOST]);

#endif
