/*
 * store_checksum.h - HighwayHash-64, the checksum of the server's records and state files.
 */
#ifndef FARSHORE_STORE_STORE_CHECKSUM_H
#define FARSHORE_STORE_STORE_CHECKSUM_H

#include "farshore/store/store_bytes.h"

struct store_checksum {
    uint64_t v0[4], v1[4], mul0[4], mul1[4];
};

/* The initial state for the key SHA-256(name). */
struct store_checksum store_checksum_for(const char *name);

/* The checksum of the concatenated parts. */
uint64_t store_checksum_of(struct store_checksum state, const struct store_bytes *parts,
                           size_t count);

/* Remove the checksum that ends a file; false if it does not match. */
bool store_checksum_strip(const char *name, struct strbuf *file);

#endif
