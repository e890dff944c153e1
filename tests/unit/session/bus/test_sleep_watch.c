/*
 * test_sleep_watch.c - a suspended machine is noticed once, at the first look after it.
 */
#include "support/cmocka_all.h"

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "session/bus/sleep_watch.h"

static void a_suspend_is_told_once(void **state)
{
    (void)state;
    struct sleep_watch watch = {0};
    assert_int_equal(sleep_watch_look(&watch, 500 * NS_PER_S), 0); /* slept before we began */
    assert_int_equal(sleep_watch_look(&watch, 500 * NS_PER_S), 0);
    assert_int_equal(sleep_watch_look(&watch, 530 * NS_PER_S), 30 * NS_PER_S);
    assert_int_equal(sleep_watch_look(&watch, 530 * NS_PER_S), 0);
}

static void the_time_between_two_clocks_is_no_suspend(void **state)
{
    (void)state;
    struct sleep_watch watch = {0};
    (void)sleep_watch_look(&watch, 0);
    assert_int_equal(sleep_watch_look(&watch, 5 * NS_PER_MS), 0);
    assert_int_equal(sleep_watch_look(&watch, 0), 0);
}

static void a_machine_that_stays_awake_says_nothing(void **state)
{
    (void)state;
    struct sleep_watch watch = {0};
    for (int i = 0; i < 100; i++) {
        assert_int_equal(sleep_watch_look(&watch, clock_suspended_ns()), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_suspend_is_told_once),
        cmocka_unit_test(the_time_between_two_clocks_is_no_suspend),
        cmocka_unit_test(a_machine_that_stays_awake_says_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
