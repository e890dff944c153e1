/*
 * digest.h - one-way digests of bytes that may be secret. Thread: any.
 */
#ifndef FARSHORE_NET_DIGEST_H
#define FARSHORE_NET_DIGEST_H

#include <stddef.h>
#include <stdint.h>

/* The first 32 bits of the SHA-256. False without memory. */
bool digest_short(const void *bytes, size_t count, uint32_t *out);

#define DIGEST_HEX_BYTES 65

/* The whole SHA-256, in hex. False, with out empty, without memory. */
bool digest_hex(const void *bytes, size_t count, char out[DIGEST_HEX_BYTES]);

#endif
