/*
 * tsig_key.h - a TSIG key, from a bare secret or from the key statements that `tsig-keygen` writes.
 */
#ifndef FARSHORE_PROVIDERS_TSIG_KEY_H
#define FARSHORE_PROVIDERS_TSIG_KEY_H

#include <stddef.h>
#include <stdint.h>

#include <openssl/evp.h>

#include "farshore/base/err.h"

#define TSIG_KEY_BYTES 256
#define TSIG_NAME_BYTES 256

struct tsig_algorithm {
    const char *name; /* as a DNS name: "hmac-sha256." */
    const EVP_MD *(*digest)(void);
    size_t mac_bytes;
};

/* It holds the secret: wipe it after use. */
struct tsig_key {
    char name[TSIG_NAME_BYTES];
    const struct tsig_algorithm *algorithm;
    uint8_t secret[TSIG_KEY_BYTES];
    size_t secret_bytes;
};

/* The settings key_name and key_algorithm; NULL where they are not set. */
struct tsig_settings {
    const char *name, *algorithm;
};

/*
 * Read a key. A bare base64 secret needs wish->name, and is hmac-sha256 by default. Of key statements,
 * wish->name selects one; without it there must be exactly one.
 *
 * Returns  ST_OK; ST_INVALID. err never holds any part of the text.
 */
enum fs_status tsig_key_read(struct tsig_key *out, const char *text,
                             const struct tsig_settings *wish, struct err *err);

#endif
