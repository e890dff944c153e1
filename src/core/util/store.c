/*
 * store.c - texts in chunks, growing tables, heapsort.
 *
 * See:   store.h; tests/unit/core/readiness/test_readiness_facts.c
 */
#include "store.h"

#include <string.h>

#define CHUNK_BYTES ((size_t)16384)
#define ROWS_LEAST 16u
#define SWAP_BYTES 64

struct text_chunk {
    struct text_chunk *next;
    size_t bytes, used; /* of this block, the head included */
};

const char *texts_keep(const struct fs_alloc *alloc, struct text_chunk **chunks, const char *text,
                       size_t count)
{
    size_t need = count + 1;
    struct text_chunk *chunk = *chunks;
    if (chunk == NULL || chunk->bytes - chunk->used < need) {
        size_t bytes = need > CHUNK_BYTES / 4 ? sizeof(*chunk) + need : CHUNK_BYTES;
        chunk = alloc_zeroed(alloc, bytes, 1);
        if (chunk == NULL) {
            return NULL;
        }
        *chunk = (struct text_chunk){*chunks, bytes, sizeof(*chunk)};
        *chunks = chunk;
    }
    char *copy = (char *)chunk + chunk->used;
    memcpy(copy, text, count);
    copy[count] = '\0';
    chunk->used += need;
    return copy;
}

void texts_drop(const struct fs_alloc *alloc, struct text_chunk **chunks)
{
    while (*chunks != NULL) {
        struct text_chunk *next = (*chunks)->next;
        alloc_release(alloc, *chunks, (*chunks)->bytes);
        *chunks = next;
    }
}

void *table_add(const struct fs_alloc *alloc, void **rows, uint32_t *count, uint32_t *capacity,
                size_t row_bytes)
{
    if (*count == *capacity) {
        uint32_t more = *capacity == 0 ? ROWS_LEAST : *capacity * 2;
        void *grown =
            alloc->resize(alloc->context, *rows, *capacity * row_bytes, (size_t)more * row_bytes);
        if (grown == NULL) {
            return NULL;
        }
        *rows = grown;
        *capacity = more;
    }
    void *row = (char *)*rows + (size_t)*count * row_bytes;
    memset(row, 0, row_bytes);
    (*count)++;
    return row;
}

static void swap_rows(char *rows, size_t row_bytes, uint32_t a, uint32_t b)
{
    char scratch[SWAP_BYTES];
    for (size_t at = 0; at < row_bytes; at += SWAP_BYTES) {
        size_t bytes = row_bytes - at < SWAP_BYTES ? row_bytes - at : SWAP_BYTES;
        memcpy(scratch, rows + a * row_bytes + at, bytes);
        memcpy(rows + a * row_bytes + at, rows + b * row_bytes + at, bytes);
        memcpy(rows + b * row_bytes + at, scratch, bytes);
    }
}

void table_sort(void *rows, uint32_t count, size_t row_bytes,
                bool (*is_before)(const void *rows, uint32_t a, uint32_t b))
{
    uint32_t start = count / 2;
    uint32_t end = count;
    while (end > 1) {
        if (start > 0) {
            start--;
        } else {
            swap_rows(rows, row_bytes, 0, --end);
        }
        uint32_t root = start;
        for (uint32_t child = 2 * root + 1; child < end; child = 2 * root + 1) {
            child += child + 1 < end && is_before(rows, child, child + 1) ? 1 : 0;
            if (!is_before(rows, root, child)) {
                break;
            }
            swap_rows(rows, row_bytes, root, child);
            root = child;
        }
    }
}
