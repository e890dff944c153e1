/*
 * alloc_heap.c - the C library's heap as an fs_alloc.
 *
 * Why:   apart from alloc.c, so that core, which must not reach malloc, links none of it.
 * See:   include/farshore/base/alloc.h; tests/unit/base/test_alloc.c
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/alloc.h"

static void *heap_resize(void *, void *block, size_t, size_t new_bytes)
{
    if (new_bytes == 0) {
        free(block);
        return NULL;
    }
    return realloc(block, new_bytes);
}

const struct fs_alloc *alloc_heap(void)
{
    static const struct fs_alloc heap = {.resize = heap_resize, .context = NULL};
    return &heap;
}

/* Avoids realloc(), which may free the old block without wiping it. */
static void *wiped_resize(void *, void *block, size_t old_bytes, size_t new_bytes)
{
    void *moved = new_bytes == 0 ? NULL : malloc(new_bytes);
    if (new_bytes > 0 && moved == NULL) {
        return NULL;
    }
    if (block != NULL) {
        if (moved != NULL) {
            memcpy(moved, block, old_bytes < new_bytes ? old_bytes : new_bytes);
        }
        explicit_bzero(block, old_bytes);
        free(block);
    }
    return moved;
}

const struct fs_alloc *alloc_wiped(void)
{
    static const struct fs_alloc wiped = {.resize = wiped_resize, .context = NULL};
    return &wiped;
}
