/*
 * test_get_bridge.c - direct gets are not repeated while the copy could answer them with old data.
 */
#include "support/cmocka_all.h"

#include <stdio.h>

#include "farshore/core/plan/get_bridge.h"

static bool is_open_after(struct get_bridge *bridge, int replicas, int lag, int silent_ms)
{
    char info[256];
    (void)snprintf(info, sizeof(info),
                   "{\"config\":{\"mirror_direct\":true,\"num_replicas\":%d},\"state\":"
                   "{\"messages\":5},\"mirror\":{\"lag\":%d,\"active\":%d000000}}",
                   replicas, lag, silent_ms);
    get_bridge_take_info(bridge, json_span_text(info));
    return get_bridge_is_open(bridge, 1);
}

static void a_single_replica_answers_only_once_it_has_caught_up(void **state)
{
    (void)state;
    struct get_bridge bridge = {0};
    assert_true(is_open_after(&bridge, 1, 50000, 1));
    assert_true(is_open_after(&bridge, 1, 0, 1));
    assert_false(is_open_after(&bridge, 1, 50000, 1));
    assert_false(is_open_after(&bridge, 3, 0, 4000));
    assert_true(is_open_after(&bridge, 3, 0, 900));
}

static void followers_answer_from_the_start(void **state)
{
    (void)state;
    struct get_bridge bridge = {0};
    assert_false(is_open_after(&bridge, 3, 50000, 1));
    get_bridge_take_info(&bridge, json_span_text("{\"error\":{\"err_code\":10008}}"));
    assert_false(get_bridge_is_open(&bridge, 1));
    get_bridge_take_info(&bridge, json_span_text("{\"error\":{\"err_code\":10059}}"));
    assert_true(get_bridge_is_open(&bridge, 1));
}

static void a_resumed_bridge_looks_first(void **state)
{
    (void)state;
    struct get_bridge bridge = {.waits_until_ns = 5};
    assert_false(get_bridge_is_open(&bridge, 1));
    assert_true(get_bridge_is_open(&bridge, 5));
    assert_true(is_open_after(&bridge, 1, 50000, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_single_replica_answers_only_once_it_has_caught_up),
        cmocka_unit_test(followers_answer_from_the_start),
        cmocka_unit_test(a_resumed_bridge_looks_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
