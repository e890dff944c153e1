/*
 * store_cipher.c - decrypt the files of a server that encrypts JetStream at rest.
 *
 * Facts: a key file is a nonce and a sealed seed. Its key is HMAC-SHA256(key, owner + name + suffix).
 *        Sealed data uses XChaCha20-Poly1305, or AES-256-GCM with a nonce of 16 bytes, so the size of
 *        a key file shows the cipher. A block uses XChaCha20 or AES-CTR with its key file's nonce.
 */
#include "store_cipher.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <string.h>

#define SEED_BYTES 32
#define TAG_BYTES 16
#define AES_NONCE_BYTES 16
#define CHACHA_NONCE_BYTES 24

static size_t nonce_bytes(const struct store_cipher *cipher)
{
    return cipher->is_aes ? AES_NONCE_BYTES : CHACHA_NONCE_BYTES;
}

static bool run_stream(const EVP_CIPHER *type, const uint8_t *key, const uint8_t iv[16],
                       uint8_t *data, size_t length)
{
    int done = 0;
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    bool is_good = context != NULL && EVP_DecryptInit_ex(context, type, NULL, key, iv) == 1 &&
                   EVP_DecryptUpdate(context, data, &done, data, (int)length) == 1;
    EVP_CIPHER_CTX_free(context);
    return is_good;
}

/*
 * OpenSSL has no XChaCha20, which is ChaCha20 under the key HChaCha20(seed, nonce). That key is the
 * first and the last row of a ChaCha20 block, without the block's final addition of its input.
 */
static bool derive_chacha_key(const uint8_t *seed, const uint8_t *nonce, uint8_t out[SEED_BYTES])
{
    uint8_t block[64] = {0};
    bool is_good = run_stream(EVP_chacha20(), seed, nonce, block, sizeof(block));
    for (size_t row = 0; row < 2; row++) {
        struct store_bytes sum = {.at = block + 48 * row, .length = 16};
        struct store_bytes input = {.at = row == 0 ? (const uint8_t *)"expand 32-byte k" : nonce,
                                    .length = 16};
        for (size_t at = 16 * row; sum.length > 0;) {
            uint64_t word = store_take_number(&sum, 4) - store_take_number(&input, 4);
            for (unsigned shift = 0; shift < 32; shift += 8) {
                out[at++] = (uint8_t)(word >> shift);
            }
        }
    }
    OPENSSL_cleanse(block, sizeof(block));
    return is_good;
}

/* Make the key and the IV that OpenSSL needs. ChaCha20's IV is a counter and a nonce of 12 bytes. */
static bool prepare(const struct store_cipher *cipher, const uint8_t *nonce,
                    uint8_t key[SEED_BYTES], uint8_t iv[16])
{
    if (cipher->is_aes) {
        memcpy(key, cipher->seed, SEED_BYTES);
        memcpy(iv, nonce, AES_NONCE_BYTES);
        return true;
    }
    memset(iv, 0, 8);
    memcpy(iv + 8, nonce + 16, 8);
    return derive_chacha_key(cipher->seed, nonce, key);
}

bool store_cipher_decrypt(const struct store_cipher *cipher, struct strbuf *data)
{
    uint8_t key[SEED_BYTES], iv[16];
    if (!cipher->is_encrypted || data->length == 0) {
        return true;
    }
    bool is_good = prepare(cipher, cipher->nonce, key, iv) &&
                   run_stream(cipher->is_aes ? EVP_aes_256_ctr() : EVP_chacha20(), key, iv,
                              (uint8_t *)data->text, data->length);
    OPENSSL_cleanse(key, sizeof(key));
    return is_good;
}

bool store_cipher_unseal(const struct store_cipher *cipher, struct strbuf *data)
{
    uint8_t key[SEED_BYTES], iv[16];
    if (!cipher->is_encrypted) {
        return true;
    }
    if (data->length < nonce_bytes(cipher) + TAG_BYTES) {
        return false;
    }
    size_t length = data->length - nonce_bytes(cipher) - TAG_BYTES;
    uint8_t *body = (uint8_t *)data->text + nonce_bytes(cipher);
    const EVP_CIPHER *type = cipher->is_aes ? EVP_aes_256_gcm() : EVP_chacha20_poly1305();
    int iv_bytes = cipher->is_aes ? AES_NONCE_BYTES : 12, done = 0;
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    bool is_good =
        context != NULL && prepare(cipher, (const uint8_t *)data->text, key, iv) &&
        EVP_DecryptInit_ex(context, type, NULL, NULL, NULL) == 1 &&
        EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_IVLEN, iv_bytes, NULL) == 1 &&
        EVP_DecryptInit_ex(context, NULL, NULL, key, iv + (16 - iv_bytes)) == 1 &&
        EVP_DecryptUpdate(context, body, &done, body, (int)length) == 1 &&
        EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, TAG_BYTES, body + length) == 1 &&
        EVP_DecryptFinal_ex(context, body + length, &done) == 1;
    EVP_CIPHER_CTX_free(context);
    OPENSSL_cleanse(key, sizeof(key));
    data->length = is_good ? length : 0;
    memmove(data->text, body, data->length);
    data->text[data->length] = '\0';
    return is_good;
}

static bool open_seed(struct store_cipher *cipher, const struct store_folder *folder,
                      const char *suffix, struct strbuf *sealed)
{
    TEXT_BUF(context);
    STRBUF_PUT(&context, folder->owner, folder->name, suffix);
    memcpy(cipher->nonce, sealed->text, nonce_bytes(cipher));
    bool is_good =
        HMAC(EVP_sha256(), folder->key, (int)strlen(folder->key), (const uint8_t *)context.text,
             context.length, cipher->seed, NULL) != NULL &&
        store_cipher_unseal(cipher, sealed);
    if (is_good) {
        memcpy(cipher->seed, sealed->text, SEED_BYTES);
    }
    return is_good;
}

enum fs_status store_cipher_open(struct store_cipher *cipher, const struct store_folder *folder,
                                 const char *file, const char *suffix, struct err *err)
{
    SECRET_BUF(sealed);
    enum fs_status status = store_read_file(folder->path, file, &sealed, err);
    *cipher = (struct store_cipher){
        .is_encrypted = status == ST_OK,
        .is_aes = sealed.length == AES_NONCE_BYTES + SEED_BYTES + TAG_BYTES,
    };
    if (status != ST_OK) {
        status = status == ST_NOT_FOUND ? ST_OK : status;
    } else if (folder->key == NULL) {
        return err_set(err, ST_REFUSED, "%s is encrypted, and no encryption key was given",
                       folder->path);
    } else if (sealed.length != nonce_bytes(cipher) + SEED_BYTES + TAG_BYTES) {
        return err_set(err, ST_CORRUPT, "%s/%s is damaged", folder->path, file);
    } else if (!open_seed(cipher, folder, suffix, &sealed)) {
        return err_set(err, ST_REFUSED, "the encryption key does not open %s/%s", folder->path,
                       file);
    }
    return status;
}

void store_cipher_close(struct store_cipher *cipher)
{
    OPENSSL_cleanse(cipher, sizeof(*cipher));
}
