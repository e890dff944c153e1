/*
 * test_arena.c - blocks keep what they hold, and all of them can be put back.
 */
#include <stdint.h>
#include <string.h>

#include "record/format/arena.h"
#include "support/cmocka_all.h"

#define BLOCKS 600

struct block {
    unsigned char *bytes;
    size_t count;
    unsigned char mark;
};

static struct arena arena;
static struct block blocks[BLOCKS];
static uint64_t seed;

static uint64_t below(uint64_t limit)
{
    seed = seed * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (seed >> 33) % limit;
}

static int begin(void **state)
{
    (void)state;
    seed = 1;
    memset(blocks, 0, sizeof(blocks));
    assert_true(arena_init(&arena, (size_t)64 << 20));
    return 0;
}

static int end(void **state)
{
    (void)state;
    arena_destroy(&arena);
    return 0;
}

static void expect_intact(const struct block *block)
{
    for (size_t i = 0; i < block->count; i++) {
        assert_int_equal(block->bytes[i], block->mark);
    }
}

/* Blocks of all sizes come, grow, shrink and go. */
static void churn(int steps)
{
    for (int i = 0; i < steps; i++) {
        struct block *block = &blocks[below(BLOCKS)];
        size_t count = below(4) == 0 ? 0 : below(20) == 0 ? below(100000) : below(700);
        expect_intact(block);
        void *moved = arena.alloc.resize(arena.alloc.context, block->bytes, block->count, count);
        assert_true((moved != NULL) == (count > 0));
        assert_int_equal((uintptr_t)moved % 16, 0);
        struct block kept = {moved, count < block->count ? count : block->count, block->mark};
        expect_intact(&kept);
        *block = (struct block){moved, count, (unsigned char)i};
        if (count > 0) {
            memset(moved, block->mark, count);
        }
    }
    for (size_t i = 0; i < BLOCKS; i++) {
        expect_intact(&blocks[i]);
    }
}

static void blocks_keep_what_they_hold(void **state)
{
    (void)state;
    churn(20000);
}

static void what_was_given_back_is_used_again(void **state)
{
    (void)state;
    churn(20000);
    size_t used = arena_used(&arena);
    churn(100000);
    assert_true(arena_used(&arena) < 2 * used);
}

static void a_table_that_grows_leaves_little_behind(void **state)
{
    (void)state;
    size_t bytes = 8192;
    void *table = alloc_zeroed(&arena.alloc, bytes, 1);
    while (bytes < (size_t)8 << 20) {
        size_t grown = bytes + bytes / 4;
        table = arena.alloc.resize(arena.alloc.context, table, bytes, grown);
        assert_non_null(table);
        bytes = grown;
    }
    assert_true(arena_used(&arena) < 4 * bytes);
}

static void all_of_it_can_be_put_back(void **state)
{
    (void)state;
    struct arena_copy copy = {.bytes = NULL};
    static struct block saved[BLOCKS];
    churn(5000);
    assert_true(arena_save(&arena, &copy));
    memcpy(saved, blocks, sizeof(saved));
    for (int i = 0; i < 3; i++) {
        churn(3000);
        arena_restore(&arena, &copy);
        memcpy(blocks, saved, sizeof(saved));
        churn(0);
    }
    arena_copy_destroy(&copy);
}

static void it_has_an_end(void **state)
{
    (void)state;
    assert_null(alloc_zeroed(&arena.alloc, (size_t)64 << 20, 1));
    assert_null(alloc_zeroed(&arena.alloc, SIZE_MAX / 2, 1));
    assert_non_null(alloc_zeroed(&arena.alloc, (size_t)40 << 20, 1));
    assert_null(alloc_zeroed(&arena.alloc, (size_t)40 << 20, 1));
    assert_non_null(alloc_zeroed(&arena.alloc, 100, 1));
    arena_reset(&arena);
    assert_non_null(alloc_zeroed(&arena.alloc, (size_t)40 << 20, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(blocks_keep_what_they_hold, begin, end),
        cmocka_unit_test_setup_teardown(what_was_given_back_is_used_again, begin, end),
        cmocka_unit_test_setup_teardown(a_table_that_grows_leaves_little_behind, begin, end),
        cmocka_unit_test_setup_teardown(all_of_it_can_be_put_back, begin, end),
        cmocka_unit_test_setup_teardown(it_has_an_end, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
