/*
 * s2_block.h - decompress one block of S2, the format of the servers' snapshots and files.
 */
#ifndef FARSHORE_CORE_S2_BLOCK_H
#define FARSHORE_CORE_S2_BLOCK_H

#include <stddef.h>
#include <stdint.h>

#define S2_BLOCK_MOST ((size_t)4 << 20) /* decompressed size of one block in a framed stream */

/* Read a block's decompressed length and the offset of its first code. False if it is
 * invalid or longer than most. */
bool s2_block_length(const uint8_t *in, size_t length, size_t most, size_t *out_length,
                     size_t *begin);

/* Decode the codes that follow the header. False if they are corrupt. */
bool s2_block_decode(const uint8_t *in, size_t length, uint8_t *out, size_t out_length);

#endif
