/*
 * digest.c - one-way digests of bytes that may be secret.
 *
 * See: tests/unit/config/test_config_steps.c
 */
#include "farshore/net/digest.h"

#include <string.h>

#include <openssl/evp.h>

#include "farshore/base/hex.h"

bool digest_short(const void *bytes, size_t count, uint32_t *out)
{
    unsigned char all[EVP_MAX_MD_SIZE] = {0};
    bool is_done = EVP_Digest(bytes, count, all, NULL, EVP_sha256(), NULL) == 1;
    *out = (uint32_t)all[0] << 24 | (uint32_t)all[1] << 16 | (uint32_t)all[2] << 8 | all[3];
    explicit_bzero(all, sizeof(all));
    return is_done;
}

bool digest_hex(const void *bytes, size_t count, char out[DIGEST_HEX_BYTES])
{
    unsigned char all[EVP_MAX_MD_SIZE];
    bool is_done = EVP_Digest(bytes, count, all, NULL, EVP_sha256(), NULL) == 1;
    hex_print(out, all, is_done ? DIGEST_HEX_BYTES / 2 : 0);
    return is_done;
}
