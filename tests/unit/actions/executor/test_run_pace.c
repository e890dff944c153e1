/*
 * test_run_pace.c - the number of streams in flight, against servers whose delay grows with it.
 */
#include "support/cmocka_all.h"

#include "actions/executor/run_pace.h"

/* The limit after a minute in which `waiting` streams want a place. */
static size_t settle(int64_t base_ms, int64_t each_ms, size_t waiting)
{
    struct run_pace pace = {.limit = RUN_PACE_FIRST};
    for (int64_t now_ns = 0; now_ns < NS_PER_MINUTE; now_ns += 10 * NS_PER_MS) {
        pace.running = waiting < pace.limit ? waiting : pace.limit;
        run_pace_adjust(&pace, (base_ms + each_ms * (int64_t)pace.running) * NS_PER_MS, now_ns);
    }
    return pace.limit;
}

static void the_limit_follows_what_the_servers_can_do(void **state)
{
    (void)state;
    assert_in_range(settle(0, 10, 256), 12, 16);
    assert_in_range(settle(0, 2, 256), 60, 80);
    assert_true(settle(1, 0, 256) >= 256);
}

static void servers_that_stay_slow_still_get_work(void **state)
{
    (void)state;
    assert_int_equal(settle(900, 0, 256), RUN_PACE_LEAST);
}

static void a_distant_region_does_not_count_as_slow(void **state)
{
    (void)state;
    assert_true(settle(80, 0, 100) >= 100);
}

static void a_limit_that_is_not_reached_does_not_grow(void **state)
{
    (void)state;
    assert_int_equal(settle(1, 0, 5), RUN_PACE_FIRST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_limit_follows_what_the_servers_can_do),
        cmocka_unit_test(servers_that_stay_slow_still_get_work),
        cmocka_unit_test(a_distant_region_does_not_count_as_slow),
        cmocka_unit_test(a_limit_that_is_not_reached_does_not_grow),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
