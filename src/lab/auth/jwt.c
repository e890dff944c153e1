/*
 * jwt.c - NATS keys and JWTs, made with libcrypto.
 *
 * Why:   a lab in operator mode must start on a machine that has no nsc.
 * How:   a JWT is base64url of a header, of the claims, and of the Ed25519 signature of both.
 * See:   credentials_operator.c for the claims; tests/unit/lab/auth/test_credentials.c
 */
#include "jwt.h"

#include <string.h>

#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include "farshore/base/base64.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/json_out.h"

#define SEED_PREFIX (18 << 3)
#define SIGNATURE_BYTES 64

bool jwt_key_create(struct jwt_key *out, enum jwt_kind kind)
{
    uint8_t public[1 + JWT_KEY_BYTES] = {(uint8_t)kind};
    uint8_t seed[2 + JWT_KEY_BYTES] = {(uint8_t)(SEED_PREFIX | kind >> 5),
                                       (uint8_t)((kind & 31) << 3)};
    size_t length = JWT_KEY_BYTES;

    if (RAND_priv_bytes(out->secret, JWT_KEY_BYTES) != 1) {
        return false;
    }
    EVP_PKEY *pair =
        EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, out->secret, JWT_KEY_BYTES);
    bool is_made = pair != NULL && EVP_PKEY_get_raw_public_key(pair, public + 1, &length) == 1;
    EVP_PKEY_free(pair);
    memcpy(seed + 2, out->secret, JWT_KEY_BYTES);
    key_text_encode(out->public, public, sizeof(public));
    key_text_encode(out->seed, seed, sizeof(seed));
    explicit_bzero(seed, sizeof(seed));
    return is_made;
}

static bool sign(const struct jwt_key *key, const char *text, size_t length,
                 uint8_t out[SIGNATURE_BYTES])
{
    size_t out_bytes = SIGNATURE_BYTES;
    EVP_PKEY *pair =
        EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, key->secret, JWT_KEY_BYTES);
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool is_signed = pair != NULL && context != NULL &&
                     EVP_DigestSignInit(context, NULL, NULL, NULL, pair) == 1 &&
                     EVP_DigestSign(context, out, &out_bytes, (const uint8_t *)text, length) == 1;

    EVP_MD_CTX_free(context);
    EVP_PKEY_free(pair);
    return is_signed;
}

void jwt_put(struct strbuf *out, const struct jwt_key *issuer, const char *subject,
             const char *name, const struct strbuf *nats)
{
    static const char header[] = "{\"typ\":\"JWT\",\"alg\":\"ed25519-nkey\"}";
    uint8_t digest[SHA256_DIGEST_LENGTH] = {0};
    uint8_t signature[SIGNATURE_BYTES] = {0};
    char id[KEY_TEXT_LENGTH(SHA256_DIGEST_LENGTH) + 1];
    size_t start = out->length;

    TEXT_BUF(claims);
    struct json_out json = json_out_object(&claims);
    json_int(&json, "iat", clock_wall_ns() / NS_PER_S);
    json_text(&json, "iss", issuer->public);
    json_text(&json, "sub", subject);
    json_raw(&json, "nats", nats->text);
    json_text(&json, "name", name);
    bool is_made = SHA256((const uint8_t *)claims.text, claims.length, digest) != NULL;
    key_text_encode(id, digest, sizeof(digest));
    json_text(&json, "jti", id);
    json_close(&json, '}');

    base64_put(out, header, sizeof(header) - 1, BASE64_URL_UNPADDED);
    strbuf_put_char(out, '.');
    base64_put(out, claims.text, claims.length, BASE64_URL_UNPADDED);
    is_made = is_made && sign(issuer, out->text + start, out->length - start, signature);
    strbuf_put_char(out, '.');
    base64_put(out, signature, sizeof(signature), BASE64_URL_UNPADDED);
    out->has_failed = out->has_failed || !is_made || claims.has_failed || nats->has_failed;
}
