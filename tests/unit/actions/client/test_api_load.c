/*
 * test_api_load.c - the servers' delay, and how it stretches a step's waits.
 */
#include "support/cmocka_all.h"

#include "actions/client/api_impl.h"
#include "farshore/base/duration.h"

#define INFO "$JS.API.STREAM.INFO.ORDERS"

static struct api_pool pool;
static const struct api api = {.pool = &pool};

static void reply_often(const char *subject, int64_t delay_ms, int64_t at_s)
{
    for (int i = 0; i < 200; i++) {
        api_load_note(&pool.load, subject, delay_ms * NS_PER_MS, at_s * NS_PER_S);
    }
}

static void waits_grow_with_the_delay_and_shrink_some_time_after_it(void **state)
{
    (void)state;
    pool.load = (struct api_load){0};
    reply_often(INFO, 90, 1);
    assert_int_equal(api_stretch(&api, 1000), 1000);
    reply_often(INFO, 300, 2);
    assert_in_range(api_stretch(&api, 1000), 2990, 3000);
    reply_often("$JS.API.STREAM.NAMES", 1500, 3);
    assert_int_equal(api_stretch(&api, 1000), 6000);
    reply_often(INFO, 1, 10);
    assert_true(api_delay_ns(&api) < 2 * NS_PER_MS);
    assert_int_equal(api_stretch(&api, 1000), 6000);
    reply_often(INFO, 1, 40);
    assert_int_equal(api_stretch(&api, 1000), 1000);
}

static void slow_changes_and_one_suspension_are_not_slow_servers(void **state)
{
    (void)state;
    pool.load = (struct api_load){0};
    reply_often("$JS.API.STREAM.CREATE.ORDERS", 900, 1);
    assert_int_equal(api_delay_ns(&api), 0);
    api_load_note(&pool.load, INFO, 60 * NS_PER_MINUTE, 61 * NS_PER_MINUTE);
    assert_in_range(api_stretch(&api, 1000), 1000, 1300);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(waits_grow_with_the_delay_and_shrink_some_time_after_it),
        cmocka_unit_test(slow_changes_and_one_suspension_are_not_slow_servers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
