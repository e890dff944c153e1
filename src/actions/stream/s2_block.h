/*
 * s2_block.h - decompress one block of S2, the format in which servers send snapshots.
 */
#ifndef FARSHORE_ACTIONS_S2_BLOCK_H
#define FARSHORE_ACTIONS_S2_BLOCK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define S2_BLOCK_MOST ((size_t)4 << 20) /* decompressed size of one block */

/* Read a block's decompressed length and the offset of its first code. False if invalid. */
bool s2_block_length(const uint8_t *in, size_t length, size_t *out_length, size_t *begin);

/* Decode the codes that follow the header. False if they are corrupt. */
bool s2_block_decode(const uint8_t *in, size_t length, uint8_t *out, size_t out_length);

#endif
