/*
 * s2_block.h - undo what servers squeeze a snapshot with, block by block.
 */
#ifndef FARSHORE_ACTIONS_S2_BLOCK_H
#define FARSHORE_ACTIONS_S2_BLOCK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define S2_BLOCK_MOST ((size_t)4 << 20) /* of one block, unsqueezed */

/* How long a block will be, and where its codes begin. False: no block says that. */
bool s2_block_length(const uint8_t *in, size_t length, size_t *out_length, size_t *begin);

/* From `begin` on. False: it is damaged. */
bool s2_block_decode(const uint8_t *in, size_t length, uint8_t *out, size_t out_length);

#endif
