/*
 * test_info_lists.c - which lists fit into an advisory.
 */
#include "support/cmocka_all.h"

#include "farshore/core/formats/info_lists.h"

static void longer_sequences_leave_space_for_fewer_gaps(void **)
{
    assert_true(info_gaps_fit(139000, 999999, 0));
    assert_false(info_gaps_fit(150000, 999999, 0));
    assert_false(info_gaps_fit(139000, 1000000, 0));
    assert_false(info_gaps_fit(UINT64_MAX, UINT64_MAX, 0));
}

static void a_lower_max_payload_counts_and_a_higher_one_does_not(void **)
{
    assert_true(info_gaps_fit(8000, 999999, 65536));
    assert_false(info_gaps_fit(9400, 999999, 65536));
    assert_false(info_gaps_fit(1, 9, 1024));
    assert_false(info_gaps_fit(150000, 999999, (size_t)8 << 20));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(longer_sequences_leave_space_for_fewer_gaps),
        cmocka_unit_test(a_lower_max_payload_counts_and_a_higher_one_does_not),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
