/*
 * store.h - what reports, facts and plans are stored in: texts in chunks, growing tables, an order.
 *
 * All memory is the caller's allocator's. Texts stay where they are until texts_drop(); rows move
 * when their table grows.
 */
#ifndef FARSHORE_CORE_STORE_H
#define FARSHORE_CORE_STORE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/alloc.h"

struct text_chunk;

/* A copy of `count` bytes and a NUL that lives until texts_drop(); NULL without memory. */
const char *texts_keep(const struct fs_alloc *alloc, struct text_chunk **chunks, const char *text,
                       size_t count);
void texts_drop(const struct fs_alloc *alloc, struct text_chunk **chunks);

/* A zeroed row at a table's end; NULL without memory. The table's block is *capacity rows. */
void *table_add(const struct fs_alloc *alloc, void **rows, uint32_t *count, uint32_t *capacity,
                size_t row_bytes);

/*
 * qsort_r(). glibc and musl order equal rows differently, so is_before must break each tie that can
 * show on a screen or in a plan's hash, and not by the indexes, which change while rows move.
 */
void table_sort(void *rows, uint32_t count, size_t row_bytes,
                bool (*is_before)(const void *rows, uint32_t a, uint32_t b));

#endif
