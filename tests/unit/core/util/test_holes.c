/*
 * test_holes.c - the range of what a mirror lacks holds the truth, whatever both have deleted.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/util/holes.h"
#include "support/random.h"

#define SEQS 24

static struct holes between(struct holes_side origin, struct holes_side mirror)
{
    struct holes holes;
    holes_between(&origin, &mirror, &holes);
    return holes;
}

static void a_mirror_without_holes_lacks_nothing_at_any_lag(void **state)
{
    (void)state;
    static const struct holes_side origins[] = {{1, 1000, 1000}, {1, 1000, 40}, {500, 1000, 2}};
    for (size_t i = 0; i < sizeof(origins) / sizeof(origins[0]); i++) {
        struct holes holes = between(origins[i], (struct holes_side){1, 900, 900});
        assert_int_equal(holes.high, 0);
    }
}

static void holes_are_exact_where_the_origin_has_none(void **state)
{
    (void)state;
    struct holes holes =
        between((struct holes_side){1, 1000, 1000}, (struct holes_side){1, 900, 896});
    assert_int_equal(holes.low, 4);
    assert_int_equal(holes.high, 4);
}

/* The origin deleted ten that the mirror kept, and the mirror lacks four others. */
static void holes_in_both_may_be_the_same_or_not(void **state)
{
    (void)state;
    struct holes holes =
        between((struct holes_side){1, 1000, 990}, (struct holes_side){1, 1000, 996});
    assert_int_equal(holes.low, 0);
    assert_int_equal(holes.high, 4);
    holes = between((struct holes_side){1, 1000, 990}, (struct holes_side){1, 1000, 986});
    assert_int_equal(holes.low, 4);
    assert_int_equal(holes.high, 14);
}

static void a_missing_head_is_never_certain(void **state)
{
    (void)state;
    struct holes holes =
        between((struct holes_side){1, 1000, 1000}, (struct holes_side){11, 1000, 990});
    assert_int_equal(holes.low, 0);
    assert_int_equal(holes.high, 10);
    assert_int_equal(holes.head, 10);
    holes = between((struct holes_side){1, 1000, 1000}, (struct holes_side){1001, 1000, 0});
    assert_int_equal(holes.high, 1000);
    assert_int_equal(holes.low, 0);
}

static void numbers_out_of_this_world_do_not_overflow(void **state)
{
    (void)state;
    static const struct holes_side sides[] = {
        {0, UINT64_MAX, INT64_MAX}, {0, UINT64_MAX, 1}, {UINT64_MAX, 0, INT64_MAX},
        {0, 0, INT64_MIN},          {0, 0, 0},          {UINT64_MAX, UINT64_MAX, 1},
        {1, UINT64_MAX, -1},        {5, 4, INT64_MAX},  {1, INT64_MAX, 7},
    };
    for (size_t a = 0; a < sizeof(sides) / sizeof(sides[0]); a++) {
        for (size_t b = 0; b < sizeof(sides) / sizeof(sides[0]); b++) {
            struct holes holes = between(sides[a], sides[b]);
            assert_true(0 <= holes.low && holes.low <= holes.high);
        }
    }
}

static struct holes_side side_of(const bool *has)
{
    struct holes_side side = {0, 0, 0};
    for (uint64_t seq = 1; seq <= SEQS; seq++) {
        if (has[seq]) {
            side.first_seq = side.msgs == 0 ? seq : side.first_seq;
            side.last_seq = seq;
            side.msgs++;
        }
    }
    return side;
}

/* Any two sets of messages: the truth lies in the range. */
static void the_range_holds_the_truth(void **state)
{
    (void)state;
    struct test_random random = {.state = 4};
    for (unsigned round = 0; round < 200000; round++) {
        bool origin[SEQS + 1] = {false};
        bool mirror[SEQS + 1] = {false};
        uint64_t dense[2] = {1 + test_random_below(&random, 12),
                             1 + test_random_below(&random, 12)};
        for (unsigned seq = 1; seq <= SEQS; seq++) {
            origin[seq] = test_random_below(&random, dense[0]) != 0;
            mirror[seq] = test_random_below(&random, dense[1]) != 0;
        }
        struct holes_side from = side_of(origin);
        struct holes_side to = side_of(mirror);
        struct holes holes = between(from, to);
        int64_t lacks = 0;
        for (uint64_t seq = 1; seq <= to.last_seq; seq++) {
            lacks += origin[seq] && !mirror[seq] ? 1 : 0;
        }
        assert_in_range(lacks, holes.low, holes.high);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mirror_without_holes_lacks_nothing_at_any_lag),
        cmocka_unit_test(holes_are_exact_where_the_origin_has_none),
        cmocka_unit_test(holes_in_both_may_be_the_same_or_not),
        cmocka_unit_test(a_missing_head_is_never_certain),
        cmocka_unit_test(numbers_out_of_this_world_do_not_overflow),
        cmocka_unit_test(the_range_holds_the_truth),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
