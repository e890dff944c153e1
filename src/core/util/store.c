/*
 * store.c - texts in chunks, and tables that grow and are sorted.
 *
 * See:   store.h; tests/unit/core/readiness/test_readiness_facts.c
 */
#include "store.h"

#include <stdlib.h>
#include <string.h>

#define CHUNK_BYTES ((size_t)16384)
#define ROWS_LEAST 16u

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

struct table_order {
    const char *rows;
    size_t row_bytes;
    bool (*is_before)(const void *rows, uint32_t a, uint32_t b);
};

static int compare_rows(const void *left, const void *right, void *context)
{
    const struct table_order *order = context;
    uint32_t a = (uint32_t)((size_t)((const char *)left - order->rows) / order->row_bytes);
    uint32_t b = (uint32_t)((size_t)((const char *)right - order->rows) / order->row_bytes);
    return order->is_before(order->rows, a, b) ? -1 : order->is_before(order->rows, b, a);
}

void table_sort(void *rows, uint32_t count, size_t row_bytes,
                bool (*is_before)(const void *rows, uint32_t a, uint32_t b))
{
    if (count > 1) {
        qsort_r(rows, count, row_bytes, compare_rows,
                &(struct table_order){rows, row_bytes, is_before});
    }
}
