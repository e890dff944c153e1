/*
 * nkey.c - derive the public key from a NATS seed.
 *
 * Why:   nats.c needs the public key as well as the seed file, but configs name only the file.
 * How:   a seed is base32 of two prefix bytes, 32 bytes and a CRC-16. The key is base32 of one
 *        prefix byte, the Ed25519 public key and a CRC-16.
 * Rules: the decoded seed is wiped before returning.
 * See:   the nkeys specification (github.com/nats-io/nkeys); tests/unit/net/login/test_nkey.c
 */
#include "nkey.h"

#include <stdint.h>
#include <string.h>

#include <openssl/evp.h>

#include "farshore/net/key_text.h"

#define SEED_TEXT 58  /* characters of a seed */
#define SEED_BYTES 34 /* 2 prefix, 32 seed */
#define KEY_BYTES 33  /* 1 prefix, 32 key */
#define PREFIX_SEED (18 << 3)
#define PREFIX_USER (20 << 3)

static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

static bool is_seed_char(char c)
{
    return c != '\0' && strchr(alphabet, c) != NULL;
}

/* The first run of exactly SEED_TEXT seed characters that begins with SU. */
static const char *find_seed(const char *text, size_t count)
{
    size_t start = 0;
    for (size_t i = 0; i <= count; i++) {
        if (i < count && is_seed_char(text[i])) {
            continue;
        }
        if (i - start == SEED_TEXT && text[start] == 'S' && text[start + 1] == 'U') {
            return text + start;
        }
        start = i + 1;
    }
    return NULL;
}

static bool public_of_seed(char *out, const char *seed)
{
    uint8_t raw[SEED_BYTES];
    uint8_t key[KEY_BYTES] = {PREFIX_USER};
    size_t key_bytes = 32;
    bool is_good = key_text_decode(raw, sizeof(raw), seed) && (raw[0] & 0xf8) == PREFIX_SEED &&
                   ((raw[0] & 7) << 5 | raw[1] >> 3) == PREFIX_USER;
    EVP_PKEY *pair =
        is_good ? EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, raw + 2, 32) : NULL;
    is_good = pair != NULL && EVP_PKEY_get_raw_public_key(pair, key + 1, &key_bytes) == 1;
    if (is_good) {
        key_text_encode(out, key, sizeof(key));
    }
    EVP_PKEY_free(pair);
    explicit_bzero(raw, sizeof(raw));
    return is_good;
}

bool nkey_find_user(const char *text, size_t length, char *seed, char *key)
{
    const char *found = find_seed(text, length);
    if (found == NULL || !public_of_seed(key, found)) {
        return false;
    }
    memcpy(seed, found, SEED_TEXT);
    seed[SEED_TEXT] = '\0';
    return true;
}
