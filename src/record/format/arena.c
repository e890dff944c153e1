/*
 * arena.c - an allocator whose whole content can be saved and restored.
 *
 * How:   address space is reserved once and made accessible on demand. Small blocks come from a
 *        free list per size class. Large ones use best fit and are coalesced, so that growing
 *        tables do not fragment. The free lists are inside the arena, so a byte copy is complete.
 * Rules: the caller passes a block's size when freeing it, as with any fs_alloc.
 * See:   tests/unit/record/format/test_arena.c
 */
#include "arena.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>

#define ALIGN 16U
#define SMALL_BYTES 4096U /* at most, of a block that comes from a class */
#define CLASSES 64U
#define STEP_BYTES ((size_t)256 << 10) /* made usable at once */
#define LIMIT_SHARE 8U                 /* one arena reserves at most an eighth of `ulimit -v` */

struct piece {
    struct piece *next; /* at a higher address, of large ones */
    size_t bytes;
};

/* Stored at the start of the arena. */
struct head {
    size_t top; /* everything from here on was never used, or is free again */
    struct piece *classes[CLASSES];
    struct piece *large;
};

static struct head *head_of(const struct arena *arena)
{
    return (struct head *)(void *)arena->base;
}

static size_t rounded(size_t bytes, size_t to)
{
    return (bytes + to - 1) / to * to;
}

/* Steps of 16 bytes up to 512, then four to each power of two. */
static size_t class_of(size_t bytes, size_t *rounded_bytes)
{
    size_t class = (bytes + ALIGN - 1) / ALIGN;
    *rounded_bytes = class * ALIGN;
    if (bytes <= 512) {
        return class;
    }
    size_t step = 128;
    class = 33;
    while (bytes > step * 8) {
        step *= 2;
        class += 4;
    }
    *rounded_bytes = rounded(bytes, step);
    return class + *rounded_bytes / step - 5;
}

/* ---- addresses ---- */

static bool make_usable(struct arena *arena, size_t bytes)
{
    if (bytes <= arena->usable) {
        return true;
    }
    size_t usable = rounded(bytes, STEP_BYTES);
    if (bytes > arena->reserved || usable > arena->reserved ||
        mprotect(arena->base, usable, PROT_READ | PROT_WRITE) != 0) {
        return false;
    }
    arena->usable = usable;
    return true;
}

