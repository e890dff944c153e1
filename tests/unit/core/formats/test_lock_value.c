/*
 * test_lock_value.c - the marks of runs that held only one JetStream domain's lock.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/formats/lock_value.h"

static const char *const regions[] = {"east", "west"};

static void a_mark_is_read_and_is_optional(void **state)
{
    static const char marked[] =
        "{\"run\":\"b\",\"alone\":{\"count\":2,\"run\":\"a\",\"operator\":\"ana\"}}";
    static const char malformed[] = "{\"run\":\"b\",\"alone\":[1]}";
    struct lock_value value;
    (void)state;
    lock_value_read(marked, strlen(marked), &value);
    assert_int_equal(value.mark.count, 2);
    assert_string_equal(value.mark.run, "a");
    assert_string_equal(value.run, "b");
    lock_value_read(malformed, strlen(malformed), &value);
    assert_int_equal(value.mark.count, 0);
    assert_string_equal(value.run, "b");
}

static void runs_on_both_sides_are_named(void **state)
{
    struct lock_mark marks[2] = {0};
    char text[LOCK_SPLIT_BYTES];
    (void)state;
    lock_mark_add(&marks[0], "a", "ana", "one");
    lock_mark_add(&marks[0], "b", "ana", "one");
    assert_false(lock_marks_split(marks, regions, 2, text));
    lock_mark_add(&marks[1], "c", "ben", "two");
    assert_true(lock_marks_split(marks, regions, 2, text));
    assert_string_equal(text, "two runs each held only one lock: b (ana@one, and earlier runs) in "
                              "east and c (ben@two) in west");
}

static void a_run_that_is_resumed_on_the_other_side_is_one_run(void **state)
{
    struct lock_mark marks[2] = {0};
    char text[LOCK_SPLIT_BYTES];
    (void)state;
    lock_mark_add(&marks[0], "a", "ana", "one");
    lock_mark_add(&marks[0], "a", "ana", "one");
    lock_mark_add(&marks[1], "a", "ben", "two");
    assert_false(lock_marks_split(marks, regions, 2, text));
    lock_mark_add(&marks[1], "b", "ben", "two");
    lock_mark_add(&marks[1], "a", "ben", "two");
    assert_true(lock_marks_split(marks, regions, 2, text));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mark_is_read_and_is_optional),
        cmocka_unit_test(runs_on_both_sides_are_named),
        cmocka_unit_test(a_run_that_is_resumed_on_the_other_side_is_one_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
