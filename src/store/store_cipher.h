/*
 * store_cipher.h - decrypt the files of a server that encrypts JetStream at rest.
 */
#ifndef FARSHORE_STORE_STORE_CIPHER_H
#define FARSHORE_STORE_STORE_CIPHER_H

#include "farshore/store/store_bytes.h"

/* A folder with meta.inf and msgs/: a stream, or a Raft log. */
struct store_folder {
    const char *path;
    const char *owner; /* a stream's account, or a Raft group's name */
    const char *name;  /* of the stream or the group */
    const char *key;   /* the JetStream encryption key, or NULL */
};

/* The content of a key file. Wipe it with store_cipher_close(). */
struct store_cipher {
    bool is_encrypted, is_aes;
    uint8_t seed[32], nonce[24];
};

/*
 * Open a key file of the folder; without that file, the data is not encrypted.
 *
 * suffix   what follows the folder's name in the key's derivation: "" or ":BLOCK".
 * Returns  ST_REFUSED if the key is NULL or wrong; ST_CORRUPT; ST_IO.
 */
enum fs_status store_cipher_open(struct store_cipher *cipher, const struct store_folder *folder,
                                 const char *file, const char *suffix, struct err *err);
void store_cipher_close(struct store_cipher *cipher);

/* Decrypt in place: an authenticated file such as meta.inf, or a message block. */
bool store_cipher_unseal(const struct store_cipher *cipher, struct strbuf *data);
bool store_cipher_decrypt(const struct store_cipher *cipher, struct strbuf *data);

#endif
