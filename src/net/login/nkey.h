/*
 * nkey.h - the public key that belongs to a seed. Private to net.
 */
#ifndef FARSHORE_SRC_NET_NKEY_H
#define FARSHORE_SRC_NET_NKEY_H

#include <stddef.h>

#define NKEY_TEXT_BYTES 64 /* a seed's 58 characters and the NUL, rounded up */

/*
 * Find the first user seed (SU…) in a text, alone or inside creds, and derive its public key (U…).
 *
 * seed, key  NKEY_TEXT_BYTES each; untouched when no valid seed is found.
 */
bool nkey_find_user(const char *text, size_t length, char *seed, char *key);

#endif
