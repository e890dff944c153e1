/*
 * test_single_removals.c - which removed messages leave a mirror at once.
 */
#include "support/cmocka_all.h"

#include "actions/steps/mirrors/repair_impl.h"
#include "actions/upkeep/single_removals.h"
#include "farshore/base/duration.h"

constexpr uint64_t FIRST_SEQ = 100; /* of the origin */

static struct single_removals singles;
static struct removal_log removals;
static struct seq_set removed;
static int64_t now_ns;

static int begin(void **)
{
    singles = (struct single_removals){0};
    now_ns = 1000 * NS_PER_MINUTE;
    return 0;
}

static int end(void **)
{
    removal_log_end(&removals);
    seq_set_end(&removed);
    return 0;
}

/* A comparison finds these too. */
static void find(uint64_t first, uint64_t last)
{
    now_ns += NS_PER_S;
    seq_set_add(&removed, (struct seq_range){first, last, first});
    assert_true(removal_log_update(&removals, &removed, 10000, false, now_ns));
    single_removals_note(&singles, &removals, FIRST_SEQ, now_ns);
}

static uint64_t count_due_after(int64_t seconds)
{
    AUTO(seq_set_end) struct seq_set chosen = {0};
    now_ns += seconds * NS_PER_S;
    single_removals_select(&singles, &removed, now_ns, &chosen);
    assert_int_equal(single_removals_are_due(&singles, now_ns), chosen.total > 0);
    return chosen.total;
}

static void sixteen_holes_go_after_a_moment_but_not_the_oldest_messages(void **)
{
    find(98, 99);
    assert_int_equal(count_due_after(5), 0);
    find(200, 215);
    assert_int_equal(count_due_after(1), 0);
    assert_int_equal(count_due_after(4), 16);
    seq_set_end(&removed);
    assert_int_equal(count_due_after(1), 0);
}

static void a_seventeenth_within_a_minute_keeps_them_all(void **)
{
    find(200, 215);
    find(300, 300);
    assert_int_equal(count_due_after(5), 0);
    find(400, 5000);
    assert_int_equal(count_due_after(30), 0);
    find(6000, 6000);
    assert_int_equal(count_due_after(30), 0);
    find(7000, 7000);
    assert_int_equal(count_due_after(5), 1);
}

static void what_is_found_around_a_restart_is_kept(void **)
{
    find(200, 200);
    single_removals_doubt(&singles);
    find(300, 300);
    assert_int_equal(count_due_after(5), 0);
    find(400, 400);
    assert_int_equal(count_due_after(5), 1);
}

static void the_budget_of_overwrites_lasts_an_hour(void **)
{
    struct overwrite_budget budget = {0};
    assert_int_equal(overwrite_budget_take(&budget, 20, now_ns), 20);
    assert_int_equal(overwrite_budget_take(&budget, 16, now_ns), 12);
    assert_int_equal(overwrite_budget_take(&budget, 1, now_ns + 59 * NS_PER_MINUTE), 0);
    assert_int_equal(overwrite_budget_take(&budget, 1, now_ns + 60 * NS_PER_MINUTE), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(sixteen_holes_go_after_a_moment_but_not_the_oldest_messages),
        TEST(a_seventeenth_within_a_minute_keeps_them_all),
        TEST(what_is_found_around_a_restart_is_kept),
        TEST(the_budget_of_overwrites_lasts_an_hour),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
