/*
 * fuzz_actions_journal_pieces.c - any bytes as the pieces of a journal's copy; a zero byte ends a piece.
 */
#include <stdint.h>
#include <string.h>

#include "farshore/actions/journal_pieces.h"
#include "farshore/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct journal_pieces pieces;
    journal_pieces_begin(&pieces);
    for (size_t at = 0; at < size;) {
        size_t length = strnlen((const char *)data + at, size - at);
        journal_pieces_add(&pieces, (const char *)data + at, length);
        at += length + 1;
    }
    FS_ASSERT(pieces.text.length <= size);
    FS_ASSERT(pieces.count == 0 || pieces.text.text[pieces.text.length - 1] == '\n');
    journal_pieces_end(&pieces);
    return 0;
}
