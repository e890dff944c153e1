/*
 * sealing.h - encrypt a sequence of chunks to a one-time public key.
 *
 * Only the holder of the private key can read them, and it notices a chunk that is changed, missing,
 * repeated or from another transfer, and a false end. It does not learn who the sender is.
 *
 * Source  docs/develop/stored-formats.md "The watchers' subjects"
 * Thread  any. Wipe each struct with explicit_bzero() after its use.
 */
#ifndef FARSHORE_NET_SEALING_H
#define FARSHORE_NET_SEALING_H

#include <stdint.h>

#include "farshore/base/strbuf.h"

#define SEALING_KEY_BYTES 32
#define SEALING_ADDED_BYTES (2 + SEALING_KEY_BYTES + 16) /* to each chunk */

struct sealing_keys {
    uint8_t private_key[SEALING_KEY_BYTES], public_key[SEALING_KEY_BYTES];
};

/* One side of one transfer. */
struct sealing {
    uint8_t key[SEALING_KEY_BYTES], sender[SEALING_KEY_BYTES];
    uint64_t number; /* of the next chunk */
    bool has_ended;
};

bool sealing_make_keys(struct sealing_keys *out);

/* Begin to send. label says what is sent, and the recipient must give the same. False for a bad key. */
bool sealing_begin(struct sealing *out, const uint8_t recipient[SEALING_KEY_BYTES],
                   const char *label);

/* Replace out with the next chunk. False without memory. */
bool sealing_seal(struct sealing *sealing, const struct strbuf *plain, bool is_last,
                  struct strbuf *out);

/* Replace plain with the content of the next chunk; zero `sealing` before the first. Accepts any
 * bytes. False, with plain empty, if they are not that chunk. */
bool sealing_open(struct sealing *sealing, const struct sealing_keys *keys, const char *label,
                  const struct strbuf *chunk, struct strbuf *plain);

#endif