bool arena_init(struct arena *arena, size_t reserved)
{
    struct rlimit limit;
    memset(arena, 0, sizeof(*arena));
    if (getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY &&
        limit.rlim_cur / LIMIT_SHARE < reserved) {
        reserved = rounded((size_t)(limit.rlim_cur / LIMIT_SHARE), STEP_BYTES);
    }
    void *base =
        mmap(NULL, reserved, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (base == MAP_FAILED) {
        return false;
    }
    arena->base = base;
    arena->reserved = reserved;
    if (!make_usable(arena, STEP_BYTES)) {
        arena_destroy(arena);
        return false;
    }
    arena_reset(arena);
    return true;
}

void arena_destroy(struct arena *arena)
{
    if (arena->base != NULL) {
        (void)munmap(arena->base, arena->reserved);
    }
    arena->base = NULL;
}

/* ---- large blocks ---- */

static void *allocate_large(struct head *head, size_t bytes)
{
    struct piece **best = NULL;
    for (struct piece **at = &head->large; *at != NULL; at = &(*at)->next) {
        if ((*at)->bytes >= bytes && (best == NULL || (*at)->bytes < (*best)->bytes)) {
            best = at;
        }
    }
    if (best == NULL) {
        return NULL;
    }
    struct piece *piece = *best;
    if (piece->bytes == bytes) {
        *best = piece->next;
        return piece;
    }
    piece->bytes -= bytes;
    return (char *)piece + piece->bytes;
}

static void release_large(struct arena *arena, void *block, size_t bytes)
{
    struct head *head = head_of(arena);
    struct piece **at = &head->large;
    struct piece *before = NULL;
    while (*at != NULL && (char *)*at < (char *)block) {
        before = *at;
        at = &before->next;
    }
    struct piece *piece = block;
    *piece = (struct piece){.next = *at, .bytes = bytes};
    *at = piece;
    if (piece->next != NULL && (char *)piece + piece->bytes == (char *)piece->next) {
        piece->bytes += piece->next->bytes;
        piece->next = piece->next->next;
    }
    if (before != NULL && (char *)before + before->bytes == (char *)piece) {
        before->bytes += piece->bytes;
        before->next = piece->next;
    }
}

/* ---- all blocks ---- */

static void *allocate_top(struct arena *arena, size_t bytes)
{
    struct head *head = head_of(arena);
    size_t at = head->top;
    if (bytes > arena->reserved - at || !make_usable(arena, at + bytes)) {
        return NULL;
    }
    head->top = at + bytes;
    return arena->base + at;
}

static void *allocate(struct arena *arena, size_t bytes)
{
    struct head *head = head_of(arena);
    size_t size = 0;
    if (bytes > SMALL_BYTES) {
        size = rounded(bytes, ALIGN);
        void *found = allocate_large(head, size);
        return found != NULL ? found : allocate_top(arena, size);
    }
    size_t class = class_of(bytes, &size);
    struct piece *piece = head->classes[class];
    if (piece != NULL) {
        head->classes[class] = piece->next;
        return piece;
    }
    return allocate_top(arena, size);
}

static void release(struct arena *arena, void *block, size_t bytes)
{
    struct head *head = head_of(arena);
    if (bytes > SMALL_BYTES) {
        release_large(arena, block, rounded(bytes, ALIGN));
        return;
    }
    size_t size = 0;
    struct piece *piece = block;
    size_t class = class_of(bytes, &size);
    *piece = (struct piece){.next = head->classes[class], .bytes = size};
    head->classes[class] = piece;
}

/* What a block really takes. */
static size_t size_of(size_t bytes)
{
    size_t size = rounded(bytes, ALIGN);
    if (bytes <= SMALL_BYTES) {
        (void)class_of(bytes, &size);
    }
    return size;
}

static void *resize(void *context, void *block, size_t old_bytes, size_t new_bytes)
{
    struct arena *arena = context;
    if (new_bytes == 0) {
        if (block != NULL) {
            release(arena, block, old_bytes);
        }
        return NULL;
    }
    if (new_bytes > arena->reserved) {
        return NULL;
    }
    if (block != NULL && size_of(old_bytes) == size_of(new_bytes)) {
        return block;
    }
    void *moved = allocate(arena, new_bytes);
    if (moved != NULL && block != NULL) {
        memcpy(moved, block, old_bytes < new_bytes ? old_bytes : new_bytes);
        release(arena, block, old_bytes);
    }
    return moved;
}

void arena_reset(struct arena *arena)
{
    arena->alloc = (struct fs_alloc){.resize = resize, .context = arena};
    *head_of(arena) = (struct head){.top = rounded(sizeof(struct head), ALIGN)};
}

size_t arena_used(const struct arena *arena)
{
    return head_of(arena)->top;
}

/* ---- copies ---- */

bool arena_save(const struct arena *arena, struct arena_copy *copy)
{
    size_t count = arena_used(arena);
    if (count > copy->capacity || count < copy->capacity / 4) {
        free(copy->bytes);
        copy->bytes = malloc(count);
        copy->capacity = copy->bytes != NULL ? count : 0;
    }
    copy->count = copy->bytes != NULL ? count : 0;
    if (copy->bytes == NULL) {
        return false;
    }
    memcpy(copy->bytes, arena->base, count);
    return true;
}

void arena_restore(struct arena *arena, const struct arena_copy *copy)
{
    /* The accessible range never shrinks, so the copy fits. */
    memcpy(arena->base, copy->bytes, copy->count);
}

void arena_copy_destroy(struct arena_copy *copy)
{
    free(copy->bytes);
    *copy = (struct arena_copy){.bytes = NULL};
}
