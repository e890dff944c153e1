/*
 * sealing.c - X25519, HKDF-SHA256 and ChaCha20-Poly1305 for a sequence of chunks.
 *
 * How:   the sender has a key pair for one transfer, so no key and nonce are used twice, even if a
 *        request is replayed. The nonce is the chunk's number, and its head is associated data.
 * See:   include/farshore/net/sealing.h; tests/unit/net/login/test_sealing.c
 */
#include "farshore/net/sealing.h"

#include <limits.h>
#include <string.h>

#include <openssl/evp.h>
#include <openssl/kdf.h>

#define VERSION 1
#define HEAD_BYTES (2 + SEALING_KEY_BYTES) /* the version, 1 in the last chunk, the sender's key */
#define TAG_BYTES (SEALING_ADDED_BYTES - HEAD_BYTES)
#define NONCE_BYTES 12

bool sealing_make_keys(struct sealing_keys *out)
{
    size_t private_bytes = SEALING_KEY_BYTES, public_bytes = SEALING_KEY_BYTES;
    EVP_PKEY *pair = EVP_PKEY_Q_keygen(NULL, NULL, "X25519");
    bool is_made = pair != NULL &&
                   EVP_PKEY_get_raw_private_key(pair, out->private_key, &private_bytes) == 1 &&
                   EVP_PKEY_get_raw_public_key(pair, out->public_key, &public_bytes) == 1;
    EVP_PKEY_free(pair);
    return is_made;
}

/* OpenSSL refuses a peer's key that makes the secret all zero. */
static bool agree(const uint8_t *private_key, const uint8_t *public_key, uint8_t *secret)
{
    size_t bytes = SEALING_KEY_BYTES;
    EVP_PKEY *own = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, private_key, bytes);
    EVP_PKEY *peer = EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, NULL, public_key, bytes);
    EVP_PKEY_CTX *ctx = own != NULL && peer != NULL ? EVP_PKEY_CTX_new(own, NULL) : NULL;
    bool is_agreed = ctx != NULL && EVP_PKEY_derive_init(ctx) == 1 &&
                     EVP_PKEY_derive_set_peer(ctx, peer) == 1 &&
                     EVP_PKEY_derive(ctx, secret, &bytes) == 1;
    EVP_PKEY_CTX_free(ctx);
    EVP_PKEY_free(peer);
    EVP_PKEY_free(own);
    return is_agreed;
}

/* Set sealing->key. sealing->sender is known, and the own private key is the sender's or the recipient's. */
static bool derive(struct sealing *sealing, const uint8_t *private_key, const uint8_t *peer,
                   const uint8_t *recipient, const char *label)
{
    uint8_t secret[SEALING_KEY_BYTES], salt[2 * SEALING_KEY_BYTES];
    size_t bytes = SEALING_KEY_BYTES;
    memcpy(salt, sealing->sender, SEALING_KEY_BYTES);
    memcpy(salt + SEALING_KEY_BYTES, recipient, SEALING_KEY_BYTES);
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, NULL);
    bool is_derived =
        ctx != NULL && agree(private_key, peer, secret) && EVP_PKEY_derive_init(ctx) == 1 &&
        EVP_PKEY_CTX_set_hkdf_md(ctx, EVP_sha256()) == 1 &&
        EVP_PKEY_CTX_set1_hkdf_salt(ctx, salt, sizeof(salt)) == 1 &&
        EVP_PKEY_CTX_set1_hkdf_key(ctx, secret, sizeof(secret)) == 1 &&
        EVP_PKEY_CTX_add1_hkdf_info(ctx, (const uint8_t *)label, (int)strlen(label)) == 1 &&
        EVP_PKEY_derive(ctx, sealing->key, &bytes) == 1;
    EVP_PKEY_CTX_free(ctx);
    explicit_bzero(secret, sizeof(secret));
    return is_derived;
}

bool sealing_begin(struct sealing *out, const uint8_t recipient[SEALING_KEY_BYTES],
                   const char *label)
{
    struct sealing_keys own = {0};
    *out = (struct sealing){0};
    bool is_made = sealing_make_keys(&own);
    memcpy(out->sender, own.public_key, sizeof(out->sender));
    is_made = is_made && derive(out, own.private_key, recipient, recipient, label);
    explicit_bzero(&own, sizeof(own));
    return is_made;
}

/* Append the encrypted or decrypted bytes to out, and write or check the tag. */
static bool run_cipher(struct sealing *sealing, bool is_sealing, const uint8_t *head,
                       const char *in, size_t length, uint8_t *tag, struct strbuf *out)
{
    uint8_t nonce[NONCE_BYTES] = {0};
    int written = 0;
    if (sealing->has_ended || length > INT_MAX || !strbuf_reserve(out, length + TAG_BYTES)) {
        return false;
    }
    for (size_t i = 0; i < sizeof(sealing->number); i++) {
        nonce[NONCE_BYTES - 1 - i] = (uint8_t)(sealing->number >> (8 * i));
    }
    uint8_t *to = (uint8_t *)out->text + out->length;
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
    bool is_done =
        ctx != NULL &&
        EVP_CipherInit_ex(ctx, EVP_chacha20_poly1305(), NULL, sealing->key, nonce, is_sealing) ==
            1 &&
        (is_sealing || EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_TAG, TAG_BYTES, tag) == 1) &&
        EVP_CipherUpdate(ctx, NULL, &written, head, HEAD_BYTES) == 1 &&
        EVP_CipherUpdate(ctx, to, &written, (const uint8_t *)in, (int)length) == 1 &&
        EVP_CipherFinal_ex(ctx, to + length, &written) == 1 &&
        (!is_sealing || EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_GET_TAG, TAG_BYTES, tag) == 1);
    EVP_CIPHER_CTX_free(ctx);
    if (is_done) {
        out->length += length;
        sealing->number++;
        sealing->has_ended = head[1] == 1;
    }
    out->text[out->length] = '\0';
    return is_done;
}

bool sealing_seal(struct sealing *sealing, const struct strbuf *plain, bool is_last,
                  struct strbuf *out)
{
    uint8_t head[HEAD_BYTES] = {VERSION, is_last}, tag[TAG_BYTES] = {0};
    memcpy(head + 2, sealing->sender, SEALING_KEY_BYTES);
    strbuf_reset(out);
    strbuf_put_bytes(out, (const char *)head, sizeof(head));
    bool is_sealed = run_cipher(sealing, true, head, plain->text, plain->length, tag, out);
    strbuf_put_bytes(out, (const char *)tag, sizeof(tag));
    return is_sealed && !out->has_failed;
}

bool sealing_open(struct sealing *sealing, const struct sealing_keys *keys, const char *label,
                  const struct strbuf *chunk, struct strbuf *plain)
{
    const uint8_t *head = (const uint8_t *)chunk->text;
    uint8_t tag[TAG_BYTES];
    strbuf_reset(plain);
    if (chunk->length < SEALING_ADDED_BYTES || head[0] != VERSION) {
        return false;
    }
    if (sealing->number == 0) {
        memcpy(sealing->sender, head + 2, SEALING_KEY_BYTES);
        if (!derive(sealing, keys->private_key, sealing->sender, keys->public_key, label)) {
            return false;
        }
    }
    memcpy(tag, chunk->text + chunk->length - TAG_BYTES, TAG_BYTES);
    return run_cipher(sealing, false, head, chunk->text + HEAD_BYTES,
                      chunk->length - SEALING_ADDED_BYTES, tag, plain);
}
