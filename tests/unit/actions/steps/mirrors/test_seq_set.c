/*
 * test_seq_set.c - the sequences of a stream, and those that only its copy has.
 */
#include "support/cmocka_all.h"

#include "actions/steps/mirrors/repair_impl.h"

#define INFO(messages, first, last, deleted)                                                       \
    json_span_text("{\"state\":{\"messages\":" #messages ",\"first_seq\":" #first                  \
                   ",\"last_seq\":" #last ",\"deleted\":[" deleted "]}}")

static void excess_is_what_the_origin_has_passed_and_lacks(void **state)
{
    (void)state;
    struct seq_set origin = {0}, mirror = {0}, excess = {0}, shared = {0};
    assert_true(seq_set_read(INFO(4, 3, 10, "5,6,6,8,10"), &origin));
    assert_true(seq_set_read(INFO(11, 1, 12, "6"), &mirror));
    seq_set_select(&mirror, &origin, false, 10, &excess);
    seq_set_select(&mirror, &origin, true, 10, &shared);
    for (uint64_t seq = 0; seq < 14; seq++) {
        assert_int_equal(seq_set_has(&excess, seq),
                         seq == 1 || seq == 2 || seq == 5 || seq == 8 || seq == 10);
        assert_int_equal(seq_set_has(&shared, seq), seq_set_has(&origin, seq));
    }
    assert_int_equal(excess.total, 5);
    seq_set_end(&origin);
    seq_set_end(&mirror);
    seq_set_end(&excess);
    seq_set_end(&shared);
}

static void a_list_that_contradicts_the_count_is_refused(void **state)
{
    (void)state;
    struct seq_set set = {0};
    assert_false(seq_set_read(INFO(9, 1, 10, "4,5"), &set));
    seq_set_end(&set);
    assert_true(seq_set_read(INFO(0, 11, 10, ""), &set));
    assert_int_equal(set.count, 0);
}

static void ranges_join_only_if_they_are_consecutive_in_the_origin(void **state)
{
    (void)state;
    struct seq_set set = {0};
    seq_set_add(&set, (struct seq_range){1, 1, 70});
    seq_set_add(&set, (struct seq_range){2, 2, 71});
    seq_set_add(&set, (struct seq_range){3, 3, 90});
    assert_int_equal(set.count, 2);
    assert_int_equal(set.ranges[0].last, 2);
    seq_set_end(&set);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(excess_is_what_the_origin_has_passed_and_lacks),
        cmocka_unit_test(a_list_that_contradicts_the_count_is_refused),
        cmocka_unit_test(ranges_join_only_if_they_are_consecutive_in_the_origin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
