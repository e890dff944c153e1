/*
 * jwt.h - new NATS keys, and JWTs signed with them.
 *
 * Source: github.com/nats-io/nkeys and github.com/nats-io/jwt, version 2.
 */
#ifndef FARSHORE_LAB_JWT_H
#define FARSHORE_LAB_JWT_H

#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/net/key_text.h"

#define JWT_KEY_BYTES 32
#define JWT_PUBLIC_BYTES (KEY_TEXT_LENGTH(1 + JWT_KEY_BYTES) + 1)
#define JWT_SEED_BYTES (KEY_TEXT_LENGTH(2 + JWT_KEY_BYTES) + 1)

/* The values are the first byte of a public key, which reads as A, O or U. */
enum jwt_kind {
    JWT_ACCOUNT = 0,
    JWT_OPERATOR = 14 << 3,
    JWT_USER = 20 << 3,
};

/* An Ed25519 key pair. Its owner wipes it with explicit_bzero(). */
struct jwt_key {
    uint8_t secret[JWT_KEY_BYTES];
    char public[JWT_PUBLIC_BYTES];
    char seed[JWT_SEED_BYTES];
};

/* False when libcrypto fails. */
bool jwt_key_create(struct jwt_key *out, enum jwt_kind kind);

/*
 * Append a JWT that issuer signs and that never expires.
 *
 * subject  the public key that the JWT is about.
 * nats     the JSON object that becomes its member "nats".
 *
 * A failure, also an earlier one of nats, sets out->has_failed.
 */
void jwt_put(struct strbuf *out, const struct jwt_key *issuer, const char *subject,
             const char *name, const struct strbuf *nats);

#endif
