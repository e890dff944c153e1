/*
 * test_run_choice.c - which steps --skip leaves out, and which waivers a resumed run had.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "actions/executor/executor.h"

#define COUNT 5

static const struct plan_step steps[COUNT] = {
    {.kind = DO_FENCE, .id = "fence.EU/JOBS", .account = "EU", .account_key = "AEUKEY"},
    {.kind = DO_FENCE, .id = "fence.us.prod/JOBS", .account = "us.prod"},
    {.kind = DO_FENCE, .id = "fence.us.prod/a,G25", .account = "us.prod"},
    {.kind = DO_CONSUMER, .id = "consumer.us.prod/JOBS.worker", .account = "us.prod"},
    {.kind = DO_KEEP, .id = "keep"},
};

static const struct journal_state *story(void)
{
    static struct journal_step known[COUNT];
    static const struct journal_state out = {.steps = known, .step_count = COUNT};
    for (size_t i = 0; i < COUNT; i++) {
        known[i].plan = steps[i];
    }
    return &out;
}

/* One character for each step: x if it is skipped. */
static const char *skipped(const char *first, const char *second)
{
    static char marks[COUNT + 1];
    const struct run_options options = {.steps = steps,
                                        .step_count = COUNT,
                                        .skips = (const char *const[]){first, second},
                                        .skip_count = second != NULL ? 2 : 1};
    for (size_t i = 0; i < COUNT; i++) {
        marks[i] = run_is_skipped(&options, i) ? 'x' : '-';
    }
    return marks;
}

static void every_named_stream_is_skipped(void **state)
{
    (void)state;
    assert_string_equal(skipped("EU/JOBS", NULL), "x----");
    assert_string_equal(skipped("us.prod/JOBS", NULL), "-x-x-");
    assert_string_equal(skipped("AEUKEY/JOBS", "a,G25"), "x-x--");
}

static void a_skip_must_name_exactly_one_stream(void **state)
{
    (void)state;
    struct err err = {0};
    assert_int_equal(run_check_skip(story(), "a,G25", NULL), ST_OK);
    assert_int_equal(run_check_skip(story(), "us.prod/JOBS", NULL), ST_OK);
    assert_int_equal(run_check_skip(story(), "us", NULL), ST_NOT_FOUND);
    assert_int_equal(run_check_skip(story(), "JOBS", &err), ST_INVALID);
    assert_string_equal(err.text,
                        "JOBS is a stream in several accounts; name one of: EU/JOBS, us.prod/JOBS");
}

static void a_comma_in_a_waived_name_starts_no_other_waiver(void **state)
{
    (void)state;
    char waived[] = "G4,G23:EU/JOBS,G23:us.prod/a,G25,G28";
    char *rest = waived;
    assert_string_equal(run_next_waiver(story(), &rest), "G4");
    assert_string_equal(run_next_waiver(story(), &rest), "G23:EU/JOBS");
    assert_string_equal(run_next_waiver(story(), &rest), "G23:us.prod/a,G25");
    assert_string_equal(run_next_waiver(story(), &rest), "G28");
    assert_null(rest);
}

static void a_step_with_a_cleaned_name_is_refused_before_the_run(void **state)
{
    (void)state;
    struct plan_step step = {.kind = DO_CONSUMER, .id = "c", .stream = "R&D", .consumer = "w"};
    assert_int_equal(run_check_steps(&step, 1, NULL), ST_OK);
    step.consumer = "w\\x07";
    assert_int_equal(run_check_steps(&step, 1, NULL), ST_UNSUPPORTED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_named_stream_is_skipped),
        cmocka_unit_test(a_skip_must_name_exactly_one_stream),
        cmocka_unit_test(a_comma_in_a_waived_name_starts_no_other_waiver),
        cmocka_unit_test(a_step_with_a_cleaned_name_is_refused_before_the_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
